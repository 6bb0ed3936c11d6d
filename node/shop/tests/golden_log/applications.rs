//! From active version 10, customers apply for a business account.

use shop::Private;
use shop::cluster::RaiseActiveVersion;
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::user::application::Business;
use shop::user::{ApproveApplication, DeclineApplication, EraseCustomer, Outcome, SubmitApplication};

use crate::Entry;
use crate::script::{Player, customer_with, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let mut settings = Box::<StorefrontSettings>::default();
    settings.forms.business_account = true;
    settings.identity.email = Some("shop@example.com".into());
    player.ok(UpdateStorefront { if_revision: None, settings, password: None });
    for (name, sends_email) in [("ada", true), ("bob", false), ("eve", true), ("ian", false)] {
        let shop::Outcome::User(Outcome::Customer { id: customer, .. }) =
            player.ok(customer_with(&format!("{name}@example.com")))
        else {
            unreachable!("the outcome names the customer")
        };
        let submit = |company: &str| {
            let business =
                Business { company: company.into(), vat_id: Some("DE1".into()), phone: None, message: None };
            SubmitApplication {
                customer,
                business: Private(business),
                language: "en".into(),
                vat_check: None,
            }
        };
        let approve =
            || ApproveApplication { customer, group: "trade".parse().expect("a slug"), sends_email };
        player.refused(approve(), "not_found");
        player.ok(submit("A"));
        player.ok(submit("A"));
        player.refused(submit("B"), "conflict");
        player.ok(DeclineApplication { customer, reason: Some(Private("No".into())), sends_email });
        player.refused(approve(), "conflict");
        player.ok(submit("B"));
        player.ok(approve());
        if name == "eve" {
            player.ok(EraseCustomer { id: customer, client: None, orders_after: None });
        }
    }
    player.into_entries()
}
