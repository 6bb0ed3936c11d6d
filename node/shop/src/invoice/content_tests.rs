//! What documents say from active version 10.

use serde_json::Value;

use super::tests::{german_tax, shop, to_berlin};
use super::{IssueInvoice, IssueOn, LineKind, PaymentMeans};
use crate::catalog::CreateProduct;
use crate::catalog::commands::fixtures::tea;
use crate::ids::{OrderId, PaymentId};
use crate::order::testing::{Desk, card};
use crate::order::{FulfilOrder, PlaceOrder};
use crate::payment::{CaptureMode, Operation, PaymentStatus};
use crate::returns::{CreateReturn, Receipt, ReturnRefund, WantedLine};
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

#[test]
fn a_return_fee_is_a_line_of_its_own_also_after_a_replacement() {
    let mut desk = open(german_tax(true));
    let mut command = to_berlin(&[("MUG", 2)]);
    command.checkout.codes = vec!["TEN".into()];
    let order = desk.place(command);
    desk.pay(order);
    ship(&mut desk, order);
    desk.harness.ok(CreateReturn {
        order,
        lines: vec![WantedLine { line: 0, quantity: 1, reason: None, note: None }],
        receipt: Some(Receipt { lines: Vec::new(), restock: false, location: None }),
        refund: Some(ReturnRefund { deduction: 500, ..ReturnRefund::default() }),
        message: None,
    });
    desk.harness.ok(IssueInvoice { order, replace: true });
    let documents = desk.documents(order);
    for (at, fee) in [(1, -500), (2, 500), (3, 500)] {
        let lines = documents[at].lines.iter().map(|line| (line.kind, line.discount, line.net + line.tax));
        assert_eq!(
            Vec::from_iter(lines.take(2)),
            [(LineKind::Item, 149, 1341), (LineKind::Deduction, 0, fee)]
        );
        assert_eq!(documents[at].lines.iter().map(|line| line.tax).sum::<i64>(), documents[at].tax());
    }
}
