//! From active version 10, a shop that hides its prices or its products takes orders only from its groups.

use shop::Actor;
use shop::cluster::RaiseActiveVersion;
use shop::inventory::SetStock;
use shop::order::PlaceOrder;
use shop::settings::{Hidden, Settings, UpdateSettings};
use shop::user::{CreateCustomer, Outcome};

use crate::Entry;
use crate::script::{Player, customer_with, fill, lines, order, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 100, if_on_hand: None });
    let [member, other] = ["trade", "club"].map(|group| {
        let mut personal = customer_with(&format!("{group}@example.com")).personal;
        personal.0.terms.group = group.parse().ok();
        match player.ok(CreateCustomer { owner: None, personal }) {
            shop::Outcome::User(Outcome::Customer { id, .. }) => id,
            other => panic!("no customer: {other:?}"),
        }
    });
    let place = |customer| PlaceOrder { payment: None, ..order(lines(&[("rooibos-1", 1)]), customer) };
    for hidden_from_public in [Hidden::Prices, Hidden::Products, Hidden::Nothing] {
        player.sender = Some((Actor::System, None));
        let wholesale_groups = vec!["trade".parse().expect("a slug")];
        let settings = Settings { hidden_from_public, wholesale_groups, ..Settings::default() };
        player.ok(UpdateSettings { if_revision: None, settings });
        player.ok(place(None));
        for customer in [None, Some(other), Some(member)] {
            player.sender = Some((customer.map_or(Actor::Guest, Actor::Customer), None));
            if hidden_from_public == Hidden::Nothing || customer == Some(member) {
                player.ok(place(customer));
            } else {
                player.refused(place(customer), "customer_group_required");
            }
        }
    }
    player.into_entries()
}
