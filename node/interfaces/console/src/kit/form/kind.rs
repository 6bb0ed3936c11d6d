//! How the text of a field becomes JSON, and back.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::settings::WeightUnit;
use shop::{Currency, Detail, Money, detail};
use shopnode_api_types::pricing::Bound;
use shopnode_base::language::Language;
use shopnode_files::import::{Decimal, grams, minor_units, weight_text};
use shopnode_theme::format::decimal;

use super::areas;
use super::times;

pub(super) struct Locale {
    pub language: Language,
    pub zone: TimeZone,
}

/// Templates name a kind as `"int"`, or as `{"money": "EUR"}`. An empty field is null unless its kind says otherwise.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    Text,
    /// An empty field is an empty string.
    String,
    /// A text that is never shown.
    Secret,
    Int,
    /// A JSON number that may have decimals.
    Number,
    /// A string with a decimal number.
    Decimal,
    Money(Currency),
    /// An integer of minor units.
    Minor(Currency),
    /// Whole grams, shown in this unit and typed in any.
    Weight(WeightUnit),
    /// A date and a time in the shop's zone. A date alone is the start of that day.
    Time,
    /// As `Time`, but a date alone is the end of that day.
    EndTime,
    /// As `Lines`, for codes: commas separate them too.
    List,
    /// Strings, each on a line or in a field of its own.
    Lines,
    Json,
    /// A checkbox.
    Bool,
    /// Checkboxes with one name.
    Set,
    /// A checkbox that removes the item or member that it names.
    Remove,
    /// A country, a state or postal codes.
    Area,
    Areas,
    /// The name of a customer group, in which capitals and spaces do not matter.
    Group,
    /// A `List` of them.
    Groups,
}

impl Kind {
    pub fn is_box(self) -> bool {
        matches!(self, Kind::Bool | Kind::Set | Kind::Remove | Kind::Areas)
    }

    pub fn are_same(self, one: &str, other: &str) -> bool {
        match self {
            Kind::Set | Kind::Areas => BTreeSet::from_iter(one.lines()) == BTreeSet::from_iter(other.lines()),
            Kind::List | Kind::Lines | Kind::Groups => self.items(one).eq(self.items(other)),
            _ => one.trim() == other.trim(),
        }
    }

    fn items(self, text: &str) -> impl Iterator<Item = &str> {
        let separators: &[char] =
            if matches!(self, Kind::List | Kind::Groups) { &[',', '\n'] } else { &['\n'] };
        text.split(separators).map(str::trim).filter(|item| !item.is_empty())
    }

    pub fn read(self, text: &str, locale: &Locale) -> Result<Value, Detail> {
        let sign = if locale.language == Language::GERMAN { Decimal::Comma } else { Decimal::Point };
        let amount = |currency: Currency| {
            // As pasted from a spreadsheet.
            let texts = shopnode_languages::Texts::built_in(locale.language);
            let symbol = texts.symbol(&currency);
            let digits = text.replace(currency.as_str(), "").replace(symbol, "");
            minor_units(digits.trim(), currency, Some(sign))
        };
        let group = |name: &str| name.trim().to_lowercase().replace(' ', "-");
        Ok(match self {
            Kind::String => text.into(),
            Kind::Bool => (!text.is_empty()).into(),
            Kind::List | Kind::Lines | Kind::Set => self.items(text).collect(),
            Kind::Groups => self.items(text).map(group).collect(),
            Kind::Remove => Value::Null,
            Kind::Areas => text.lines().map(areas::read).collect::<Result<Vec<_>, _>>()?.into(),
            _ if text.is_empty() => Value::Null,
            Kind::Group => group(text).into(),
            Kind::Area => areas::read(text)?.into(),
            Kind::Text | Kind::Secret => text.into(),
            Kind::Int => shopnode_files::import::units(text.trim_start_matches('+'), Some(sign))
                .map_err(|_| detail!("enter a whole number"))?
                .into(),
            Kind::Number => text
                .replace(',', ".")
                .parse::<serde_json::Number>()
                .map_err(|_| detail!("enter a number"))?
                .into(),
            Kind::Decimal => text.trim_end_matches('%').trim().replace(',', ".").into(),
            Kind::Money(currency) => json!(Money::new(amount(currency)?, currency)),
            Kind::Minor(currency) => amount(currency)?.into(),
            Kind::Weight(unit) => grams(text, unit, sign)?.into(),
            Kind::Time => json!(times::read(text, Bound::Start, &locale.zone)?),
            Kind::EndTime => json!(times::read(text, Bound::End, &locale.zone)?),
            Kind::Json => serde_json::from_str(text).map_err(|_| "enter valid JSON")?,
        })
    }

    pub fn write(self, value: &Value, locale: &Locale) -> String {
        let plain = |value: &Value| {
            value.as_str().map_or_else(|| value.to_string(), |text| text.replace("\r\n", "\n"))
        };
        let local = |number: String| {
            if locale.language == Language::GERMAN { number.replace('.', ",") } else { number }
        };
        let items =
            |separator| Vec::from_iter(value.as_array().into_iter().flatten().map(plain)).join(separator);
        match self {
            _ if value.is_null() => String::new(),
            Kind::Secret | Kind::Remove => String::new(),
            Kind::Text | Kind::String | Kind::Int | Kind::Area | Kind::Group => plain(value),
            Kind::Number | Kind::Decimal => local(plain(value)),
            Kind::Money(currency) | Kind::Minor(currency) => {
                let amount = value.get("amount").unwrap_or(value).as_i64();
                amount.map(|amount| local(decimal(Money::new(amount, currency)))).unwrap_or_default()
            }
            Kind::Time => times::write(&plain(value), Bound::Start, &locale.zone),
            Kind::EndTime => times::write(&plain(value), Bound::End, &locale.zone),
            Kind::Weight(unit) => {
                let grams = value.as_u64().and_then(|grams| grams.try_into().ok());
                grams.map(|grams| local(weight_text(grams, unit, Decimal::Point))).unwrap_or_default()
            }
            Kind::List | Kind::Groups => items(", "),
            Kind::Lines | Kind::Set | Kind::Areas => items("\n"),
            Kind::Json => value.to_string(),
            Kind::Bool => if *value == true { "on" } else { "" }.to_owned(),
        }
    }
}
