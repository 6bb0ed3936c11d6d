//! The errors that end a verb, and their texts on stderr.

use std::fmt::Write;
use std::io;

use crate::exit::Exit;
use crate::output::{Format, clean};
use crate::problem::Refusal;

/// An error that ends a verb early.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The command line, the profile or a file named in it cannot be used.
    #[error("{0}")]
    Usage(String),
    /// The server responded with an error.
    #[error("{0}")]
    Refused(Box<Refusal>),
    /// The shop accepted the work, which then failed or had another result than success.
    #[error("{0}")]
    Failed(String),
    /// This shopctl cannot parse the response.
    #[error("{0}")]
    Unreadable(String),
    /// No server could be reached, and no change was sent.
    #[error("{0}")]
    Unreachable(String),
    /// A change was sent, and its outcome was still unknown at the deadline.
    #[error("{reason}")]
    Unknown {
        /// The `Idempotency-Key` for a repetition; `None` if repeating does no harm without one.
        key: Option<String>,
        /// The last error before the deadline.
        reason: String,
    },
    /// The number of findings.
    #[error("findings: {0}")]
    Findings(usize),
    #[error("files that differ: {0}")]
    Differences(usize),
    /// stdout cannot be written.
    #[error("cannot write to stdout: {0}")]
    Stdout(#[from] io::Error),
}

impl Failure {
    /// The error of a `create` that would overwrite something.
    pub fn exists(noun: &str, name: impl std::fmt::Display) -> Self {
        Self::Failed(format!("the {noun} {name} already exists: change it with `shopctl {noun} set`"))
    }

    pub fn exit(&self) -> Exit {
        match self {
            Self::Usage(_) => Exit::Usage,
            // A reader that has enough lines (`shopctl … | head`) is no error.
            Self::Stdout(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Done,
            Self::Refused(_) | Self::Failed(_) | Self::Unreadable(_) | Self::Stdout(_) => Exit::Failed,
            Self::Unreachable(_) => Exit::Unreachable,
            Self::Unknown { .. } => Exit::Unknown,
            Self::Findings(_) | Self::Differences(_) => Exit::Findings,
        }
    }

    /// Returns whether a later read may succeed, because a server was away or not ready.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::Unreachable(_) => true,
            Self::Refused(refusal) => matches!(refusal.status, 429 | 502..=504),
            _ => false,
        }
    }

    /// Returns the text for stderr, with a line end; empty if there is none.
    pub fn render(&self, format: Format) -> String {
        match self {
            Self::Stdout(error) if error.kind() == io::ErrorKind::BrokenPipe => String::new(),
            Self::Differences(_) => format!("{self}\n"),
            Self::Refused(refusal) => refusal.render(format),
            Self::Unknown { key, reason } => {
                let mut text = format!("error: the outcome is unknown: {}\n", clean(reason));
                match key {
                    Some(key) => {
                        let _ = writeln!(
                            text,
                            "  The request may or may not have been executed. To find out, retry this command with"
                        );
                        let _ = writeln!(text, "    --idempotency-key {key}");
                        let _ = writeln!(
                            text,
                            "  The request is executed at most once, and a retry returns the original response."
                        );
                    }
                    None => {
                        let _ = writeln!(
                            text,
                            "  The request may or may not have been executed. It is safe to retry this command."
                        );
                    }
                }
                text
            }
            other => format!("error: {}\n", clean(&other.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_outcome_names_the_key_to_repeat() {
        let failure =
            Failure::Unknown { key: Some("k-1".into()), reason: "the connection was closed".into() };
        assert_eq!(failure.exit(), Exit::Unknown);
        let told = failure.render(Format::Table);
        assert!(
            told.contains("--idempotency-key k-1") && told.contains("the connection was closed"),
            "{told}"
        );
    }

    #[test]
    fn a_reader_that_left_is_no_failure() {
        let failure = Failure::Stdout(io::ErrorKind::BrokenPipe.into());
        assert_eq!((failure.exit(), failure.render(Format::Table)), (Exit::Done, String::new()));
    }
}
