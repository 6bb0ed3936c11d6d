//! Translates what a provider shows into reports for the domain.

use shop::Money;
use shop::lease::Fence;
use shop::payment::{
    CaptureMode, NextAction, ObserveSession, PaymentReport, PaymentStatus, Provider, RefundReport,
    RefundStatus, Report, Source, Transaction,
};
use shop::private::Private;
use shopnode_integrations::payment;

/// The longest provider id that the domain stores, in bytes.
const MAX_OBJECT_BYTES: usize = 255;

/// Returns what one message about a payment proves: the payment first, then the refunds that it shows.
pub fn reports(observed: &payment::Observed) -> Vec<(Source, Report)> {
    let mut reports = Vec::with_capacity(1 + observed.refunds.len());
    // An event about an unconfirmed payment proves nothing. A failed call may have left that payment behind,
    // and another one may pay the order.
    let is_event = matches!(observed.source, payment::Source::Webhook { .. });
    let is_blank = is_event && observed.attempt_id.is_some() && observed.status.is_before_confirmation();
    if observed.provider_id.len() <= MAX_OBJECT_BYTES && !is_blank {
        reports.push((source(&observed.source), Report::Payment(report(observed))));
    }
    reports.extend(observed.refunds_in_order().filter_map(|shown| refund(&shown)));
    reports
}

/// Returns the transaction of a payment at a connected provider.
pub fn transaction(observed: &payment::Observed) -> Option<Transaction> {
    observed.transaction.as_deref().cloned()
}

/// Returns the command that reports a Checkout Session.
pub fn session(
    observed: &payment::ObservedSession,
    provider: Provider,
    fence: Option<Fence>,
) -> ObserveSession {
    ObserveSession {
        fence,
        provider,
        source: source(&observed.payment.source),
        session: observed.session_id.clone(),
        report: report(&observed.payment),
    }
}

pub(super) fn capture_mode(mode: CaptureMode) -> payment::CaptureMode {
    match mode {
        CaptureMode::Automatic => payment::CaptureMode::Automatic,
        CaptureMode::Manual => payment::CaptureMode::Manual,
    }
}

pub(super) fn report(observed: &payment::Observed) -> PaymentReport {
    let (status, next_action, failure) = status(&observed.status, &observed.source);
    PaymentReport {
        payment: observed.attempt_id.as_deref().and_then(|id| id.parse().ok()),
        object: observed.provider_id.clone(),
        status,
        amount: observed.amount,
        authorized: observed.authorized_minor,
        captured: observed.captured_minor,
        next_action,
        failure,
        capture_before: observed.capture_before.filter(|_| status == PaymentStatus::Authorized),
        card_country: observed.card_country.clone(),
        is_test: observed.is_test,
    }
}

/// Returns what a message about a refund proves; `None` if the provider's id is too long.
pub fn refund(observed: &payment::ObservedRefund) -> Option<(Source, Report)> {
    let (status, failure) = match &observed.status {
        payment::RefundStatus::Pending => (RefundStatus::Pending, None),
        payment::RefundStatus::Succeeded => (RefundStatus::Succeeded, None),
        payment::RefundStatus::Failed { code } => (RefundStatus::Failed, Some(code.clone())),
    };
    let attempt = observed.attempt_id.as_deref().and_then(|id| id.parse().ok());
    let report = RefundReport {
        payment: attempt.zip(observed.provider_id.clone()),
        refund: observed.refund_id.as_deref().and_then(|id| id.parse().ok()),
        object: observed.provider_refund_id.clone(),
        status,
        amount: Money::new(observed.amount.amount, observed.amount.currency),
        failure,
    };
    (report.object.len() <= MAX_OBJECT_BYTES).then_some((source(&observed.source), Report::Refund(report)))
}

fn source(source: &payment::Source) -> Source {
    match source {
        payment::Source::Answer => Source::Answer,
        payment::Source::Poll => Source::Poll,
        payment::Source::Webhook { .. } => Source::Webhook,
    }
}

fn status(
    status: &payment::PaymentStatus,
    source: &payment::Source,
) -> (PaymentStatus, Option<NextAction>, Option<String>) {
    use payment::PaymentStatus as Theirs;
    match status {
        // A look-up shows the current state: the shopper can still add a card through the provider's library.
        // Without one, the payment is given up at the deadline.
        Theirs::RequiresConfirmation | Theirs::RequiresMethod if *source == payment::Source::Poll => {
            (PaymentStatus::RequiresAction, Some(NextAction::ProviderLibrary), None)
        }
        // The response to a call may show the state just before confirmation: the payment is in progress.
        Theirs::RequiresConfirmation | Theirs::RequiresMethod | Theirs::Processing => {
            (PaymentStatus::Processing, None, None)
        }
        Theirs::RequiresAction { next_action } => {
            let action = match next_action {
                payment::NextAction::Redirect { url } => NextAction::Redirect { url: Private(url.clone()) },
                payment::NextAction::ProviderLibrary => NextAction::ProviderLibrary,
            };
            (PaymentStatus::RequiresAction, Some(action), None)
        }
        Theirs::Authorized => (PaymentStatus::Authorized, None, None),
        Theirs::Captured => (PaymentStatus::Captured, None, None),
        Theirs::Canceled => (PaymentStatus::Canceled, None, None),
        Theirs::Declined { code } => (PaymentStatus::Declined, None, Some(code.clone())),
    }
}
