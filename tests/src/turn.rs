//! Limits how many tests run at the same time, across all test binaries of one build.
//!
//! Each core has three slots. A test takes one when it starts its first node, and keeps it until its thread exits. Tests
//! that keep a core busy begin with [`busy`], and tests that wait for minutes begin with [`idle`]. Slots are locks on
//! files, so a test that crashes releases them too.

use std::cell::OnceCell;
use std::fs::{File, TryLockError};
use std::io::Write;
use std::num::NonZero;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::dev::build_directory;

const SLOTS_PER_CORE: usize = 3;

thread_local! {
    /// The test harness runs each test on a new thread.
    static HELD: OnceCell<Vec<File>> = const { OnceCell::new() };
}

/// Waits for the turn of a test that keeps a core busy.
pub fn busy() -> Result<()> {
    take(SLOTS_PER_CORE)
}

/// Lets a test that uses little CPU time and waits for a long time start immediately.
pub fn idle() -> Result<()> {
    take(0)
}

/// Waits for the turn of any other test.
pub fn ordinary() -> Result<()> {
    take(1)
}

/// Does nothing if this test already has a turn.
fn take(slots: usize) -> Result<()> {
    HELD.with(|held| {
        if held.get().is_none() {
            let began = Instant::now();
            let _ = held.set(if slots == 0 { Vec::new() } else { lock(slots)? });
            record_wait(began.elapsed())?;
        }
        Ok(())
    })
}

/// Blocks until it has locked `wanted` slots. The wait ends, because a test that holds slots has deadlines.
fn lock(wanted: usize) -> Result<Vec<File>> {
    let directory = build_directory()?.join("test-turns");
    std::fs::create_dir_all(&directory)?;
    let open = |name: &str| {
        let path = directory.join(name);
        File::create(&path).with_context(|| path.display().to_string())
    };
    // One test collects slots at a time. Otherwise several could each hold a part of what they need.
    let queue = open("queue")?;
    queue.lock()?;
    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    let mut held = Vec::new();
    loop {
        for number in 0..SLOTS_PER_CORE * cores {
            let file = open(&format!("slot-{number}"))?;
            match file.try_lock() {
                Ok(()) => held.push(file),
                Err(TryLockError::WouldBlock) => {}
                Err(TryLockError::Error(error)) => return Err(error.into()),
            }
            if held.len() == wanted {
                return Ok(held);
            }
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Adds a line for the summary of `tests/run`, which names the file.
fn record_wait(waited: Duration) -> Result<()> {
    let Some(path) = std::env::var_os("SHOPNODE_TEST_WAITS") else { return Ok(()) };
    let line = format!("{} {:.1}\n", std::thread::current().name().unwrap_or("?"), waited.as_secs_f64());
    Ok(File::options().create(true).append(true).open(path)?.write_all(line.as_bytes())?)
}
