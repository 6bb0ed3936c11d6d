//! The error text that `shopnode` exits with: one line with all causes, and a code that `shopctl explain` has a page
//! for.

use std::error::Error;

use shopnode_backup::BackupError;
use shopnode_base::config::{ConfigError, SecretFileError};
use shopnode_base::data_dir::DataDirError;
use shopnode_base::exit_error::ExitError;
use shopnode_base::identity::IdentityError;
use shopnode_base::secrets::SealKeyError;
use shopnode_cluster::enrolment::CredentialsError;
use shopnode_cluster::replica::ReplicaError;
use shopnode_gateway::CertificateError;

/// Returns the text of the whole chain: the outermost error says what failed, the innermost why. A cause that is
/// already in the text is not repeated.
pub fn in_full(error: &anyhow::Error) -> String {
    let mut said = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if !said.contains(&cause) {
            said.push_str(if said.is_empty() { "" } else { ": " });
            said.push_str(&cause);
        }
    }
    // The words of `rustls-platform-verifier`, which has no type for this error.
    if said.contains("No CA certificates") {
        said.push_str(": install the package ca-certificates");
    }
    if let Some(code) = code(error).map(|code| format!(" [{code}]"))
        && !said.contains(&code)
    {
        said.push_str(&code);
    }
    said
}

/// Returns the code of the outermost error that has one.
fn code(error: &anyhow::Error) -> Option<&'static str> {
    let ended = error.downcast_ref::<ExitError>().map(|error| error.code);
    ended.or_else(|| error.chain().find_map(own_code))
}

fn own_code(cause: &(dyn Error + 'static)) -> Option<&'static str> {
    let secret = |_: &SecretFileError| SecretFileError::CODE;
    None.or_else(|| cause.downcast_ref().map(DataDirError::code))
        .or_else(|| cause.downcast_ref().map(ConfigError::code))
        .or_else(|| cause.downcast_ref().map(IdentityError::code))
        .or_else(|| cause.downcast_ref().map(CredentialsError::code))
        .or_else(|| cause.downcast_ref().map(SealKeyError::code))
        .or_else(|| cause.downcast_ref().map(secret))
        .or_else(|| cause.downcast_ref().map(CertificateError::code))
        .or_else(|| cause.downcast_ref().map(ReplicaError::code))
        .or_else(|| cause.downcast_ref().map(BackupError::code))
        .or_else(|| cause.downcast_ref().map(storage::Fault::code))
        .or_else(|| cause.downcast_ref().map(raft::Fault::code))
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::path::PathBuf;

    use anyhow::{Context, anyhow};
    use shopnode_api_types::explain::{BACKUP_CODES, FAULT_CODES, START_CODES};

    use super::{
        BackupError, CertificateError, ConfigError, CredentialsError, DataDirError, ExitError, IdentityError,
        ReplicaError, SealKeyError, SecretFileError, code, in_full,
    };

    fn file() -> PathBuf {
        PathBuf::from("FILE")
    }

    fn lost() -> io::Error {
        io::Error::from(io::ErrorKind::NotFound)
    }

    #[test]
    fn every_error_that_ends_a_node_has_a_page() {
        let no_secret = || SecretFileError::Unreadable { named: "FILE".to_owned(), source: lost() };
        let io =
            |kind: io::ErrorKind| DataDirError::Io { action: "write", path: file(), source: kind.into() };
        let half_recovered = tempfile::tempdir().unwrap();
        std::fs::write(half_recovered.path().join("recovering"), "1\n").unwrap();
        let errors: Vec<anyhow::Error> = vec![
            crate::node::unfinished_recovery::check(half_recovered.path()).unwrap_err().into(),
            ConfigError::Unreadable { file: file(), source: lost() }.into(),
            ConfigError::Syntax { file: file(), message: String::new() }.into(),
            ConfigError::Refused { problems: Vec::new() }.into(),
            DataDirError::NotInitialised(file()).into(),
            DataDirError::AlreadyInitialised(file()).into(),
            DataDirError::NotEmpty(file()).into(),
            DataDirError::LostFormat(file()).into(),
            DataDirError::HalfMade { directory: file(), part: "wal" }.into(),
            DataDirError::InUse(file()).into(),
            DataDirError::NewerFormat { directory: file(), found: 2 }.into(),
            DataDirError::BadFormat { file: file(), found: String::new() }.into(),
            io(io::ErrorKind::PermissionDenied).into(),
            io(io::ErrorKind::StorageFull).into(),
            IdentityError::Unreadable { file: file(), source: lost() }.into(),
            IdentityError::Damaged { file: file(), message: String::new() }.into(),
            CredentialsError::Unreadable { file: file(), source: lost() }.into(),
            CredentialsError::Damaged { file: file(), why: String::new() }.into(),
            SealKeyError::File(no_secret()).into(),
            SealKeyError::Length { file: String::new(), found: 0 }.into(),
            anyhow::Error::from(no_secret()).context("mail.smtp_password_file"),
            CertificateError::Key(no_secret()).into(),
            CertificateError::Unreadable { named: "FILE".to_owned(), source: lost() }.into(),
            ReplicaError::Rejoin(String::new()).into(),
            ReplicaError::Directory(io(io::ErrorKind::Other)).into(),
            ReplicaError::NotReady { after: std::time::Duration::ZERO, why: String::new() }.into(),
            BackupError::Crypto.into(),
            storage::Fault::Superseded.into(),
            raft::Fault::Thread("raft").into(),
        ];
        for error in errors {
            let code = code(&error).unwrap_or_else(|| panic!("{error:#} has no code"));
            let pages = [START_CODES, FAULT_CODES, BACKUP_CODES].into_iter().flatten();
            assert!(pages.into_iter().any(|page| page.code == code), "{code} has no page");
            assert_eq!(in_full(&error).matches(&format!("[{code}]")).count(), 1, "{}", in_full(&error));
        }
    }

    #[test]
    fn each_cause_and_the_outermost_code_are_said_once() {
        let damaged = storage::Fault::corrupt("a page", "it is odd");
        let said = in_full(&anyhow::Error::from(ReplicaError::from(damaged)).context("it stops"));
        assert!(said.starts_with("it stops: a page is damaged: it is odd"), "{said}");
        assert!(said.ends_with("[storage_corrupt]") && said.matches("a page").count() == 1, "{said}");
        let refused = || ExitError { code: "seal_key_lost", text: "copy it".to_owned() };
        let error: anyhow::Result<()> = Err(DataDirError::NotEmpty(file())).with_context(refused);
        let said = in_full(&error.context("more").unwrap_err());
        assert!(said.starts_with("more: copy it: FILE") && said.ends_with("[seal_key_lost]"), "{said}");
        assert_eq!(in_full(&anyhow!("no code")), "no code");
    }
}
