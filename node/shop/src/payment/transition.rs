//! Merges a provider's reports into the stored state. Reports come repeated, late and out of order. A state
//! changes only to one that a provider can reach from it, so any order of the same reports ends in the same
//! state.

use crate::payment::step::is_too_old;
use crate::payment::{Answer, PaymentStatus, RefundState, RefundStatus, Sent, Source, State};
use crate::time::Timestamp;

/// Returns the state after a report; `None` if nothing changes.
pub(crate) fn merge(state: State, seen: PaymentStatus, doubted: bool) -> Option<State> {
    use PaymentStatus as P;
    use State as S;
    match (state, seen) {
        // A captured payment stays captured.
        (S::Captured, _) => None,
        (_, P::Captured) => Some(S::Captured),
        (S::Canceled | S::Voided, _) => None,
        (S::Authorized | S::Capturing | S::Voiding, P::Canceled) => Some(S::Voided),
        (_, P::Canceled) => Some(S::Canceled),
        // The provider authorised the payment after all.
        (
            S::Created | S::Sending | S::Unknown | S::RequiresAction | S::Canceling | S::Declined,
            P::Authorized,
        ) => Some(S::Authorized),
        // The call did nothing. Only a new look-up can prove that.
        (S::Capturing | S::Voiding, P::Authorized) if doubted => Some(S::Authorized),
        (S::Canceling, P::RequiresAction) if doubted => Some(S::RequiresAction),
        (S::Created | S::Sending | S::Unknown | S::RequiresAction | S::Canceling, P::Declined) => {
            Some(S::Declined)
        }
        (S::Created | S::Sending | S::Unknown, P::RequiresAction) => Some(S::RequiresAction),
        (S::Created | S::Unknown, P::Processing) => Some(S::Sending),
        (
            S::Sending
            | S::RequiresAction
            | S::Authorized
            | S::Capturing
            | S::Voiding
            | S::Canceling
            | S::Declined,
            P::Processing | P::RequiresAction | P::Declined | P::Authorized,
        ) => None,
    }
}

/// Returns whether a report may return an attempt to its state before the last call. The provider must have
/// rejected that call or failed, or the call must be too old to be repeated. The report must come from a
/// later look-up.
pub(crate) fn doubted(sent: Option<&Sent>, source: Source, now: Timestamp) -> bool {
    let over =
        |sent: &Sent| matches!(sent.answer, Answer::Refused | Answer::KeptError) || is_too_old(sent, now);
    source == Source::Poll && sent.is_some_and(over)
}

/// Returns the refund's state after a report; `None` if nothing changes.
pub(crate) fn merge_refund(state: RefundState, seen: RefundStatus) -> Option<RefundState> {
    use RefundState as R;
    match (state, seen) {
        (R::Succeeded, RefundStatus::Failed) => Some(R::Failed),
        (R::Succeeded | R::Failed | R::Canceled, _) => None,
        (_, RefundStatus::Succeeded) => Some(R::Succeeded),
        (_, RefundStatus::Failed) => Some(R::Failed),
        (R::Pending, RefundStatus::Pending) => None,
        (R::Created | R::Sending | R::Unknown, RefundStatus::Pending) => Some(R::Pending),
    }
}
