//! Lets root run a subcommand on the service's data directory, without leaving files that the service cannot read.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use anyhow::{Context, Result};

/// Makes a process of root run as the user and group of `directory`, permanently. Does nothing for other users, or if the
/// directory is missing or root's.
///
/// # Errors
/// When the system refuses the change.
#[allow(
    unsafe_code,
    reason = "geteuid(2), setgroups(2), setgid(2) and setuid(2) have no safe wrapper in std"
)]
pub fn become_owner(directory: &Path) -> Result<()> {
    let Ok(metadata) = directory.metadata() else { return Ok(()) };
    let user = metadata.uid();
    let group = metadata.gid();
    // SAFETY: geteuid(2) takes nothing and cannot fail.
    if user == 0 || unsafe { libc::geteuid() } != 0 {
        return Ok(());
    }
    // SAFETY: these take integers, and an empty list, which is not read.
    let is_changed = unsafe {
        libc::setgroups(0, std::ptr::null()) == 0 && libc::setgid(group) == 0 && libc::setuid(user) == 0
    };
    let changed = if is_changed { Ok(()) } else { Err(io::Error::last_os_error()) };
    changed.with_context(|| format!("cannot become user {user}, who owns {}", directory.display()))
}
