//! Tests a provider that fails and keeps its error under the call's key. Only a look-up shows whether the
//! call was executed.

use super::{authorized, next, ordered, state};
use crate::codes::Code;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::order::testing::{Desk, fence};
use crate::order::{CancelOrder, Status};
use crate::payment::{
    ABSENT_CERTAIN_MILLIS, Call, MAX_KEYS, MarkSending, Operation, PaymentStatus, RESEND_MILLIS, RefundState,
    RefundStatus, ReportAbsent, ReportKeptError, RequestCapture, RequestRefund, RequestVoid, Source, State,
    Step, next_step,
};
use crate::version::VERSIONS;

fn desk() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    desk
}

/// Sends a call that the provider responds to with a stored error.
fn fail(desk: &mut Desk, payment: PaymentId, operation: Operation, sequence: u16) -> Call {
    let call = Call { payment, operation, sequence };
    desk.harness.ok(MarkSending { fence: fence(), call });
    desk.harness.ok(ReportKeptError { fence: fence(), call });
    call
}

fn look_in_vain(desk: &mut Desk, order: OrderId, call: Call) {
    if let Some(Step::Wait { until }) = next_step(order, &desk.order(order), desk.harness.now()) {
        desk.harness.pass_millis(until.since(desk.harness.now()));
    }
    assert_eq!(next(desk, order), "lookup");
    desk.harness.ok(ReportAbsent { fence: fence(), call });
}

#[test]
fn a_payment_is_asked_for_under_another_key_once_it_is_certain_that_nothing_was_charged() {
    let mut desk = desk();
    let (order, payment) = ordered(&mut desk);
    let call = fail(&mut desk, payment, Operation::Authorize, 1);
    let sent = desk.harness.now();
    assert_eq!(state(&desk, payment), State::Unknown);
    while state(&desk, payment) == State::Unknown {
        assert!(desk.order(order).is_pinned());
        assert_eq!(desk.harness.refused(MarkSending { fence: fence(), call }).code, Code::Conflict);
        look_in_vain(&mut desk, order, call);
    }
    let waited = desk.harness.now().since(sent);
    assert!((ABSENT_CERTAIN_MILLIS - 10..ABSENT_CERTAIN_MILLIS + 2_000).contains(&waited), "{waited} ms");
    assert_eq!(next(&desk, order), format!("{payment}:authorize:2"));
    desk.send(payment, Operation::Authorize, 2);
    desk.see(payment, PaymentStatus::Captured);
    assert_eq!((desk.order(order).status, desk.order(order).captured()), (Status::Open, 1998));
}

#[test]
fn what_was_charged_all_the_same_is_found() {
    let mut desk = desk();
    let (order, payment) = ordered(&mut desk);
    fail(&mut desk, payment, Operation::Authorize, 1);
    desk.see_by(payment, PaymentStatus::Captured, Source::Poll);
    assert_eq!((desk.order(order).status, next(&desk, order).as_str()), (Status::Open, "nothing"));
}

#[test]
fn a_provider_that_fails_under_every_key_is_not_asked_for_ever() {
    let mut desk = desk();
    let (order, payment) = ordered(&mut desk);
    for sequence in 1..=MAX_KEYS {
        let call = fail(&mut desk, payment, Operation::Authorize, sequence);
        while state(&desk, payment) == State::Unknown {
            look_in_vain(&mut desk, order, call);
        }
    }
    let attempt = &desk.order(order).attempts[0];
    assert_eq!((attempt.state, attempt.failure.as_deref()), (State::Declined, Some("provider_failed")));
    assert_eq!(next(&desk, order), "expire");
}

#[test]
fn an_order_that_is_canceled_meanwhile_asks_for_nothing_more() {
    let mut desk = desk();
    let (order, payment) = ordered(&mut desk);
    let call = fail(&mut desk, payment, Operation::Authorize, 1);
    desk.harness.ok(CancelOrder { order, caller: crate::actor::Caller::Staff });
    assert_eq!(desk.order(order).status, Status::PendingPayment);
    desk.harness.pass_millis(ABSENT_CERTAIN_MILLIS);
    look_in_vain(&mut desk, order, call);
    assert_eq!((desk.order(order).status, next(&desk, order).as_str()), (Status::Canceled, "nothing"));
}

#[test]
fn a_capture_is_repeated_under_another_key_and_not_given_up() {
    let mut desk = desk();
    let (order, payment) = authorized(&mut desk);
    desk.harness.ok(RequestCapture { payment, amount: Some(1_000) });
    fail(&mut desk, payment, Operation::Capture, 2);
    assert_eq!(state(&desk, payment), State::Capturing);
    desk.see_by(payment, PaymentStatus::Authorized, Source::Webhook);
    assert_eq!(state(&desk, payment), State::Capturing, "a webhook of before proves nothing");
    desk.see_by(payment, PaymentStatus::Authorized, Source::Poll);
    desk.harness.pass_millis(60_000);
    assert_eq!(next(&desk, order), format!("{payment}:capture:3"));
}

#[test]
fn a_void_and_a_cancel_are_repeated_under_another_key() {
    let mut desk = desk();
    let (order, payment) = authorized(&mut desk);
    desk.harness.ok(RequestVoid { payment });
    fail(&mut desk, payment, Operation::Void, 2);
    desk.see_by(payment, PaymentStatus::Authorized, Source::Poll);
    desk.harness.pass_millis(60_000);
    assert_eq!(next(&desk, order), format!("{payment}:void:3"));

    let (order, payment) = ordered(&mut desk);
    desk.send(payment, Operation::Authorize, 1);
    desk.see(payment, PaymentStatus::RequiresAction);
    desk.harness.pass_millis(60 * 60_000);
    fail(&mut desk, payment, Operation::Cancel, 2);
    desk.see_by(payment, PaymentStatus::RequiresAction, Source::Poll);
    desk.harness.pass_millis(60_000);
    assert_eq!(next(&desk, order), format!("{payment}:cancel:3"));
}

#[test]
fn a_refund_is_asked_for_under_another_key_for_a_day() {
    let mut desk = desk();
    let (order, payment) = ordered(&mut desk);
    desk.pay(order);
    desk.harness.ok(RequestRefund { payment, amount: None });
    let begun = desk.harness.now();
    let refund = |desk: &Desk| desk.order(order).refunds[0].clone();
    let mut sequence = 1;
    while refund(&desk).state != RefundState::Failed {
        assert_eq!(next(&desk, order), format!("{payment}:refund:{sequence}"));
        let call = fail(&mut desk, payment, Operation::Refund, sequence);
        while refund(&desk).state == RefundState::Unknown {
            look_in_vain(&mut desk, order, call);
        }
        sequence += 256;
    }
    let tried = desk.harness.now().since(begun);
    assert!((RESEND_MILLIS..RESEND_MILLIS + 2 * ABSENT_CERTAIN_MILLIS).contains(&tried), "{tried} ms");
    assert_eq!(refund(&desk).failure.as_deref(), Some("provider_failed"));

    // Another refund: the second key succeeds.
    desk.harness.ok(RequestRefund { payment, amount: None });
    let call = fail(&mut desk, payment, Operation::Refund, 2);
    desk.harness.pass_millis(ABSENT_CERTAIN_MILLIS);
    look_in_vain(&mut desk, order, call);
    desk.send(payment, Operation::Refund, 258);
    let report = crate::order::testing::refund_report(RefundId::of(order, 2), RefundStatus::Succeeded, 1998);
    desk.observe(report, Source::Answer);
    assert_eq!(desk.order(order).refunds[1].state, RefundState::Succeeded);
    assert_eq!(next(&desk, order), "nothing");
}

#[test]
fn below_its_level_nobody_hears_of_it() {
    let mut desk = desk();
    desk.harness.active_version = 7;
    let (_, payment) = ordered(&mut desk);
    let call = Call { payment, operation: Operation::Authorize, sequence: 1 };
    desk.harness.ok(MarkSending { fence: fence(), call });
    assert_eq!(desk.harness.refused(ReportKeptError { fence: fence(), call }).code, Code::LevelTooLow);
}
