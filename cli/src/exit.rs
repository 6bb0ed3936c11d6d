//! The exit codes of shopctl, on which scripts rely.

use std::process::ExitCode;

/// An exit code. The numbers are a contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// The request succeeded.
    Done = 0,
    /// The request was rejected or failed: it changed nothing.
    Failed = 1,
    /// The command line, the profile or a file named in it is wrong, and nothing was sent.
    Usage = 2,
    /// No server responded, and the request changed nothing.
    Unreachable = 3,
    /// The request was sent, and its outcome is unknown: repeat it with the same key.
    Unknown = 4,
    /// `doctor` or `extension check` found something that needs attention, or `diff` a difference.
    Findings = 5,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit as u8)
    }
}
