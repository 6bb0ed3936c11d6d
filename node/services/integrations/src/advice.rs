//! What a node remembers of extensions' advice, so that a checkout asks once for each cart and address.

use std::time::Duration;

use shop::Timestamp;
use shop::advice::GivenAdvice;
use shop::catalog::Slug;
use shop::ids::RequestId;
use shop::providers::Connection;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::tax::cache::Cache;

/// Long enough to fill in the checkout, and short enough for an extension's new rule to take effect.
const LIFETIME: Duration = Duration::from_secs(5 * 60);
/// How long apply accepts advice. It leaves time to place an order with the oldest that is cached.
pub const VALID_MILLIS: u64 = 10 * 60 * 1_000;
/// Longer than a request takes.
const FAILURE_LIFETIME: Duration = Duration::from_secs(60);
/// The quotes that wait for extensions at once. The rest of each client's limit is left to orders.
const MAX_WAITING_QUOTES: usize = 16;

#[derive(Debug)]
pub struct AdviceCache {
    /// By the connection's name, revision and last change, and the hash of the cart.
    responses: Cache<(Slug, u64, Timestamp, [u8; 32]), GivenAdvice>,
    /// A page prices its cart several times, and must wait only once. The next request tries again.
    failures: Cache<(Slug, RequestId, [u8; 32]), GivenAdvice>,
    quotes: Semaphore,
}

impl Default for AdviceCache {
    fn default() -> Self {
        Self {
            responses: Cache::default(),
            failures: Cache::default(),
            quotes: Semaphore::new(MAX_WAITING_QUOTES),
        }
    }
}

impl AdviceCache {
    pub fn get(&self, of: &Connection, cart: [u8; 32], request: RequestId) -> Option<GivenAdvice> {
        let failure = self.failures.with(&(of.name.clone(), request, cart), |given| given.clone());
        failure.or_else(|| {
            self.responses.with(&(of.name.clone(), of.revision, of.updated_at, cart), |given| given.clone())
        })
    }

    pub fn insert(&self, of: &Connection, given: GivenAdvice, request: RequestId) {
        if given.advice.is_some() {
            self.responses.insert((of.name.clone(), of.revision, of.updated_at, given.cart), given, LIFETIME);
        } else {
            self.failures.insert((of.name.clone(), request, given.cart), given, FAILURE_LIFETIME);
        }
    }

    /// Returns `None` if too many quotes are waiting. It never waits itself.
    pub fn admit_quote(&self) -> Option<SemaphorePermit<'_>> {
        self.quotes.try_acquire().ok()
    }
}
