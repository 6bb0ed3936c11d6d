//! From active version 12, an invoice waits for its exchange rate.

use serde_json::{from_value, json};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::invoice::testing::{address, settings};
use shop::invoice::{ExchangeRate, IssueInvoice, IssueWaitingInvoices, WaitingInvoices, queries};
use shop::pricing::SetTax;
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::user::Address;
use storage::Read;

use crate::Entry;
use crate::script::{Player, fill, lines, order, pay, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=12 {
        player.refused(IssueWaitingInvoices { orders: Vec::new() }, "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    let mut storefront = StorefrontSettings::default();
    storefront.identity.address =
        Some(Address { line1: "5 Market Square".into(), ..address("Tea Ltd", "DE", "20095") });
    storefront.identity.vat_id = Some("DE123456788".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    // Swedish VAT must also be stated in kronor.
    player.ok(SetTax {
        table: from_value(json!({"home": "SE", "prices_include_tax": true})).expect("a table"),
    });
    player.ok(settings(|_| ()));
    let id = placed(player.play(order(lines(&[("sencha-1", 1), ("assam-1", 2)]), None), Dedupe::Request));
    pay(&mut player, id);
    player.refused(IssueInvoice { order: id, replace: false }, "conflict");

    let missing = player.view().get::<WaitingInvoices>(&id).expect("the table").expect("a waiting invoice");
    let missing = missing.rate().expect("a rate");
    let rate = ExchangeRate {
        currency: missing.currency,
        tax_currency: missing.tax_currency,
        rate: "11".into(),
        valid_from: missing.first_day().to_string(),
    };
    player.ok(settings(|settings| settings.exchange_rates = vec![rate]));
    player.ok(IssueWaitingInvoices { orders: vec![id] });
    assert_eq!(queries::of_order(&player.view(), id).expect("the documents").len(), 1);
    player.into_entries()
}
