//! Checks the values of custom fields against their types, and decides which of them shoppers see.

use std::collections::BTreeSet;

use jiff::civil::Date;
use shop::catalog::{
    FieldDefinition, FieldType, FieldValue, FieldValues, MAX_DESCRIPTION_BYTES, MAX_FIELDS, ProductDetails,
    Slug, field,
};
use shop::input::refused;
use shop::storefront::Pages;
use shop::{Detail, Halt, detail};
use storage::{Fault, Read, ReadBytes};

use super::read_html;
use crate::media::read_video;
use crate::storefront::read_url;
use crate::{Checks, member};

/// The longest text, and the longest item of a list.
pub const MAX_FIELD_CHARS: usize = 500;
const MAX_ITEMS: usize = 100;
/// All values of a product with their translations. The product must fit into a command.
const MAX_BYTES: usize = 96 << 10;

/// Returns a value in the form of the field's type, or `None` if it is empty.
pub fn read_field_value(field: &FieldDefinition, value: &FieldValue) -> Result<Option<FieldValue>, Detail> {
    let mut checks = Checks::new();
    let mut seen = BTreeSet::new();
    let items = value.items().into_iter().map(str::trim);
    let items = Vec::from_iter(items.filter(|item| !item.is_empty() && seen.insert(*item)));
    let text = items.join(", ");
    let wrong = |expected: &str| refused(&text, expected);
    let value = match field.kind {
        _ if text.is_empty() => return Ok(None),
        FieldType::List => {
            checks.length("", items.len(), 1..=MAX_ITEMS, "items");
            items.iter().take(MAX_ITEMS).for_each(|item| checks.line("", item, 1..=MAX_FIELD_CHARS));
            FieldValue::List(items.into_iter().map(str::to_owned).collect())
        }
        FieldType::Text => {
            checks.line("", &text, 1..=MAX_FIELD_CHARS);
            FieldValue::Text(text)
        }
        FieldType::RichText => FieldValue::Text(read_html(&mut checks, "", &text, MAX_DESCRIPTION_BYTES)),
        _ if items.len() > 1 => return Err(wrong(detail!("this field takes one value"))),
        FieldType::Boolean => match text.to_lowercase().as_str() {
            "true" | "yes" | "1" => FieldValue::Boolean(true),
            "false" | "no" | "0" => FieldValue::Boolean(false),
            _ => return Err(wrong(detail!("expected TRUE or FALSE"))),
        },
        FieldType::Number => {
            let expected = detail!("expected a number such as 1250.5, in the field's unit");
            FieldValue::Text(number(without_unit(field, &text)).ok_or_else(|| wrong(expected))?)
        }
        FieldType::Date => {
            let date = text.parse().or_else(|_| Date::strptime("%d.%m.%Y", &text));
            let date = date.ok().filter(|date| date.year() >= 1000);
            FieldValue::Text(
                date.ok_or_else(|| wrong(detail!("expected a day such as 2027-01-31")))?.to_string(),
            )
        }
        FieldType::Link => {
            let url = if text.starts_with("www.") { format!("https://{text}") } else { text };
            FieldValue::Text(read_url(&mut checks, "", &url, &["https://", "http://"]))
        }
        FieldType::Page => {
            let slug = text.trim_start_matches("/pages/").parse::<Slug>();
            let expected = detail!("expected the slug of a page, such as size-guide");
            FieldValue::Text(slug.map_err(|_| wrong(expected))?.to_string())
        }
        FieldType::Video => FieldValue::Text(read_video(&text)?),
    };
    match checks.finish().err().and_then(|rejection| rejection.errors.into_iter().next()) {
        Some(error) => Err(error.detail),
        None => Ok(Some(value).filter(|value| value.items() != [""])),
    }
}

/// People type a number with its unit.
pub fn without_unit<'a>(field: &FieldDefinition, text: &'a str) -> &'a str {
    field.unit.as_deref().and_then(|unit| text.strip_suffix(unit)).unwrap_or(text).trim()
}

/// Returns the shortest form of a number, so that a filter has one value for `2.5` and `2.50`.
fn number(text: &str) -> Option<String> {
    let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("-", digits));
    let (whole, part) = digits.split_once(['.', ',']).unwrap_or((digits, "0"));
    let may_be_thousands = digits.contains(',') && part.len() == 3 && whole != "0";
    let is_digits =
        |text: &str| (1..=18).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
    if may_be_thousands || !is_digits(whole) || !is_digits(part) {
        return None;
    }
    Some(match (whole.parse::<u64>().ok()?, part.trim_end_matches('0')) {
        (0, "") => "0".to_owned(),
        (whole, "") => format!("{sign}{whole}"),
        (whole, part) => format!("{sign}{whole}.{part}"),
    })
}

/// Checks the values that differ from the stored ones, and removes those that fail. The others pass, whatever has become of
/// their definitions. Returns the pointer and the URL of each new video.
pub fn read_product_fields(
    read: &dyn ReadBytes,
    details: &mut ProductDetails,
    stored: &ProductDetails,
) -> Result<Vec<(String, String)>, Halt> {
    let mut checks = Checks::new();
    let mut videos = Vec::new();
    let translated = details.field_translations.iter_mut().map(|(language, values)| {
        (member("/details/field_translations", language), values, stored.field_translations.get(language))
    });
    let own = ("/details/fields".to_owned(), &mut details.fields, Some(&stored.fields));
    for (pointer, values, stored) in [own].into_iter().chain(translated) {
        for (key, value) in std::mem::take(values) {
            if stored.and_then(|stored| stored.get(&key)) == Some(&value) {
                values.insert(key, value);
                continue;
            }
            let at = member(&pointer, key.as_str());
            let Some(field) = field(read, &key)? else {
                checks.fail(at, detail!("there is no custom field {key}: define it first", key));
                continue;
            };
            let value = read_field_value(&field, &value).map_err(|detail| checks.fail(at.clone(), detail));
            match (field.kind, &value) {
                (FieldType::Video, Ok(Some(FieldValue::Text(url)))) => videos.push((at, url.clone())),
                (FieldType::Page, Ok(Some(FieldValue::Text(slug)))) => {
                    if let Ok(slug) = slug.parse::<Slug>()
                        && !read.contains::<Pages>(&slug)?
                    {
                        checks.fail(at, detail!("there is no page {slug}: create it first", slug));
                        continue;
                    }
                }
                _ => {}
            }
            values.extend(value.ok().flatten().map(|value| (key, value)));
        }
    }
    details.field_translations.retain(|_, values| {
        values.retain(|key, _| details.fields.contains_key(key) || !stored.fields.contains_key(key));
        !values.is_empty()
    });
    checks.finish()?;
    Ok(videos)
}

/// Checks the limits that need no definition.
pub fn check_field_sizes(details: &ProductDetails, checks: &mut Checks) {
    let pointer = "/details/field_translations";
    checks.length(pointer, details.field_translations.len(), 0..=30, "languages");
    details.field_translations.keys().take(30).for_each(|tag| checks.language(&member(pointer, tag), tag));
    let all = || details.field_translations.values().chain([&details.fields]);
    checks.length("/details/fields", all().map(FieldValues::len).max().unwrap_or(0), 0..=MAX_FIELDS, "items");
    let bytes = all().flat_map(FieldValues::values).flat_map(FieldValue::items).map(str::len).sum();
    checks.length("/details/fields", bytes, 0..=MAX_BYTES, "bytes");
}

/// Returns the values that shoppers may see, in the order of their fields. Each is checked again, because it may have been
/// stored as another type.
pub fn public_fields(
    read: &dyn ReadBytes,
    values: &FieldValues,
) -> Result<Vec<(FieldDefinition, FieldValue)>, Fault> {
    let mut public = Vec::new();
    for (key, value) in values {
        if let Some(field) = field(read, key)?.filter(|field| field.is_public)
            && let Ok(Some(value)) = read_field_value(&field, value)
        {
            public.push((field, value));
        }
    }
    public.sort_by_key(|(field, _)| field.position);
    Ok(public)
}
