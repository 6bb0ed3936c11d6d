//! Keeps what raft and the watchdog observe, for this node's report. It passes raft's measurements on to the metrics.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use raft::Observer;
use shopnode_api_types::cluster::{NodeHealth, RoundTrip};
use shopnode_telemetry::Metrics;
use tokio::time::Instant;

use super::stall::Stall;

/// How long writes, elections and crashes count.
const RECENT: Duration = Duration::from_secs(600);
const HOUR: Duration = Duration::from_secs(3_600);
/// The number of events of each kind that are kept.
const KEPT: usize = 15;
/// Fewer writes say too little about a disk.
const MIN_WRITES: usize = 5;
/// A write that lasts this long is reported without waiting for others.
const HANGING_WRITE: Duration = Duration::from_secs(3);

pub struct HealthRecorder {
    metrics: Metrics,
    /// Counts the applied entries and the received frames of snapshots.
    steps: AtomicU64,
    records: Mutex<Records>,
}

#[derive(Default)]
struct Records {
    stall: Option<Stall>,
    awaits_first_answer: bool,
    writing_since: Option<Instant>,
    /// When each write began, and how long it took.
    writes: VecDeque<(Instant, Duration)>,
    elections: VecDeque<Instant>,
    leaderships_ended: VecDeque<Instant>,
    crashes: VecDeque<Instant>,
}

impl HealthRecorder {
    pub(crate) fn new(metrics: Metrics) -> HealthRecorder {
        HealthRecorder { metrics, steps: AtomicU64::new(0), records: Mutex::default() }
    }

    pub fn report(&self, round_trips: Vec<RoundTrip>) -> NodeHealth {
        let records = self.records();
        NodeHealth {
            stuck: records.stall.filter(Stall::is_stuck).map(|stall| stall.to_string()),
            log_write_ms: records.write_time().map(|time| time.as_millis() as u64),
            elections_won: count_within(&records.elections, RECENT),
            leaderships_ended: count_within(&records.leaderships_ended, HOUR),
            crashes: count_within(&records.crashes, RECENT),
            round_trips,
        }
    }

    /// Returns why this node cannot sell, if it lacks progress.
    pub fn unready(&self) -> Option<String> {
        self.stall().map(|stall| stall.to_string())
    }

    /// Returns whether the node has yet to reach a leader since it started. Hearing one does not prove that it can.
    pub fn awaits_first_answer(&self) -> bool {
        self.records().awaits_first_answer
    }

    pub(super) fn set_awaits_first_answer(&self, awaits: bool) {
        self.records().awaits_first_answer = awaits;
    }

    pub(super) fn stall(&self) -> Option<Stall> {
        self.records().stall
    }

    /// Returns the previous value.
    pub(super) fn replace_stall(&self, stall: Option<Stall>) -> Option<Stall> {
        std::mem::replace(&mut self.records().stall, stall)
    }

    pub(super) fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }

    pub(super) fn writing_since(&self) -> Option<Instant> {
        self.records().writing_since
    }

    pub(super) fn leadership_ended(&self) {
        keep(&mut self.records().leaderships_ended, Instant::now());
    }

    pub(super) fn crashed(&self, ago: Duration) {
        if let Some(at) = Instant::now().checked_sub(ago) {
            keep(&mut self.records().crashes, at);
        }
    }

    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Records {
    fn write_time(&self) -> Option<Duration> {
        let hanging = self.writing_since.map(|since| since.elapsed()).filter(|time| *time >= HANGING_WRITE);
        let recent = self.writes.iter().filter(|(began, _)| began.elapsed() < RECENT);
        let mut times: Vec<Duration> = recent.map(|(_, took)| *took).collect();
        times.sort_unstable();
        hanging.or_else(|| (times.len() >= MIN_WRITES).then(|| times[times.len() / 2]))
    }
}

fn keep<T>(events: &mut VecDeque<T>, event: T) {
    if events.len() == KEPT {
        events.pop_front();
    }
    events.push_back(event);
}

fn count_within(events: &VecDeque<Instant>, period: Duration) -> u32 {
    events.iter().filter(|at| at.elapsed() < period).count() as u32
}

#[deny(clippy::missing_trait_methods, reason = "a method that is not passed on would silence a metric")]
impl Observer for HealthRecorder {
    fn applied(&self, entries: u64, took: Duration) {
        self.metrics.applied(entries, took);
    }

    fn durable(&self, entries: u64, bytes: u64, took: Duration) {
        self.metrics.durable(entries, bytes, took);
    }

    fn flushed(&self, index: u64, took: Duration) {
        self.metrics.flushed(index, took);
    }

    fn snapshot_frame(&self, bytes: u64) {
        self.steps.fetch_add(1, Ordering::Relaxed);
        self.metrics.snapshot_frame(bytes);
    }

    fn snapshot_resumed(&self) {
        self.metrics.snapshot_resumed();
    }

    fn lead_transferred(&self) {
        self.metrics.lead_transferred();
    }

    fn elected(&self) {
        keep(&mut self.records().elections, Instant::now());
    }

    fn entry_applied(&self) {
        self.steps.fetch_add(1, Ordering::Relaxed);
    }

    fn write_began(&self) {
        self.records().writing_since = Some(Instant::now());
    }

    fn write_ended(&self) {
        let mut records = self.records();
        if let Some(began) = records.writing_since.take() {
            keep(&mut records.writes, (began, began.elapsed()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, HealthRecorder, Metrics, Observer, RECENT};

    #[tokio::test(start_paused = true)]
    async fn one_slow_write_does_not_make_a_slow_disk() {
        let recorder = HealthRecorder::new(Metrics::new().unwrap());
        let after = async |times_ms: &[u64]| {
            for time_ms in times_ms {
                recorder.write_began();
                tokio::time::advance(Duration::from_millis(*time_ms)).await;
                recorder.write_ended();
            }
            recorder.report(Vec::new()).log_write_ms
        };
        assert_eq!(after(&[900]).await, None);
        assert_eq!(after(&[2; 10]).await, Some(2));
        assert_eq!(after(&[300; 8]).await, Some(300));
        tokio::time::advance(RECENT).await;
        assert_eq!(after(&[]).await, None);
    }
}
