//! The only wall clock, and the source of random bytes for values that must be unguessable.
//!
//! Trace and span ids need not be unguessable: `node/runtime/telemetry/src/recorder.rs` takes them from the `rand` crate.
//!
//! All other code takes its time from log entries, or measures with the monotonic clock. The clock that stamps log
//! entries is the wall time at start plus monotonic time. A step of the wall clock therefore never steps the log.

use std::cell::RefCell;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use shop::Timestamp;
use shop::ids::RequestId;

/// The kernel's error grows to this many microseconds while no time service corrects it. `timedatectl` has the same
/// limit.
const MAX_KERNEL_ERROR_US: libc::c_long = 16_000_000;
/// A node that starts before the time service has corrected the machine's clock is off by minutes.
const MAX_SYNCHRONIZED_OFFSET_S: u64 = 3_600;

/// The operating system gave no randomness. Operations that need an unguessable value must fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("cannot get random bytes from the operating system")]
pub struct NoRandomness;

/// Returns the CPU time that this thread has used. Unlike a clock, it stands still while other work has the CPU.
#[allow(unsafe_code, reason = "the standard library has no such clock")]
pub fn thread_cpu_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: clock_gettime(2) only writes to the structure. It cannot fail, because Linux always has this clock.
    unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &raw mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// Returns the kernel's time in seconds since the Unix epoch, if a time service keeps it right.
#[allow(unsafe_code, reason = "the standard library cannot ask this")]
fn synchronized_time_s() -> Option<u64> {
    // SAFETY: the structure has only integers, for which zero is valid.
    let mut state: libc::timex = unsafe { std::mem::zeroed() };
    // SAFETY: without any mode, adjtimex(2) changes nothing, and only writes to the structure.
    let result = unsafe { libc::adjtimex(&raw mut state) };
    (result >= 0 && state.maxerror < MAX_KERNEL_ERROR_US).then_some(state.time.tv_sec as u64)
}

/// A clock in milliseconds since the Unix epoch: the wall time at start plus what the monotonic clock has measured
/// since.
#[derive(Debug, Clone, Copy)]
pub struct SystemClock {
    started_at_ms: u64,
    started: Instant,
    /// Replaces the kernel's answer to [`SystemClock::is_synchronized`], in tests.
    assumed_synchronized: Option<bool>,
}

impl SystemClock {
    /// Starts the clock. This is the only time that it reads the wall clock.
    pub fn start() -> SystemClock {
        SystemClock { started_at_ms: wall_ms(), started: Instant::now(), assumed_synchronized: None }
    }

    /// Returns a clock that is ahead of the wall clock by `ahead_ms`.
    pub fn ahead_by(ahead_ms: i64) -> SystemClock {
        let right = SystemClock::start();
        SystemClock { started_at_ms: right.started_at_ms.saturating_add_signed(ahead_ms), ..right }
    }

    /// Returns this clock as one that is synchronized or not, whatever the machine's is.
    pub fn assume_synchronized(self, is_synchronized: bool) -> SystemClock {
        SystemClock { assumed_synchronized: Some(is_synchronized), ..self }
    }

    /// Returns whether a time service keeps the machine's clock right, and this clock shows about the same time.
    pub fn is_synchronized(&self) -> bool {
        let agrees = |time_s: u64| time_s.abs_diff(self.now_ms() / 1_000) < MAX_SYNCHRONIZED_OFFSET_S;
        self.assumed_synchronized.unwrap_or_else(|| synchronized_time_s().is_some_and(agrees))
    }

    /// Returns the current time, which never goes back.
    pub fn now_ms(&self) -> u64 {
        self.started_at_ms.saturating_add(self.started.elapsed().as_millis() as u64)
    }

    pub fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.now_ms())
    }

    /// Returns how far the machine's wall clock is ahead of this clock. They differ if the wall clock was set or the
    /// machine slept.
    pub fn stepped_ms(&self) -> i64 {
        let stepped = i128::from(wall_ms()) - i128::from(self.now_ms());
        stepped.clamp(i64::MIN.into(), i64::MAX.into()) as i64
    }
}

impl raft::Clock for SystemClock {
    fn now_ms(&self) -> u64 {
        SystemClock::now_ms(self)
    }

    fn is_synchronized(&self) -> bool {
        SystemClock::is_synchronized(self)
    }

    /// Ends the process when there is no randomness: ids from a made-up seed would collide, and ids stay for ever.
    fn seed(&self) -> [u8; 16] {
        random_for_id().unwrap_or_else(|error| {
            tracing::error!(%error, "node must stop");
            std::process::abort()
        })
    }
}

/// Returns `N` unguessable bytes.
///
/// # Errors
/// When the operating system gives none.
pub fn random<const N: usize>() -> Result<[u8; N], NoRandomness> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| NoRandomness)?;
    Ok(bytes)
}

/// Returns unguessable bytes for an id, or for the seed of a command's ids.
fn random_for_id() -> Result<[u8; 16], NoRandomness> {
    thread_local! {
        /// Random bytes for this thread's next ids. Each call of the generator has a high fixed cost.
        static AHEAD: RefCell<Vec<[u8; 16]>> = const { RefCell::new(Vec::new()) };
    }
    AHEAD.with_borrow_mut(|ahead| {
        if ahead.is_empty() {
            ahead.extend_from_slice(random::<1024>()?.as_chunks::<16>().0);
        }
        ahead.pop().ok_or(NoRandomness)
    })
}

/// Returns a new request id: a UUIDv7 (RFC 9562), which sorts by time.
///
/// # Errors
/// When the operating system gives no randomness.
pub fn fresh_request_id(clock: &SystemClock) -> Result<RequestId, NoRandomness> {
    let mut bytes = random_for_id()?;
    bytes[..6].copy_from_slice(&clock.now_ms().to_be_bytes()[2..]);
    bytes[6] = 0x70 | (bytes[6] & 0x0f);
    bytes[8] = 0x80 | (bytes[8] & 0x3f);
    Ok(RequestId(bytes))
}

/// Returns the wall clock's time in microseconds, for logs and traces. Operators compare them with those of other
/// machines.
#[expect(clippy::disallowed_methods, reason = "the one place that reads the wall clock")]
pub fn wall_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros() as u64
}

fn wall_ms() -> u64 {
    wall_us() / 1_000
}

#[cfg(test)]
mod tests {
    use super::{SystemClock, fresh_request_id, random};

    #[test]
    fn the_clock_never_goes_back() {
        let clock = SystemClock::start();
        let mut last = clock.now_ms();
        for _ in 0..1000 {
            let now = clock.now_ms();
            assert!(now >= last);
            last = now;
        }
        // A clock in seconds or nanoseconds would be far outside of this century.
        assert!(clock.now().to_string().starts_with("20"));
    }

    #[test]
    fn a_wall_clock_that_was_set_is_seen() {
        // The time between two reads of a clock is far below an hour.
        let hour = 3_600_000;
        let check = |ahead_ms: i64| {
            let stepped = SystemClock::ahead_by(ahead_ms).stepped_ms();
            assert!(stepped.abs_diff(-ahead_ms) < hour as u64, "{ahead_ms}: {stepped}");
        };
        check(0);
        check(30 * hour);
        check(-30 * hour);
    }

    #[test]
    fn a_clock_that_differs_from_the_kernels_is_not_synchronized() {
        for ahead_ms in [7_200_000, -7_200_000] {
            assert!(!SystemClock::ahead_by(ahead_ms).is_synchronized());
        }
    }

    #[test]
    fn no_seed_is_used_twice() {
        let clock = SystemClock::start();
        let seeds: std::collections::BTreeSet<_> = (0..200).map(|_| raft::Clock::seed(&clock)).collect();
        assert_eq!(seeds.len(), 200);
    }

    #[test]
    fn request_ids_are_fresh_and_in_form() {
        let clock = SystemClock::start();
        let first = fresh_request_id(&clock).unwrap();
        let mut random_parts = std::collections::BTreeSet::from([first.0[6..].to_vec()]);
        for _ in 0..200 {
            assert!(random_parts.insert(fresh_request_id(&clock).unwrap().0[6..].to_vec()));
        }
        assert_eq!(first.0[6] >> 4, 7);
        assert_eq!(first.0[8] >> 6, 2);
        assert_ne!(random::<32>().unwrap(), [0; 32]);
    }
}
