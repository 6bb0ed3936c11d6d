//! A simulated operating system under unchanged code: clocks, threads, randomness and sockets.
//!
//! This program defines the C library's functions for them (`calls`), so every library in it uses the simulation.
//! Threads are real, but only one runs at a time, and the seed chooses the next. Time passes when all of them wait.
//! Until [`start`], and for threads that existed before, the functions are the C library's own.

mod calls;
mod entropy;
mod sockets;
mod threads;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use net::sim::Random;

pub use self::calls::{end_with_parent, pin};
use self::sockets::Network;
pub use self::sockets::Traffic;
use self::threads::{Thread, ThreadId, Threads};
use crate::platform::MACHINES;

/// The wall time at the start: 15 January 2027.
pub const EPOCH: Duration = Duration::from_secs(1_800_000_000);
/// The machine of the clients and the providers.
pub const OUTSIDE: usize = MACHINES;
/// Monotonic clocks start here, because code subtracts from them.
const UPTIME: Duration = Duration::from_secs(86_400);

pub type ProcessId = usize;

/// Only the running thread locks it, so nobody ever waits for it.
static WORLD: Mutex<Option<World>> = Mutex::new(None);

thread_local! {
    /// This thread, if it is simulated and not inside the simulation's own code.
    static CURRENT: Cell<Option<ThreadId>> = const { Cell::new(None) };
}

pub struct World {
    /// The true time since the start.
    pub now: Duration,
    pub machines: [Machine; MACHINES + 1],
    pub network: Network,
    /// The time of an `fsync` while the destination for backups is slow.
    pub destination_sync_time: Option<Duration>,
    random: Random,
    /// The source of the programs' random bytes.
    entropy: Random,
    processes: Vec<Process>,
    threads: Threads,
    /// By time, and then in the order of creation.
    timers: BTreeMap<(Duration, u64), Timer>,
    timers_created: u64,
    /// Every switch of threads and every datagram.
    trace: DefaultHasher,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Machine {
    /// How much faster both of its clocks run, in parts per million. It must not change.
    pub drift_ppm: i32,
    /// How far its wall clock is set ahead.
    pub offset_ms: i64,
    /// The longest time of an `fsync`.
    pub sync_time: Duration,
}

struct Process {
    machine: usize,
    /// No thread of it runs before then.
    paused_until: Duration,
}

enum Timer {
    Wake(ThreadId),
    Deliver(sockets::Datagram),
}

/// Makes this thread the first of a simulation.
pub fn start(seed: u64) {
    let mut random = Random::new(seed);
    let world = World {
        now: Duration::ZERO,
        machines: Default::default(),
        network: Network::default(),
        destination_sync_time: None,
        entropy: random.fork(),
        random,
        processes: vec![Process { machine: OUTSIDE, paused_until: Duration::ZERO }],
        threads: Threads::starting_with(Thread::new(0)),
        timers: BTreeMap::new(),
        timers_created: 0,
        trace: DefaultHasher::new(),
    };
    *WORLD.lock().unwrap_or_else(PoisonError::into_inner) = Some(world);
    CURRENT.set(Some(0));
    entropy::replace_that_of_aws_lc();
}

/// Returns `None` if this thread is not simulated. Calls that `work` makes reach the real C library.
pub fn with<T>(work: impl FnOnce(&mut World) -> T) -> Option<T> {
    let current = CURRENT.take()?;
    let result = WORLD.lock().unwrap_or_else(PoisonError::into_inner).as_mut().map(work);
    CURRENT.set(Some(current));
    result
}

/// Starts a process on a machine.
pub fn spawn(machine: usize, main: impl FnOnce() + Send + 'static) -> ProcessId {
    let process = with(|world| {
        world.processes.push(Process { machine, paused_until: Duration::ZERO });
        world.processes.len() - 1
    });
    let process = process.unwrap_or_default();
    // A thread belongs to the process of its creator.
    with(|world| world.threads.running().process = process);
    std::thread::spawn(main);
    with(|world| world.threads.running().process = 0);
    process
}

impl World {
    /// Ends a process where it is. Its threads never run again, and keep their memory.
    pub fn kill(&mut self, process: ProcessId) {
        self.processes[process].paused_until = Duration::MAX;
        self.close_sockets_of(process);
    }

    pub fn pause(&mut self, process: ProcessId, length: Duration) {
        self.processes[process].paused_until = self.now + length;
    }

    /// Returns the machine of the running thread.
    pub fn machine(&mut self) -> usize {
        self.processes[self.threads.running().process].machine
    }

    /// Returns a hash of all that has happened.
    pub fn trace(&self) -> u64 {
        self.trace.finish()
    }

    /// Reads a clock of the running thread's machine.
    fn read_clock(&mut self, is_wall: bool) -> Duration {
        let machine = self.machines[self.machine()];
        let elapsed = scale(self.now, 1_000_000 + machine.drift_ppm, 1_000_000);
        let epoch_ms = (EPOCH.as_millis() as u64).saturating_add_signed(machine.offset_ms);
        elapsed + if is_wall { Duration::from_millis(epoch_ms) } else { UPTIME }
    }

    /// Returns the true time at which `length` has passed on the running thread's machine.
    fn after(&mut self, length: Duration) -> Duration {
        let drift_ppm = self.machines[self.machine()].drift_ppm;
        self.now + scale(length.min(365 * UPTIME), 1_000_000, 1_000_000 + drift_ppm) + Duration::from_nanos(2)
    }

    fn set_timer(&mut self, at: Duration, timer: Timer) -> (Duration, u64) {
        self.timers_created += 1;
        self.timers.insert((at, self.timers_created), timer);
        (at, self.timers_created)
    }

    fn sync_time(&mut self, fd: libc::c_int) -> Duration {
        let file = || std::fs::read_link(format!("/proc/self/fd/{fd}")).unwrap_or_default();
        let slow = self.destination_sync_time.filter(|_| {
            file().ancestors().any(|path| path.ends_with(format!("{}/data", crate::disk::DESTINATION)))
        });
        let most = slow.unwrap_or(self.machines[self.machine()].sync_time);
        most / 2 + self.up_to(most / 2)
    }

    fn up_to(&mut self, most: Duration) -> Duration {
        Duration::from_nanos(self.random.below(most.as_nanos() as u64))
    }
}

fn scale(time: Duration, times: i32, per: i32) -> Duration {
    Duration::from_nanos((time.as_nanos() * times as u128 / per as u128) as u64)
}
