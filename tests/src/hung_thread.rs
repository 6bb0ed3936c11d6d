//! Holds one thread of a child process still, as a system call that never returns would.

#![allow(unsafe_code, reason = "only ptrace(2) stops a single thread")]

use anyhow::{Context, Result, ensure};

/// The thread continues when this is dropped, which must happen on the thread that made it.
pub struct HungThread(libc::pid_t);

impl HungThread {
    pub(crate) fn new(process: u32, name: &str) -> Result<HungThread> {
        let mut threads = std::fs::read_dir(format!("/proc/{process}/task"))?.flatten();
        let thread = threads
            .find(|thread| {
                std::fs::read_to_string(thread.path().join("comm")).is_ok_and(|own| own.trim() == name)
            })
            .with_context(|| format!("no thread is named {name}"))?;
        let id: libc::pid_t = thread.file_name().to_string_lossy().parse()?;
        // SAFETY: these requests of ptrace(2) use no memory, and waitpid(2) accepts a null status.
        let is_stopped = unsafe {
            libc::ptrace(libc::PTRACE_SEIZE, id, 0_usize, 0_usize) == 0
                && libc::ptrace(libc::PTRACE_INTERRUPT, id, 0_usize, 0_usize) == 0
                && libc::waitpid(id, std::ptr::null_mut(), libc::__WALL) == id
        };
        ensure!(is_stopped, "cannot stop the thread {name}: {}", std::io::Error::last_os_error());
        Ok(HungThread(id))
    }
}

impl Drop for HungThread {
    fn drop(&mut self) {
        // SAFETY: this request of ptrace(2) uses no memory.
        unsafe { libc::ptrace(libc::PTRACE_DETACH, self.0, 0_usize, 0_usize) };
    }
}
