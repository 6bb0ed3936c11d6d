//! Errors of creating and reading backups.

use std::{fmt, io};

use shopnode_base::clock::NoRandomness;
use shopnode_base::config::SecretFileError;

use super::archive::Point;
use super::bucket::BucketError;

/// What went wrong, with which file, and what to try.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    #[error("{0} is not a shopnode backup")]
    NotABackup(String),
    #[error(
        "{what} has format version {found}, but this binary supports {known}: use the release that wrote \
         it, or a newer one"
    )]
    Version { what: String, found: u32, known: u32 },
    #[error(
        "wrong passphrase for {0}: it was written with another one; after a change, give a restore the newest \
         passphrase and the earlier ones, each with its own --passphrase-file"
    )]
    Passphrase(String),
    #[error("{what} is damaged: {detail}; use another backup")]
    Damaged { what: String, detail: String },
    #[error(
        "{0} is truncated: it was not completely written or copied; use another backup, or copy it again"
    )]
    Truncated(String),
    #[error(
        "the passphrase has {found} bytes, but needs at least {least}: shorter passphrases can be guessed"
    )]
    Weak { found: usize, least: usize },
    #[error(transparent)]
    Secret(#[from] SecretFileError),
    #[error("cannot {action} {what}: {source}")]
    Io { action: &'static str, what: String, source: io::Error },
    #[error(transparent)]
    Credentials(SecretFileError),
    #[error(
        "the credentials in {file} cannot be used: {detail}; expected aws_access_key_id = … and \
         aws_secret_access_key = …"
    )]
    CredentialsShape { file: String, detail: &'static str },
    #[error(transparent)]
    Bucket(#[from] BucketError),
    #[error("backups are not configured on this node: {0}")]
    NotConfigured(&'static str),
    #[error("backup {0} was not found on this node")]
    Unknown(String),
    #[error("this node's own state cannot be read: {0}")]
    Storage(#[from] storage::Fault),
    #[error("the key could not be derived from the passphrase, or a chunk could not be encrypted")]
    Crypto,
    #[error(transparent)]
    Random(#[from] NoRandomness),
    #[error("{0} is missing, truncated or modified")]
    Piece(String),
    #[error("the archive can be restored, but {0}")]
    Unproven(String),
    #[error("{0}")]
    NoSuchPoint(String),
    #[error("the destination holds several shops: choose one with --timeline")]
    SeveralShops,
    #[error(
        "{cause}. The last point that can be reached is {last}: to restore it, add --until-index {}",
        last.index
    )]
    Incomplete { cause: String, last: Point },
    #[error("the archived log cannot be read or replayed: {0}")]
    Log(#[from] raft::Fault),
    #[error("the job was stopped")]
    Stopped,
}

impl BackupError {
    /// Returns the stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            BackupError::NotABackup(_) => "backup_not_one",
            BackupError::Version { .. } => "backup_version",
            BackupError::Passphrase(_) => "backup_passphrase",
            BackupError::Damaged { .. } | BackupError::Piece(_) | BackupError::Unproven(_) => {
                "backup_damaged"
            }
            BackupError::Truncated(_) => "backup_truncated",
            BackupError::Weak { .. } => "backup_passphrase_weak",
            BackupError::Secret(_) => "backup_passphrase_unreadable",
            BackupError::Io { .. } => "backup_io",
            BackupError::Credentials(_) | BackupError::CredentialsShape { .. } => {
                "backup_credentials_unreadable"
            }
            BackupError::Bucket(error) => error.code(),
            BackupError::NotConfigured(_) => "backup_not_configured",
            BackupError::Unknown(_) => "backup_unknown",
            BackupError::Storage(fault) => fault.code(),
            BackupError::Crypto | BackupError::Random(_) => "backup_crypto",
            BackupError::NoSuchPoint(_) | BackupError::SeveralShops => "backup_no_such_point",
            BackupError::Incomplete { .. } => "backup_archive_incomplete",
            BackupError::Log(fault) => fault.code(),
            BackupError::Stopped => "backup_stopped",
        }
    }

    /// Returns whether a file is at fault, so that another backup may work.
    pub fn is_damage(&self) -> bool {
        matches!(
            self,
            BackupError::NotABackup(_)
                | BackupError::Damaged { .. }
                | BackupError::Truncated(_)
                | BackupError::Passphrase(_)
                | BackupError::Piece(_)
                | BackupError::Unproven(_)
                | BackupError::Incomplete { .. }
        )
    }

    /// Returns the error for a `what` that could not be opened, read or written. An error of a bucket keeps its
    /// own text.
    pub(crate) fn io(action: &'static str, what: impl fmt::Display) -> impl FnOnce(io::Error) -> BackupError {
        move |source| match source.downcast::<BucketError>() {
            Ok(error) => BackupError::Bucket(error),
            Err(source) => BackupError::Io { action, what: what.to_string(), source },
        }
    }

    pub fn damaged(what: &str, detail: impl Into<String>) -> BackupError {
        BackupError::Damaged { what: what.to_owned(), detail: detail.into() }
    }
}
