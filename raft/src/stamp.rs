//! Time in the log, and when a leader's clock is too far ahead to stamp commands.
//!
//! A leader stamps each command with its clock. Apply clamps the stamp, `now = max(stamp, last stamp)`, and
//! stores it in the state. So time never runs backwards, whichever node leads.
//!
//! A clock that runs *ahead* is the dangerous one, because all later entries are held to its time. A leader
//! therefore compares its clock with the last stamp and the time since it saw that stamp. If the clock is
//! further ahead than [`Skew`] allows, the leader refuses to stamp.
//!
//! If such a stamp did get into the log, time goes on from there at seven eighths of its speed until the clocks have
//! caught up. Standing still would keep leases from expiring and retries from becoming due.
//!
//! A cluster that was switched off looks like a clock that runs ahead. Only the other voters' clocks show the
//! difference: see [`crate::Host::confirm_clock_by_majority`]. Without them an operator must confirm the clock: see
//! [`crate::Host::confirm_clock`]. A sole voter has no other clocks to ask, and goes by [`Clock::is_synchronized`].
//!
//! A leap that is accepted may still be wrong, so the time stays in doubt for a while: see [`crate::Host::doubts_time`].

use std::{sync::Mutex, time::Duration};

use tokio::time::Instant;

use crate::{error::SubmitError, types::Stamp};

const HOUR_MS: u64 = 3_600_000;
/// A longer gap between two stamps is a leap. It exceeds [`DOUBT_MS`], so a shop that is idle while it waits does not
/// leap again.
const MAX_GAP_MS: u64 = 48 * HOUR_MS;
/// How long the time after a leap is in doubt, if nothing vouches for it.
const DOUBT_MS: u64 = 24 * HOUR_MS;
/// Evidence for a clock says nothing about a log that is further ahead of it.
const MAX_LOG_AHEAD_MS: u64 = HOUR_MS;

/// Returns whether the time leaps between two stamps. The first stamp of a log follows 0, and is no leap.
pub(crate) fn is_leap(before_ms: u64, after_ms: u64) -> bool {
    before_ms > 0 && after_ms.saturating_sub(before_ms) > MAX_GAP_MS
}

/// The node's clock and source of randomness. No other clock or randomness reaches the log.
pub trait Clock: Send + Sync + 'static {
    /// Milliseconds since the Unix epoch: wall time when the node started, plus monotonic time since.
    fn now_ms(&self) -> u64;

    /// Fresh random bytes.
    fn seed(&self) -> [u8; 16];

    /// Whether a time service agrees with this clock. It is asked only about a leap, so it may be slow.
    fn is_synchronized(&self) -> bool {
        false
    }
}

/// The limits of how far ahead of the log a clock may be. Beyond them its node refuses to stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Skew {
    /// The limit with other voters. They can lead instead of a node whose clock is doubtful.
    pub with_peers: Duration,
    /// The limit for a sole voter whose clock is not synchronized. No other node could lead, and downtime looks the
    /// same as a clock that runs ahead. So it allows for a holiday.
    pub alone: Duration,
}

impl Default for Skew {
    fn default() -> Self {
        Skew { with_peers: Duration::from_secs(3600), alone: Duration::from_secs(31 * 24 * 3600) }
    }
}

/// Stamps commands, unless this node's clock is too far ahead.
pub(crate) struct Stamper {
    skew: Skew,
    known: Mutex<KnownTime>,
}

/// The time that is known from sources other than this node's clock.
struct KnownTime {
    /// The last stamp in the state, 0 if there is none.
    stamp_ms: u64,
    /// The real time was at least this at `at`. A newer stamp showed it, or the voters' clocks did.
    time_ms: u64,
    at: Instant,
    /// Whether an operator has confirmed the clock.
    confirmed: bool,
    /// Whether the clock agrees with that of a node which is synchronized or confirmed.
    vouched: bool,
    /// How often the time in the state was set back.
    rewinds: u16,
    /// The stamp at which the time last leaped.
    leap_ms: Option<u64>,
    /// Whether a doubtful clock is ignored instead of refused.
    falls_back: bool,
    /// A stamp, and when it was seen. It is replaced only by a stamp that is ahead of [`KnownTime::earliest_ms`],
    /// or the time that each entry takes to commit would be lost.
    floor: (u64, Instant),
}

impl KnownTime {
    fn earliest_ms(&self) -> u64 {
        let (stamp_ms, seen) = self.floor;
        stamp_ms.saturating_add(seen.elapsed().as_millis() as u64 * 7 / 8)
    }
}

impl Stamper {
    /// Creates a stamper. `last_stamp_ms` is the last stamp in the state, 0 if there is none.
    pub(crate) fn new(skew: Skew, last_stamp_ms: u64) -> Stamper {
        let known = KnownTime {
            stamp_ms: last_stamp_ms,
            time_ms: last_stamp_ms,
            at: Instant::now(),
            confirmed: false,
            vouched: false,
            rewinds: 0,
            leap_ms: None,
            falls_back: false,
            floor: (last_stamp_ms, Instant::now()),
        };
        Stamper { skew, known: Mutex::new(known) }
    }

    /// Records the clamped stamp of an applied entry.
    pub(crate) fn observe(&self, stamp_ms: u64) {
        let mut known = self.lock();
        if stamp_ms > known.stamp_ms {
            *known = KnownTime { stamp_ms, time_ms: stamp_ms, at: Instant::now(), ..*known };
        }
        if stamp_ms > known.earliest_ms() {
            known.floor = (stamp_ms, Instant::now());
        }
    }

    /// Records how often the state's time was set back. After a new rewind, it continues from `stamp_ms`.
    pub(crate) fn observe_rewinds(&self, rewinds: u16, stamp_ms: u64) {
        let mut known = self.lock();
        if rewinds != known.rewinds {
            let at = Instant::now();
            *known = KnownTime {
                stamp_ms,
                time_ms: stamp_ms,
                at,
                rewinds,
                leap_ms: None,
                floor: (stamp_ms, at),
                ..*known
            };
        }
    }

    pub(crate) fn observe_leap(&self, stamp_ms: u64) {
        self.lock().leap_ms = Some(stamp_ms);
    }

    pub(crate) fn set_vouched(&self, vouched: bool) {
        self.lock().vouched = vouched;
    }

    /// Returns whether the time has just leaped, or would with the next stamp, and nothing shows that it is right.
    pub(crate) fn doubts_time(&self, clock: &dyn Clock) -> bool {
        let clock_ms = clock.now_ms();
        let known = self.lock();
        let log_ms = known.earliest_ms();
        let will_leap = known.stamp_ms > 0 && is_leap(log_ms, clock_ms);
        let is_recent = |leap_ms: u64| log_ms.max(clock_ms).saturating_sub(leap_ms) < DOUBT_MS;
        if !will_leap && !known.leap_ms.is_some_and(is_recent) {
            return false;
        }
        let is_clock_right = known.confirmed || known.vouched || clock.is_synchronized();
        !is_clock_right || log_ms.saturating_sub(clock_ms) > MAX_LOG_AHEAD_MS
    }

    /// Returns the time that a command would get now, if the clock shows `clock_ms`.
    pub(crate) fn log_time_ms(&self, clock_ms: u64) -> u64 {
        clock_ms.max(self.lock().earliest_ms())
    }

    /// Records that a majority of the voters' clocks show `now_ms`. The time since the last stamp has really
    /// passed.
    pub(crate) fn confirm_by_majority(&self, now_ms: u64) {
        let mut known = self.lock();
        *known = KnownTime { time_ms: now_ms, at: Instant::now(), ..*known };
    }

    /// Records that an operator has confirmed the clock. This holds until the node stops.
    pub(crate) fn confirm(&self) {
        self.lock().confirmed = true;
    }

    pub(crate) fn fall_back(&self, falls_back: bool) {
        self.lock().falls_back = falls_back;
    }

    pub(crate) fn is_confirmed(&self) -> bool {
        self.lock().confirmed
    }

    /// Returns how far the clock is ahead of the last stamp, if that is more than allowed.
    pub(crate) fn excessive_skew(&self, clock: &dyn Clock, alone: bool) -> Option<Duration> {
        self.beyond_limit(clock.now_ms(), alone).filter(|_| !(alone && clock.is_synchronized()))
    }

    fn beyond_limit(&self, now_ms: u64, alone: bool) -> Option<Duration> {
        let known = self.lock();
        let unexplained = Duration::from_millis(now_ms.saturating_sub(known.time_ms));
        let allowed = if alone { self.skew.alone } else { self.skew.with_peers };
        let is_excessive =
            known.stamp_ms > 0 && !known.confirmed && unexplained > allowed + known.at.elapsed();
        is_excessive.then(|| Duration::from_millis(now_ms.saturating_sub(known.stamp_ms)))
    }

    pub(crate) fn stamp(&self, clock: &dyn Clock, alone: bool) -> Result<Stamp, SubmitError> {
        let clock_ms = match self.excessive_skew(clock, alone) {
            Some(_) if self.lock().falls_back => 0,
            Some(ahead) => return Err(SubmitError::ClockAhead { ahead }),
            None => clock.now_ms(),
        };
        let seed = clock.seed();
        // One lock, so that a time from before a rewind never gets the count after it.
        let known = self.lock();
        Ok(Stamp { now_ms: clock_ms.max(known.earliest_ms()), rewinds: known.rewinds, seed })
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, KnownTime> {
        // The fields are plain values, so a panic elsewhere cannot leave them half written.
        self.known.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    struct Manual(AtomicU64);

    impl Clock for Manual {
        fn now_ms(&self) -> u64 {
            self.0.load(Ordering::Relaxed)
        }
        fn seed(&self) -> [u8; 16] {
            [3; 16]
        }
    }

    struct Synchronized(u64);

    impl Clock for Synchronized {
        fn now_ms(&self) -> u64 {
            self.0
        }
        fn seed(&self) -> [u8; 16] {
            [3; 16]
        }
        fn is_synchronized(&self) -> bool {
            true
        }
    }

    fn check_stamp(stamper: &Stamper, now_ms: u64, accepted: bool) {
        let got = stamper.stamp(&Manual(AtomicU64::new(now_ms)), false);
        assert_eq!(got.is_ok(), accepted, "{now_ms}: {got:?}");
    }

    fn check(last_stamp_ms: u64, now_ms: u64, alone: bool, accepted: bool) {
        let stamper = Stamper::new(Skew::default(), last_stamp_ms);
        let got = stamper.stamp(&Manual(AtomicU64::new(now_ms)), alone);
        assert_eq!(got.is_ok(), accepted, "last {last_stamp_ms} now {now_ms} alone {alone}: {got:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_far_ahead_is_refused() {
        let t = 1_000 * HOUR_MS;
        check(0, t, false, true); // the first entry of all
        check(t, t + HOUR_MS, false, true);
        check(t, t + HOUR_MS + 1, false, false);
        check(t, t - HOUR_MS, false, true); // behind
        check(t, t + 48 * HOUR_MS, true, true); // a sole voter that was off for two days
        check(t, t + 31 * 24 * HOUR_MS, true, true);
        check(t, t + 32 * 24 * HOUR_MS, true, false);
    }

    #[tokio::test(start_paused = true)]
    async fn a_sole_voter_believes_a_synchronized_clock() {
        let t = 1_000 * HOUR_MS;
        let stamper = Stamper::new(Skew::default(), t);
        let clock = Synchronized(t + 730 * 24 * HOUR_MS);
        assert_eq!(stamper.stamp(&clock, true).map(|stamp| stamp.now_ms), Ok(clock.0));
        assert!(stamper.stamp(&clock, false).is_err(), "the other voters' clocks are better evidence");
    }

    #[tokio::test(start_paused = true)]
    async fn a_leap_is_in_doubt_until_there_is_evidence_or_a_day_has_passed() {
        let before = 1_000 * HOUR_MS;
        let after = before + 20 * 24 * HOUR_MS;
        let clock = |now_ms| Manual(AtomicU64::new(now_ms));
        let stamper = Stamper::new(Skew::default(), before);
        assert!(!stamper.doubts_time(&clock(before + MAX_GAP_MS)));
        assert!(stamper.doubts_time(&clock(after)), "the next command would leap");
        stamper.observe_leap(after);
        stamper.observe(after);
        assert!(stamper.doubts_time(&clock(after + DOUBT_MS - 1)));
        assert!(!stamper.doubts_time(&clock(after + DOUBT_MS)));
        assert!(!stamper.doubts_time(&Synchronized(after)));
        assert!(stamper.doubts_time(&Synchronized(before)), "the clock was corrected, and the log was not");
        for vouched in [true, false] {
            stamper.set_vouched(vouched);
            assert_eq!(stamper.doubts_time(&clock(after)), !vouched);
        }
        stamper.confirm();
        assert!(!stamper.doubts_time(&clock(after)));
    }

    /// The clock advances while the node waits, so uptime never explains the difference at the start.
    #[tokio::test(start_paused = true)]
    async fn only_a_confirmation_makes_a_clock_right() {
        let t = 1_000 * HOUR_MS;
        let off = 3 * HOUR_MS;
        let by_majority = |stamper: &Stamper, now_ms| stamper.confirm_by_majority(now_ms);
        let by_operator = |stamper: &Stamper, _| stamper.confirm();
        for confirmation in [&by_majority as &dyn Fn(&Stamper, u64), &by_operator] {
            let stamper = Stamper::new(Skew::default(), t);
            let clock = Manual(AtomicU64::new(t + off));
            for _ in 0..10 {
                let refused = stamper.stamp(&clock, false);
                let ahead = Duration::from_millis(clock.now_ms() - t);
                assert_eq!(refused, Err(SubmitError::ClockAhead { ahead }));
                tokio::time::advance(Duration::from_secs(3600)).await;
                clock.0.fetch_add(HOUR_MS, Ordering::Relaxed);
            }
            confirmation(&stamper, clock.now_ms());
            assert!(stamper.stamp(&clock, false).is_ok());
            // From here on, uptime explains the time that passes.
            tokio::time::advance(Duration::from_secs(48 * 3600)).await;
            clock.0.fetch_add(48 * HOUR_MS, Ordering::Relaxed);
            assert!(stamper.stamp(&clock, false).is_ok());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_time_of_the_log_can_stand_in_for_a_doubtful_clock() {
        let t = 1_000 * HOUR_MS;
        let stamper = Stamper::new(Skew::default(), t);
        let stamp_ms =
            |now_ms| stamper.stamp(&Manual(AtomicU64::new(now_ms)), false).map(|stamp| stamp.now_ms);
        stamper.fall_back(true);
        assert_eq!(stamp_ms(t + HOUR_MS), Ok(t + HOUR_MS));
        assert_eq!(stamp_ms(t + 2 * HOUR_MS), Ok(t));
        stamper.fall_back(false);
        assert!(stamp_ms(t + 2 * HOUR_MS).is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_confirmed_clock_may_not_leap_afterwards() {
        let t = 1_000 * HOUR_MS;
        let stamper = Stamper::new(Skew::default(), t);
        stamper.confirm_by_majority(t + 24 * HOUR_MS);
        check_stamp(&stamper, t + 25 * HOUR_MS, true);
        check_stamp(&stamper, t + 25 * HOUR_MS + 1, false);
        stamper.confirm();
        check_stamp(&stamper, t + 25 * HOUR_MS + 1, true);
    }

    #[tokio::test(start_paused = true)]
    async fn time_goes_on_after_a_stamp_from_the_future_until_the_clock_catches_up() {
        let t = 1_000 * HOUR_MS;
        let stamper = Stamper::new(Skew::default(), t);
        let clock = Manual(AtomicU64::new(t));
        stamper.observe(t + HOUR_MS);
        let mut stamps = Vec::new();
        for _ in 0..10 {
            let stamp_ms = stamper.stamp(&clock, false).unwrap().now_ms;
            stamps.push((stamp_ms - t) * 8 / HOUR_MS);
            // The entry takes this long to commit.
            tokio::time::advance(Duration::from_secs(3600)).await;
            clock.0.fetch_add(HOUR_MS, Ordering::Relaxed);
            stamper.observe(stamp_ms);
        }
        assert_eq!(stamps, [8, 15, 22, 29, 36, 43, 50, 57, 64, 72]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_newer_stamp_restarts_the_count() {
        let t = 1_000 * HOUR_MS;
        let stamper = Stamper::new(Skew::default(), t);
        tokio::time::advance(Duration::from_secs(10 * 3600)).await;
        stamper.observe(t + 1);
        assert!(stamper.stamp(&Manual(AtomicU64::new(t + 5 * HOUR_MS)), false).is_err());
    }
}
