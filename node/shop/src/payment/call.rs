//! Calls to a payment provider. Each has a key, under which the provider executes it at most once.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::PaymentId;

/// An operation of a payment provider. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Authorize the amount. With automatic capture, also capture it.
    Authorize,
    /// Capture an authorized amount.
    Capture,
    /// Release an authorized amount.
    Void,
    /// Cancel a payment that is waiting for customer action.
    Cancel,
    /// Refund a captured amount.
    Refund,
}

impl Operation {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Authorize => "authorize",
            Self::Capture => "capture",
            Self::Void => "void",
            Self::Cancel => "cancel",
            Self::Refund => "refund",
        }
    }
}

/// A call to a provider. Its text is the provider's idempotency key, `{attempt}:{operation}:{sequence}`.
/// Every node that repeats the call sends the same key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub payment: PaymentId,
    pub operation: Operation,
    /// Counts the attempt's calls without repetitions, from 1. For a refund, the lower byte is its ordinal in
    /// the order, and the upper one counts the keys that it used up before.
    pub sequence: u16,
}

/// The distance between the sequences of two calls for the same refund.
const NEXT_KEY_OF_REFUND: u16 = 1 << u8::BITS;

impl Call {
    /// Returns the ordinal of a refund in its order.
    pub const fn refund_ordinal(&self) -> u8 {
        self.sequence as u8
    }
}

/// Returns the sequence of a refund's call under the next key; `None` when all are used up.
pub(crate) fn next_of_refund(last: u16) -> Option<u16> {
    last.checked_add(NEXT_KEY_OF_REFUND)
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.payment, self.operation.as_str(), self.sequence)
    }
}

#[cfg(test)]
mod tests {
    use super::{Call, Operation, next_of_refund};
    use crate::ids::PaymentId;

    #[test]
    fn the_key_names_attempt_operation_and_sequence() {
        let call = Call { payment: PaymentId([0; 16]), operation: Operation::Capture, sequence: 2 };
        assert_eq!(call.to_string(), "pay_00000000000000000000000000:capture:2");
    }

    #[test]
    fn another_key_of_a_refund_is_of_the_same_refund() {
        let mut call = Call { payment: PaymentId([0; 16]), operation: Operation::Refund, sequence: 7 };
        let mut keys = vec![call.sequence];
        while let Some(next) = next_of_refund(call.sequence) {
            call.sequence = next;
            assert_eq!(call.refund_ordinal(), 7);
            keys.push(next);
        }
        assert_eq!((keys.len(), keys[1]), (256, 263));
    }
}
