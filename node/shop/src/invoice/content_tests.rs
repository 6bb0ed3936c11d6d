//! What documents say from active version 10.

use serde_json::Value;

use super::tests::{german_tax, shop, to_berlin};
use super::{IssueOn, PaymentMeans};
use crate::ids::{OrderId, PaymentId};
use crate::order::testing::{Desk, card};
use crate::order::{FulfilOrder, PlaceOrder};
use crate::payment::{CaptureMode, Operation, PaymentStatus};
use crate::version::INVOICE_DETAILS_SINCE;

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
