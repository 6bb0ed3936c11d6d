//! The filters and functions of templates. The crate's README lists them.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use jiff::ZonedDateTime;
use minijinja::value::{Kwargs, Serde, Value};
use minijinja::{Environment, Error, ErrorKind, State};
use serde_json::json;
use shop::bill::UnitPrice;
use shop::pricing::Area;
use shop::storefront::{live_edited_texts, storefront};
use shop::user::{Address, Scopes};
use shop::{Currency, Detail, Money, Timestamp};
use shopnode_api_types::pricing::Bound;
use shopnode_languages::{Language, Texts, known, offered};
use shopnode_theme::address;
use shopnode_theme::format::{Escaped, encoded};

use super::form::{Fields, whole_day};
use super::page::{Reader, query_text};
use super::pickers::{collection_title, find_collections};
use super::texts::keyed;

pub(super) fn add_to(templates: &mut Environment<'static>) {
    templates.add_function("_", translate);
    templates.add_function("_n", |state: &State, one: &str, other: &str, values: Kwargs| {
        translate(state, if values.get::<i64>("count")? == 1 { one } else { other }, values)
    });
    templates.add_function("may", |state: &State, scopes: &str| {
        let scopes: Scopes = scopes.parse().map_err(invalid)?;
        Ok::<_, Error>(reader(state)?.page.call.principal.scopes().covers(scopes))
    });
    templates.add_function("link", link);
    templates.add_function("unexplained", |state: &State| {
        let reader = reader(state)?;
        let is_lost = reader.form.is_some() && !reader.is_explained.load(Ordering::Relaxed);
        let problem = reader.problem.as_ref().filter(|_| is_lost);
        let shown = problem.map(|it| json!({"code": it.code().as_str(), "detail": keyed(it.detail())}));
        Ok::<_, Error>(Value::from(Serde(shown)))
    });
    templates.add_function(
        "fields",
        |state: &State, name: String, record: Option<Value>, revision: Option<u64>| {
            let record = serde_json::to_value(record).map_err(invalid)?;
            Ok::<_, Error>(Value::from_object(Fields::new(reader(state)?, name, record, revision)))
        },
    );
    templates.add_function("countries", |state: &State| {
        Ok::<_, Error>(Value::from(Serde(texts(state)?.countries())))
    });
    templates.add_function("regions", regions);
    templates.add_function("shop_languages", |state: &State| {
        let seen = reader(state)?.page.call.app.read_now(|view| Ok(offered(&storefront(view)?.settings)));
        Ok::<_, Error>(Value::from(Serde(seen.map_err(|problem| invalid(problem.detail()))?.value)))
    });
    templates.add_function("translations_to_review", translations_to_review);
    templates.add_function("find_collections", |state: &State, typed: &str| {
        let found =
            find_collections(&reader(state)?.page, typed).map_err(|problem| invalid(problem.detail()))?;
        Ok::<_, Error>(Value::from(Serde(found)))
    });
    templates.add_filter("collection_title", |state: &State, slug: &str| {
        collection_title(&reader(state)?.page, slug).map_err(|problem| invalid(problem.detail()))
    });
    templates.add_filter("language", language_name);
    templates.add_filter("country", |state: &State, code: &str| {
        Ok::<_, Error>(texts(state)?.country(code).to_owned())
    });
    templates.add_filter("address", |state: &State, of: Serde<Address>| {
        Ok::<_, Error>(address::lines(&of.0, &*texts(state)?))
    });
    templates.add_filter("money", money);
    templates.add_filter("unit_price", |state: &State, price: Serde<UnitPrice>, currency: &str| {
        Ok::<_, Error>(texts(state)?.unit_price(price.0, currency.parse().map_err(invalid)?))
    });
    templates.add_filter("times", |price: Serde<UnitPrice>, quantity: u32| price.0.times(quantity));
    templates
        .add_filter("number", |state: &State, value: i64| Ok::<_, Error>(number(value, language(state)?)));
    templates.add_filter("figure", figure);
    templates
        .add_filter("file_size", |state: &State, bytes: u64| Ok::<_, Error>(texts(state)?.file_size(bytes)));
    templates.add_filter("date", date);
    templates.add_filter("time", time);
    templates.add_filter("start", |state: &State, text: &str| bound(state, text, Bound::Start));
    templates.add_filter("end", |state: &State, text: &str| bound(state, text, Bound::End));
    templates.add_filter("local", |state: &State, time: &str, pattern: &str| {
        Ok::<_, Error>(zoned(&*reader(state)?, time)?.strftime(pattern).to_string())
    });
    // A label of a theme is any text, so it has no placeholders.
    templates.add_filter("declared", |state: &State, label: &str| {
        let reader = reader(state)?;
        let german = reader.files.german.get(&format!("{label}|theme"));
        Ok::<_, Error>(
            german.filter(|_| reader.page.language == Language::GERMAN).unwrap_or(label).to_owned(),
        )
    });
    templates.add_filter("explain", explain);
    templates.add_filter("url", |value: &Value| encoded(&value.to_string()).to_string());
    templates.add_filter("key", |value: &Value| value.to_string().replace('~', "~0").replace('/', "~1"));
}

pub(super) fn invalid(error: impl ToString) -> Error {
    Error::new(ErrorKind::InvalidOperation, error.to_string())
}

fn reader(state: &State) -> Result<Arc<Reader>, Error> {
    state.lookup("_reader").and_then(|reader| reader.downcast_object()).ok_or_else(|| invalid("no request"))
}

fn translations_to_review(state: &State) -> Result<usize, Error> {
    let seen = reader(state)?.page.call.app.read_now(|view| {
        let settings = storefront(view)?.settings;
        let edited = live_edited_texts(view)?;
        Ok(edited.to_review(&settings).len())
    });
    Ok(seen.map_err(|problem| invalid(problem.detail()))?.value)
}

fn language(state: &State) -> Result<Language, Error> {
    Ok(reader(state)?.page.language)
}

fn texts(state: &State) -> Result<Arc<Texts>, Error> {
    Ok(Texts::built_in(language(state)?))
}

/// Translates a text, and replaces each `{name}` by that value. What follows `|` only tells equal English texts apart.
fn translate(state: &State, english: &str, values: Kwargs) -> Result<Value, Error> {
    let reader = reader(state)?;
    let language = reader.page.language;
    let german = reader.files.german.get(english).filter(|_| language == Language::GERMAN);
    let text = german.unwrap_or_else(|| english.split('|').next().unwrap_or_default());
    let has_markup = values.args().any(|name| values.peek::<Value>(name).is_ok_and(|value| value.is_safe()));
    let plain = |text: &str| if has_markup { Escaped(text).to_string() } else { text.to_owned() };
    let mut parts = text.split('{');
    let mut filled = plain(parts.next().unwrap_or_default());
    for part in parts {
        let (name, rest) = part.split_once('}').ok_or_else(|| invalid("a value's name does not end"))?;
        let value: Value = values.get(name)?;
        filled += &match value.as_i64() {
            Some(count) if name == "count" => number(count, language),
            _ if value.is_safe() => value.to_string(),
            _ => plain(&value.to_string()),
        };
        filled += &plain(rest);
    }
    Ok(if has_markup { Value::from_safe_string(filled) } else { Value::from(filled) })
}

/// Returns the page's query without its cursor, and with these changes. `none` removes a parameter.
fn link(state: &State, changes: Option<Value>, more: Kwargs) -> Result<String, Error> {
    let mut query = reader(state)?.asked();
    query.remove("cursor");
    let mut change = |name: String, value: Value| match value.is_none() {
        true => query.remove(&name),
        false => query.insert(name, value.to_string()),
    };
    for name in changes.iter().flat_map(Value::try_iter).flatten() {
        change(
            name.to_string(),
            changes.as_ref().map_or(Ok(Value::UNDEFINED), |changes| changes.get_item(&name))?,
        );
    }
    for name in more.args() {
        change(name.to_owned(), more.get(name)?);
    }
    Ok(format!("?{}", query_text(query.iter())))
}

/// Returns the area and the name of each region that the checkout offers in a country.
fn regions(country: &str) -> Value {
    let all = address::AddressFormat::of(country).regions().filter_map(|(region, name)| {
        let area = Area::place(country, Some(region), None);
        (!area.region().is_empty()).then(|| (area.to_string(), name))
    });
    Value::from(Serde(Vec::from_iter(all)))
}

/// Returns the name of a language in that language, or the tag if the shop has none.
fn language_name(state: &State, tag: &str) -> Result<String, Error> {
    let seen = reader(state)?.page.call.app.read_now(|view| Ok(known(view)?));
    let mut names = seen.map_err(|problem| invalid(problem.detail()))?.value;
    Ok(tag.parse().ok().and_then(|language| names.remove(&language)).unwrap_or_else(|| tag.to_owned()))
}

/// Writes `Money`, or minor units of a currency.
fn money(state: &State, value: Value, currency: Option<&str>) -> Result<String, Error> {
    let parse = |code: &str| code.parse::<Currency>().map_err(invalid);
    let money = match currency {
        Some(code) => Money::new(i64::try_from(value)?, parse(code)?),
        None => Money::new(
            i64::try_from(value.get_attr("amount")?)?,
            parse(&value.get_attr("currency")?.to_string())?,
        ),
    };
    Ok(texts(state)?.money(money))
}

fn number(value: i64, language: Language) -> String {
    let digits = value.unsigned_abs().to_string();
    let mut text = String::from(if value < 0 { "\u{2212}" } else { "" });
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            text.push(if language == Language::GERMAN { '.' } else { ',' });
        }
        text.push(digit);
    }
    text
}

/// Writes a measured number with the digits that matter: `1234`, `12.3`, `0.12`.
fn figure(state: &State, value: f64) -> Result<String, Error> {
    let scale = [(100.0, 1.0), (10.0, 10.0)]
        .into_iter()
        .find(|(least, _)| value.abs() >= *least)
        .map_or(100.0, |(_, scale)| scale);
    let text = ((value * scale).round() / scale).to_string();
    Ok(if language(state)? == Language::GERMAN { text.replace('.', ",") } else { text })
}

pub(super) fn in_zone(reader: &Reader, time: Timestamp) -> ZonedDateTime {
    let time = jiff::Timestamp::from_millisecond(time.millis().cast_signed()).unwrap_or(jiff::Timestamp::MAX);
    time.to_zoned_datetime(reader.page.zone.clone())
}

fn zoned(reader: &Reader, time: &str) -> Result<ZonedDateTime, Error> {
    Ok(in_zone(reader, time.parse().map_err(invalid)?))
}

/// Writes a date, or the day of a time in the shop's zone.
fn date(state: &State, text: &str) -> Result<String, Error> {
    let reader = reader(state)?;
    let day =
        if text.contains('T') { zoned(&reader, text)?.date() } else { text.parse().map_err(invalid)? };
    Ok(day
        .strftime(if reader.page.language == Language::GERMAN { "%d.%m.%Y" } else { "%-d %b %Y" })
        .to_string())
}

/// Writes a time in the shop's zone, as briefly as it is clear.
fn time(state: &State, text: &str) -> Result<String, Error> {
    let reader = reader(state)?;
    let time = zoned(&reader, text)?;
    let today = in_zone(&reader, reader.now).date();
    let patterns = match () {
        () if time.date() == today => ["Today, %H:%M", "Heute, %H:%M"],
        () if today.yesterday().is_ok_and(|day| day == time.date()) => ["Yesterday, %H:%M", "Gestern, %H:%M"],
        () if time.year() == today.year() => ["%-d %b, %H:%M", "%d.%m., %H:%M"],
        () => ["%-d %b %Y, %H:%M", "%d.%m.%Y, %H:%M"],
    };
    Ok(time.strftime(patterns[usize::from(reader.page.language == Language::GERMAN)]).to_string())
}

/// Writes the start or the end of a period as its field shows it: a whole day has no time.
fn bound(state: &State, text: &str, bound: Bound) -> Result<String, Error> {
    let reader = reader(state)?;
    match whole_day(&zoned(&reader, text)?, bound) {
        Some(day) => date(state, &day.to_string()),
        None => time(state, text),
    }
}

/// Makes a sentence of a plain text, or of what [`keyed`] has made. One without a translation is marked as English.
fn explain(state: &State, detail: Value) -> Result<Value, Error> {
    let reader = reader(state)?;
    let detail: Detail = match detail.as_str() {
        Some(text) => text.into(),
        None => {
            let bytes = detail.try_iter()?.map(u8::try_from).collect::<Result<Vec<_>, _>>()?;
            storage::decode(&bytes).map_err(invalid)?
        }
    };
    let texts = &reader.files.german;
    let is_german = reader.page.language == Language::GERMAN;
    if is_german && let Some(german) = texts.error(&detail, Language::GERMAN) {
        return Ok(with_quotes(&german, ['„', '“']).into());
    }
    let detail = with_quotes(&texts.error(&detail, Language::ENGLISH).unwrap_or_default(), ['“', '”']);
    let mut letters = detail.trim_end_matches('.').chars();
    let sentence: String =
        letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).chain(['.']).collect();
    Ok(if is_german {
        Value::from_safe_string(format!("<span lang=\"en\">{}</span>", Escaped(&sentence)))
    } else {
        sentence.into()
    })
}

/// Replaces each pair of backticks, with which the API quotes a value.
fn with_quotes(mut rest: &str, [open, close]: [char; 2]) -> String {
    let mut text = String::new();
    while let Some((before, from)) = rest.split_once('`')
        && let Some((value, after)) = from.split_once('`')
    {
        text.push_str(&format!("{before}{open}{value}{close}"));
        rest = after;
    }
    text.push_str(rest);
    text
}
