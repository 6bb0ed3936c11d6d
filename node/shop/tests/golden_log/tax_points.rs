//! From active version 12, an order gets the VAT rate of its payment, shipment or invoice, and has all of its last day to pay.

use serde_json::{from_value, json};
use shop::Timestamp;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::inventory::SetStock;
use shop::invoice::IssueInvoice;
use shop::invoice::testing::{address, settings};
use shop::ledger::Reason;
use shop::order::{AdjustOrder, AdjustmentKind, ExpireOrder, FulfilOrder, PlaceOrder, queries};
use shop::payment::{Choice, MarkPaid, Provider};
use shop::pricing::SetTax;
use shop::settings::{Settings, UpdateSettings};
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::user::Address;

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fence, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = open_shop();
    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let place = PlaceOrder { payment, ..order(lines(&[("assam-1", 2)]), None) };
    let [paid, shipped, invoiced, unpaid] =
        [(); 4].map(|()| placed(player.play(place.clone(), Dedupe::Request)));
    let kind = AdjustmentKind::PriceReduction { line: None, amount: 100 };
    player.ok(AdjustOrder { order: paid, kind, note: None, expected: None, if_revision: None });

    player.now_ms += DAY_MILLIS;
    player.ok(MarkPaid { order: paid });
    player.ok(FulfilOrder::new(shipped, Vec::new()));
    player.ok(IssueInvoice { order: invoiced, replace: false });
    player.refused(ExpireOrder { fence: fence(), order: unpaid }, "conflict");
    player.now_ms += DAY_MILLIS;
    player.ok(ExpireOrder { fence: fence(), order: unpaid });

    let is_rerated = |id| {
        let stored = queries::get(&player.view(), id).expect("the table").expect("the order");
        stored.ledger.iter().any(|entry| entry.reason == Reason::RateChange)
    };
    assert_eq!([paid, shipped, invoiced, unpaid].map(is_rerated), [true, true, true, false]);
    player.into_entries()
}

/// Makes a shop with net prices and one day to pay, whose VAT rises in an hour.
fn open_shop() -> Player {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=12 {
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    let sku = "assam-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let manual = Settings { manual_payments: true, manual_payment_days: Some(1), ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings: manual });
    let mut storefront = StorefrontSettings::default();
    storefront.identity.address =
        Some(Address { line1: "5 Market Square".into(), ..address("Tea Ltd", "DE", "20095") });
    storefront.identity.vat_id = Some("DE123456788".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    let from = Timestamp::from_millis(player.now_ms + DAY_MILLIS / 24);
    let table = json!({"home": "DE", "prices_include_tax": false, "rates": [
        {"area": "DE", "name": "VAT", "percent": "19"},
        {"area": "DE", "name": "VAT", "percent": "21", "from": from},
    ]});
    player.ok(SetTax { table: from_value(table).expect("a table") });
    player.ok(settings(|_| ()));
    player
}
