//! Payments and refunds that a restore has lost.

use storage::Read;

use super::ordered;
use crate::VERSIONS;
use crate::actor::Caller;
use crate::ids::{PaymentId, RefundId};
use crate::order::CancelOrder;
use crate::order::testing::{Desk, card, dashboard_refund, edit, report};
use crate::payment::RefundState::{self, Created};
use crate::payment::{
    CaptureMode, OpenAttempt, PaymentStatus, Provider, RefundReport, RefundStatus, Report, RequestRefund,
    ResolveUnmatched, Source, has_failed_refund, queries,
};
use crate::restore::{Reconciliations, RecordRestore, ReportReconciled};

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
        ..dashboard_refund(payment, object, amount)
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
fn the_second_comparison_covers_the_same_time_and_lists_nothing_that_was_resolved() {
    let (mut desk, payment) = paid();
    let moment = desk.harness.now();
    desk.harness.ok(RecordRestore { moment, report: String::new() });
    hear(&mut desk, payment, None, "re_too_much", 5_000);
    let unmatched = queries::unmatched(&desk.harness.view(), None, 1).unwrap().items[0].0;
    desk.harness.ok(ResolveUnmatched { unmatched });
    for (hours, since) in [(1, Some(moment)), (26, None)] {
        let began_at = moment.plus_millis(hours * 3_600_000);
        desk.harness.ok(ReportReconciled { processor: Provider::Sandbox, began_at });
        let next = desk.harness.view().get::<Reconciliations>(&"sandbox".to_owned()).unwrap();
        assert_eq!(next.map(|next| next.since), since);
    }
    hear(&mut desk, payment, None, "re_too_much", 5_000);
    check(&desk, payment, &[], 0);
}

/// Returns the first payment of a restored order of 19.98, which was declined.
fn declined_and_restored() -> (Desk, PaymentId) {
    let (mut desk, _) = paid();
    let (_, payment) = ordered(&mut desk);
    desk.see(payment, PaymentStatus::Declined);
    desk.harness.ok(RecordRestore { moment: desk.harness.now(), report: String::new() });
    (desk, payment)
}

#[test]
fn an_order_takes_a_lost_attempt_that_pays_it() {
    let (mut desk, first) = declined_and_restored();
    for (ordinal, status) in
        [(3, PaymentStatus::Captured), (2, PaymentStatus::Declined), (3, PaymentStatus::Captured)]
    {
        desk.observe(report(PaymentId::of(first.order(), ordinal), status, 1_998), Source::Webhook);
    }
    assert!(desk.order(first.order()).is_paid());
    desk.harness.ok(CancelOrder { order: first.order(), caller: Caller::Staff });
    check(&desk, first, &[(1_998, Created)], 0);
}

#[test]
fn a_new_attempt_never_gets_the_id_of_a_lost_one() {
    for (status, amount, unmatched) in
        [(PaymentStatus::Declined, 1_998, 0), (PaymentStatus::Captured, 490, 1)]
    {
        let (mut desk, first) = declined_and_restored();
        let order = first.order();
        desk.observe(report(PaymentId::of(order, 2), status, amount), Source::Webhook);
        desk.harness.ok(OpenAttempt { order, caller: Caller::Staff, choice: card(CaptureMode::Automatic) });
        assert_eq!(
            desk.order(order).open_attempt().map(|(at, attempt)| (at, attempt.amount)),
            Some((2, 1_998))
        );
        check(&desk, first, &[], unmatched);
    }
}

#[test]
fn a_new_refund_does_not_take_the_failure_of_a_lost_one() {
    let (mut desk, payment) = paid();
    let refund = Some(RefundId::of(payment.order(), 1));
    let failed =
        RefundReport { refund, status: RefundStatus::Failed, ..dashboard_refund(payment, "re_lost", 500) };
    desk.observe(Report::Refund(failed.clone()), Source::Webhook);
    desk.harness.ok(RequestRefund { payment, amount: Some(500) });
    desk.observe(Report::Refund(failed), Source::Poll);
    check(&desk, payment, &[(500, Created)], 1);
}

#[test]
fn a_repeated_edit_takes_its_lost_payment_unless_that_was_refunded() {
    for (is_refunded, due, unmatched) in [(false, 0, 0), (true, 4_500, 2)] {
        let (mut desk, first) = paid();
        let order = first.order();
        let lost = PaymentId::of(first.order(), 2);
        desk.harness.ok(RecordRestore { moment: desk.harness.now(), report: String::new() });
        desk.observe(report(lost, PaymentStatus::Captured, 4_500), Source::Webhook);
        if is_refunded {
            hear(&mut desk, lost, None, "re_lost", 4_500);
        }
        desk.harness.ok(edit(order, &[("POT-1", 1)], &[]));
        desk.observe(report(lost, PaymentStatus::Captured, 4_500), Source::Webhook);
        assert_eq!(desk.order(order).due(), due);
        check(&desk, first, &[], unmatched);
    }
}
