//! What documents say from active version 10.

use serde_json::Value;

use super::tests::{german_tax, shop, to_berlin};
use super::{IssueInvoice, IssueOn, PaymentMeans};
use crate::catalog::CreateProduct;
use crate::catalog::commands::fixtures::tea;
use crate::ids::{OrderId, PaymentId};
use crate::order::testing::{Desk, card};
use crate::order::{FulfilOrder, PlaceOrder};
use crate::payment::{CaptureMode, Operation, PaymentStatus};
use crate::version::INVOICE_DETAILS_SINCE;

const DAY: u64 = 86_400_000;

fn open(tax: Value) -> Desk {
    let mut desk = shop(IssueOn::Payment, tax);
    desk.harness.active_version = INVOICE_DETAILS_SINCE;
    desk
}

fn ship(desk: &mut Desk, order: OrderId) {
    desk.harness.ok(FulfilOrder { order, lines: Vec::new(), tracking: None });
}

#[test]
fn an_authorized_card_leaves_nothing_due() {
    let mut desk = open(german_tax(true));
    let order =
        desk.place(PlaceOrder { payment: Some(card(CaptureMode::Manual)), ..to_berlin(&[("MUG", 1)]) });
    desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
    desk.see(PaymentId::of(order, 1), PaymentStatus::Authorized);
    ship(&mut desk, order);
    let invoice = desk.documents(order).remove(0);
    assert_eq!((invoice.authorized, invoice.open_amount(), invoice.due_on), (1980, 0, Some(invoice.date)));
    assert_eq!(invoice.payment_means, Some(PaymentMeans::Online));
}

#[test]
fn a_download_has_a_date_of_supply_which_a_replacement_keeps() {
    let mut desk = open(german_tax(true));
    let mut content = tea("book", "BOOK");
    content.variants[0].details.needs_shipping = false;
    content.variants[0].details.tracks_stock = false;
    desk.harness.ok(CreateProduct { content });
    let order = desk.place(to_berlin(&[("BOOK", 1)]));
    desk.pay(order);
    desk.harness.pass_millis(40 * DAY);
    desk.harness.ok(IssueInvoice { order, replace: true });
    let documents = desk.documents(order);
    assert_eq!(Vec::from_iter(documents.iter().map(|it| it.supplied_on)), [Some(documents[0].date); 3]);
    assert_eq!(documents[2].replaces[0].number, documents[0].number);
}
