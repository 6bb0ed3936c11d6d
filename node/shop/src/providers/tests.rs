use super::{SetStripe, StripeAccount, StripeConnection, stripe};
use crate::ids::{PaymentId, RefundId};
use crate::order::testing::{Desk, card, fence, lines, refund_report, report};
use crate::payment::{
    CaptureMode, Choice, Observe, Operation, PaymentStatus, Provider, RefundStatus, RequestRefund, Source,
};

fn set(desk: &Desk, account: Option<(&str, bool)>, key: u8) -> SetStripe {
    let connection = account.map(|(id, is_live)| StripeConnection {
        account: StripeAccount { id: id.into(), name: None, is_live },
        sealed_key: vec![key],
        sealed_webhook_secret: None,
        publishable_key: None,
    });
    SetStripe {
        if_revision: stripe(&desk.harness.view()).unwrap().revision,
        connection,
        is_overridden: false,
    }
}

/// Checks that the account can get a new key, and cannot be replaced or removed.
fn is_pinned(desk: &mut Desk, key: u8) {
    for other in [Some(("acct_b", true)), Some(("acct_a", false)), None] {
        let refused = desk.harness.refused(set(desk, other, 0));
        assert!(refused.detail.contains("order 1002"), "{refused:?}");
    }
    desk.harness.ok(set(desk, Some(("acct_a", true)), key));
}

#[test]
fn the_account_stays_while_a_payment_or_a_refund_is_unfinished() {
    let mut desk = Desk::new();
    desk.harness.active_version = crate::VERSIONS.most;
    desk.place(lines(&[("TEA-1", 1)]));
    desk.harness.ok(set(&desk, Some(("acct_a", true)), 1));
    let see = |desk: &mut Desk, report| {
        let fence = Some(fence());
        let provider = Provider::Stripe;
        desk.harness.ok(Observe { fence, provider, source: Source::Answer, report });
    };
    let mut order = lines(&[("TEA-1", 2)]);
    order.payment = Some(Choice { provider: Provider::Stripe, ..card(CaptureMode::Automatic) });
    let order = desk.place(order);
    let payment = PaymentId::of(order, 1);
    is_pinned(&mut desk, 2);
    desk.send(payment, Operation::Authorize, 1);
    is_pinned(&mut desk, 3);
    see(&mut desk, report(payment, PaymentStatus::Captured, 1_998));
    desk.harness.ok(RequestRefund { payment, amount: None });
    is_pinned(&mut desk, 4);
    see(&mut desk, refund_report(RefundId::of(order, 1), RefundStatus::Succeeded, 1_998));

    let change = set(&desk, Some(("acct_b", true)), 5);
    desk.harness.ok(change.clone());
    assert_eq!(desk.harness.refused(change).code.as_str(), "precondition_failed");
}
