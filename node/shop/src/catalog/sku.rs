//! SKUs (stock keeping units), which name what can be ordered, and the record that an order reads for each
//! line.

use std::fmt;
use std::str::FromStr;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::calendar::Date;
use crate::catalog::VariantDetails;
use crate::extended::extended;
use crate::ids::{ProductId, VariantId};
use crate::money::{Currency, Money};
use crate::time::Timestamp;
use crate::{input, table};

/// The longest SKU, in characters.
pub const MAX_SKU_LEN: usize = 64;

/// A stock keeping unit: 1 to 64 printable characters, with no leading or trailing space. SKUs are
/// case-sensitive, but if an entered SKU does not exist and exactly one SKU differs from it only in case, the
/// shop uses that one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, utoipa::ToSchema)]
#[schema(value_type = String, min_length = 1, max_length = 64, example = "TEA-1")]
pub struct Sku(String);

impl Sku {
    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Returns whether a character shows as what it is. Control characters, line ends, and marks that turn or
/// hide their neighbours do not. Nor do accents that follow their letter, as macOS writes them: such a SKU
/// would look like another one. Apply calls this too, so it must not depend on Unicode's tables.
fn is_printable(c: char) -> bool {
    !matches!(
        c,
        '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{ad}' | '\u{300}'..='\u{36f}' | '\u{200b}'..='\u{200f}'
            | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffd}'
    )
}

fn is_space(c: char) -> bool {
    matches!(c, ' ' | '\u{a0}' | '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}')
}

/// The error for a text that is not a SKU.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "expected a SKU like TEA-1: 1 to 64 printable characters, with precomposed accents and no leading or trailing space"
)]
pub struct ParseSkuError;

/// Reads a SKU as people type it. Invisible characters are removed if the text is no SKU with them.
impl FromStr for Sku {
    type Err = ParseSkuError;

    fn from_str(text: &str) -> Result<Self, ParseSkuError> {
        Self::exactly(text).or_else(|_| Self::exactly(&input::visible(text)))
    }
}

impl Sku {
    /// Returns the lowest key that begins with a text, which need not be a SKU itself.
    pub(crate) fn least_with(beginning: &str) -> Self {
        Self(beginning.to_owned())
    }

    /// Returns what stands for the SKU in a line that is no product.
    pub(crate) fn of_custom_line() -> Self {
        Self("-".to_owned())
    }

    /// Reads a SKU exactly as it was stored. Apply uses this.
    fn exactly(text: &str) -> Result<Self, ParseSkuError> {
        is_sku(text).then(|| Self(text.to_owned())).ok_or(ParseSkuError)
    }
}

fn is_sku(text: &str) -> bool {
    // Each order is decoded several times, and most SKUs are plain.
    if text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return (1..=MAX_SKU_LEN).contains(&text.len());
    }
    let ends = text.starts_with(is_space) || text.ends_with(is_space);
    !ends && text.chars().count() <= MAX_SKU_LEN && text.chars().all(is_printable)
}

impl fmt::Display for Sku {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for Sku {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Sku {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let is_typed = deserializer.is_human_readable();
        let text = String::deserialize(deserializer)?;
        if is_typed {
            text.parse::<Self>().map_err(|error| D::Error::custom(input::refused(&text, error.to_string())))
        } else if is_sku(&text) {
            Ok(Self(text))
        } else {
            Err(D::Error::custom(ParseSkuError))
        }
    }
}

impl storage::Key for Sku {
    fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode(out)
    }

    fn decode(input: &mut &[u8]) -> Result<Self, storage::Fault> {
        <String as storage::Key>::decode(input).map(Self)
    }
}

/// How to handle orders that exceed the stock of a SKU.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Backorder {
    /// The shop rejects the order with `out_of_stock`.
    #[default]
    Refuse,
    /// The shop accepts the order; the available units may become negative.
    Allow,
}

table!(
    /// The record of each SKU. A SKU is unique in the shop.
    Skus: Sku => SkuRecord,
    audit: None, secrets: None, files: Public, personal: None;
);

/// A SKU with the data that an order line needs. Every write of its product updates this copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkuRecord {
    pub product: ProductId,
    pub variant: VariantId,
    /// The product's title.
    pub title: String,
    /// The variant's option values, like `100 g / green`; empty if it has none.
    pub options: String,
    /// Whether its product is published.
    pub sellable: bool,
    /// At most one per currency.
    pub prices: Vec<Money>,
    pub backorder: Backorder,
    pub details: VariantDetails,
    pub is_gift_card: bool,
    pub terms: SaleTerms,
}

extended!(SkuRecord: product variant title options sellable prices [backorder: details]; is_gift_card since 9, terms since 10);

storage::versioned!(SkuRecord, 1);

/// What a product's details say about ordering it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaleTerms {
    pub max_per_customer: Option<u32>,
    pub available_from: Option<Timestamp>,
    pub ships_from: Option<Date>,
    /// The definitions are too large to copy for each variant.
    pub has_line_fields: bool,
    /// What the fields of one line add to its unit price. Only the copy by which that line is priced has it.
    #[serde(skip)]
    pub surcharge: i64,
}

impl SkuRecord {
    /// Returns the unit price in a currency, if there is one.
    pub fn price_in(&self, currency: Currency) -> Option<Money> {
        self.prices.iter().copied().find(|price| price.currency == currency)
    }
}

#[cfg(test)]
mod tests {
    use super::Sku;

    #[test]
    fn what_a_sku_may_be() {
        for text in [
            "TEA-1",
            "a",
            "A b/c#~",
            "a,b",
            "tee\u{fc}",
            "\u{7dd1}\u{8336}",
            &"x".repeat(64),
            &"\u{fc}".repeat(64),
        ] {
            assert_eq!(text.parse::<Sku>().map(|sku| sku.to_string()).as_deref(), Ok(text));
        }
        for text in ["", " a", "a ", "a\u{a0}", "a\tb", "a\u{7f}", "a\u{202e}b", "u\u{308}", &"x".repeat(65)]
        {
            assert!(Sku::exactly(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn what_nobody_sees_is_not_typed() {
        let check = |typed: &str, expect: Option<&str>| {
            assert_eq!(typed.parse::<Sku>().ok().as_ref().map(Sku::as_str), expect, "{typed:?}");
        };
        check(" TEA-1 \n", Some("TEA-1"));
        check("\u{feff}TEA\u{200b}-1", Some("TEA-1"));
        // An exact match wins, whatever the text looks like.
        check("TEA\u{a0} 1", Some("TEA\u{a0} 1"));
        for typed in [" ", "a\tb", "u\u{308}"] {
            check(typed, None);
        }
    }
}
