//! The keys by which a provider recognises a repeated call.

use std::fmt;

/// The kind of a call. It is part of the idempotency key, so that calls of different kinds never share one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Authorize,
    Confirm,
    Capture,
    Cancel,
    Refund,
}

impl Operation {
    /// Returns the word that stands in keys and traces.
    pub fn as_str(self) -> &'static str {
        match self {
            Operation::Authorize => "authorize",
            Operation::Confirm => "confirm",
            Operation::Capture => "capture",
            Operation::Cancel => "cancel",
            Operation::Refund => "refund",
        }
    }
}

/// `{attempt}:{operation}:{sequence}`. The key consists only of committed values, so it is the same on every
/// node and after every crash. A new sequence makes a new call to the provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdempotencyKey(String);

impl IdempotencyKey {
    /// Returns the key of the `sequence`-th `operation` on this attempt.
    pub fn new(attempt_id: &str, operation: Operation, sequence: u32) -> Self {
        IdempotencyKey(format!("{attempt_id}:{}:{sequence}", operation.as_str()))
    }

    /// Returns the key of a call that the domain has decided on, with the same text.
    pub fn of(call: &shop::payment::Call) -> Self {
        IdempotencyKey(call.to_string())
    }

    /// Returns the key of a refund. `namesakes` counts the lost refunds with the same id,
    /// whose keys would replay their responses.
    pub fn of_refund(call: &shop::payment::Call, namesakes: usize) -> Self {
        if namesakes == 0 { Self::of(call) } else { IdempotencyKey(format!("{call}:{namesakes}")) }
    }

    /// Returns the count with which [`IdempotencyKey::of_refund`] has made this key, unless it was 0.
    pub(crate) fn namesakes(&self) -> Option<&str> {
        self.0.split(':').nth(3)
    }

    /// Returns the key of the `time`-th confirmation of the payment that a call created.
    pub fn of_confirmation(call: &shop::payment::Call, time: u16) -> Self {
        IdempotencyKey(format!("{call}:confirm:{time}"))
    }

    /// Returns the key of the `time`-th try to cancel a payment that a failed call left behind.
    pub fn of_leftover(provider_id: &str, time: u16) -> Self {
        IdempotencyKey(format!("{provider_id}:cancel:{time}"))
    }

    /// Returns the key of the tax transaction with this reference. `spent_keys` counts the keys that ended in a stored error.
    pub fn of_tax(reference: &str, spent_keys: u32) -> Self {
        IdempotencyKey(format!("{reference}:tax:{spent_keys}"))
    }

    /// Returns the key under which a refused call is repeated with fewer parameters.
    pub(crate) fn of_fallback(&self) -> Self {
        IdempotencyKey(format!("{self}:fallback"))
    }

    /// Returns the text that the provider gets.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::{IdempotencyKey, Operation};

    #[test]
    fn the_key_is_made_of_attempt_operation_and_sequence() {
        assert_eq!(IdempotencyKey::new("pay_1", Operation::Capture, 3).as_str(), "pay_1:capture:3");
    }
}
