//! Validates input before a command is proposed. One response reports all errors in a body, each with its
//! pointer.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

use shop::codes::Code;
use shop::money::{MAX_AMOUNT_MINOR, Money};
use shop::rejection::{At, Rejection};
use shop::{Detail, detail};

/// Collects the errors of one body.
#[derive(Debug, Default)]
pub struct Checks {
    errors: Vec<At>,
}

impl Checks {
    /// Makes a list without errors.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds an error at `pointer`.
    pub fn fail(&mut self, pointer: impl Into<String>, detail: impl Into<Detail>) {
        self.errors.push(At { pointer: pointer.into(), code: Code::InvalidValue, detail: detail.into() });
    }

    /// Checks a line of text: its number of characters, and that it has no control characters.
    pub fn line(&mut self, pointer: &(impl Display + ?Sized), text: &str, chars: RangeInclusive<usize>) {
        self.length(pointer, text.chars().count(), chars, detail!("characters"));
        if text.chars().any(char::is_control) {
            self.fail(pointer.to_string(), detail!("control characters are not allowed"));
        }
    }

    /// As [`Checks::line`], for an optional text.
    pub fn optional_line(
        &mut self,
        pointer: &(impl Display + ?Sized),
        text: Option<&str>,
        chars: RangeInclusive<usize>,
    ) {
        if let Some(text) = text {
            self.line(pointer, text, chars);
        }
    }

    /// Checks a text with line breaks and tabs but no other control characters: at most `max_bytes` of UTF-8.
    pub fn prose(&mut self, pointer: &str, text: &str, max_bytes: usize) {
        self.length(pointer, text.len(), 0..=max_bytes, detail!("bytes"));
        if text.chars().any(|c| c.is_control() && !matches!(c, '\n' | '\r' | '\t')) {
            self.fail(pointer, "control characters other than line breaks and tabs are not allowed");
        }
    }

    /// Checks a number of items, characters or bytes.
    pub fn length(
        &mut self,
        pointer: &(impl Display + ?Sized),
        found: usize,
        allowed: RangeInclusive<usize>,
        of_what: &str,
    ) {
        if !allowed.contains(&found) {
            let least = allowed.start();
            let most = allowed.end();
            self.fail(
                pointer.to_string(),
                detail!(
                    "{found} {things}: {least} to {most} are allowed",
                    found,
                    things = Detail::from(of_what),
                    least,
                    most
                ),
            );
        }
    }

    /// Checks an amount of money: 0 to 10^13 minor units.
    pub fn money(&mut self, pointer: &str, money: Money) {
        if !(0..=MAX_AMOUNT_MINOR).contains(&money.amount) {
            self.fail(
                format!("{pointer}/amount"),
                format!("0 to {MAX_AMOUNT_MINOR} minor units are allowed"),
            );
        }
    }

    /// Checks the form of a language tag (RFC 5646).
    pub fn language(&mut self, pointer: &str, tag: &str) {
        let is_part = |(at, part): (usize, &str)| match at {
            0 => (2..=3).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphabetic()),
            _ => (1..=8).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphanumeric()),
        };
        if tag.len() > 35 || !tag.split('-').enumerate().all(is_part) {
            self.fail(pointer, "expected a language tag, like de or fr-CA");
        }
    }

    /// Parses a typed value. Returns `None`, and adds an error, if the text is not one.
    pub fn parse<T>(&mut self, pointer: &str, text: &str) -> Option<T>
    where
        T: FromStr,
        T::Err: std::fmt::Display,
    {
        text.parse().map_err(|error: T::Err| self.fail(pointer, error.to_string())).ok()
    }

    /// Returns whether there are no errors so far.
    pub fn is_clean(&self) -> bool {
        self.errors.is_empty()
    }

    /// Returns `invalid_value` with all places, if there are errors.
    pub fn finish(self) -> Result<(), Rejection> {
        let detail = match self.errors.as_slice() {
            [] => return Ok(()),
            [only] => only.detail.clone(),
            several => detail!("{count} values are not allowed", count = several.len()),
        };
        Rejection::of_all(Code::InvalidValue, detail, self.errors).map_or(Ok(()), Err)
    }

    /// Checks the number of keys, and the length of each key and value.
    pub fn metadata(&mut self, pointer: &str, metadata: &shop::metadata::Metadata) {
        self.length(pointer, metadata.0.len(), 0..=20, "keys");
        for (key, value) in metadata.0.iter().take(20) {
            self.line(pointer, key, 1..=64);
            self.line(&member(pointer, key), &value.to_string(), 0..=500);
        }
    }
}

/// Returns the JSON Pointer to an item: `/lines/3`.
pub fn item(pointer: &str, index: usize) -> String {
    format!("{pointer}/{index}")
}

/// Returns the JSON Pointer to a field, with its name escaped (RFC 6901, section 3).
pub fn member(pointer: &str, name: &str) -> String {
    format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"))
}
