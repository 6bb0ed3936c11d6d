//! A small disk for one test: a file system in memory that only the test and its programs can see. It
//! disappears with them.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

const PIECE_BYTES: usize = 64 << 10;

/// Gives this thread a mount namespace of its own. Later mounts are visible only to this thread and to
/// whatever it starts, threads included. Needs root.
///
/// # Errors
/// When the thread may not leave the machine's mounts.
pub fn leave_the_machines_mounts() -> Result<()> {
    unshare().context("mounts of its own need root")?;
    run(Command::new("mount").args(["--make-rprivate", "/"]))
}

/// A small disk that another file can fill.
pub struct SmallDisk {
    ballast: PathBuf,
}

impl SmallDisk {
    /// Mounts the disk in place of a directory, and copies the directory's files to it.
    ///
    /// # Errors
    /// When it cannot be mounted, or does not take the files.
    pub fn in_place_of(directory: &Path, bytes: u64) -> Result<SmallDisk> {
        let beside = directory.with_extension("kept");
        std::fs::rename(directory, &beside)?;
        std::fs::create_dir(directory)?;
        let size = format!("size={bytes},mode=0700");
        run(Command::new("mount").args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(directory))?;
        // Copies hidden files too, with their attributes.
        run(Command::new("cp").arg("--archive").arg(beside.join(".")).arg(directory))?;
        std::fs::remove_dir_all(&beside)?;
        Ok(SmallDisk { ballast: directory.join("somebody-elses") })
    }

    /// Fills the disk with another file, except for `left` bytes.
    ///
    /// # Errors
    /// When it cannot be written for another reason than that the disk is full.
    pub fn fill(&self, left: u64) -> Result<()> {
        let mut file = OpenOptions::new().create(true).append(true).open(&self.ballast)?;
        loop {
            match file.write(&[0xa5; PIECE_BYTES]) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => break,
                Err(error) => return Err(error).context("the ballast"),
            }
        }
        let length = file.metadata()?.len();
        ensure!(length > left, "the disk had {length} bytes left");
        Ok(file.set_len(length - left)?)
    }

    /// Makes that file larger by `bytes`. The disk is never full meanwhile, so a node can run on it.
    ///
    /// # Errors
    /// When the disk has less room.
    pub fn take(&self, bytes: u64) -> Result<()> {
        let mut file = OpenOptions::new().append(true).open(&self.ballast)?;
        for _ in 0..bytes / PIECE_BYTES as u64 {
            file.write_all(&[0xa5; PIECE_BYTES])?;
        }
        Ok(())
    }

    /// As [`SmallDisk::take`], until at most about `left` bytes are free.
    ///
    /// # Errors
    /// When the free space cannot be read.
    pub fn take_all_but(&self, left: u64) -> Result<()> {
        let df = Command::new("df").args(["--block-size=1", "--output=avail"]).arg(&self.ballast).output()?;
        let free: u64 =
            String::from_utf8(df.stdout)?.lines().nth(1).context("no output of df")?.trim().parse()?;
        self.take(free.saturating_sub(left))
    }

    /// Makes that file smaller by `bytes`.
    ///
    /// # Errors
    /// When it has fewer bytes.
    pub fn give_back(&self, bytes: u64) -> Result<()> {
        let file = OpenOptions::new().append(true).open(&self.ballast)?;
        let length = file.metadata()?.len().checked_sub(bytes).context("the ballast is smaller")?;
        Ok(file.set_len(length)?)
    }

    /// Removes that file.
    ///
    /// # Errors
    /// When there is none.
    pub fn free(&self) -> Result<()> {
        Ok(std::fs::remove_file(&self.ballast)?)
    }
}

/// Files that are still open on the disk stay until they are closed.
impl Drop for SmallDisk {
    fn drop(&mut self) {
        if let Some(directory) = self.ballast.parent() {
            let _ = run(Command::new("umount").arg("--lazy").arg(directory));
        }
    }
}

fn run(command: &mut Command) -> Result<()> {
    let done = command.output().with_context(|| format!("{command:?}"))?;
    ensure!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    Ok(())
}

#[allow(unsafe_code, reason = "unshare(2) has no safe wrapper in std")]
fn unshare() -> std::io::Result<()> {
    // SAFETY: unshare(2) takes an integer; with CLONE_NEWNS it changes what this thread sees mounted only.
    match unsafe { libc::unshare(libc::CLONE_NEWNS) } {
        0 => Ok(()),
        _ => Err(std::io::Error::last_os_error()),
    }
}
