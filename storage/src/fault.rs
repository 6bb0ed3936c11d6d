//! The faults of a node's storage.
//!
//! A fault is local and fatal: the node stops instead of guessing, and never returns a fault to a client.
//! Every fault has a stable code. Its message says what failed, on what, and what to do.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// A local, fatal failure of storage.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Fault {
    /// The operating system refused a file operation.
    #[error("could not {doing} {}: {source}. {}", path.display(), io_advice(source))]
    Io {
        /// The operation, as a verb: "read", "create".
        doing: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The storage engine reported an error of its own.
    #[error(
        "the storage engine could not {doing}: {detail}. Stop the node, check the disk, and restore this node from its peers or from a backup"
    )]
    Engine {
        /// The operation, as a verb.
        doing: &'static str,
        /// The error of the engine.
        detail: String,
    },
    /// Bytes that this program cannot have written.
    #[error("{what} is damaged: {detail}. Restore this node from its peers or from a backup")]
    Corrupt {
        /// What is damaged: a table, a file, a frame.
        what: &'static str,
        /// What is wrong with it.
        detail: String,
    },
    /// A stored value was written by a newer version of this program.
    #[error(
        "{what} is stored in version {found}, but this binary reads versions up to {known}. Run the newer \
         release again, or upgrade"
    )]
    NewerVersion {
        /// The type of the value.
        what: &'static str,
        /// The version found.
        found: u8,
        /// The newest version that this program can read.
        known: u8,
    },
    /// Intact bytes of a kind that this program does not know. Only a newer program can have written them.
    #[error(
        "{what} has a type that this binary does not support ({detail}). A newer release wrote it: install \
         the version that the other nodes run"
    )]
    NewerKind {
        /// What was read: an entry of the log.
        what: &'static str,
        /// The error of the codec.
        detail: String,
    },
    /// The files of the store have a layout that this program does not know.
    #[error("{} contains {found:?}, but this binary supports only {known:?}. Run the release that wrote it, or \
         upgrade", path.display())]
    UnknownFormat {
        /// The format file.
        path: PathBuf,
        /// The content of the format file.
        found: String,
        /// The newest format that this program writes and reads.
        known: &'static str,
    },
    /// Another process has the store open.
    #[error("{} is in use by another process. Stop that process first: two processes would corrupt the data", path.display())]
    InUse {
        /// The directory of the store.
        path: PathBuf,
    },
    /// A key, a value or a frame above its size limit.
    #[error("{what} has {found} bytes, the limit is {limit}")]
    TooLarge {
        /// What is too large.
        what: &'static str,
        /// Its size in bytes.
        found: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// A value that cannot be encoded.
    #[error("{what} could not be encoded: {detail}. This is a bug in shopnode")]
    Encode {
        /// The type of the value.
        what: &'static str,
        /// The error of the codec.
        detail: String,
    },
    /// `insert` was called for a key that already exists.
    #[error("a record was inserted into table {table:#04x} under an existing key. This is a bug in shopnode")]
    KeyExists {
        /// The prefix of the table.
        table: u8,
    },
    /// A transaction was committed after another one that had begun from the same state.
    #[error(
        "a transaction started after commit {began}, but the latest commit is {found}: there are two \
         writers. This is a bug in shopnode"
    )]
    SecondWriter {
        /// The number of the commit after which the transaction began.
        began: u64,
        /// The number of the latest commit.
        found: u64,
    },
    /// The digest of the records differs from the digest that was stored or announced.
    #[error(
        "{what}: the digest of the records is {found}, expected {expected}. Fetch a fresh copy from a peer \
         or a backup"
    )]
    DigestMismatch {
        /// Where it was found: the scrub, an export, a received copy.
        what: &'static str,
        /// The overall digest of the records.
        found: String,
        /// The overall digest that was expected.
        expected: String,
    },
    /// An export that cannot continue: its pre-images exceeded their limit or could not be written.
    #[error("the export cannot continue: {detail}. Start a new export")]
    ExportLost {
        /// The reason.
        detail: String,
    },
    /// A view was open while too much was committed. Only its reader fails, not the node.
    #[error("the shop has changed too much during a read. Repeat it when the shop is less busy")]
    ViewExpired,
    /// A received copy that differs from what was sent, or has an unknown format. Only the copy is lost, not
    /// the node.
    #[error("the received copy cannot be used: {detail}. Request it again")]
    BadCopy {
        /// What is wrong with it.
        detail: String,
    },
    /// More exports are open than the limit allows.
    #[error("{limit} exports are already open. Wait until one of them finishes")]
    TooManyExports {
        /// The limit.
        limit: usize,
    },
    /// A stream of frames ended before its trailer.
    #[error("the copy was truncated after {records} records. Request it again")]
    Incomplete {
        /// How many records arrived.
        records: u64,
    },
    /// A copy was installed while the previous state was being rebuilt.
    #[error("the state was replaced during its rebuild. Start again if its files are still too large")]
    Superseded,
    /// The new files of a rebuild could not be written. This is not fatal: the old files are still in use.
    #[error("the new files could not be written: {detail}. Nothing was changed; free some disk space")]
    NotRebuilt {
        /// The reason.
        detail: String,
    },
    /// The caller cancelled the operation.
    #[error("the operation was cancelled; nothing was changed. Retry later")]
    BrokenOff,
    /// The store was opened without a directory for new generations.
    #[error(
        "this store was opened without its directory and cannot receive a copy. Open it with its directory"
    )]
    NoHome,
}

/// The code of every fault that a full disk causes. It has its own advice.
pub const DISK_FULL: &str = "disk_full";

/// Returns whether the disk is full, or the user's quota is used up.
pub fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

/// Returns advice for the operator about an error of the operating system, in a sentence.
pub fn io_advice(error: &io::Error) -> &'static str {
    match error.kind() {
        _ if is_disk_full(error) => {
            "The disk is full: free some space and restart the node; no data was lost"
        }
        ErrorKind::PermissionDenied => {
            "Everything in the data directory must be owned by the user that the node runs as: check with \
             `ls -l`, and fix the ownership with `chown -R`"
        }
        ErrorKind::ReadOnlyFilesystem => {
            "The disk is read-only: check the kernel log for the cause, remount the disk read-write and \
             restart the node"
        }
        // ENFILE and EMFILE, which have no `ErrorKind`.
        _ if matches!(error.raw_os_error(), Some(23 | 24)) => {
            "Too many open files: raise the limit (`ulimit -n`, LimitNOFILE=) and restart the node; the \
             disk is not at fault"
        }
        _ => "Check the disk and the kernel log, then restart the node",
    }
}

/// One table gives each fault its code, and lists all codes.
macro_rules! codes {
    ($($fault:pat => $code:literal,)*) => {
        /// All codes.
        pub const CODES: &'static [&'static str] = &[$($code,)* DISK_FULL];

        /// Returns the stable code for logs, metrics and `explain`.
        pub fn code(&self) -> &'static str {
            match self {
                Fault::Io { source, .. } if is_disk_full(source) => DISK_FULL,
                $($fault => $code,)*
            }
        }
    };
}

impl Fault {
    codes! {
        Fault::Io { .. } => "storage_io",
        Fault::Engine { .. } => "storage_engine",
        Fault::Corrupt { .. } => "storage_corrupt",
        Fault::NewerVersion { .. } => "storage_newer_version",
        Fault::NewerKind { .. } => "storage_newer_kind",
        Fault::UnknownFormat { .. } => "storage_unknown_format",
        Fault::InUse { .. } => "storage_in_use",
        Fault::TooLarge { .. } => "storage_too_large",
        Fault::Encode { .. } => "storage_encode",
        Fault::KeyExists { .. } => "storage_key_exists",
        Fault::SecondWriter { .. } => "storage_second_writer",
        Fault::DigestMismatch { .. } => "storage_digest_mismatch",
        Fault::ExportLost { .. } => "storage_export_lost",
        Fault::ViewExpired => "storage_view_expired",
        Fault::BadCopy { .. } => "storage_bad_copy",
        Fault::TooManyExports { .. } => "storage_too_many_exports",
        Fault::Incomplete { .. } => "storage_incomplete",
        Fault::Superseded => "storage_superseded",
        Fault::NotRebuilt { .. } => "storage_not_rebuilt",
        Fault::BrokenOff => "storage_broken_off",
        Fault::NoHome => "storage_no_home",
    }

    /// A fault for damaged bytes in `what`.
    pub fn corrupt(what: &'static str, detail: impl Into<String>) -> Fault {
        Fault::Corrupt { what, detail: detail.into() }
    }

    /// A fault for a file operation that failed.
    pub fn io(doing: &'static str, path: impl AsRef<Path>, source: io::Error) -> Fault {
        Fault::Io { doing, path: path.as_ref().to_path_buf(), source }
    }

    /// Copies the fault for another caller that waits for the same operation. The kind of an I/O error is
    /// kept.
    pub(crate) fn duplicate(&self, doing: &'static str) -> Fault {
        match self {
            Fault::Io { doing, path, source } => {
                Fault::io(doing, path, io::Error::new(source.kind(), source.to_string()))
            }
            Fault::Corrupt { what, detail } => Fault::corrupt(what, detail),
            other => Fault::Engine { doing, detail: other.to_string() },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Error, ErrorKind};

    use super::{DISK_FULL, Fault};

    #[test]
    fn io_errors_have_advice_and_codes() {
        let check = |kind: ErrorKind, code: &str, advice: &str| {
            let fault = Fault::io("write", "state/redo.new", Error::from(kind));
            for fault in [fault.duplicate("flush"), fault] {
                let text = fault.to_string();
                assert!(fault.code() == code && text.contains(advice), "{kind}: {text}");
                assert!(text.starts_with("could not write state/redo.new: "), "{text}");
            }
        };
        check(ErrorKind::StorageFull, DISK_FULL, "free some space and restart the node");
        check(ErrorKind::QuotaExceeded, DISK_FULL, "free some space and restart the node");
        check(ErrorKind::PermissionDenied, "storage_io", "chown -R");
        check(ErrorKind::ReadOnlyFilesystem, "storage_io", "remount the disk read-write");
        check(ErrorKind::Other, "storage_io", "the kernel log");
    }
}
