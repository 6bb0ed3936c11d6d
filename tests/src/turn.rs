//! Limits how many tests run at the same time, across all test binaries of one build.
//!
//! A test takes its turn when it starts its first node, and keeps it until its thread exits. Tests that keep a core
//! busy begin with [`busy`], and tests that wait for minutes begin with [`idle`]. Turns are locks on files, so a test
//! that crashes releases them too.

use std::cell::OnceCell;
use std::fs::{File, TryLockError};
use std::io::Write;
use std::num::NonZero;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::dev::build_directory;

thread_local! {
    /// The test harness runs each test on a new thread.
    static HELD: OnceCell<Option<File>> = const { OnceCell::new() };
}

/// Waits for the turn of a test that keeps a core busy. One such test runs per two cores.
pub fn busy() -> Result<()> {
    take(|| lock_one("busy", cores().div_ceil(2)).map(Some))
}

/// Lets a test that uses little CPU time and waits for a long time start immediately.
pub fn idle() -> Result<()> {
    take(|| Ok(None))
}

/// Waits for the turn of any other test. Three of them run per two cores.
pub fn ordinary() -> Result<()> {
    take(|| lock_one("ordinary", (3 * cores()).div_ceil(2)).map(Some))
}

/// Does nothing if this test already has a turn.
fn take(lock: impl FnOnce() -> Result<Option<File>>) -> Result<()> {
    HELD.with(|held| {
        if held.get().is_none() {
            let began = Instant::now();
            let _ = held.set(lock()?);
            record_wait(began.elapsed())?;
        }
        Ok(())
    })
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}

/// Blocks until it has locked one of `count` files. The wait ends, because the test that holds a lock has deadlines.
fn lock_one(kind: &str, count: usize) -> Result<File> {
    let directory = build_directory()?.join("test-turns");
    std::fs::create_dir_all(&directory)?;
    loop {
        for number in 0..count {
            let path = directory.join(format!("{kind}-{number}"));
            let file = File::create(&path).with_context(|| path.display().to_string())?;
            match file.try_lock() {
                Ok(()) => return Ok(file),
                Err(TryLockError::WouldBlock) => {}
                Err(TryLockError::Error(error)) => return Err(error.into()),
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
