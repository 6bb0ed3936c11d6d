//! Runs nodes with backlogs against models of a provider, in simulated time.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::{Load, Pace};

/// Returns how many milliseconds a call at this time takes, or `None` to refuse it.
trait Provider: FnMut(u64) -> Option<u64> {}
impl<F: FnMut(u64) -> Option<u64>> Provider for F {}

#[derive(Debug, Default)]
struct Run {
    accepted: u64,
    refused: u64,
    done: usize,
    took_ms: u64,
    /// The latencies of the last job and of the slowest one.
    last_ms: u64,
    slowest_ms: u64,
}

const ENDLESS: &[usize] = &[1_000_000];

/// Runs until the nodes' backlogs are done, or the time is over. Each job makes two calls, as a payment does.
fn run(backlogs: &[usize], max_window: usize, seconds: u64, mut provider: impl Provider) -> Run {
    let zero = Instant::now();
    let mut paces: Vec<Pace> = backlogs.iter().map(|_| Pace::new(max_window, zero)).collect();
    let mut run = Run::default();
    let mut left = backlogs.to_vec();
    // By time: the node, the start and the remaining calls of each job that continues then.
    let mut jobs = BTreeMap::<u64, Vec<(usize, u64, u8)>>::new();
    while run.took_ms < seconds * 1_000 && run.done < backlogs.iter().sum() {
        let ms = run.took_ms;
        let now = zero + Duration::from_millis(run.took_ms);
        run.took_ms += 1;
        let mut due = jobs.remove(&ms).unwrap_or_default();
        for (node, pace) in paces.iter_mut().enumerate() {
            if ms % 1_000 == 0 {
                pace.set_share(left[node], left.iter().sum());
            }
            while pace.running < left[node] && pace.next_start(false).is_some_and(|at| at <= now) {
                pace.start(now);
                due.push((node, ms, 2));
            }
        }
        for (node, began, calls) in due {
            if calls == 0 {
                run.done += 1;
                left[node] -= 1;
                run.last_ms = ms - began;
                run.slowest_ms = run.slowest_ms.max(ms - began);
                paces[node].finish(Load::Served(Duration::from_millis(ms - began)), now);
            } else if let Some(takes) = provider(ms) {
                run.accepted += 1;
                jobs.entry(ms + takes).or_default().push((node, began, calls - 1));
            } else {
                run.refused += 1;
                paces[node].finish(Load::Limited(None), now);
            }
        }
    }
    run
}

/// A token bucket of 100 calls a second, which take 400 ms and up to `jitter_ms` more.
fn limited(burst: u64, jitter_ms: u64) -> impl Provider {
    let mut full_at = 0;
    let mut calls = 0;
    move |ms: u64| {
        (full_at + 10 <= ms + burst * 10).then(|| {
            full_at = full_at.max(ms) + 10;
            calls += 1;
            400 + calls * 37 % (jitter_ms + 1)
        })
    }
}

#[test]
fn the_window_grows_until_a_slow_provider_is_used_in_full() {
    let free = run(ENDLESS, 1_024, 20, |_| Some(400));
    assert!(free.done > 20 * 400, "{free:?}");
    let capped = run(ENDLESS, 2, 20, |_| Some(400));
    assert!((40..=50).contains(&capped.done), "{capped:?}");
}

#[test]
fn nodes_share_a_rate_limit_without_knowing_it() {
    for backlogs in [&[1_600][..], &[600, 600, 400], &[400, 400, 400, 200, 200]] {
        for (burst, jitter_ms, percent) in [(100, 0, 90), (100, 30, 90), (100, 300, 90), (25, 100, 75)] {
            let run = run(backlogs, 512, 120, limited(burst, jitter_ms));
            let is_good = run.accepted * 1_000 > run.took_ms * percent && run.refused * 50 < run.accepted;
            assert!(is_good && run.done == 1_600, "{backlogs:?} {burst} {jitter_ms} {run:?}");
        }
    }
}

#[test]
fn the_rate_recovers_when_the_limit_is_lifted() {
    let mut limit = limited(100, 100);
    let run = run(ENDLESS, 1_024, 60, |ms| if ms < 10_000 { limit(ms) } else { Some(400) });
    assert!(run.done > 60 * 200, "{run:?}");
}

#[test]
fn calls_do_not_pile_up_at_a_provider_that_queues_them() {
    // It works on one call at a time, for 10 ms.
    let mut free_at = 0;
    let run = run(ENDLESS, 1_024, 120, |ms: u64| {
        free_at = free_at.max(ms) + 10;
        Some(free_at - ms + 100)
    });
    assert!(run.accepted > 120 * 90 && run.slowest_ms < 2_000, "{run:?}");
}

#[test]
fn a_provider_that_becomes_slower_for_all_gets_as_many_calls_again() {
    let run = run(ENDLESS, 256, 60, |ms| Some(if ms < 1_000 { 10 } else { 500 }));
    assert!(run.last_ms == 1_000 && run.done > 50 * 256, "{run:?}");
}

#[test]
fn timeouts_shrink_the_window_and_a_requested_pause_is_kept() {
    let now = Instant::now();
    let mut pace = Pace::new(1_024, now);
    for _ in 0..8 {
        pace.start(now);
    }
    assert_eq!((pace.next_start(false), pace.next_start(true)), (None, Some(now)));
    for _ in 0..8 {
        pace.finish(Load::TimedOut, now);
    }
    assert_eq!(pace.window, 4);
    pace.start(now);
    pace.finish(Load::Limited(Some(Duration::from_secs(3))), now);
    assert_eq!(pace.next_start(true), Some(now + Duration::from_secs(3)));
}
