//! Disks that fail on command, in one FUSE file system. Each machine has a directory in it.
//!
//! Commands go through a file there, so that another process can send them.

mod fuse;
mod model;

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

pub use self::model::{CAPACITY, Failing, Survivors};

/// The disk after those of the machines. All of them back up to it.
pub const DESTINATION: usize = crate::platform::MACHINES;
const CONTROL: &str = "control";

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Command {
    /// Invalidates open files, their locks and the kernel's cache. `LosePower` and `Replace` do too.
    Remount,
    /// Counts the changes that were not durable.
    LosePower(Survivors),
    LosePowerAfter {
        changes: u64,
    },
    /// Flips a bit in a file whose path contains this text. A running node sees it at its next read.
    Flip(String),
    Fail(Failing),
    SetFree {
        bytes: u64,
    },
    /// In real time.
    SetSyncTime(Duration),
    /// Ends all faults but a loss of power. Counts the operations that they have refused or delayed.
    Repair,
    Replace,
}

/// What a command did.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Effect {
    pub count: u64,
    pub flipped: Option<String>,
}

/// The mount point.
#[derive(Debug, Clone)]
pub struct Disks(pub PathBuf);

impl Disks {
    /// Serves the disks until the session is dropped. All files have the time `created`.
    pub fn mount(at: &Path, seed: u64, created: SystemTime) -> Result<(Disks, fuser::BackgroundSession)> {
        std::fs::create_dir(at)?;
        let session = fuser::spawn_mount(fuse::FileSystem::new(seed, created), at, &fuser::Config::default());
        Ok((Disks(at.to_owned()), session.context("cannot mount the disks, which needs root and /dev/fuse")?))
    }

    /// Returns the data directory of a machine's node.
    pub fn data(&self, machine: usize) -> PathBuf {
        self.0.join(format!("{machine}/data"))
    }

    pub fn command(&self, machine: usize, command: Command) -> Result<Effect> {
        let control = OpenOptions::new().read(true).write(true).open(self.0.join(CONTROL))?;
        control.write_all_at(&serde_json::to_vec(&(machine, command))?, 0)?;
        let mut effect = [0; 1024];
        let length = control.read_at(&mut effect, 0)?;
        Ok(serde_json::from_slice(&effect[..length])?)
    }
}

#[cfg(test)]
mod tests {
    use storage::{Engine, SledEngine};

    use super::*;

    #[test]
    fn the_count_of_flushes_survives_a_power_cut() -> Result<()> {
        shopnode_tests::disk::leave_the_machines_mounts()?;
        let home = tempfile::tempdir()?;
        let (disks, _session) = Disks::mount(&home.path().join("disks"), 0, SystemTime::UNIX_EPOCH)?;
        let engine = SledEngine::open(&disks.0.join("0"), 0)?;
        engine.flush()?;
        let count = std::fs::read(disks.0.join("0/flushes"))?;
        disks.command(0, Command::LosePower(Survivors::None))?;
        assert_eq!(std::fs::read(disks.0.join("0/flushes"))?, count);
        Ok(())
    }

    #[test]
    fn the_state_closes_without_a_panic_on_a_disk_that_fails() -> Result<()> {
        shopnode_tests::disk::leave_the_machines_mounts()?;
        let home = tempfile::tempdir()?;
        let (disks, _session) = Disks::mount(&home.path().join("disks"), 0, SystemTime::UNIX_EPOCH)?;
        let engine = SledEngine::open(&disks.data(0), 0)?;
        engine.flush()?;
        disks.command(0, Command::Fail(Failing::Syncs))?;
        drop(engine);
        assert!(disks.command(0, Command::Repair)?.count > 0, "closing has not synced");
        Ok(())
    }
}
