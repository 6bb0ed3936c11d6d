//! Turns the text of a cell into the JSON of the API, and back.

use serde::Deserialize;
use serde_json::{Value, json};
use shop::catalog::Sku;
use shop::input;
use shop::money::{Currency, Money};
use shop::pricing::Area;
use shop::settings::WeightUnit;

use super::date::Dates;
use crate::import::amount::{minor_units, units};
use crate::import::{Decimal, grams, truth};

/// How a cell is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Text,
    /// A name or a value of an enum, in any letter case.
    Word,
    /// A tax category; `standard` is none.
    Category,
    Sku,
    Area,
    Whole,
    /// Whole grams, or a weight with its unit.
    Weight,
    Truth,
    /// `4.90 EUR`.
    Money,
    /// A date or a time, as a spreadsheet saves it.
    Time,
    /// As `Time`, but a date includes its day.
    EndTime,
    /// Items with `|` between them. `||` is that sign itself.
    List(&'static Kind),
    /// `FROM=VALUE`, with the name of the value's member.
    Tier(&'static str, &'static Kind),
}

/// Reads an amount with its currency: `4.90 EUR`, `EUR 4,90`.
pub fn money(text: &str) -> Result<Money, String> {
    let number = text.trim_matches(|c: char| !c.is_ascii_digit());
    let currency: Result<Currency, _> = text.replacen(number, "", 1).parse();
    let currency =
        currency.map_err(|_| input::refused(text, "expected an amount with its currency, like 4.90 EUR"))?;
    let amount = minor_units(number, currency, None).map_err(|_| {
        input::refused(text, format!("expected an amount like {}", Money::new(123_450, currency)))
    })?;
    Ok(Money::new(amount, currency))
}

impl Kind {
    pub(super) fn is_time(self) -> bool {
        matches!(self, Self::Time | Self::EndTime)
    }

    pub(super) fn read(self, text: &str, dates: &mut Dates) -> Result<Value, String> {
        let text = text.trim();
        Ok(match self {
            Self::Text => json!(text),
            Self::Word => json!(input::code(text).to_lowercase()),
            Self::Category => json!(Some(input::code(text).to_lowercase()).filter(|name| name != "standard")),
            Self::Sku => json!(text.parse::<Sku>().map_err(|error| input::refused(text, error.to_string()))?),
            Self::Area => json!(text.parse::<Area>()?),
            Self::Weight if text.ends_with(char::is_alphabetic) => {
                json!(
                    grams(text, WeightUnit::G, Decimal::Point)
                        .map_err(|detail| input::refused(text, detail))?
                )
            }
            Self::Whole | Self::Weight => json!(
                units(&input::code(text), None)
                    .map_err(|_| input::refused(text, "expected a whole number, like 1000"))?
            ),
            Self::Truth => json!(truth(text).ok_or_else(|| input::refused(text, "expected true or false"))?),
            Self::Money => json!(money(&input::code(text).replace('€', "EUR"))?),
            Self::Time => json!(dates.read(text)?),
            Self::EndTime => json!(dates.read_end(text)?),
            Self::List(kind) => text
                .replace("||", "\0")
                .split('|')
                .map(|item| kind.read(&item.replace('\0', "|"), dates))
                .collect::<Result<_, _>>()?,
            Self::Tier(member, kind) => {
                let (from, value) = text
                    .split_once('=')
                    .ok_or_else(|| input::refused(text, "expected a tier as FROM=VALUE"))?;
                let start = if member == "price" { Self::Weight } else { Self::Whole };
                json!({"from": start.read(from, dates)?, member: kind.read(value, dates)?})
            }
        })
    }

    pub(super) fn write(self, value: &Value) -> String {
        match (self, value) {
            (_, Value::Null | Value::Bool(false)) => String::new(),
            (_, Value::String(text)) => text.clone(),
            (Self::List(kind), Value::Array(items)) => {
                items.iter().map(|item| kind.write(item).replace('|', "||")).collect::<Vec<_>>().join(" | ")
            }
            (Self::Tier(member, kind), tier) => format!("{}={}", tier["from"], kind.write(&tier[member])),
            (_, other) => {
                Money::deserialize(other).map_or_else(|_| other.to_string(), |money| money.to_string())
            }
        }
    }
}
