//! The errors of a configuration, each with file, line and key.

use std::path::PathBuf;

/// The reason why the configuration was rejected. At this point, nothing has been started or written.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("cannot read the configuration {}: {source}", file.display())]
    Unreadable { file: PathBuf, source: std::io::Error },
    #[error("the configuration {} is not valid TOML: {message}", file.display())]
    Syntax { file: PathBuf, message: String },
    /// One line for each problem.
    #[error("the configuration is invalid:\n  {}", problems.join("\n  "))]
    Refused { problems: Vec<String> },
    /// The defaults could not be written as TOML. This would be a bug, which a test excludes.
    #[error("the built-in defaults cannot be written as TOML: {0}")]
    Defaults(#[from] toml::ser::Error),
}

impl ConfigError {
    pub(super) fn one(problem: impl ToString) -> ConfigError {
        ConfigError::Refused { problems: vec![problem.to_string()] }
    }

    /// Returns the problems on one line.
    pub fn problems(&self) -> String {
        match self {
            ConfigError::Refused { problems } => problems.join("; "),
            other => other.to_string(),
        }
    }

    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            ConfigError::Unreadable { .. } => "config_unreadable",
            ConfigError::Syntax { .. } => "config_syntax",
            ConfigError::Refused { .. } => "config_refused",
            ConfigError::Defaults(_) => "config_defaults",
        }
    }
}
