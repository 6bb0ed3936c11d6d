//! Stores answers, and returns them again for the same idempotency key.
//!
//! Source: <https://docs.stripe.com/api/idempotent_requests>. The response to an executed request is stored,
//! errors included. A refusal before execution is not.

use std::collections::HashMap;

use axum::http::StatusCode;
use bytes::Bytes;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::refusal::Refusal;

/// The most keys. Stripe deletes them after a day; the sandbox does it on request.
const MAX_KEYS: usize = 500_000;

/// A response, sent or lost.
#[derive(Clone)]
pub(super) struct Answer {
    pub status: StatusCode,
    pub body: Bytes,
}

struct Stored {
    fingerprint: [u8; 32],
    answer: Answer,
    /// The end of the first request, which still runs until then.
    ready: Instant,
}

#[derive(Default)]
pub(super) struct Answers(HashMap<String, Stored>);

/// Returns a hash of the request without its key.
pub(super) fn fingerprint(path: &str, body: &[u8]) -> [u8; 32] {
    let mut hash = Sha256::new();
    hash.update(path.as_bytes());
    hash.update([0]);
    hash.update(body);
    hash.finalize().into()
}

impl Answers {
    /// Returns the stored response, if this request was executed before.
    pub(super) fn replay(
        &self,
        key: &str,
        fingerprint: &[u8; 32],
        now: Instant,
    ) -> Result<Option<Answer>, Refusal> {
        match self.0.get(key) {
            None if self.0.len() >= MAX_KEYS => Err(Refusal::full()),
            None => Ok(None),
            Some(stored) if stored.fingerprint != *fingerprint => Err(Refusal::new(
                StatusCode::BAD_REQUEST,
                "idempotency_error",
                "idempotency_error",
                "Keys for idempotent requests can only be used with the same parameters they were first used with.",
            )),
            Some(stored) if stored.ready > now => Err(Refusal::new(
                StatusCode::CONFLICT,
                "idempotency_error",
                "idempotency_key_in_use",
                "There is another request in progress using this idempotency key.",
            )),
            Some(stored) => Ok(Some(stored.answer.clone())),
        }
    }

    /// Stores the response of an executed request, before the client sees it.
    pub(super) fn remember(&mut self, key: &str, fingerprint: [u8; 32], answer: Answer, ready: Instant) {
        self.0.insert(key.to_owned(), Stored { fingerprint, answer, ready });
    }
}
