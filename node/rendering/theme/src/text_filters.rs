//! The usual filters and tests for texts. Each counts what it makes, and counts first if that can be much more than it was given.
//!
//! Only `nl2br` returns HTML. The others return text that is escaped when it is written, because a cut or a replacement can
//! make safe HTML unsafe.

use minijinja::value::Value;
use minijinja::{Environment, Error};
use shopnode_api_types::catalog::{readable_slug, strip_tags};

use crate::format::{Escaped, encoded};
use crate::sandbox::{ITEM_BYTES, count, defined, made, scalar};

pub(crate) fn add(environment: &mut Environment<'static>) {
    let mut simple = |name: &'static str, change: fn(&str) -> String| {
        environment.add_filter(name, move |value: &Value| made(change(&read(value)?)));
    };
    simple("capitalize", capitalize);
    simple("slugify", |text| readable_slug(text).map(|slug| slug.to_string()).unwrap_or_default());
    simple("striptags", |html| {
        String::from_iter(strip_tags(html).split_whitespace().flat_map(|word| [" ", word]).skip(1))
    });
    simple("title", |text| {
        text.split_inclusive(|c: char| c.is_whitespace() || "-(".contains(c)).map(capitalize).collect()
    });
    simple("trim", |text| text.trim().to_owned());
    simple("urlencode", |text| encoded(text).to_string());
    environment.add_filter("join", join);
    environment.add_filter("nl2br", nl2br);
    environment.add_filter("replace", replace);
    environment.add_filter("split", split);
    environment.add_filter("truncate", truncate);
    environment.add_filter("startswith", starts_with);
    environment.add_filter("endswith", ends_with);
    environment.add_test("startingwith", starts_with);
    environment.add_test("endingwith", ends_with);
}

fn read(value: &Value) -> Result<String, Error> {
    made(scalar(value)?)
}

fn starts_with(text: &Value, start: &Value) -> Result<bool, Error> {
    Ok(read(text)?.starts_with(&read(start)?))
}

fn ends_with(text: &Value, end: &Value) -> Result<bool, Error> {
    Ok(read(text)?.ends_with(&read(end)?))
}

fn capitalize(text: &str) -> String {
    let (first, rest) = text.split_at(text.chars().next().map_or(0, char::len_utf8));
    first.to_uppercase() + &rest.to_lowercase()
}

fn join(items: &Value, separator: Option<&str>) -> Result<String, Error> {
    let mut text = String::new();
    for (at, item) in defined(items)?.try_iter()?.enumerate() {
        let separator = separator.filter(|_| at > 0).unwrap_or_default();
        count(ITEM_BYTES + separator.len())?;
        text.extend([separator, &read(&item)?]);
    }
    Ok(text)
}

fn nl2br(value: &Value) -> Result<Value, Error> {
    let text = read(value)?;
    count(text.len() * "&quot;".len())?;
    let html = if value.is_safe() { text } else { Escaped(&text).to_string() };
    Ok(Value::from_safe_string(html.replace("\r\n", "\n").replace('\n', "<br>")))
}

fn replace(text: &Value, old: &Value, new: &Value) -> Result<String, Error> {
    let text = read(text)?;
    let old = read(old)?;
    let new = read(new)?;
    count(text.matches(&old).count().saturating_mul(new.len()))?;
    Ok(text.replace(&old, &new))
}

/// Without a separator, it splits at white space.
fn split(text: &Value, separator: Option<&str>) -> Result<Vec<Value>, Error> {
    let text = read(text)?;
    let item = |part: &str| count(ITEM_BYTES).map(|()| Value::from(part));
    count(separator.map_or(0, str::len))?;
    match separator {
        Some(separator) => text.split(separator).map(item).collect(),
        None => text.split_whitespace().map(item).collect(),
    }
}

/// Cuts between words where there are any. `length` includes the ending.
fn truncate(text: &Value, length: usize, ending: Option<&str>) -> Result<String, Error> {
    let text = read(text)?;
    let ending = ending.unwrap_or("…");
    if text.chars().nth(length).is_none() {
        return Ok(text);
    }
    let end = text.char_indices().nth(length.saturating_sub(ending.chars().count())).map_or(0, |(at, _)| at);
    let (start, rest) = text.split_at(end);
    let words = start.rsplit_once(char::is_whitespace).filter(|_| !rest.starts_with(char::is_whitespace));
    made(words.map_or(start, |(words, _)| words).trim_end().to_owned() + ending)
}
