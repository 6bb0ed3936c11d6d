//! A circuit breaker between a worker and the provider that sends its messages.
//!
//! While the provider accepts nothing, all messages wait. The worker tries one message at growing intervals.
//! The log says when the outage begins and ends. The breaker keeps its state in memory only, so a restarted
//! worker learns of an outage anew.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tracing::{info, warn};

use super::context::WorkerContext;

/// A reason is logged again when it last occurred this long ago.
const LOG_AGAIN_AFTER: Duration = Duration::from_secs(60 * 60);
/// An outage of this length is logged even if its reason was logged before.
const LONG_OUTAGE: Duration = Duration::from_secs(10 * 60);
/// How long a failure waits for the running calls, one of which may show that the provider is available.
const VERDICT_WITHIN: Duration = Duration::from_secs(5);
/// Throttling is not an outage for this long after a message was accepted. Servers commonly count by the minute.
const THROTTLING_LASTS: Duration = Duration::from_secs(60);

/// What one call proves about the provider, apart from the message that was sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Health {
    /// The provider accepts messages.
    Available,
    /// The call says nothing about the provider.
    Unknown,
    /// The provider would have refused any message. The next try waits at least `retry_after`.
    Unavailable { reason: String, retry_after: Duration },
}

/// What recent calls prove about the provider. Running jobs share it, so that they stop at once when the provider fails.
#[derive(Clone, Default)]
pub struct Evidence(Arc<Mutex<Recent>>);

#[derive(Default)]
struct Recent {
    /// When a message was last accepted, unless an outage has begun since.
    accepted_at: Option<Instant>,
    /// The first failure after that, until the breaker has judged it.
    failure: Option<Failure>,
}

struct Failure {
    at: Instant,
    reason: String,
    retry_after: Duration,
}

pub struct Breaker {
    /// `mail`, as in metrics.
    kind: &'static str,
    evidence: Evidence,
    outage: Option<Outage>,
    /// When each reason last occurred.
    reasons: BTreeMap<String, Instant>,
}

struct Outage {
    since: Instant,
    failures: u32,
    next_try: Instant,
    is_logged: bool,
}

impl Evidence {
    /// `is_throttled`: the provider's refusal may only mean that calls are too many.
    pub fn add(&self, health: Health, is_throttled: bool) {
        let mut calls = self.lock();
        let now = Instant::now();
        let accepts_others = calls.accepted_at.is_some_and(|at| now.duration_since(at) < THROTTLING_LASTS);
        match health {
            Health::Available => *calls = Recent { accepted_at: Some(now), failure: None },
            Health::Unavailable { reason, retry_after } if !(is_throttled && accepts_others) => {
                let failure = calls.failure.get_or_insert(Failure { at: now, reason, retry_after });
                failure.retry_after = failure.retry_after.max(retry_after);
            }
            Health::Unavailable { .. } | Health::Unknown => {}
        }
    }

    /// Returns whether the provider has failed and accepted nothing since. No further call should start.
    pub fn is_failing(&self) -> bool {
        self.lock().failure.is_some()
    }

    fn lock(&self) -> MutexGuard<'_, Recent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Breaker {
    pub fn new(kind: &'static str) -> Self {
        Self { kind, evidence: Evidence::default(), outage: None, reasons: BTreeMap::new() }
    }

    pub fn evidence(&self) -> Evidence {
        self.evidence.clone()
    }

    /// Returns how many messages may be sent now, at most `most`.
    pub fn allowed(&self, most: usize) -> usize {
        match &self.outage {
            _ if self.evidence.is_failing() => 0,
            None => most,
            Some(outage) if Instant::now() < outage.next_try => 0,
            Some(_) => 1,
        }
    }

    pub fn is_open(&self) -> bool {
        self.outage.is_some()
    }

    /// Opens or closes the breaker. A failure counts only if none of the calls that ran beside it succeeds.
    pub fn judge(&mut self, context: &WorkerContext, are_calls_running: bool) {
        let kind = self.kind;
        let (is_available, failure) = {
            let mut calls = self.evidence.lock();
            let failure = calls.failure.take_if(|it| !are_calls_running || it.at.elapsed() >= VERDICT_WITHIN);
            let is_available = calls.accepted_at.is_some();
            calls.accepted_at.take_if(|_| failure.is_some());
            (is_available, failure)
        };
        if is_available
            && let Some(outage) = self.outage.take()
            && outage.is_logged
        {
            info!(kind, after_s = outage.since.elapsed().as_secs(), "sending has resumed");
        }
        if let Some(Failure { reason, retry_after, .. }) = failure {
            self.fail(context, reason, retry_after);
        }
        context.metrics.shop.hold_back(kind, self.is_open());
    }

    fn fail(&mut self, context: &WorkerContext, reason: String, after: Duration) {
        let now = Instant::now();
        self.reasons.retain(|_, met| now.duration_since(*met) < LOG_AGAIN_AFTER);
        let outage =
            self.outage.get_or_insert(Outage { since: now, failures: 0, next_try: now, is_logged: false });
        outage.failures = outage.failures.saturating_add(1);
        outage.next_try = now + context.backoff(outage.failures).max(after);
        let lasts = !outage.is_logged && outage.since.elapsed() >= LONG_OUTAGE;
        if lasts || !self.reasons.contains_key(&reason) {
            outage.is_logged = true;
            warn!(kind = self.kind, reason, "sending is paused: messages are queued and will be retried");
        }
        self.reasons.insert(reason, now);
    }

    /// Clears the state when another node takes over the work.
    pub fn reset(&mut self, context: &WorkerContext) {
        self.outage = None;
        self.evidence = Evidence::default();
        context.metrics.shop.forget_held_back(self.kind);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Evidence, Health};

    #[test]
    fn throttling_is_a_failure_only_while_nothing_is_accepted() {
        let evidence = Evidence::default();
        let fails = |is_throttled| {
            evidence
                .add(Health::Unavailable { reason: "421".into(), retry_after: Duration::ZERO }, is_throttled);
            evidence.is_failing()
        };
        assert!(fails(true));
        evidence.add(Health::Available, false);
        assert_eq!([fails(true), fails(false)], [false, true]);
    }
}
