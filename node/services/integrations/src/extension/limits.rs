//! Keeps a slow or absent extension from tying up the node. Each kind of call has its own permits and its own circuit
//! breaker, so the calls that shoppers can cause at will never hold up a refund or a label.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use shopnode_contract::Call as _;
use shopnode_contract::advice::Advise;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

use super::ExtensionError;

const MAX_RUNNING: usize = 32;
/// Every order needs advice and cannot wait for a retry, and live rates often take a second.
const MAX_RUNNING_ADVICE: usize = 128;
const MAX_WAIT: Duration = Duration::from_millis(500);
/// The breaker opens after this many calls in a row without a response.
const MAX_FAILURES: u32 = 5;
/// An open breaker lets one call pass at this interval.
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Limits(Mutex<BTreeMap<&'static str, Limit>>);

struct Limit {
    permits: Arc<Semaphore>,
    failures: u32,
    /// While the breaker is open: the time of the next try, and the last failure.
    pause: Option<(Instant, String)>,
}

impl Limits {
    pub(super) async fn admit(&self, kind: &'static str) -> Result<OwnedSemaphorePermit, ExtensionError> {
        let permits = self.with(kind, |limit| {
            if let Some((next_try, cause)) = &mut limit.pause {
                if Instant::now() < *next_try {
                    return Err(ExtensionError::NotSent(format!("paused after repeated failures: {cause}")));
                }
                *next_try = Instant::now() + PAUSE;
            }
            Ok(limit.permits.clone())
        })?;
        timeout(MAX_WAIT, permits.acquire_owned()).await.ok().and_then(Result::ok).ok_or(ExtensionError::Busy)
    }

    /// Any response closes the breaker. Otherwise one cart or payment that the extension cannot handle would stop all others.
    pub(super) fn finish(
        &self,
        kind: &'static str,
        _permit: OwnedSemaphorePermit,
        no_response: Option<&ExtensionError>,
    ) {
        self.with(kind, |limit| {
            limit.failures = no_response.map_or(0, |_| limit.failures.saturating_add(1));
            let cause = no_response.filter(|_| limit.failures >= MAX_FAILURES);
            limit.pause = cause.map(|cause| (Instant::now() + PAUSE, cause.to_string()));
        });
    }

    fn with<T>(&self, kind: &'static str, then: impl FnOnce(&mut Limit) -> T) -> T {
        let most = if kind == Advise::TYPE { MAX_RUNNING_ADVICE } else { MAX_RUNNING };
        let new = || Limit { permits: Arc::new(Semaphore::new(most)), failures: 0, pause: None };
        then(self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(kind).or_insert_with(new))
    }
}
