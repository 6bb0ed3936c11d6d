//! Three nodes in one process, on a simulated network, and on logs and engines that lose unsynced writes.
//!
//! One seed determines the workload and the faults, in paused time and on one thread. A failure prints how to
//! run its seed again. Each invariant has its own file.

mod cluster;
mod faults;
mod invariants;
mod journal;
mod membership;
mod refetch;
mod run;
mod scenarios;

use std::sync::atomic::{AtomicU64, Ordering};

use run::{Report, run_seed};

/// The number of seeds in every run of the tests. `RAFT_SEEDS` sets another one.
const SEEDS: u64 = 20;

#[test]
fn nothing_is_lost_whatever_fails() {
    let seeds = std::env::var("RAFT_SEEDS").map_or(SEEDS, |count| count.parse().unwrap());
    let next = AtomicU64::new(0);
    // Two seeds run at a time. Each has its own thread and shares nothing.
    let worker = || {
        let mut total = Report::default();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= seeds {
                return total;
            }
            total.add(&run_seed(seed));
        }
    };
    let total = std::thread::scope(|scope| {
        let workers = [scope.spawn(worker), scope.spawn(worker)];
        workers.into_iter().fold(Report::default(), |mut total, worker| {
            total.add(&worker.join().unwrap());
            total
        })
    });
    println!("{total:?}");
    // A fault that no seed has caused is not tested.
    assert!(total.acknowledged > 1_000, "{total:?}");
    assert!(total.crashes > 20 && total.blackouts > 5 && total.cuts > 20 && total.transfers > 5, "{total:?}");
    assert!(total.put_back > 5 && total.full_disks > 5, "{total:?}");
    assert!(total.installs > 0, "no node ever needed a snapshot: {total:?}");
    assert!(total.terms > 20, "the leader never changed: {total:?}");
}

/// `RAFT_SEED=17 cargo test -p raft --test integration replay -- --ignored --nocapture`
///
/// Runs the seed ten times. A seed repeats the faults and the workload, but not every interleaving. tokio
/// draws the order in which it wakes the tasks that wait on one channel. It takes a seed for that only in
/// builds with `tokio_unstable`.
#[test]
#[ignore = "replays one seed, named by RAFT_SEED"]
fn replay() {
    let seed = std::env::var("RAFT_SEED").unwrap().parse().unwrap();
    for _ in 0..10 {
        println!("{:?}", run_seed(seed));
    }
}
