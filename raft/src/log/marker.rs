//! The marker file of a log. It lies outside the log's directory, because a lost log looks from inside like
//! one that never existed. A node that began a second log under its old id could vote twice in a term.

use std::{fs, io, path::Path};

use super::format;
use crate::error::Fault;

const CONTENT: &str = "shopnode-log-begun 1\n";

/// The path of a log's marker file.
pub(crate) struct LogMarker<'a>(pub &'a Path);

impl LogMarker<'_> {
    /// Fails if the marker exists and the log in `dir` does not. Call this before the log is opened, because
    /// that creates a new one.
    ///
    /// # Errors
    /// [`Fault::LogLost`] if the log is missing, [`Fault::LogFormat`] for a marker of another version.
    pub(crate) fn require_log(&self, dir: &Path) -> Result<(), Fault> {
        if self.exists()? && !format::has_segments(dir) {
            return Err(Fault::LogLost { path: dir.display().to_string() });
        }
        Ok(())
    }

    /// Writes the marker durably. Call this when the log is open and still empty. A crash before this call
    /// leaves an empty log, which no other node counts on.
    ///
    /// # Errors
    /// [`Fault::Log`] if the marker cannot be made durable.
    pub(crate) fn write(&self, dir: &Path) -> Result<(), Fault> {
        if self.exists()? {
            return Ok(());
        }
        // The log's files come first. A marker without them would stop a node that has lost nothing.
        format::sync_dir(&format::log_dir(dir))
            .and_then(|()| format::write_durably(self.0, CONTENT))
            .map_err(|source| Fault::Log { doing: "writing its marker", source })
    }

    fn exists(&self) -> Result<bool, Fault> {
        match fs::read_to_string(self.0) {
            // The marker is written after the log exists, so an empty marker shows the same.
            Ok(content) if content == CONTENT || format::is_blank(&content) => Ok(true),
            Ok(content) => Err(Fault::LogFormat {
                path: self.0.display().to_string(),
                why: format!(
                    "the marker contains {:?}, expected {:?}",
                    content.trim_end(),
                    CONTENT.trim_end()
                ),
                advice: "run the version of shopnode that wrote it",
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(source) => Err(Fault::Log { doing: "reading its marker", source }),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{path::PathBuf, sync::Arc};

    use futures::executor::block_on;
    use openraft::storage::RaftLogStorage;

    use super::*;
    use crate::{
        error::FaultReporter,
        log::{WalLog, open_log},
        observer::NoObserver,
        types::Vote,
    };

    struct Node(tempfile::TempDir);

    impl Node {
        fn new() -> Node {
            Node(tempfile::tempdir().unwrap())
        }

        fn path(&self, name: &str) -> PathBuf {
            self.0.path().join(name)
        }

        /// Opens the log as the start of a node does.
        fn start(&self) -> Result<(), Fault> {
            let marker = self.path("LOG");
            let wal = self.path("wal");
            LogMarker(&marker).require_log(&wal)?;
            let open = self.open()?;
            LogMarker(&marker).write(&wal)?;
            drop(open);
            Ok(())
        }

        fn open(&self) -> Result<WalLog, Fault> {
            open_log(&self.path("wal"), FaultReporter::new(), Arc::new(NoObserver), Box::new(|_| Ok(())))
        }

        fn vote(&self) {
            block_on(self.open().unwrap().save_vote(&Vote::new(1, 1))).unwrap();
        }
    }

    #[test]
    fn a_lost_log_is_refused_and_not_created_again() {
        type Loss = fn(&Node) -> io::Result<()>;
        let losses: [(&str, Loss); 5] = [
            ("wal/ is gone", |node| fs::remove_dir_all(node.path("wal"))),
            ("wal/ is empty", |node| {
                fs::remove_dir_all(node.path("wal")).and_then(|()| fs::create_dir(node.path("wal")))
            }),
            ("log/ is gone", |node| fs::remove_dir_all(node.path("wal/log"))),
            ("log/ is gone and FORMAT too", |node| {
                fs::remove_dir_all(node.path("wal/log"))
                    .and_then(|()| fs::remove_file(node.path("wal/FORMAT")))
            }),
            ("log/ is empty", |node| {
                fs::remove_dir_all(node.path("wal/log")).and_then(|()| fs::create_dir(node.path("wal/log")))
            }),
        ];
        for (what, lose) in losses {
            let node = Node::new();
            node.start().unwrap();
            node.start().unwrap();
            lose(&node).unwrap();
            for _ in 0..2 {
                assert_eq!(node.start().unwrap_err().code(), "wal_lost", "{what}");
            }
            assert!(!format::has_segments(&node.path("wal")), "{what}");
        }
    }

    #[test]
    fn a_log_without_a_marker_gets_one() {
        let node = Node::new();
        node.start().unwrap();
        assert_eq!(fs::read_to_string(node.path("LOG")).unwrap(), "shopnode-log-begun 1\n");
        fs::remove_file(node.path("LOG")).unwrap();
        node.start().unwrap();
        fs::remove_dir_all(node.path("wal")).unwrap();
        assert_eq!(node.start().unwrap_err().code(), "wal_lost");
    }

    #[test]
    fn a_start_that_ended_before_the_marker_was_written_is_no_loss() {
        let node = Node::new();
        // The marker is written last, and has another name until it is complete.
        fs::write(node.path("LOG.new"), "shopn").unwrap();
        fs::create_dir_all(node.path("wal/log")).unwrap();
        fs::write(node.path("wal/FORMAT"), "shopnode-wal 2\n").unwrap();
        node.start().unwrap();
    }

    #[test]
    fn blank_small_files_do_not_keep_a_log_from_being_read() {
        let node = Node::new();
        node.start().unwrap();
        node.vote();
        for blank in ["", "\0\0\0\0"] {
            fs::write(node.path("LOG"), blank).unwrap();
            fs::write(node.path("wal/FORMAT"), blank).unwrap();
            node.start().unwrap();
            assert_eq!(fs::read_to_string(node.path("wal/FORMAT")).unwrap(), "shopnode-wal 2\n");
        }
        fs::remove_file(node.path("wal/FORMAT")).unwrap();
        node.start().unwrap();
        fs::write(node.path("LOG"), "").unwrap();
        fs::remove_dir_all(node.path("wal")).unwrap();
        assert_eq!(node.start().unwrap_err().code(), "wal_lost", "a blank marker counts as well");
    }

    #[test]
    fn a_marker_of_another_version_is_refused() {
        let node = Node::new();
        fs::write(node.path("LOG"), "shopnode-log-begun 2\n").unwrap();
        assert_eq!(node.start().unwrap_err().code(), "wal_format");
    }
}
