//! Lets a template take only so many steps and so much memory.
//!
//! MiniJinja counts steps, but not bytes: `~`, `+`, `*` and filters such as `replace` can double a text in one step. So
//! templates get none of them. They get filters that count what they make instead.

use std::cell::Cell;
use std::fmt::Write;

use minijinja::machinery::{Token, tokenize};
use minijinja::value::{Kwargs, Serde, Value, ValueKind};
use minijinja::{
    AutoEscape, Environment, Error, ErrorKind, Output, State, UndefinedBehavior, filters, functions, tests,
};
use shop::Money;
use shopnode_base::language::Language;

use crate::{ThemeError, format};

/// A product with 2,048 values of one option takes about a quarter of these steps.
const MAX_STEPS: u64 = 400_000;
/// The most text that one rendering makes from values, and by repeating the templates' own text.
const MAX_VALUE_BYTES: usize = 16 << 20;
const MAX_LITERAL_BYTES: u64 = 128 << 20;
/// The fewest steps of one pass through a loop that writes text.
const STEPS_OF_A_PASS: u64 = 3;
/// An `include` counts as ten levels, and a macro as about five.
const MAX_DEPTH: usize = 80;

thread_local! {
    /// The bytes that the current rendering has made.
    static MADE: Cell<usize> = const { Cell::new(0) };
}

/// Compiles templates, which are given by path and source.
pub(crate) fn compile(templates: Vec<(String, String)>) -> Result<Environment<'static>, ThemeError> {
    let (mut environment, mut longest_text) = (environment(), 1);
    for (path, source) in templates {
        longest_text = longest_text.max(inspect(&path, &source)?);
        environment
            .add_template_owned(path.clone(), source)
            .map_err(|error| ThemeError::of(&path, &error))?;
    }
    environment.set_fuel(Some(MAX_STEPS.min(STEPS_OF_A_PASS * MAX_LITERAL_BYTES / longest_text as u64)));
    Ok(environment)
}

pub(crate) fn render(
    environment: &Environment<'_>,
    template: &str,
    values: Value,
) -> Result<String, ThemeError> {
    MADE.set(0);
    let rendered = environment.get_template(template).and_then(|found| found.render(values));
    rendered.map_err(|error| ThemeError::of(template, &error))
}

/// Rejects operators that could exhaust the memory, and returns the length of the longest literal text. It runs before the
/// compiler, which evaluates constant expressions.
fn inspect(path: &str, source: &str) -> Result<usize, ThemeError> {
    let mut longest_text = 0;
    // The compiler reports syntax errors.
    for (token, span) in tokenize(source, false, Default::default()).map_while(Result::ok) {
        let (operator, filter) = match token {
            Token::TemplateData(text) => {
                longest_text = longest_text.max(text.len());
                continue;
            }
            Token::Tilde => ("~", "append"),
            Token::Plus => ("+", "plus"),
            Token::Mul => ("*", "times"),
            _ => continue,
        };
        let detail = format!("themes cannot use `{operator}`: write `a|{filter}(b)` instead");
        return Err(ThemeError::new(path, Some(span.start_line as usize), detail));
    }
    Ok(longest_text)
}

fn environment() -> Environment<'static> {
    let mut environment = Environment::empty();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_recursion_limit(MAX_DEPTH);
    environment.set_auto_escape_callback(minijinja::default_auto_escape_callback);
    environment.set_formatter(write_value);
    environment.add_function("range", functions::range);
    environment.add_test("defined", tests::is_defined);
    environment.add_test("none", tests::is_none);
    environment.add_filter("default", filters::default);
    environment.add_filter("first", filters::first);
    environment.add_filter("items", filters::items);
    environment.add_filter("last", filters::last);
    environment.add_filter("length", filters::length);
    environment.add_filter("safe", |text: &str| made(text.to_owned()).map(Value::from_safe_string));
    environment.add_filter("lower", |text: &str| made(text.to_lowercase()));
    environment.add_filter("upper", |text: &str| made(text.to_uppercase()));
    environment.add_filter("append", |text: Value, more: Value| made(scalar(&text)? + &scalar(&more)?));
    environment.add_filter("plus", |number: i64, other: i64| number.saturating_add(other));
    environment.add_filter("times", |number: i64, other: i64| number.saturating_mul(other));
    environment.add_filter("with", with);
    environment.add_filter("json", json);
    environment
        .add_filter("money", |state: &State, money: Serde<Money>| format::money(money.0, language(state)));
    environment.add_filter("date", |state: &State, time: &str| format::date(time, language(state)));
    environment
}

fn language(state: &State) -> Language {
    let tag = state.lookup("shop").and_then(|shop| shop.get_attr("language").ok());
    tag.as_ref().and_then(Value::as_str).map(Language::accepted).unwrap_or_default()
}

fn count(bytes: usize) -> Result<(), Error> {
    MADE.set(MADE.get().saturating_add(bytes));
    match MADE.get() <= MAX_VALUE_BYTES {
        true => Ok(()),
        false => Err(Error::new(ErrorKind::InvalidOperation, "the template makes more than 16 MiB of text")),
    }
}

fn made(text: String) -> Result<String, Error> {
    count(text.len()).map(|()| text)
}

/// Returns a value as text. Null is empty.
fn scalar(value: &Value) -> Result<String, Error> {
    match value.kind() {
        ValueKind::None => Ok(String::new()),
        ValueKind::Bool => Ok(value.is_true().to_string()),
        ValueKind::String | ValueKind::Number => Ok(value.to_string()),
        ValueKind::Undefined => Err(ErrorKind::UndefinedError.into()),
        _ => Err(Error::new(
            ErrorKind::InvalidOperation,
            "a list or an object is not text: use `for` or `json`",
        )),
    }
}

fn write_value(out: &mut Output, state: &mut State, value: &Value) -> Result<(), Error> {
    let number;
    let text = match value.as_str() {
        Some(text) => text,
        None => {
            number = scalar(value)?;
            &number
        }
    };
    count(text.len())?;
    if value.is_safe() || matches!(state.auto_escape(), AutoEscape::None) {
        return Ok(out.write_str(text)?);
    }
    Ok(write!(out, "{}", format::Escaped(text))?)
}

/// Replaces each `{name}` in a text by the value of that name. Values are not searched for further names.
fn with(text: &str, values: Kwargs) -> Result<String, Error> {
    let mut parts = text.split('{');
    let mut filled = made(parts.next().unwrap_or_default().to_owned())?;
    for part in parts {
        filled += &made(match part.split_once('}').filter(|(name, _)| values.has(name)) {
            Some((name, rest)) => scalar(&values.get(name)?)? + rest,
            None => format!("{{{part}"),
        })?;
    }
    Ok(filled)
}

/// Writes a value as JSON that is safe inside `<script>` and inside an attribute in single quotes.
fn json(value: &Value) -> Result<Value, Error> {
    struct Counted(Vec<u8>);
    impl std::io::Write for Counted {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            count(bytes.len()).map_err(std::io::Error::other)?;
            self.0.write(bytes)
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }
    let mut out = Counted(Vec::new());
    serde_json::to_writer(&mut out, value)
        .map_err(|error| Error::new(ErrorKind::InvalidOperation, error.to_string()))?;
    let mut safe = String::with_capacity(out.0.len());
    for c in String::from_utf8_lossy(&out.0).chars() {
        match c {
            '<' | '>' | '&' | '\'' => write!(safe, "\\u{:04x}", u32::from(c))?,
            _ => safe.push(c),
        }
    }
    Ok(Value::from_safe_string(safe))
}
