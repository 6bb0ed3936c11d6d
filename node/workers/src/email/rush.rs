//! Lets requests go before emails and their invoices while the node has no CPU time to spare.
//!
//! Emails wait in the outbox, where they hold nothing that a request needs. Other processes could starve a thread of low priority.

use std::time::{Duration, Instant};

/// How long an email waits in a rush. A rush that lasts longer must pay for its emails.
pub const DELAY_MILLIS: u64 = 30_000;
/// In a rush, this process uses at least this part of its cores. Other processes do not count.
const BUSY: f64 = 0.9;
/// The time over which that is measured.
const WINDOW: Duration = Duration::from_millis(500);

pub struct Rush {
    cores: usize,
    /// The start of the current window, and the CPU time that was used before it.
    window: (Instant, Option<Duration>),
    /// The most requests that were seen in flight during it. Without many, the emails themselves may be the load.
    requests: i64,
    is_on: bool,
}

impl Rush {
    pub fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self { cores, window: (Instant::now(), None), requests: 0, is_on: false }
    }

    /// Returns a rush that outlasts the test.
    #[cfg(test)]
    pub fn endless() -> Self {
        Self { window: (Instant::now() + Duration::from_secs(3_600), None), is_on: true, ..Self::new() }
    }

    /// Returns for how long an email must have been due to be sent now.
    pub fn delay_millis(&mut self, requests_in_flight: i64) -> u64 {
        self.requests = self.requests.max(requests_in_flight);
        if self.window.0.elapsed() >= WINDOW {
            self.end_window(Instant::now(), cpu_time());
        }
        if self.is_on { DELAY_MILLIS } else { 0 }
    }

    fn end_window(&mut self, now: Instant, used: Option<Duration>) {
        let (start, before) = std::mem::replace(&mut self.window, (now, used));
        let busy = now.duration_since(start).mul_f64(BUSY * self.cores as f64);
        let is_busy = used.zip(before).is_some_and(|(used, before)| used >= before + busy);
        self.is_on = std::mem::take(&mut self.requests) > self.cores as i64 && is_busy;
    }
}

/// Returns this process's CPU time. The simulation replaces clocks, but not the files in `/proc`.
#[allow(unsafe_code, reason = "the standard library has no such clock")]
fn cpu_time() -> Option<Duration> {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: clock_gettime(2) writes only to `time`.
    let status = unsafe { libc::clock_gettime(libc::CLOCK_PROCESS_CPUTIME_ID, &raw mut time) };
    (status == 0).then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::{DELAY_MILLIS, Rush, cpu_time};

    #[test]
    fn emails_wait_only_while_requests_need_all_cores() {
        // A window that starts in the future does not end by itself.
        let mut now = Instant::now() + Duration::from_secs(1_000);
        let mut used = Duration::ZERO;
        let mut rush = Rush { cores: 2, window: (now, Some(used)), ..Rush::new() };
        let mut second = |requests, cpu_millis| {
            rush.delay_millis(requests);
            now += Duration::from_secs(1);
            used += Duration::from_millis(cpu_millis);
            rush.end_window(now, Some(used));
            rush.delay_millis(0)
        };
        assert_eq!(second(50, 1_900), DELAY_MILLIS);
        assert_eq!(second(1, 1_900), 0, "the load is not from requests");
        assert_eq!(second(50, 1_000), 0, "cores are idle, or other processes have them");
        assert!(cpu_time().is_some());
    }
}
