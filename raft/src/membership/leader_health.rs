//! Transfers leadership away from a leader whose disk stalls, or is much slower than another voter's disk.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep};

use crate::launch::Inner;

/// The interval at which the leader checks its log's progress.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The pause after a transfer, successful or not, before the leader checks its disk again.
const PAUSE: Duration = Duration::from_secs(30);

/// The time limit of one transfer.
const TRANSFER_LIMIT: Duration = Duration::from_secs(1);

/// Watches the disk under the log while this node leads, and transfers leadership if the disk is slow.
///
/// The disk is slow if entries wait and none has become durable for `limit`. It is also slow if entries are
/// often late: they have waited for a tenth of `limit`, and are already durable on another voter.
///
/// The other voters can commit without this disk, so accepted entries are not lost. But a group of two waits
/// for it, and so does a group of three with one node down.
pub(crate) async fn transfer_when_disk_is_slow(inner: Arc<Inner>, limit: Duration) {
    let mut stall = FlushStall::default();
    let mut comparison = DiskComparison::default();
    loop {
        sleep(CHECK_INTERVAL).await;
        if !inner.raft.is_leader() {
            stall = FlushStall::default();
            comparison = DiskComparison::default();
            continue;
        }
        let written = inner.raft.metrics().borrow_watched().last_log_index.unwrap_or(0);
        let flushed = inner.raft.watch_log_progress().get().and_then(|point| point.last_log_id);
        let flushed = flushed.map_or(0, |id| id.index);
        let now = Instant::now();
        let elsewhere = inner.durable_on_others();
        let stalls = stall.duration(written, flushed, now) >= limit;
        let is_slow = comparison.is_slow(written, flushed, elsewhere, now, limit / 10);
        if !stalls && !is_slow {
            continue;
        }
        tracing::warn!(
            written,
            flushed,
            elsewhere,
            stalls,
            "the log's disk is slow; looking for another leader"
        );
        match inner.hand_over(Instant::now() + TRANSFER_LIMIT).await {
            Ok(leader) => tracing::warn!(leader, "transferred the leadership because the disk is slow"),
            Err(error) => tracing::warn!(error = %error, "cannot transfer the leadership"),
        }
        sleep(PAUSE).await;
        stall = FlushStall::default();
        comparison = DiskComparison::default();
    }
}

impl Inner {
    /// Returns the last index that is durable on another voter, as that voter has confirmed.
    fn durable_on_others(&self) -> u64 {
        let Ok(group) = self.group_health() else { return 0 };
        let others = group.voters.iter().filter(|id| **id != self.config.node);
        others.filter_map(|id| group.members.get(id)).map(|member| member.matched_index).max().unwrap_or(0)
    }
}

/// How long no entry has become durable.
#[derive(Debug, Default)]
struct FlushStall {
    flushed: u64,
    since: Option<Instant>,
}

impl FlushStall {
    /// Returns how long an entry has waited without any progress.
    fn duration(&mut self, written: u64, flushed: u64, now: Instant) -> Duration {
        if flushed >= written || flushed != self.flushed || self.since.is_none() {
            *self = FlushStall { flushed, since: (flushed < written).then_some(now) };
        }
        self.since.map_or(Duration::ZERO, |since| now.saturating_duration_since(since))
    }
}

/// Compares this node's disk with the fastest disk of the other voters.
#[derive(Debug, Default)]
struct DiskComparison {
    /// The ends of the log that are not durable here yet, each with the time of the check that first saw it.
    waiting: VecDeque<(Instant, u64)>,
    /// One bit for each of the last checks: whether an entry was late here and already durable on another
    /// voter.
    late_checks: u128,
}

impl DiskComparison {
    /// The number of late checks, among the last 128 (13 s), from which a disk is slow. A single hiccup stays
    /// below it.
    const LATE_LIMIT: u32 = 64;

    fn is_slow(
        &mut self,
        written: u64,
        flushed: u64,
        elsewhere: u64,
        now: Instant,
        late_after: Duration,
    ) -> bool {
        while self.waiting.front().is_some_and(|(_, end)| *end <= flushed) {
            self.waiting.pop_front();
        }
        let is_new = self.waiting.back().map_or(written > flushed, |(_, end)| *end < written);
        if is_new && self.waiting.len() < 128 {
            self.waiting.push_back((now, written));
        }
        let is_late =
            |(since, end): &(Instant, u64)| *end <= elsewhere && now.duration_since(*since) >= late_after;
        self.late_checks = self.late_checks << 1 | u128::from(self.waiting.front().is_some_and(is_late));
        self.late_checks.count_ones() >= Self::LATE_LIMIT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks a log for twenty seconds. It grows by one entry per check. Entries become durable here after
    /// `behind` checks, and on another voter after `elsewhere` checks.
    fn comparison(behind: u64, elsewhere: u64) -> bool {
        let start = Instant::now();
        let mut comparison = DiskComparison::default();
        (1..=200_u64).any(|look| {
            let now = start + CHECK_INTERVAL * look as u32;
            let flushed = look.saturating_sub(behind);
            let there = look.saturating_sub(elsewhere);
            comparison.is_slow(look, flushed, there, now, Duration::from_millis(200))
        })
    }

    #[test]
    fn only_a_disk_that_is_later_than_another_is_slow() {
        assert!(comparison(5, 1));
        assert!(!comparison(1, 1), "both are fast");
        assert!(!comparison(5, 5), "both are slow: another leader would be no better");
        assert!(!comparison(2, 1), "slower, but fast enough");
    }

    #[test]
    fn a_hiccup_is_forgotten_and_the_waiting_ends_are_bounded() {
        let start = Instant::now();
        let mut comparison = DiskComparison::default();
        for look in 1..=1_000_u64 {
            let now = start + CHECK_INTERVAL * look as u32;
            let flushed = if look % 100 < 30 { look - look % 100 } else { look };
            assert!(!comparison.is_slow(look, flushed, look, now, Duration::from_millis(200)), "at {look}");
        }
        for look in 1_001..=2_000_u64 {
            comparison.is_slow(
                look,
                1_000,
                0,
                start + CHECK_INTERVAL * look as u32,
                Duration::from_millis(200),
            );
        }
        assert!(comparison.waiting.len() <= 128);
    }

    #[test]
    fn only_a_wait_without_progress_is_a_stall() {
        let start = Instant::now();
        let mut stall = FlushStall::default();
        let at = |ms| start + Duration::from_millis(ms);
        let steps = [
            // at, written, flushed, duration
            (0, 10, 10, 0),
            (100, 12, 10, 0),
            (600, 40, 10, 500),
            (700, 40, 20, 0), // slow, but it moves
            (900, 50, 20, 200),
            (1000, 50, 50, 0),
            (9000, 50, 50, 0), // idle
            (9100, 51, 50, 0),
            (9400, 51, 50, 300),
        ];
        for (ms, written, flushed, duration) in steps {
            assert_eq!(stall.duration(written, flushed, at(ms)), Duration::from_millis(duration), "at {ms}");
        }
    }
}
