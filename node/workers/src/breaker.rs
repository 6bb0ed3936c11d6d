//! A circuit breaker between a worker and the provider that sends its messages.
//!
//! While the provider accepts nothing, all messages wait. The worker tries one message at growing intervals.
//! The log says when the outage begins and ends. The breaker keeps its state in memory only, so a restarted
//! worker learns of an outage anew.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tracing::{info, warn};

use super::context::WorkerContext;

/// A reason is logged again when it last occurred this long ago.
const LOG_AGAIN_AFTER: Duration = Duration::from_secs(60 * 60);
/// An outage of this length is logged even if its reason was logged before.
const LONG_OUTAGE: Duration = Duration::from_secs(10 * 60);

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

/// What a round of calls proves about the provider.
#[derive(Debug, Default)]
pub struct RoundHealth {
    is_available: bool,
    failure: Option<(String, Duration)>,
}

pub struct Breaker {
    /// `mail`, as in metrics.
    kind: &'static str,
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

impl RoundHealth {
    pub fn add(&mut self, health: Health) {
        match health {
            Health::Available => self.is_available = true,
            Health::Unknown => {}
            Health::Unavailable { reason, retry_after } => self.failure = Some((reason, retry_after)),
        }
    }

    /// Returns whether the rest of the round should be skipped.
    pub fn is_failure(&self) -> bool {
        !self.is_available && self.failure.is_some()
    }
}

impl Breaker {
    pub fn new(kind: &'static str) -> Self {
        Self { kind, outage: None, reasons: BTreeMap::new() }
    }

    /// Returns how many messages may be sent now, at most `most`.
    pub fn allowed(&self, most: usize) -> usize {
        match &self.outage {
            None => most,
            Some(outage) if Instant::now() < outage.next_try => 0,
            Some(_) => 1,
        }
    }

    pub fn is_open(&self) -> bool {
        self.outage.is_some()
    }

    /// Takes in a round of calls. A provider that accepted one message is available, whatever happened to the
    /// others.
    pub fn record(&mut self, context: &WorkerContext, health: RoundHealth) {
        let kind = self.kind;
        if health.is_available {
            if let Some(outage) = self.outage.take()
                && outage.is_logged
            {
                info!(kind, after_s = outage.since.elapsed().as_secs(), "sending has resumed");
            }
        } else if let Some((reason, after)) = health.failure {
            self.fail(context, reason, after);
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
        context.metrics.shop.forget_held_back(self.kind);
    }
}
