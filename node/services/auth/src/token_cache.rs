//! Caches verified access tokens, so that a node checks each signature once and not with every request.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use super::token::Claims;

/// The most tokens in the cache, of about half a kilobyte each. One more clears it.
const REMEMBERED: usize = 4_096;

/// The claims of verified tokens, by the token's SHA-256. With the hash as key, response times reveal nothing
/// that helps to guess a token.
#[derive(Default)]
pub(crate) struct TokenCache(Mutex<HashMap<[u8; 32], Arc<Claims>>>);

impl TokenCache {
    pub(super) fn get(&self, sha256: &[u8; 32]) -> Option<Arc<Claims>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(sha256).cloned()
    }

    pub(super) fn remember(&self, sha256: [u8; 32], claims: Arc<Claims>) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if known.len() >= REMEMBERED {
            known.clear();
        }
        known.insert(sha256, claims);
    }
}
