//! Tests that failed refunds are listed until staff repeat them.

use super::ordered;
use crate::codes::Code;
use crate::ids::{OrderId, RefundId};
use crate::order::queries::{Filter, list};
use crate::order::testing::{Desk, fence, refund_report};
use crate::order::{CancelOrder, Status};
use crate::payment::{
    IndexFailedRefunds, RefundState, RefundStatus, RequestRefund, Source, not_given_back, queries,
};

/// Reports the result of the order's refund with this ordinal.
fn hear(desk: &mut Desk, order: OrderId, ordinal: u8, status: RefundStatus) {
    let amount = desk.order(order).refunds[usize::from(ordinal) - 1].amount;
    desk.observe(refund_report(RefundId::of(order, ordinal), status, amount), Source::Webhook);
}

fn concerned(desk: &Desk, status: Option<Status>) -> Vec<OrderId> {
    let filter = Filter { status, refund_failed: true, ..Filter::default() };
    let (mut found, mut after) = (Vec::new(), None);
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
