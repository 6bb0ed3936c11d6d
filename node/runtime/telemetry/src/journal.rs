//! Writes a node's log lines to standard error, and drops them while its reader takes none. Otherwise a journal that hangs
//! would hold every thread that logs.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsFd, AsRawFd};
use std::sync::{Mutex, PoisonError};

use super::Metrics;

pub(super) struct Journal {
    file: Mutex<File>,
    metrics: Metrics,
}

impl Journal {
    pub fn new(to: impl AsFd, metrics: Metrics) -> io::Result<Journal> {
        Ok(Journal { file: Mutex::new(to.as_fd().try_clone_to_owned()?.into()), metrics })
    }
}

/// Each call brings one whole line.
impl Write for &Journal {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        if !has_room(&file) || file.write_all(line).is_err() {
            self.metrics.telemetry.dropped.with_label_values(&["journal", "flood"]).inc();
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Asks poll(2). systemd's socket then takes any line, and a pipe at least 4,096 bytes. `O_NONBLOCK` is no way: it would hold for all
/// processes that share the pipe or the terminal.
#[expect(unsafe_code, reason = "the standard library has no poll")]
fn has_room(file: &File) -> bool {
    let mut asked = libc::pollfd { fd: file.as_raw_fd(), events: libc::POLLOUT, revents: 0 };
    // SAFETY: `asked` is one valid entry, and its file is open.
    unsafe { libc::poll(&raw mut asked, 1, 0) != 0 }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::os::unix::net::UnixStream;
    use std::time::Duration;

    use super::{Journal, Metrics};

    #[test]
    fn a_reader_that_hangs_loses_whole_lines_and_holds_nobody() {
        const LINES: usize = 20_000;
        let (ours, mut theirs) = UnixStream::pair().unwrap();
        let metrics = Metrics::new().unwrap();
        let journal = Journal::new(ours, metrics.clone()).unwrap();
        let line = format!("{:199}\n", "a line");
        let (done, is_done) = std::sync::mpsc::channel();
        let sent = line.clone();
        std::thread::spawn(move || {
            (0..LINES).for_each(|_| (&journal).write_all(sent.as_bytes()).unwrap());
            done.send(()).unwrap();
        });
        is_done.recv_timeout(Duration::from_secs(60)).expect("the writer waits for the reader");
        let mut text = String::new();
        theirs.read_to_string(&mut text).unwrap();
        let dropped = metrics.telemetry.dropped.with_label_values(&["journal", "flood"]).get() as usize;
        assert!((1..LINES).contains(&dropped), "{dropped}");
        assert_eq!(text, line.repeat(LINES - dropped));
    }
}
