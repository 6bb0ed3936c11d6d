//! Decides what the worker does about a failed call to the payment provider.
//!
//! The table lists what the worker does about each response of Stripe. One request creates a payment and takes no
//! money; a second one confirms it. Each row has a test in `answers.rs` or in `tests/`. The
//! documents are at docs.stripe.com.
//!
//! | answer to a call | what the worker does | document |
//! | --- | --- | --- |
//! | `succeeded`, `requires_capture`, `processing`, `canceled` | reports the payment as captured, authorized, processing, or canceled | /payments/paymentintents/lifecycle |
//! | `requires_action` | waits for the shopper until a deadline: the shopper opens a page, or uses the provider's library in the browser | /payments/3d-secure |
//! | `requires_payment_method` with `last_payment_error`; 402 | reports the payment as declined, with the bank's code | /error-codes |
//! | `requires_payment_method` without it | reports it as processing; if a look-up shows this state, waits for a method as for an action | /payments/paymentintents/lifecycle |
//! | `requires_confirmation` | reports it as processing; if a look-up shows this state, confirms the payment | the same |
//! | 400, 404 and other 4xx | refused: reports a payment as declined, a refund as failed; after any other call, looks the payment up | /api/errors |
//! | the same for a refund, while the payment's refunds cannot be listed | repeats the call, because one from the dashboard may be the cause; gives up at the first try after 5 minutes | /api/idempotent_requests |
//! | any error but 404 to the lists of refunds and disputes that come before a new refund | leaves the refund unsent, and lists them again later | /api/errors |
//! | 401, 403, no connection | repeats the call later: the API key or the network is wrong, not the card | /api/errors |
//! | 409, 429 | repeats the call later, under the same key | /rate-limits, /api/idempotent_requests |
//! | a time-out, a broken connection, an unreadable response | the same; after 23 hours, only looks the payment up | /error-low-level |
//! | 5xx, 424 | the same, as long as the error may be temporary | /error-low-level |
//! | the same with `Idempotent-Replayed`, or for 5 minutes | looks the payment up, because Stripe repeats the error under this key; if the call was not executed, sends it under the next key | /api/idempotent_requests |
//! | 400 `idempotency_error` | the same: the key belongs to another request, as after a change of `http.public_url` | /api/idempotent_requests |
//!
//! **A card is charged once, however late.** Stripe may execute a request long after it answered 500
//! (/error-low-level, "Server errors"). So no look-up proves that a charge will not come.
//!
//! But Stripe charges one payment at most once (/api/payment_intents), and never charges a payment that was not
//! confirmed. The worker may therefore confirm the same payment again at any time. It creates another payment
//! only when there is none to confirm.

use shopnode_integrations::payment::{CallError, Observed, codes};

/// How long a server error counts as temporary when the provider does not say that it repeats it.
pub const PASSING_MS: u64 = 5 * 60 * 1_000;

/// What the worker does about a call without a result.
#[derive(Debug, PartialEq, Eq)]
pub enum Failure {
    /// Report the payment, which the provider showed with its refusal.
    Shown(Box<Observed>),
    /// Report a refusal for this reason: the provider did not execute the call, and will not.
    Refused(String),
    /// Repeat the call later, under the same key.
    Retry,
    /// Look the payment up: the provider repeats its error for every call under this key.
    LookUp,
}

impl Failure {
    /// Returns what to do about `error`. `tried_ms` is the time since the call was first sent under its key.
    pub fn of(error: CallError, tried_ms: u64) -> Failure {
        match error {
            CallError::NotDone { observed: Some(observed), .. } => Failure::Shown(observed),
            // The provider was not reached, or refused the API key. The card is not at fault, so the same call
            // is right later.
            CallError::NotDone { code, .. } if code == codes::CONNECT || code == codes::UNAUTHORIZED => {
                Failure::Retry
            }
            CallError::NotDone { code, .. } => Failure::Refused(code),
            error if error.is_kept() => Failure::LookUp,
            CallError::Unknown { code, .. } if code == codes::PROVIDER_ERROR && tried_ms >= PASSING_MS => {
                Failure::LookUp
            }
            CallError::Unknown { .. } | CallError::RetryLater { .. } => Failure::Retry,
        }
    }
}
