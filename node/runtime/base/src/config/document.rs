//! A TOML document that remembers the line of each key.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use serde::de::DeserializeOwned;
use shop::input::meant;
use toml::de::{DeTable, DeValue};
use toml::{Table, Value};

use super::error::ConfigError;
use super::problems::{Origin, Origins, Problems, place};
use super::{Config, nearest_key};

/// Returns every valid key with its default. The type of the default decides how an environment variable is parsed.
pub(super) fn known_keys() -> Result<BTreeMap<String, Value>, ConfigError> {
    Config::default().values()
}

impl Config {
    /// Returns every value by its dotted key.
    pub(super) fn values(&self) -> Result<BTreeMap<String, Value>, ConfigError> {
        let mut keys = BTreeMap::new();
        flatten("", &Table::try_from(self)?, &mut keys);
        Ok(keys)
    }
}

fn flatten(prefix: &str, table: &Table, keys: &mut BTreeMap<String, Value>) {
    for (name, value) in table {
        let key = join(prefix, name);
        match value {
            Value::Table(inner) => flatten(&key, inner, keys),
            leaf => {
                keys.insert(key, leaf.clone());
            }
        }
    }
}

fn join(prefix: &str, name: &str) -> String {
    if prefix.is_empty() { name.to_owned() } else { format!("{prefix}.{name}") }
}

/// The file as a tree of values, with the line of each key.
#[derive(Clone, Default)]
pub(super) struct Document {
    values: Table,
    origins: Origins,
}

impl Document {
    pub(super) fn parse(text: &str, file: &Path) -> Result<Document, ConfigError> {
        let syntax = |error: toml::de::Error| ConfigError::Syntax {
            file: file.to_path_buf(),
            message: format!("{}{}", error.to_string().trim_end(), meant(text, line_of(text, error.span()))),
        };
        let spanned = DeTable::parse(text).map_err(syntax)?;
        let mut origins = Origins::new();
        note_lines("", spanned.get_ref(), &Lines::of(text), &mut origins);
        let values = toml::from_str(text).map_err(syntax)?;
        Ok(Document { values, origins })
    }

    /// Notes every unknown key, with the most similar known one.
    pub(super) fn refuse_unknown(&self, known: &BTreeMap<String, Value>, problems: &mut Problems<'_>) {
        for (key, origin) in &self.origins {
            let section = format!("{key}.");
            let is_section = || known.keys().any(|name| name.starts_with(&section));
            if known.contains_key(key) || is_section() || self.below_unknown(key, known) {
                continue;
            }
            match nearest_key(key, known) {
                Some(meant) => {
                    problems.at(origin, format_args!("unknown key `{key}`, did you mean `{meant}`?"))
                }
                None => problems.at(origin, format_args!("unknown key `{key}`")),
            }
        }
    }

    /// Returns whether `key` is inside the value of a known key. `http.listen = { port = 1 }` is a wrong type, and is
    /// reported once as such.
    fn below_unknown(&self, key: &str, known: &BTreeMap<String, Value>) -> bool {
        key.match_indices('.').any(|(at, _)| known.contains_key(&key[..at]))
    }

    /// Sets a known key, and creates the sections above it.
    pub(super) fn set(&mut self, key: &str, value: Value, origin: Origin) {
        let mut table = &mut self.values;
        let mut parts = key.split('.').peekable();
        while let Some(part) = parts.next() {
            if parts.peek().is_none() {
                table.insert(part.to_owned(), value);
                break;
            }
            let entry = table.entry(part).or_insert_with(|| Value::Table(Table::new()));
            if !entry.is_table() {
                // The file has a plain value where a section belongs. The variable overrides it.
                *entry = Value::Table(Table::new());
            }
            let Value::Table(inner) = entry else { return };
            table = inner;
        }
        self.origins.insert(key.to_owned(), origin);
    }

    pub(super) fn origins(&self) -> &Origins {
        &self.origins
    }

    /// Returns the typed configuration. The error of a wrong type has its key and line.
    pub(super) fn read<T: DeserializeOwned>(&self, file: &Path) -> Result<T, ConfigError> {
        serde_path_to_error::deserialize(Value::Table(self.values.clone())).map_err(|error| {
            let key = error.path().to_string();
            let origin = self.origins.get(key.split('[').next().unwrap_or(&key));
            let reason = error.inner().message();
            ConfigError::Refused { problems: vec![format!("{}: `{key}`: {reason}", place(file, origin))] }
        })
    }
}

/// Returns the line of a syntax error, counted from 1.
fn line_of(text: &str, span: Option<Range<usize>>) -> usize {
    let start = span.map_or(0, |span| span.start.min(text.len()));
    text.get(..start).map_or(0, |before| before.matches('\n').count()) + 1
}

fn note_lines(prefix: &str, table: &DeTable<'_>, lines: &Lines, origins: &mut Origins) {
    for (name, value) in table {
        let key = join(prefix, name.get_ref());
        match value.get_ref() {
            DeValue::Table(inner) if !inner.is_empty() => note_lines(&key, inner, lines, origins),
            _ => {
                origins.insert(key, Origin::Line(lines.line_of(name.span().start)));
            }
        }
    }
}

/// The start of each line, so that a key's line is found by binary search and not by another pass over the text.
struct Lines(Vec<usize>);

impl Lines {
    fn of(text: &str) -> Lines {
        Lines(text.match_indices('\n').map(|(at, _)| at + 1).collect())
    }

    fn line_of(&self, offset: usize) -> usize {
        self.0.partition_point(|start| *start <= offset) + 1
    }
}
