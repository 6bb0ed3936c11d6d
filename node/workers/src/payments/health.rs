//! Collects what the calls of one step show about the Stripe account, or about a connection.

use std::sync::{Mutex, PoisonError};

use shop::Timestamp;
use shop::ids::OrderId;
use shop::providers::health::{START_PAYMENT, StripeHealth, StripeSignal};
use shop::providers::{Connection, ReportConnection};
use shopnode_integrations::payment::{CallError, ObservedSession, PaymentStatus, codes};
use tracing::warn;

use super::perform::Answer;

/// Returns the command that records how a call to a connection has ended, if that is news.
pub(super) fn of_connection(
    connection: &Connection,
    kind: &'static str,
    error: Option<&CallError>,
    now: Timestamp,
) -> Option<ReportConnection> {
    let is_failure = |error: &&CallError| match error {
        // Other refusals are about one payment. If the buyer is at fault, a capture is declined, not refused.
        CallError::NotDone { code, .. } => {
            matches!(kind, START_PAYMENT | "payment.capture")
                || code == codes::CONNECT
                || code == codes::UNAUTHORIZED
        }
        _ => !matches!(error.code(), codes::RATE_LIMITED | codes::IN_PROGRESS),
    };
    connection.report(kind, error.filter(is_failure).map(failure_of).as_deref(), now)
}

pub(super) fn failure_of(error: &CallError) -> String {
    match error {
        CallError::NotDone { code, detail, .. } | CallError::Unknown { code, detail } => {
            format!("{detail} ({code})")
        }
        CallError::RetryLater { .. } => error.to_string(),
    }
}

pub(super) struct Signals {
    known: StripeHealth,
    seen: Mutex<Vec<StripeSignal>>,
}

impl Signals {
    pub(super) fn new(known: StripeHealth) -> Self {
        Self { known, seen: Mutex::default() }
    }

    pub(super) fn note_call(&self, kind: &str, is_hosted: bool, error: Option<&CallError>) {
        let Some(error) = error else { return self.note(StripeSignal::Accepted { call: kind.to_owned() }) };
        // A new session has no card yet that could be at fault.
        let is_ours = (is_hosted && kind == START_PAYMENT)
            || matches!(error.code(), codes::UNAUTHORIZED | "testmode_charges_only");
        if let Some(reason) = error.refusal().filter(|_| is_ours) {
            warn!(kind, reason, "Stripe refused a call");
            self.note(StripeSignal::Refused { call: kind.to_owned(), message: reason.to_owned() });
        }
    }

    pub(super) fn note_answer(&self, order: OrderId, answer: &Answer) {
        match answer {
            Answer::Refund(refund) => {
                let object = refund.provider_refund_id.clone();
                self.note(StripeSignal::Refund { order, object, lacks_funds: refund.lacks_funds });
            }
            Answer::Payment(payment) | Answer::Session(ObservedSession { payment, .. })
                if matches!(payment.status, PaymentStatus::Authorized | PaymentStatus::Captured) =>
            {
                self.note(StripeSignal::Paid)
            }
            Answer::Payment(_) | Answer::Session(_) => {}
        }
    }

    /// Returns the signals that the state does not reflect yet.
    pub(super) fn into_news(self, now: Timestamp) -> Vec<StripeSignal> {
        let Self { known, seen } = self;
        let mut seen = seen.into_inner().unwrap_or_else(PoisonError::into_inner);
        seen.retain(|signal| known.is_changed_by(signal, now));
        seen
    }

    fn note(&self, signal: StripeSignal) {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).push(signal);
    }
}
