//! The error of a command that fails without a more specific error.

/// An error with a stable code and advice, where no more specific error has both.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub struct ExitError {
    pub code: &'static str,
    pub text: String,
}
