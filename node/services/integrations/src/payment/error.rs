//! How a call fails.

use std::time::Duration;

use super::Observed;

/// Why a call brought no result. Each kind says whether the provider may have executed the call.
///
/// The error's text goes to logs, so it leaves `detail` out: the provider may quote what a shopper or this node
/// sent.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The provider did not execute the call, and refuses it again until a person changes something. The
    /// exception is the `code` `connect`: the provider was not reached, and the same call may succeed later.
    #[error("the payment provider rejected the call: {code}")]
    NotDone {
        /// Ours (see `codes`) or the provider's, `[a-z0-9_]{1,64}`.
        code: String,
        detail: String,
        /// The payment as it is, if the refusal shows it. A cancel after the capture does, for example.
        observed: Option<Box<Observed>>,
    },
    /// The provider may have executed the call. Repeat it with the same key, or look the payment up.
    #[error("the outcome at the payment provider is unknown: {code}")]
    Unknown { code: String, detail: String },
    /// The provider did not execute the call, and asks to wait.
    #[error("the payment provider asked to retry later: {code}")]
    RetryLater {
        code: String,
        /// The shortest wait, at most an hour; the caller chooses when absent.
        after: Option<Duration>,
    },
}

impl CallError {
    /// Returns the stable code of this failure.
    pub fn code(&self) -> &str {
        match self {
            CallError::NotDone { code, .. }
            | CallError::Unknown { code, .. }
            | CallError::RetryLater { code, .. } => code,
        }
    }

    /// Returns the provider's message, without keys and addresses, if it has refused the call.
    pub fn refusal(&self) -> Option<&str> {
        match self {
            CallError::NotDone { code, detail, .. }
                if code != codes::CONNECT && code != codes::INVALID_REQUEST =>
            {
                Some(detail.as_str())
            }
            _ => None,
        }
    }

    /// Whether the provider may have done what was asked.
    #[cfg(test)]
    pub fn may_be_done(&self) -> bool {
        matches!(self, CallError::Unknown { .. })
    }

    /// Returns whether the provider repeats this failure for every call under the same key, whether or not it
    /// executed the first one.
    pub fn is_kept(&self) -> bool {
        matches!(self, CallError::Unknown { code, .. } if code == codes::KEPT_ERROR || code == codes::IDEMPOTENCY_MISMATCH)
    }
}

/// The codes of `CallError` that this adapter sets; all others are the provider's.
pub mod codes {
    /// Not done: no connection to the provider (refused, no route, unknown name, TLS).
    pub const CONNECT: &str = "connect";
    /// Not done: the request is invalid (amount, currency, id), and was not sent.
    pub const INVALID_REQUEST: &str = "invalid_request";
    /// Not done: the provider does not accept our API key.
    pub const UNAUTHORIZED: &str = "unauthorized";
    /// Not done: the provider has no object with this id, or has it no longer.
    pub const NOT_FOUND: &str = "resource_missing";
    /// Unknown: no response within the deadline.
    pub const TIMEOUT: &str = "timeout";
    /// Unknown: the connection broke after the request went out.
    pub const CONNECTION_LOST: &str = "connection_lost";
    /// Unknown: the provider answered with a server error.
    pub const PROVIDER_ERROR: &str = "provider_error";
    /// Unknown: the provider answered this key with a server error, and repeats that answer.
    pub const KEPT_ERROR: &str = "kept_error";
    /// Unknown: a call with the same key is still running.
    pub const IN_PROGRESS: &str = "in_progress";
    /// Unknown: the key was used for a different request, which the provider may have executed.
    pub const IDEMPOTENCY_MISMATCH: &str = "idempotency_mismatch";
    /// Unknown: the response does not follow the protocol, or is larger than 256 KiB.
    pub const MALFORMED_ANSWER: &str = "malformed_answer";
    /// Declined: the provider refuses the shipping address, so the next payment goes without one.
    pub const ADDRESS_INVALID: &str = "shipping_address_invalid";
    /// Wait: too many requests.
    pub const RATE_LIMITED: &str = "rate_limited";
}
