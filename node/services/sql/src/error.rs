use rusqlite::ErrorCode;
use shop::{Code, Detail, Rejection};

/// Why the read model has no result.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The request is at fault, or cannot be served now.
    #[error("{}", .0.detail)]
    Rejected(Rejection),
    #[error("SQLite: {0}")]
    Sqlite(#[from] rusqlite::Error),
    #[error(transparent)]
    State(#[from] storage::Fault),
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl Error {
    pub(crate) fn rejected(code: Code, detail: impl Into<Detail>) -> Self {
        Rejection::new(code, detail).into()
    }

    pub(crate) fn sqlite_code(&self) -> Option<ErrorCode> {
        match self {
            Self::Sqlite(error) => error.sqlite_error_code(),
            _ => None,
        }
    }

    /// Returns whether only a rebuild helps.
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self.sqlite_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase))
    }
}
