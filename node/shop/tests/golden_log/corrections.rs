//! From active version 9, staff keep notes and saved views, correct orders, resend emails and cancel with options.

use shop::Private;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::FulfilmentId;
use shop::inventory::SetStock;
use shop::order::{
    AddNote, CancelReason, CancelWithOptions, Contact, CorrectContact, DeleteNote, EraseOrders, FulfilOrder,
    PlaceOrder, RecordPayment, ResendEmail, SetTracking, Tracking,
};
use shop::payment::{Choice, Provider};
use shop::settings::{Settings, UpdateSettings};
use shop::user::Address;
use shop::views::{DeleteView, SaveView};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9] {
        player.ok(RaiseActiveVersion { to, program: "0.3.0".into() });
    }
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });
    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let place = PlaceOrder { payment, ..order(lines(&[("rooibos-1", 3)]), None) };
    let [order, other] = [place.clone(), place].map(|place| placed(player.play(place, Dedupe::Request)));

    let shipping_address = Some(Address { name: "Eve".into(), country: "FR".into(), ..Address::default() });
    let contact =
        Contact { email: "eve@example.com".into(), phone: None, shipping_address, billing_address: None };
    player.ok(CorrectContact { order, if_revision: 1, contact: Private(contact), keep_amounts: false });
    for order in [order, other] {
        player.ok(AddNote { order, text: Private("Call first".into()) });
        player.ok(RecordPayment {
            order,
            reference: Private("Ada".into()),
            received_on: Some("2027-01-31".into()),
            received_at: None,
            amount: None,
            rejects_excess: false,
        });
    }
    player.ok(DeleteNote { order, note: 1 });
    player.ok(ResendEmail { order, notification: None });
    player.ok(FulfilOrder::new(order, vec![(0, 1)]));
    let tracking = Some(Tracking { carrier: "DHL".into(), number: "1".into(), url: None });
    player.ok(SetTracking { fulfilment: FulfilmentId::of(order, 1), tracking, notify: true });
    let reason = Some(CancelReason::Inventory);
    player.ok(CancelWithOptions { order, lines: Some(vec![(0, 1)]), reason, notify: true, restock: false });
    player.ok(CancelWithOptions { order: other, lines: None, reason, notify: false, restock: true });
    player.ok(EraseOrders { orders: vec![other] });

    for name in ["Germany", "Old"] {
        player.ok(SaveView { list: "orders".into(), name: name.into(), query: "country=DE".into() });
    }
    player.ok(DeleteView { list: "orders".into(), name: "Old".into() });
    player.into_entries()
}
