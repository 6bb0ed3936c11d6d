//! Collects all errors of a configuration, so that an operator can correct them at once.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::path::Path;

use super::error::ConfigError;

/// The place where a key was set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Origin {
    Line(usize),
    Variable(String),
    Cluster,
}

/// The origin of each dotted key. A key without an origin has its default.
pub(super) type Origins = BTreeMap<String, Origin>;

pub(super) struct Problems<'a> {
    file: &'a Path,
    origins: Option<&'a Origins>,
    is_skipped: fn(&str) -> bool,
    found: Vec<String>,
}

impl<'a> Problems<'a> {
    pub(super) fn new(file: &'a Path) -> Self {
        Problems { file, origins: None, is_skipped: |_| false, found: Vec::new() }
    }

    pub(super) fn with_origins(file: &'a Path, origins: &'a Origins, is_skipped: fn(&str) -> bool) -> Self {
        Problems { file, origins: Some(origins), is_skipped, found: Vec::new() }
    }

    /// Notes an error at a known place.
    pub(super) fn at(&mut self, origin: &Origin, problem: impl Display) {
        self.found.push(format!("{}: {problem}", place(self.file, Some(origin))));
    }

    /// Notes why the value of `key` is invalid.
    pub(super) fn value(&mut self, key: &str, problem: impl Display) {
        if (self.is_skipped)(key) {
            return;
        }
        let origin = self.origins.and_then(|origins| origins.get(key));
        self.found.push(format!("{}: `{key}` {problem}", place(self.file, origin)));
    }

    /// Notes a value that is out of range.
    pub(super) fn range<N: PartialOrd + Display>(&mut self, key: &str, value: N, allowed: RangeInclusive<N>) {
        if !allowed.contains(&value) {
            let low = allowed.start();
            let high = allowed.end();
            self.value(key, format_args!("is {value}, but must be from {low} to {high}"));
        }
    }

    pub(super) fn refuse(self) -> Result<(), ConfigError> {
        if self.found.is_empty() { Ok(()) } else { Err(ConfigError::Refused { problems: self.found }) }
    }
}

/// Returns the place in the form that editors and shells use.
pub(super) fn place(file: &Path, origin: Option<&Origin>) -> String {
    match origin {
        Some(Origin::Line(line)) => format!("{}:{line}", file.display()),
        Some(Origin::Variable(name)) => format!("environment variable {name}"),
        None if !file.as_os_str().is_empty() => file.display().to_string(),
        Some(Origin::Cluster) | None => "the cluster's configuration".to_owned(),
    }
}
