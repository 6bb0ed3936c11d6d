//! Tests of manual payments that staff have recorded by mistake.

use super::offline::{desk, receive, ship, tea, to_send};
use crate::Code;
use crate::actor::Caller;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::invoice::{Invoice, IssueOn, Kind};
use crate::order::scenario::take_back;
use crate::order::testing::{Desk, edit, lines};
use crate::order::{CancelOrder, CancelUnits, RecordPayment, Status};
use crate::payment::{MarkRefundSent, ReversePayment, has_failed_refund};

/// Returns an order of 19.98 with these payments.
fn recorded(amounts: &[i64]) -> (Desk, OrderId) {
    let mut desk = desk();
    desk.issue_invoices(IssueOn::Payment);
    let order = desk.place(tea(2, "transfer"));
    for amount in amounts {
        desk.harness.ok(receive(order, *amount));
    }
    (desk, order)
}

fn reverse(order: OrderId, received: i64) -> ReversePayment {
    ReversePayment { payment: PaymentId::of(order, 1), received }
}

/// Returns the money in the ledger, what the buyer is asked for, and the refunds to send.
fn money(desk: &Desk, id: OrderId) -> (i64, i64, Vec<i64>) {
    let order = desk.order(id);
    assert!(!has_failed_refund(&order));
    let held = order.ledger.iter().filter_map(|entry| entry.money).map(|money| money.amount).sum();
    (held, order.manual_payment_due().map_or(0, |due| due.amount), to_send(desk, id))
}

/// Checks that the documents are as before, unless they showed money as paid that is `due` again.
fn check_documents(desk: &Desk, order: OrderId, before: &[Invoice], due: i64) {
    let documents = desk.documents(order);
    let (kept, new) = documents.split_at(before.len());
    assert_eq!(kept, before);
    let new = Vec::from_iter(new.iter().map(|document| document.kind));
    if due == 0 || before.is_empty() {
        assert!(new.is_empty(), "{new:?}");
    } else {
        assert_eq!(new, [Kind::CreditNote, Kind::Invoice]);
        assert_eq!(documents.last().unwrap().open_amount(), due);
    }
}

#[test]
fn an_excess_can_be_rejected() {
    let (mut desk, order) = recorded(&[998]);
    let checked = |amount| RecordPayment { rejects_excess: true, ..receive(order, amount) };
    assert_eq!(desk.harness.refused(checked(1_001)).code, Code::AmountExceeded);
    desk.harness.ok(checked(1_000));
    assert_eq!(money(&desk, order), (1_998, 0, vec![]));
}

#[test]
fn a_reversal_ends_like_the_right_entry() {
    for (amounts, received, expected) in [
        (&[199_800][..], 1_998, (1_998, 0, vec![])),
        (&[199_800], 2_000, (2_000, 0, vec![2])),
        (&[199_800], 1_000, (1_000, 998, vec![])),
        (&[199_800], 0, (0, 1_998, vec![])),
        (&[500], 50, (50, 1_948, vec![])),
        (&[1_998, 1_998], 0, (1_998, 0, vec![])),
    ] {
        let (mut desk, order) = recorded(amounts);
        let documents = desk.documents(order);
        desk.harness.ok(reverse(order, received));
        assert_eq!(money(&desk, order), expected);
        assert_eq!(desk.order(order).pay_by().is_some(), expected.0 == 0);
        check_documents(&desk, order, &documents, expected.1);
    }
}

#[test]
fn a_reversal_follows_what_has_happened_since() {
    let (mut desk, order) = recorded(&[199_800]);
    desk.harness.ok(edit(order, &[("POT-1", 1)], &[]));
    desk.harness.ok(reverse(order, 1_000));
    assert_eq!(money(&desk, order), (1_000, 998 + 4_500, vec![]));

    let (mut desk, order) = recorded(&[1_998]);
    desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
    desk.harness.ok(ship(order));
    desk.harness.ok(reverse(order, 0));
    assert_eq!((money(&desk, order), desk.order(order).status), ((0, 999, vec![]), Status::Open));

    let (mut desk, order) = recorded(&[199_800]);
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    desk.harness.ok(reverse(order, 500));
    assert_eq!(money(&desk, order), (500, 0, vec![500]));
}

#[test]
fn a_return_lowers_what_is_due_again() {
    for (received, expected) in
        [(0, (0, 999, vec![])), (500, (500, 499, vec![])), (1_500, (1_500, 0, vec![501]))]
    {
        let (mut desk, order) = recorded(&[1_998]);
        desk.harness.ok(ship(order));
        desk.harness.ok(take_back(order, (0, 1), None));
        let documents = desk.documents(order);
        desk.harness.ok(reverse(order, received));
        assert_eq!(money(&desk, order), expected);
        assert_eq!(desk.order(order).returnable_units(0), 1);
        check_documents(&desk, order, &documents, expected.1);
    }
}

#[test]
fn money_that_has_moved_is_not_reversed() {
    let (mut desk, order) = recorded(&[2_000]);
    desk.harness.ok(MarkRefundSent { refund: RefundId::of(order, 1) });
    for (received, code) in [(0, Code::AmountExceeded), (2_000, Code::InvalidValue)] {
        assert_eq!(desk.harness.refused(reverse(order, received)).code, code);
    }
    // The excess never arrived, so what was sent back for it is due.
    desk.harness.ok(reverse(order, 1_998));
    assert_eq!((desk.order(order).refunding(), desk.order(order).due()), (2, 2));
    let by_card = desk.place(lines(&[("TEA-1", 1)]));
    desk.pay(by_card);
    assert_eq!(desk.harness.refused(reverse(by_card, 0)).code, Code::Conflict);
}
