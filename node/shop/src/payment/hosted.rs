//! Attempts that the customer pays on the provider's own page, in a Checkout Session.
//!
//! The session decides whether the attempt is still open. A payment exists only once the customer tries to pay, and
//! after a decline they can try again on the same page. So a report about the payment alone can bring money, but
//! cannot end an attempt whose session may still be paid.
//!
//! | the session is | the attempt is |
//! | --- | --- |
//! | open | `requires_action`; at the deadline, or on request, the worker expires the session |
//! | expired | `canceled` |
//! | complete, and the money takes days | `sending`, and [clearing](Attempt::is_clearing); it has no deadline |
//! | complete, and the payment has a result | `authorized`, `captured` or `declined` |

use serde::{Deserialize, Serialize};
use storage::Fault;

use crate::ctx::Ctx;
use crate::order::{Hold, Order};
use crate::payment::{
    Attempt, Choice, Operation, PaymentReport, PaymentStatus, Provider, RESEND_MILLIS, Sent, State,
};
use crate::providers::health::stripe_health;
use crate::time::Timestamp;
use crate::version::{FAILED_DEBIT_SINCE, STRIPE_HEALTH_SINCE};

/// The payment method that stands for the provider's hosted page.
pub const HOSTED_METHOD: &str = "checkout";

/// How long after its first call a session expires by itself. Stripe accepts 30 minutes to 24 hours from the moment of
/// a call. This is within both bounds for as long as the call is repeated, even if the clocks differ by 15 minutes.
const SESSION_MILLIS: u64 = RESEND_MILLIS + 45 * 60 * 1_000;

/// How long a customer has for another payment after a delayed one has failed. It covers a weekend.
const PAY_AGAIN_MILLIS: u64 = 3 * 24 * 60 * 60 * 1_000;

/// How long the order keeps its stock at least, so that the customer can choose another way to pay.
const TIME_TO_CHOOSE_MILLIS: u64 = 10 * 60 * 1_000;

/// After this many tries, the pause before a look-up is 64 seconds.
const SKIPPED_TRIES: u16 = 7;

/// The part of an attempt that concerns its session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hosted {
    /// The provider's id of the session. It is also the attempt's `object` until the payment is known.
    pub session: Option<String>,
    /// Whether the session was completed before its payment had a result.
    pub is_delayed: bool,
}

impl Choice {
    /// Returns whether the customer pays on the provider's page.
    pub fn is_hosted(&self) -> bool {
        self.provider == Provider::Connected
            || (self.provider.charges_cards() && self.method == HOSTED_METHOD)
    }
}

impl Attempt {
    /// Returns whether the customer has finished on the provider's page, and the money takes days to arrive.
    pub fn is_clearing(&self) -> bool {
        self.state == State::Sending && self.hosted.as_ref().is_some_and(|hosted| hosted.is_delayed)
    }

    /// Returns the hosted part while calls go to the session. Afterwards they go to its payment, as for any card.
    pub fn in_session(&self) -> Option<&Hosted> {
        let has_payment = if self.capabilities().has_sessions {
            self.payment_object().is_some()
        } else {
            self.authorized > 0
        };
        self.hosted.as_ref().filter(|_| !has_payment || self.is_clearing())
    }

    /// Returns the provider's id of the payment, and never that of a separate session.
    pub fn payment_object(&self) -> Option<&str> {
        let session = self.hosted.as_ref().and_then(|hosted| hosted.session.as_deref());
        self.object.as_deref().filter(|object| Some(*object) != session || !self.capabilities().has_sessions)
    }
}

impl Sent {
    /// Returns when the session that this call creates expires. It is the same for every repetition of the call.
    pub fn session_expires_at(&self) -> Timestamp {
        self.first_at.plus_millis(SESSION_MILLIS)
    }
}

/// Returns whether a report says anything about the attempt. `session` is set if it is the report of a session.
pub(super) fn counts(attempt: &Attempt, session: Option<&str>, report: &PaymentReport) -> bool {
    if matches!(report.status, PaymentStatus::Authorized | PaymentStatus::Captured) {
        return true;
    }
    let payment = attempt.payment_object();
    match (&attempt.hosted, session) {
        (None, session) => session.is_none(),
        // A decline may be an old one, from before the customer chose another method on the same page.
        (Some(_), None) => {
            report.status == PaymentStatus::Canceled && payment == Some(report.object.as_str())
        }
        // A failed call may have left another session behind. Nobody has its URL.
        (Some(hosted), Some(session)) => {
            hosted.session.as_deref().is_none_or(|known| known == session)
                && payment.is_none_or(|known| known == report.object)
        }
    }
}

/// Records the report of a session. Returns whether the attempt begins to clear.
pub(super) fn note_session(attempt: &mut Attempt, session: &str, status: PaymentStatus) -> bool {
    let is_open = matches!(
        attempt.state,
        State::Created | State::Sending | State::Unknown | State::RequiresAction | State::Canceling
    );
    let Some(hosted) = &mut attempt.hosted else { return false };
    hosted.session.get_or_insert_with(|| session.to_owned());
    let begins = is_open && !hosted.is_delayed && status == PaymentStatus::Processing;
    hosted.is_delayed |= begins;
    begins
}

/// Extends the hold for a customer who is still at the screen.
pub(super) fn allow_another_choice(ctx: &Ctx<'_, '_>, order: &mut Order) {
    if let Hold::Active { expires_at } = &mut order.hold {
        *expires_at = ctx.now.plus_millis(TIME_TO_CHOOSE_MILLIS).max(*expires_at);
    }
}

/// Extends the hold after a clearing payment has failed. It ran out days ago, so the order would expire before its
/// customer knows.
pub(super) fn allow_another_payment(ctx: &Ctx<'_, '_>, order: &mut Order) {
    if ctx.active_version >= FAILED_DEBIT_SINCE
        && let Hold::Active { expires_at } = &mut order.hold
    {
        *expires_at = ctx.now.plus_millis(PAY_AGAIN_MILLIS).max(*expires_at);
    }
}

/// Skips the early look-ups of a session that has just opened, if Stripe's webhooks arrive. They would take most of
/// the rate limit.
pub(super) fn rely_on_webhooks(ctx: &Ctx<'_, '_>, attempt: &mut Attempt) -> Result<(), Fault> {
    let is_on_page = attempt.hosted.is_some() && attempt.state == State::RequiresAction;
    if is_on_page
        && attempt.provider == Provider::Stripe
        && ctx.active_version >= STRIPE_HEALTH_SINCE
        && let Some(sent) = attempt.sent.as_mut().filter(|sent| sent.operation == Operation::Authorize)
        && stripe_health(&*ctx.tx)?.receives_events()
    {
        sent.tries = SKIPPED_TRIES;
    }
    Ok(())
}
