//! Writes the fields of spans and events as JSON. Every request pays for this, so it appends bytes and builds no map.

use std::fmt;
use std::io::Write;

use serde::Serialize;
use serde_json::{Map, Value};
use tracing::field::{Field, Visit};

/// The longest text of a field. Longer ones are cut, so that log collectors accept every line.
const FIELD_LIMIT_BYTES: usize = 8 * 1024;

/// Members of a JSON object, each with a comma before it. Of two with one name, the later one counts.
pub(super) struct Members(pub Vec<u8>);

impl Members {
    pub fn new() -> Members {
        Members(Vec::with_capacity(512))
    }

    /// Begins a member. Names come from the source code, and need no escapes.
    fn name(&mut self, name: &str) {
        self.0.extend_from_slice(b",\"");
        self.0.extend_from_slice(name.as_bytes());
        self.0.extend_from_slice(b"\":");
    }

    pub fn put(&mut self, name: &str, value: impl Serialize) {
        self.name(name);
        // Memory takes all bytes.
        let _ = serde_json::to_writer(&mut self.0, &value);
    }

    pub fn text(&mut self, name: &str, text: &str) {
        if is_plain(text.as_bytes()) {
            return self.plain(name, text.as_bytes());
        }
        if text.len() <= FIELD_LIMIT_BYTES {
            return self.put(name, text);
        }
        self.put(name, format!("{}…", &text[..text.floor_char_boundary(FIELD_LIMIT_BYTES)]));
    }

    pub fn hex<const N: usize>(&mut self, name: &str, bytes: &[u8; N]) {
        let digit = |half: u8| b"0123456789abcdef"[usize::from(half)];
        self.plain(name, bytes.map(|byte| [digit(byte >> 4), digit(byte & 15)]).as_flattened());
    }

    fn plain(&mut self, name: &str, text: &[u8]) {
        self.name(name);
        self.0.push(b'"');
        self.0.extend_from_slice(text);
        self.0.push(b'"');
    }

    pub fn to_map(&self) -> Map<String, Value> {
        let object = [b"{", self.0.get(1..).unwrap_or_default(), b"}"].concat();
        serde_json::from_slice(&object).unwrap_or_default()
    }
}

/// Returns whether a text can stand between quotes as it is. Without an early exit, many bytes are checked at once.
fn is_plain(text: &[u8]) -> bool {
    text.len() <= FIELD_LIMIT_BYTES
        && text.iter().fold(true, |all, byte| all & (*byte >= b' ') & (*byte != b'"') & (*byte != b'\\'))
}

impl Visit for Members {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Most values are ids, which need no escapes.
        let before = self.0.len();
        self.name(field.name());
        self.0.push(b'"');
        let begin = self.0.len();
        let _ = write!(self.0, "{value:?}");
        let written = &self.0[begin..];
        if is_plain(written) {
            return self.0.push(b'"');
        }
        let text = String::from_utf8_lossy(written).into_owned();
        self.0.truncate(before);
        self.text(field.name(), &text);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.text(field.name(), value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.put(field.name(), value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.put(field.name(), value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.put(field.name(), value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.put(field.name(), value);
    }
}
