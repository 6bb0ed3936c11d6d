//! Tests that failed refunds are listed until staff repeat them.

use super::ordered;
use crate::codes::Code;
use crate::ids::{OrderId, RefundId};
use crate::order::queries::{Filter, list};
use crate::order::testing::{Desk, fence, lines, refund, refund_report};
use crate::order::{CancelOrder, FulfilOrder, Status};
use crate::payment::{
    IndexFailedRefunds, MarkRefundSent, RefundReason, RefundState, RefundStatus, RequestRefund, Source,
    not_given_back, queries,
};

/// Reports the result of the order's refund with this ordinal.
fn hear(desk: &mut Desk, order: OrderId, ordinal: u8, status: RefundStatus) {
    let amount = desk.order(order).refunds[usize::from(ordinal) - 1].amount;
    desk.observe(refund_report(RefundId::of(order, ordinal), status, amount), Source::Webhook);
}

fn concerned(desk: &Desk, status: Option<Status>) -> Vec<OrderId> {
    let filter = Filter { status, refund_failed: true, ..Filter::default() };
    let mut found = Vec::new();
    let mut after = None;
    loop {
        let piece = list(&desk.harness.view(), filter, after, 1).unwrap();
        found.extend(piece.items.iter().map(|(id, _)| *id));
        after = piece.next;
        if after.is_none() {
            return found;
        }
    }
}

#[test]
fn what_did_not_go_back_is_told_until_it_is_sent_again() {
    let mut desk = Desk::new();
    let (order, payment) = ordered(&mut desk);
    desk.pay(order);
    let mut owed = vec![not_given_back(&desk.order(order), 0)];
    let mut step = |desk: &mut Desk, amount: Option<i64>, ordinal: u8, status: RefundStatus| {
        desk.harness.ok(RequestRefund { payment, amount });
        owed.push(not_given_back(&desk.order(order), 0));
        hear(desk, order, ordinal, status);
        owed.push(not_given_back(&desk.order(order), 0));
    };
    step(&mut desk, Some(500), 1, RefundStatus::Succeeded);
    step(&mut desk, Some(700), 2, RefundStatus::Failed);
    // The refund is sent again and fails again, then goes out in two parts.
    step(&mut desk, Some(700), 3, RefundStatus::Failed);
    step(&mut desk, Some(400), 4, RefundStatus::Succeeded);
    step(&mut desk, Some(300), 5, RefundStatus::Succeeded);
    assert_eq!(owed, [0, 0, 0, 0, 700, 0, 700, 300, 300, 0, 0]);
    // The bank returns a refund that had succeeded.
    hear(&mut desk, order, 1, RefundStatus::Failed);
    assert_eq!(not_given_back(&desk.order(order), 0), 500);
}

#[test]
fn orders_whose_refund_has_failed_are_listed_also_those_from_before_the_index() {
    let mut desk = Desk::new();
    let fail = |desk: &mut Desk| {
        let (order, _) = ordered(desk);
        desk.pay(order);
        desk.harness.ok(CancelOrder { order, caller: crate::actor::Caller::Staff });
        hear(desk, order, 1, RefundStatus::Failed);
        order
    };
    let old = fail(&mut desk);
    let (paid, _) = ordered(&mut desk);
    desk.pay(paid);
    let index = || IndexFailedRefunds { fence: fence(), orders: 1 };
    assert_eq!(desk.harness.refused(index()).code, Code::LevelTooLow);
    assert_eq!(concerned(&desk, None), [old]);

    desk.harness.active_version = 8;
    let new = fail(&mut desk);
    assert_eq!(concerned(&desk, None), [old, new], "all are looked at until the index is complete");
    for _ in 0..4 {
        assert!(!queries::failed_refunds_are_indexed(&desk.harness.view()).unwrap());
        desk.harness.ok(index());
    }
    assert!(queries::failed_refunds_are_indexed(&desk.harness.view()).unwrap());
    assert_eq!(concerned(&desk, None), [old, new]);
    assert_eq!(concerned(&desk, Some(Status::Canceled)), [old, new]);
    assert_eq!(concerned(&desk, Some(Status::Open)), []);

    let later = fail(&mut desk);
    assert_eq!(concerned(&desk, None), [old, new, later]);

    let payment = crate::ids::PaymentId::of(old, 1);
    desk.harness.ok(RequestRefund { payment, amount: None });
    assert_eq!(concerned(&desk, None), [new, later], "somebody sees to it");
    hear(&mut desk, old, 2, RefundStatus::Failed);
    assert_eq!(
        (concerned(&desk, None), desk.order(old).refunds[1].state),
        (vec![old, new, later], RefundState::Failed)
    );
}

/// Sells tea at 9.99, a pot at 45.00 and a mug. The refund of the tea fails.
fn with_failed_tea() -> (Desk, OrderId) {
    let mut desk = Desk::new();
    desk.harness.active_version = crate::VERSIONS.most;
    desk.sell("MUG-1", 1490, 10, Default::default());
    let order = desk.place(lines(&[("TEA-1", 1), ("POT-1", 1), ("MUG-1", 1)]));
    desk.pay(order);
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    desk.harness.ok(refund(order, &[(0, 1)], &[]));
    hear(&mut desk, order, 1, RefundStatus::Failed);
    (desk, order)
}

#[test]
fn a_refund_for_another_item_repeats_nothing() {
    let (mut desk, order) = with_failed_tea();
    desk.harness.ok(refund(order, &[(1, 1)], &[]));
    assert_eq!(not_given_back(&desk.order(order), 0), 999);
    desk.harness.ok(refund(order, &[(0, 1)], &[]));
    assert_eq!(not_given_back(&desk.order(order), 0), 0);
}

#[test]
fn an_amount_repeats_the_failed_refund_that_it_matches() {
    let (mut desk, order) = with_failed_tea();
    desk.harness.ok(refund(order, &[(1, 1)], &[]));
    hear(&mut desk, order, 2, RefundStatus::Failed);
    desk.harness.ok(RequestRefund { payment: crate::ids::PaymentId::of(order, 1), amount: Some(999) });
    let found = desk.order(order);
    assert_eq!((not_given_back(&found, 0), found.refunded_units(0), found.refunded_units(1)), (4500, 1, 1));
}

#[test]
fn goodwill_repeats_only_goodwill() {
    let (mut desk, order) = with_failed_tea();
    let mut goodwill = refund(order, &[], &[]);
    goodwill.refund.amount = Some(200);
    goodwill.reason = Some(RefundReason::Goodwill);
    desk.harness.ok(goodwill.clone());
    assert_eq!(not_given_back(&desk.order(order), 0), 999);
    hear(&mut desk, order, 2, RefundStatus::Failed);
    assert_eq!(not_given_back(&desk.order(order), 0), 1_199);
    desk.harness.ok(goodwill);
    let found = desk.order(order);
    assert_eq!((not_given_back(&found, 0), found.refunded_amount(0)), (999, 999));
    desk.harness.ok(RequestRefund { payment: crate::ids::PaymentId::of(order, 1), amount: Some(999) });
    let found = desk.order(order);
    assert_eq!((not_given_back(&found, 0), found.refunded_amount(0), found.refunding()), (0, 999, 1_199));
}

#[test]
fn a_failed_refund_is_sent_by_transfer_once() {
    let (mut desk, order) = with_failed_tea();
    for _ in 0..2 {
        desk.harness.ok(MarkRefundSent { refund: RefundId::of(order, 1) });
    }
    let found = desk.order(order);
    let [failed, transfer] = &found.refunds[..] else { panic!("{found:?}") };
    assert_eq!((transfer.state, &transfer.purpose), (RefundState::Succeeded, &failed.purpose));
    assert!(transfer.is_by_transfer() && !transfer.is_store_credit(&found));
    assert_eq!((not_given_back(&found, 0), found.refundable()), (0, 4500 + 1490));
    assert_eq!(desk.harness.refused(refund(order, &[(0, 1)], &[])).code, Code::InvalidValue);
}
