//! Limits a template's steps, memory and time.
//!
//! MiniJinja counts steps, and 64 bytes of text as one step. Templates get only filters that cannot make much more than they
//! are given, or that count what they make. [`guards`] covers what MiniJinja does not count.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use minijinja::syntax::SyntaxConfig;
use minijinja::value::{ArgType, Kwargs, Serde, Value, ValueKind};
use minijinja::{
    AutoEscape, Environment, Error, ErrorKind, Output, State, UndefinedBehavior, filters, functions, tests,
};
use shop::Money;
use shopnode_base::clock::thread_cpu_time;
use shopnode_languages::Texts;

use crate::{ThemeError, format, guards, once, text_filters};

/// A product with 2,048 values of one option takes about a quarter of these steps.
const MAX_STEPS: u64 = 400_000;
/// The most text that one rendering makes from values.
const MAX_VALUE_BYTES: usize = 16 << 20;
/// What one item of a list or an object counts as.
pub(crate) const ITEM_BYTES: usize = 32;
const MAX_VALUE_DEPTH: usize = 16;
/// In CPU time, so that a sound template does not fail on a busy machine.
const MAX_TIME: Duration = Duration::from_secs(1);
/// An `include` counts as ten levels, and a macro as about five.
const MAX_DEPTH: usize = 80;

thread_local! {
    /// The bytes that the current rendering has made.
    static MADE: Cell<usize> = const { Cell::new(0) };
    /// The language of the current rendering.
    static TEXTS: RefCell<Option<Arc<Texts>>> = const { RefCell::new(None) };
    /// When the current rendering reached its first guard, by the clock and in CPU time.
    static STARTED: Cell<Option<(Instant, Duration)>> = const { Cell::new(None) };
}

/// A template's source.
pub(crate) struct Source {
    pub text: String,
    /// Built-in templates need no guards, so they render faster and never run out of time.
    pub is_built_in: bool,
}

/// Compiles templates, which are given by path.
pub(crate) fn compile(templates: BTreeMap<String, Source>) -> Result<Environment<'static>, ThemeError> {
    let mut environment = environment();
    let mut tokens = 0;
    // A merchant's template could make a marked fragment show a visitor's data.
    let shares_fragments = templates.values().all(|source| source.is_built_in);
    // This makes an error name the undefined variable, at a small cost to each rendering.
    environment.set_debug(!shares_fragments);
    if shares_fragments {
        once::add_filters(&mut environment);
    }
    for (path, Source { text, is_built_in }) in templates {
        let text = if shares_fragments { once::expand(&text) } else { text };
        let guarded = (!is_built_in).then(|| guards::add(&path, &text, &mut tokens)).transpose()?;
        // In HTML, a tag on a line of its own leaves no empty line.
        let is_html = path.ends_with(".html");
        let syntax = SyntaxConfig::builder().trim_blocks(is_html).lstrip_blocks(is_html).build();
        environment.set_syntax(syntax.map_err(|error| ThemeError::of(&path, &error))?);
        // The original comes first, so that a syntax error describes what the developer wrote.
        for text in [text].into_iter().chain(guarded) {
            environment
                .add_template_owned(path.clone(), text)
                .map_err(|error| ThemeError::of(&path, &error))?;
        }
    }
    Ok(environment)
}

pub(crate) fn render(
    environment: &Environment<'_>,
    template: &str,
    texts: &Arc<Texts>,
    values: Value,
) -> Result<String, ThemeError> {
    MADE.set(0);
    TEXTS.set(Some(texts.clone()));
    STARTED.set(None);
    // MiniJinja panics on some extreme numbers, such as the step of a range.
    let rendered = catch_unwind(AssertUnwindSafe(|| environment.get_template(template)?.render(values)));
    TEXTS.set(None);
    let rendered = rendered
        .map_err(|_| ThemeError::new(template, None, "the template cannot be rendered: check its numbers"))?;
    rendered.map_err(|error| ThemeError::of(template, &error))
}

fn environment() -> Environment<'static> {
    let mut environment = Environment::empty();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_fuel(Some(MAX_STEPS));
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
    environment
        .add_filter("safe", |value: &Value| made(text(value)?.to_owned()).map(Value::from_safe_string));
    environment.add_filter("lower", |value: &Value| made(scalar(value)?.to_lowercase()));
    environment.add_filter("upper", |value: &Value| made(scalar(value)?.to_uppercase()));
    environment.add_filter("append", |text: Value, more: Value| made(scalar(&text)? + &scalar(&more)?));
    environment.add_filter("plus", |number: i64, other: i64| number.saturating_add(other));
    environment.add_filter("times", |number: i64, other: i64| number.saturating_mul(other));
    environment.add_filter("_copy", |value: &Value| copy(value, MAX_VALUE_DEPTH));
    environment.add_filter("_in_time", |_: &Value| in_time());
    text_filters::add(&mut environment);
    environment.add_filter("with", with);
    environment.add_filter("json", json);
    environment.add_filter("options", options);
    environment.add_filter("plural", plural);
    environment.add_filter("money", |value: &Value| {
        money(value).map(|money| in_language(|texts| texts.money(money)))
    });
    environment.add_filter("decimal", |value: &Value| money(value).map(format::decimal));
    environment.add_filter("date", |state: &State, time: &Value| {
        let zone = state.lookup("shop").and_then(|shop| shop.get_attr("time_zone").ok());
        text(time).map(|time| {
            in_language(|texts| format::local_date(time, zone.as_ref().and_then(Value::as_str), texts))
        })
    });
    environment
}

fn in_language<T: Default>(write: impl FnOnce(&Texts) -> T) -> T {
    TEXTS.with_borrow(|texts| texts.as_deref().map(write).unwrap_or_default())
}

/// Returns the text of a section for the plural form of a number, with `{count}` filled in. The form that the CLDR calls
/// `other` is also found as `count`.
fn plural(section: &Value, count: u64) -> Result<String, Error> {
    defined(section)?;
    let names = [in_language(|texts| texts.plural(count)), "other", "count"];
    let found =
        names.into_iter().find_map(|name| section.get_attr(name).ok().filter(|text| !text.is_undefined()));
    let text = scalar(&found.unwrap_or(Value::UNDEFINED))?;
    made(shopnode_languages::fill(&text, &[("count", &count.to_string())]))
}

pub(crate) fn count(bytes: usize) -> Result<(), Error> {
    MADE.set(MADE.get().saturating_add(bytes));
    match MADE.get() <= MAX_VALUE_BYTES {
        true => Ok(()),
        false => Err(Error::new(ErrorKind::InvalidOperation, "the template makes more than 16 MiB of text")),
    }
}

pub(crate) fn made(text: String) -> Result<String, Error> {
    count(text.len()).map(|()| text)
}

/// Copies and counts a value. The copy shares no list or object, so it is no larger than it was counted.
fn copy(value: &Value, depth: usize) -> Result<Value, Error> {
    count(ITEM_BYTES + value.as_str().map_or(0, str::len))?;
    let inner = |item: &Value| match depth.checked_sub(1) {
        Some(depth) => copy(item, depth),
        None => Err(Error::new(ErrorKind::InvalidOperation, "lists and objects are nested too deeply")),
    };
    match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => {
            value.try_iter()?.map(|item| inner(&item)).collect::<Result<Vec<_>, _>>().map(Value::from)
        }
        ValueKind::Map => {
            let pairs = value.try_iter()?.map(|key| Ok((inner(&key)?, inner(&value.get_item(&key)?)?)));
            pairs.collect::<Result<Vec<_>, Error>>().map(Value::from_pairs)
        }
        _ => Ok(value.clone()),
    }
}

fn in_time() -> Result<&'static str, Error> {
    let (at, cpu_time) = STARTED.get().unwrap_or_else(|| (Instant::now(), thread_cpu_time()));
    STARTED.set(Some((at, cpu_time)));
    // The clock comes first, because it needs no system call.
    match at.elapsed() < MAX_TIME || thread_cpu_time() < cpu_time + MAX_TIME {
        true => Ok(""),
        false => Err(Error::new(ErrorKind::InvalidOperation, "the template takes too long: check its loops")),
    }
}

/// Only MiniJinja's own conversions can make an error that names the variable.
fn undefined(value: &Value) -> Error {
    i64::try_from(value.clone()).err().unwrap_or_else(|| ErrorKind::UndefinedError.into())
}

pub(crate) fn defined(value: &Value) -> Result<&Value, Error> {
    if value.is_undefined() { Err(undefined(value)) } else { Ok(value) }
}

fn text(value: &Value) -> Result<&str, Error> {
    <&str>::from_value(Some(defined(value)?))
}

fn money(value: &Value) -> Result<Money, Error> {
    Serde::<Money>::from_value(Some(defined(value)?)).map(|money| money.0)
}

/// Returns a value as text. Null is empty.
pub(crate) fn scalar(value: &Value) -> Result<String, Error> {
    match value.kind() {
        ValueKind::None => Ok(String::new()),
        ValueKind::Bool => Ok(value.is_true().to_string()),
        ValueKind::String | ValueKind::Number => Ok(value.to_string()),
        ValueKind::Undefined => Err(undefined(value)),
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
    Ok(format::Escaped(text).write_to(out)?)
}

/// Replaces each `{name}` in a text by the value of that name. Values are not searched for further names.
fn with(pattern: &Value, values: Kwargs) -> Result<String, Error> {
    let mut parts = text(pattern)?.split('{');
    let mut filled = made(parts.next().unwrap_or_default().to_owned())?;
    for part in parts {
        filled += &made(match part.split_once('}').filter(|(name, _)| values.has(name)) {
            Some((name, rest)) => scalar(&values.get(name)?)? + rest,
            None => format!("{{{part}"),
        })?;
    }
    Ok(filled)
}

/// Writes an `<option>` for each pair of a value and a label. A loop in a template is slow for a list of all countries.
fn options(choices: &Value, chosen: &str) -> Result<Value, Error> {
    let mut html = String::new();
    for choice in choices.try_iter()? {
        let value = choice.get_item_by_index(0)?;
        let label = choice.get_item_by_index(1)?;
        let Some((value, label)) = value.as_str().zip(label.as_str()) else {
            return Err(Error::new(
                ErrorKind::InvalidOperation,
                "`options` needs pairs of texts: a value and a label",
            ));
        };
        let before = html.len();
        html.push_str("<option value=\"");
        format::Escaped(value).write_to(&mut html)?;
        html.push_str(if value == chosen { "\" selected>" } else { "\">" });
        format::Escaped(label).write_to(&mut html)?;
        html.push_str("</option>\n");
        count(html.len() - before)?;
    }
    Ok(Value::from_safe_string(html))
}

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
    Ok(Value::from_safe_string(format::script_safe(&String::from_utf8_lossy(&out.0))))
}
