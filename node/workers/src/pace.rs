//! Decides how many jobs may call a provider at once, and how quickly they start.
//!
//! Two limits adapt, as in TCP:
//!
//! - The *window* of running jobs grows while it is full and the provider's latency stays low. It shrinks when calls
//!   queue at the provider or time out.
//! - The *rate* of starts has no limit until the provider says "too many requests". It then drops just below the rate
//!   that the provider accepted, and rises slowly at first and faster later, as in CUBIC (RFC 9438).
//!
//! Nodes exchange no messages about this. Each estimates the rate for the whole cluster, and uses the share of it that
//! it has of the waiting work. Each yields to refusals, also if other programs use the same account.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The window at first, after a pause, and at least while calls succeed.
const SMALL_WINDOW: usize = 8;
/// Latency below this much above the usual is noise, or this node's own load.
const LATENCY_SLACK: Duration = Duration::from_millis(100);
/// After this long without a start, a large window is no longer known to be safe.
const IDLE: Duration = Duration::from_secs(10);
/// The share of the accepted rate that is used after a refusal.
const BACK_OFF: f64 = 0.9;
/// The accepted rate is measured over this period.
const MEASURED: Duration = Duration::from_secs(1);
/// Starts that were missed, as by a late timer, are made up for within this time.
const CATCH_UP: Duration = Duration::from_millis(20);
/// The longest pause that a provider can request from all jobs.
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// What a job learned about the provider's load.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Load {
    /// Nothing: the job made no call, or it failed for another reason.
    #[default]
    Unknown,
    /// The provider responded after this time.
    Served(Duration),
    /// The provider said "too many requests", and may have requested a pause.
    Limited(Option<Duration>),
    /// The provider did not respond in time.
    TimedOut,
}

/// The limits for one provider.
#[derive(Debug)]
pub struct Pace {
    window: usize,
    max_window: usize,
    running: usize,
    round: Round,
    /// The latency of a provider that is not overloaded.
    usual: Option<Duration>,
    /// The window and the latency when the window began to shrink.
    shrinking_from: Option<(usize, Duration)>,
    /// The estimate for the whole cluster.
    rate: Option<Rate>,
    /// This node's share of the cluster's waiting work.
    share: f64,
    /// When jobs were served, for the last [`MEASURED`].
    served: VecDeque<Instant>,
    /// The earliest time of the next start.
    next: Instant,
    last_start: Instant,
}

/// The results since the window last changed.
#[derive(Debug, Default)]
struct Round {
    served: u32,
    latency: Duration,
    timed_out: u32,
    /// The most jobs that ran at once.
    peak: usize,
}

#[derive(Debug, Clone, Copy)]
struct Rate {
    per_second: f64,
    since: Instant,
}

impl Rate {
    fn at(self, now: Instant) -> f64 {
        let seconds = now.duration_since(self.since).as_secs_f64();
        // The constant lets a very small rate recover.
        self.per_second + (self.per_second + 2.0) * (seconds / 40.0 + (seconds / 16.0).powi(4))
    }
}

impl Pace {
    pub fn new(max_window: usize, now: Instant) -> Self {
        Self {
            window: SMALL_WINDOW.min(max_window),
            max_window,
            running: 0,
            round: Round::default(),
            usual: None,
            shrinking_from: None,
            rate: None,
            share: 1.0,
            served: VecDeque::new(),
            next: now,
            last_start: now,
        }
    }

    /// Sets how much of the cluster's waiting work is this node's, so that all nodes finish at about the same time.
    pub fn set_share(&mut self, own: usize, all: usize) {
        // A few jobs say little about those that will come.
        if all >= SMALL_WINDOW * 4 {
            self.share = (own as f64 / all as f64).clamp(0.05, 1.0);
        }
    }

    /// Returns when the next job may start; `None` until a running job ends. An urgent job may exceed a window that
    /// has shrunk or is full of slow jobs, but not the maximum.
    pub fn next_start(&self, is_urgent: bool) -> Option<Instant> {
        let window = (self.window + usize::from(is_urgent)).min(self.max_window);
        (self.running < window).then_some(self.next)
    }

    pub fn start(&mut self, now: Instant) {
        if self.running == 0 && now.duration_since(self.last_start) >= IDLE {
            self.window = self.window.min(SMALL_WINDOW);
        }
        self.last_start = now;
        self.running += 1;
        self.round.peak = self.round.peak.max(self.running);
        let limited = self.rate.map(|rate| Duration::from_secs_f64(1.0 / (rate.at(now) * self.share)));
        // A large window is spread over the latency. In a burst, a rate limit would refuse many calls at once.
        let spread = self.usual.filter(|_| self.running > SMALL_WINDOW);
        let spread = spread.map(|usual| usual / self.window as u32);
        let earliest = now.checked_sub(CATCH_UP).unwrap_or(now);
        self.next = self.next.max(earliest) + limited.max(spread).unwrap_or_default();
    }

    pub fn finish(&mut self, load: Load, now: Instant) {
        self.running = self.running.saturating_sub(1);
        while self.served.front().is_some_and(|at| now.duration_since(*at) > MEASURED) {
            self.served.pop_front();
        }
        match load {
            Load::Unknown => {}
            Load::Served(latency) => {
                self.served.push_back(now);
                self.round.served += 1;
                self.round.latency += latency;
            }
            Load::TimedOut => self.round.timed_out += 1,
            Load::Limited(pause) => self.slow_down(pause, now),
        }
        if (self.round.served + self.round.timed_out) as usize >= self.window {
            self.resize();
        }
    }

    fn slow_down(&mut self, pause: Option<Duration>, now: Instant) {
        self.next = self.next.max(now + pause.unwrap_or_default().min(MAX_PAUSE));
        // Jobs that started at the earlier rate say nothing about the present one.
        let settles = self.usual.unwrap_or_default().max(MEASURED / 2);
        if self.rate.is_some_and(|rate| now.duration_since(rate.since) < settles) {
            return;
        }
        if self.rate.is_none_or(|rate| rate.at(now) > rate.per_second * 2.0) {
            // The limit was passed by far, and the running jobs still have calls to make.
            self.next = self.next.max(now + (self.usual.unwrap_or_default() / 2).min(MEASURED));
        }
        let accepted = self.served.len() as f64 / MEASURED.as_secs_f64() / self.share;
        let before = self.rate.map_or(f64::MAX, |rate| rate.at(now));
        // A quiet shop has measured its own demand, not the provider's limit.
        let at_least = (before / 2.0).min(SMALL_WINDOW as f64).max(1.0);
        self.rate = Some(Rate { per_second: (accepted.min(before) * BACK_OFF).max(at_least), since: now });
    }

    fn resize(&mut self) {
        let round = std::mem::replace(&mut self.round, Round { peak: self.running, ..Round::default() });
        let window = if round.timed_out * 10 > round.served {
            self.window / 2
        } else if self.is_queueing(round.latency / round.served.max(1)) {
            (self.window * 3 / 4).max(SMALL_WINDOW)
        } else {
            round.peak.min(self.window) * 3 / 2 + SMALL_WINDOW
        };
        self.window = window.max(SMALL_WINDOW / 2).min(self.max_window);
    }

    /// Returns whether this latency comes from too many calls at once.
    fn is_queueing(&mut self, latency: Duration) -> bool {
        let usual = self.usual.map_or(latency, |usual| usual.min(latency));
        let mut is_queueing = latency > usual * 2 + LATENCY_SLACK;
        self.usual = Some(usual);
        if is_queueing {
            let (window, before) = *self.shrinking_from.get_or_insert((self.window, latency));
            // Fewer calls did not help, so the provider has become slower for another reason.
            if self.window <= SMALL_WINDOW || (self.window <= window / 3 && latency > before * 3 / 4) {
                self.usual = Some(latency);
                is_queueing = false;
            }
        }
        if !is_queueing {
            self.shrinking_from = None;
        }
        is_queueing
    }
}

#[cfg(test)]
mod tests;
