//! Tests of refunds that the provider has and the order lacks.

use super::ordered;
use crate::VERSIONS;
use crate::actor::Caller;
use crate::ids::{PaymentId, RefundId};
use crate::money::{Currency, Money};
use crate::order::CancelOrder;
use crate::order::testing::Desk;
use crate::payment::RefundState::{self, Created, Failed, Sending, Succeeded};
use crate::payment::{
    Operation, RefundReport, RefundStatus, Report, RequestRefund, Source, has_failed_refund, queries,
};

/// Returns a payment of 19.98.
fn paid() -> (Desk, PaymentId) {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    let (order, payment) = ordered(&mut desk);
    desk.pay(order);
    (desk, payment)
}

/// Reports a refund twice. `ordinal` is that in its metadata.
fn hear(desk: &mut Desk, payment: PaymentId, ordinal: Option<u8>, object: &str, amount: i64) {
    let report = RefundReport {
        refund: ordinal.map(|ordinal| RefundId::of(payment.order(), ordinal)),
        object: object.to_owned(),
        status: RefundStatus::Succeeded,
        amount: Money::new(amount, Currency::EUR),
        failure: None,
        payment: desk.order(payment.order()).attempts[0].object.clone().map(|object| (payment, object)),
    };
    for _ in 0..2 {
        desk.observe(Report::Refund(report.clone()), Source::Webhook);
    }
}

#[track_caller]
fn check(desk: &Desk, payment: PaymentId, refunds: &[(i64, RefundState)], unmatched: usize) {
    let order = desk.order(payment.order());
    assert_eq!(Vec::from_iter(order.refunds.iter().map(|refund| (refund.amount, refund.state))), refunds);
    assert_eq!(queries::unmatched(&desk.harness.view(), None, 9).unwrap().items.len(), unmatched);
    assert!(!has_failed_refund(&order));
}

#[test]
fn a_refund_from_the_dashboard_counts_once() {
    let (mut desk, payment) = paid();
    hear(&mut desk, payment, None, "re_1", 500);
    hear(&mut desk, payment, None, "re_too_much", 1_499);
    desk.harness.ok(CancelOrder { order: payment.order(), caller: Caller::Staff });
    check(&desk, payment, &[(500, Succeeded), (1_498, Created)], 1);
}

#[test]
fn a_cancellation_refunds_what_a_lost_refund_has_left() {
    for was_sent in [false, true] {
        let (mut desk, payment) = paid();
        desk.harness.ok(CancelOrder { order: payment.order(), caller: Caller::Staff });
        if was_sent {
            desk.send(payment, Operation::Refund, 1);
        }
        hear(&mut desk, payment, Some(1), "re_1", 500);
        check(&desk, payment, &[(1_998, Failed), (500, Succeeded), (1_498, Created)], 0);
    }
}

#[test]
fn two_refunds_with_one_id_stay_apart() {
    let (mut desk, payment) = paid();
    desk.harness.ok(RequestRefund { payment, amount: Some(300) });
    hear(&mut desk, payment, Some(1), "re_lost", 500);
    hear(&mut desk, payment, Some(1), "re_new", 300);
    check(&desk, payment, &[(300, Succeeded), (500, Succeeded)], 0);
}

#[test]
fn a_refund_that_may_still_succeed_is_not_replaced() {
    let (mut desk, payment) = paid();
    for _ in 0..2 {
        desk.harness.ok(RequestRefund { payment, amount: Some(900) });
    }
    desk.send(payment, Operation::Refund, 1);
    desk.send(payment, Operation::Refund, 2);
    hear(&mut desk, payment, None, "re_3", 500);
    check(&desk, payment, &[(900, Sending), (900, Sending)], 1);
    hear(&mut desk, payment, Some(1), "re_1", 900);
    hear(&mut desk, payment, None, "re_3", 500);
    check(&desk, payment, &[(900, Succeeded), (900, Failed), (500, Succeeded), (598, Created)], 0);
}
