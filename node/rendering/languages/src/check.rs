//! Checks a merchant's text against the English one.

use std::collections::BTreeSet;

use shop::{Detail, detail};

use crate::{Language, Origin, Texts};

const MAX_TEXT_BYTES: usize = 2_000;
const MAX_NAME_CHARS: usize = 40;
/// The sections that have a text for each plural form, and the name of the form that the CLDR calls `other`.
const PLURALS: [(&str, &str); 2] = [("days", "other"), ("list", "count")];
const PLURAL_FORMS: [&str; 5] = ["zero", "one", "two", "few", "many"];

/// Returns the English text that a key translates.
pub fn english<'a>(english: &'a Texts, key: &str) -> Option<&'a str> {
    let (section, name) = key.rsplit_once('.')?;
    let other = || PLURALS.iter().find(|(known, _)| *known == section && PLURAL_FORMS.contains(&name));
    match english.find(section, name) {
        _ if section == "language" && name != "name" => None,
        Some(found) => Some(&found.text),
        None if section == "format.symbol" => is_currency(name).then_some(""),
        None => other().map(|(_, other)| english.get(section, other)),
    }
}

fn is_currency(code: &str) -> bool {
    code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Checks that a text has this key.
///
/// # Errors
/// What to do instead.
pub fn key(key: &str) -> Result<(), Detail> {
    let all = Texts::built_in(Language::ENGLISH);
    if english(&all, key).is_some() {
        return Ok(());
    }
    let is_similar =
        |known: &String| known.len().abs_diff(key.len()) <= 2 && strsim::levenshtein(known, key) <= 2;
    Err(match all.in_file().map(|(known, _)| known).find(is_similar) {
        Some(similar) => detail!("no text has this key: did you mean {similar}?", similar),
        None => detail!("no text has this key: remove it").into(),
    })
}

/// Checks that a text can take the place of the English one.
///
/// # Errors
/// What is wrong with the key or the text.
pub fn text(key: &str, text: &str) -> Result<(), Detail> {
    self::key(key)?;
    let all = Texts::built_in(Language::ENGLISH);
    let original = english(&all, key).unwrap_or_default();
    if text.is_empty() || text.trim().is_empty() && key != "format.group" {
        return Err(detail!("the text is empty: write one, or remove it to use the default").into());
    }
    if text.len() > MAX_TEXT_BYTES || text.contains(char::is_control) {
        return Err(detail!("expected one line of at most {maximum} bytes", maximum = MAX_TEXT_BYTES));
    }
    if text.split('{').skip(1).any(|rest| !rest.contains('}')) {
        return Err(detail!("a value lacks its closing brace").into());
    }
    let used = values(text);
    let (required, optional) = allowed_values(key, original);
    if let Some(unknown) = used.iter().find(|name| !required.contains(*name) && !optional.contains(name)) {
        let value = braced(unknown);
        let known = Vec::from_iter(required.iter().chain(optional).map(|name| braced(name)));
        return Err(match known.is_empty() {
            true => detail!("this text has no values: remove {value}", value),
            false => {
                detail!("{value} is not a value of this text: use {known}", value, known = known.join(", "))
            }
        });
    }
    if let Some(missing) = required.difference(&used).next() {
        return Err(detail!("the text must contain {value}", value = braced(missing)));
    }
    let has_any = |names: &[&str]| names.iter().any(|name| used.contains(name));
    let has_items = |count| text.split(',').filter(|item| !item.trim().is_empty()).count() == count;
    let (is_right, expected): (bool, Detail) = match key {
        "language.name" => {
            (text.chars().count() <= MAX_NAME_CHARS, detail!("a name of at most 40 characters").into())
        }
        "format.decimal" | "format.group" | "bill.decimal_point" => (
            text.chars().count() == 1 && !text.contains(char::is_alphanumeric),
            detail!("one sign, such as `,` or `.`").into(),
        ),
        "format.minimum_grouping" | "format.group_size" => {
            (matches!(text, "1" | "2" | "3"), detail!("1, 2 or 3").into())
        }
        "format.negative_amount" => {
            (text.contains(['-', '\u{2212}', '(']), detail!("a minus sign in it").into())
        }
        "format.months" => (has_items(12), detail!("twelve names with commas between them").into()),
        "format.periods" => {
            (has_items(2), detail!("two names with a comma between them, such as AM, PM").into())
        }
        "format.date" => (
            has_any(&["day", "dd"]) && has_any(&["month", "m", "mm"]),
            detail!(
                "a day ({day} or {dd}) and a month ({month} or {mm})",
                day = "{day}",
                dd = "{dd}",
                month = "{month}, {m}",
                mm = "{mm}"
            ),
        ),
        "format.time" => (
            has_any(&["h", "hh"]) || used.contains("hour12") && used.contains("period"),
            detail!(
                "an hour: {h}, or {hour12} with {period}",
                h = "{h}, {hh}",
                hour12 = "{hour12}",
                period = "{period}"
            ),
        ),
        _ => return Ok(()),
    };
    if is_right { Ok(()) } else { Err(detail!("expected {expected}", expected)) }
}

/// Checks that an amount can be read with a language's separators. `own` returns the merchant's text of a key.
///
/// # Errors
/// If both are the same.
pub fn separators<'a>(inherited: &'a Texts, own: impl Fn(&str) -> Option<&'a String>) -> Result<(), Detail> {
    let sign =
        |name| own(&format!("format.{name}")).map_or_else(|| inherited.get("format", name), String::as_str);
    if sign("decimal") == sign("group") {
        return Err(detail!("format.decimal and format.group are the same sign: change one of them").into());
    }
    Ok(())
}

fn braced(name: &str) -> String {
    format!("{{{name}}}")
}

/// Returns whether a text of an uploaded file need not be stored, because the language has it anyway. An English sentence in
/// another language is not translated yet, but a word or a format can be the same in both.
pub fn is_unchanged(language: Language, inherited: &Texts, key: &str, text: &str) -> bool {
    inherited.find_key(key).filter(|known| known.text == text).is_some_and(|known| {
        let is_sentence = || {
            let words = text.split(' ').filter(|word| word.starts_with(char::is_alphabetic));
            words.count() >= 3 && !key.starts_with("format.") && !key.starts_with("country.")
        };
        let is_translated = known.origin.language.primary() == language.primary();
        is_translated || key == "language.name" || key.starts_with("format.symbol.") || is_sentence()
    })
}

/// Returns the values that a text must show, and those that it may.
fn allowed_values<'a>(key: &str, english: &'a str) -> (BTreeSet<&'a str>, &'static [&'static str]) {
    match key.rsplit_once('.').unwrap_or_default() {
        ("format", "date") => (["year"].into(), &["day", "dd", "month", "m", "mm"]),
        ("format", "time") => (["minute"].into(), &["h", "hh", "hour12", "period"]),
        ("days" | "list", "zero" | "one" | "two") => ([].into(), &["count"]),
        ("email", _) => (values(english), &["number"]),
        _ => (values(english), &[]),
    }
}

fn values(text: &str) -> BTreeSet<&str> {
    text.split('{').skip(1).map(|rest| rest.split('}').next().unwrap_or_default()).collect()
}

/// Returns the keys that a reader of this language would meet in English, and the plural forms that it lacks.
pub fn missing(texts: &Texts) -> Vec<String> {
    if texts.language.primary() == Language::ENGLISH {
        return Vec::new();
    }
    let is_english = |origin: Origin| origin.language == Language::ENGLISH;
    // Whole numbers up to 200 have every form but that for millions, which a count here does not reach.
    let forms =
        BTreeSet::from_iter((0..=200).map(|count| texts.plural(count)).filter(|form| *form != "other"));
    let is_needed = |key: &str| match key.rsplit_once('.').unwrap_or_default() {
        ("format.symbol", _) => false,
        ("days" | "list", "one") => forms.contains("one"),
        _ => true,
    };
    let english = texts.in_file().filter(|(key, text)| is_english(text.origin) && is_needed(key));
    let plurals = PLURALS.iter().flat_map(|(section, _)| forms.iter().map(move |form| (*section, *form)));
    let plurals = plurals.filter(|(section, form)| texts.find(section, form).is_none());
    english.map(|(key, _)| key).chain(plurals.map(|(section, form)| format!("{section}.{form}"))).collect()
}
