//! What a search asks, and what it finds. Nodes send both to each other as JSON, so names never change.

use std::borrow::Cow;

use memchr::memmem::Finder;
use regex_lite::{Regex, RegexBuilder};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Kind;
use super::block::{Block, INDEXED};

/// Separates the values of a field that has several, such as the SKUs of an order. No SKU has this character.
pub const LIST_SEPARATOR: &str = "\t";
/// The time that a regular expression takes grows with its compiled size.
const REGEX_BYTES: usize = 64 << 10;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Query {
    pub kind: Kind,
    /// The first time that counts, and the first that no longer does.
    pub since_us: u64,
    pub until_us: u64,
    /// A record must meet all of them.
    pub conditions: Vec<Condition>,
    pub wanted: Wanted,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Wanted {
    /// At most this many records.
    Newest(usize),
    Oldest(usize),
    /// The number of records in each step of time, by the values of these fields.
    Counts {
        by: Vec<String>,
        step_us: u64,
    },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Condition {
    /// `None`: the whole record, as JSON. A field that a record lacks is empty.
    pub field: Option<String>,
    pub test: Test,
    pub is_negated: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Test {
    OneOf(Vec<String>),
    Contains(String),
    /// Without regard to the case of ASCII letters.
    ContainsAnyCase(String),
    /// A regular expression.
    Matches(String),
    /// A number from the first to the second.
    Between(f64, f64),
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Found {
    /// Each with its time, in the wanted order.
    pub records: Vec<(u64, String)>,
    pub counts: Vec<Count>,
    /// Whether the search has reached its bound of time or of memory.
    pub is_cut: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Count {
    pub values: Vec<String>,
    /// The step that begins at `since_us` is number 0.
    pub step: u64,
    pub records: u64,
}

impl Query {
    pub fn newest(kind: Kind, limit: usize) -> Query {
        Query { kind, since_us: 0, until_us: u64::MAX, conditions: Vec::new(), wanted: Wanted::Newest(limit) }
    }
}

impl Condition {
    pub fn of(field: &str, test: Test) -> Condition {
        Condition { field: Some(field.to_owned()), test, is_negated: false }
    }

    pub fn equals(field: &str, value: impl ToString) -> Condition {
        Condition::of(field, Test::OneOf(vec![value.to_string()]))
    }

    /// Finds a text anywhere in a record, as a person types it.
    pub fn mentions(text: &str) -> Condition {
        Condition { field: None, test: Test::ContainsAnyCase(escaped(text)), is_negated: false }
    }

    /// Prepares the condition for many records.
    ///
    /// # Errors
    /// What is wrong with its regular expression.
    pub fn matcher(&self) -> Result<Matcher<'_>, String> {
        let mut regex = None;
        let mut needles = Vec::new();
        match &self.test {
            Test::Matches(pattern) => {
                let built = RegexBuilder::new(pattern).size_limit(REGEX_BYTES).build();
                regex =
                    Some(built.map_err(|error| {
                        format!("{pattern:?} is not a valid regular expression: {error}")
                    })?);
            }
            _ if self.is_negated => {}
            Test::OneOf(values) if self.field.is_some() => {
                needles.extend(values.iter().map(|it| escaped(it)))
            }
            Test::Contains(text) | Test::ContainsAnyCase(text) if self.field.is_none() => {
                needles.push(text.clone())
            }
            _ => {}
        }
        let finder = |needle: &String| Finder::new(&needle.to_ascii_lowercase()).into_owned();
        Ok(Matcher { condition: self, regex, needles: needles.iter().map(finder).collect() })
    }
}

/// Checks a condition in steps, the cheapest first: a block's filter, the bytes, and last the parsed record.
pub struct Matcher<'a> {
    condition: &'a Condition,
    regex: Option<Regex>,
    /// A record that meets the condition has one of these, in lower case. Empty if no such text is known.
    needles: Vec<Finder<'static>>,
}

impl Matcher<'_> {
    pub(super) fn may_be_in_block(&self, block: &Block<'_>) -> bool {
        match self.condition {
            Condition { field: Some(field), test: Test::OneOf(values), is_negated: false }
                if INDEXED.contains(&field.as_str()) =>
            {
                values.iter().any(|value| value.is_empty() || block.may_have(value))
            }
            _ => true,
        }
    }

    pub(super) fn may_be_in(&self, lower_case: &[u8]) -> bool {
        self.needles.is_empty() || self.needles.iter().any(|needle| needle.find(lower_case).is_some())
    }

    pub(super) fn accepts_record<'f>(
        &self,
        record: &str,
        fields: impl FnOnce() -> &'f Map<String, Value>,
    ) -> bool {
        match &self.condition.field {
            Some(name) => self.accepts(&fields().get(name).map(text_of).unwrap_or_default()),
            // People look for values. The names of fields and the digits of the time are in every record.
            None if matches!(self.condition.test, Test::ContainsAnyCase(_)) => {
                fields().iter().any(|(name, value)| name != "time_us" && self.accepts(&value.to_string()))
            }
            None => self.accepts(record),
        }
    }

    /// Returns whether a value of the condition's field meets it.
    pub fn accepts(&self, value: &str) -> bool {
        let passes = match &self.condition.test {
            Test::OneOf(wanted) => value.split(LIST_SEPARATOR).any(|one| wanted.iter().any(|it| it == one)),
            Test::Contains(text) => value.contains(text),
            Test::ContainsAnyCase(text) => value.to_ascii_lowercase().contains(&text.to_ascii_lowercase()),
            Test::Matches(_) => self.regex.as_ref().is_some_and(|regex| regex.is_match(value)),
            Test::Between(least, most) => {
                value.parse().is_ok_and(|number| (*least..=*most).contains(&number))
            }
        };
        passes != self.condition.is_negated
    }
}

/// Returns a field's value as text, without quotes.
pub fn text_of(value: &Value) -> Cow<'_, str> {
    value.as_str().map_or_else(|| value.to_string().into(), Cow::Borrowed)
}

/// Returns a text as it stands between the quotes of JSON.
fn escaped(text: &str) -> String {
    let quoted = Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}
