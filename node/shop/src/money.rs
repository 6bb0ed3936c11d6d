//! Money in integer minor units (ISO 4217). No floats; every operation is checked.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::input;

/// The largest amount of a single price, line or order: 10^13 minor units (100 billion euros). Sums of 1,000
/// such amounts stay far inside an `i64`.
pub const MAX_AMOUNT_MINOR: i64 = 10_000_000_000_000;

/// A currency in use (ISO 4217, list one), by its alphabetic code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, utoipa::ToSchema)]
#[schema(value_type = String, pattern = "^[A-Z]{3}$", example = "EUR")]
pub struct Currency([u8; 3]);

/// Currencies whose minor unit is not a hundredth, with their exponents.
const UNUSUAL_EXPONENTS: &[(&str, u32)] = &[
    ("BHD", 3),
    ("BIF", 0),
    ("CLP", 0),
    ("DJF", 0),
    ("GNF", 0),
    ("IQD", 3),
    ("ISK", 0),
    ("JOD", 3),
    ("JPY", 0),
    ("KMF", 0),
    ("KRW", 0),
    ("KWD", 3),
    ("LYD", 3),
    ("OMR", 3),
    ("PYG", 0),
    ("RWF", 0),
    ("TND", 3),
    ("UGX", 0),
    ("UYI", 0),
    ("VND", 0),
    ("VUV", 0),
    ("XAF", 0),
    ("XOF", 0),
    ("XPF", 0),
];

const HUNDREDTHS: &str = "AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF \
CHF CNY COP CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HTG HUF IDR ILS \
INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD \
NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP \
SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD UYU UZS VES WST XCD XCG YER ZAR ZMW ZWG";

impl Currency {
    pub const EUR: Self = Self(*b"EUR");

    pub fn as_str(&self) -> &str {
        // Only ASCII letters are ever stored: see `from_str`.
        std::str::from_utf8(&self.0).unwrap_or("XXX")
    }

    /// Decimal places of the minor unit: 2 for EUR, 0 for JPY, 3 for KWD.
    pub fn exponent(&self) -> u32 {
        UNUSUAL_EXPONENTS.iter().find(|(code, _)| *code == self.as_str()).map_or(2, |(_, exponent)| *exponent)
    }
}

/// Signs and names that people write for a currency, each with its code. A sign that several currencies share
/// is not here.
const ALIASES: [(&str, &str); 6] =
    [("\u{20ac}", "EUR"), ("EURO", "EUR"), ("RMB", "CNY"), ("CNH", "CNY"), ("NTD", "TWD"), ("STG", "GBP")];

/// The error for a text that is not a currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected the ISO 4217 code of a currency in use, like EUR")]
pub struct ParseCurrencyError;

/// Reads a code as people type it, `eur` too.
impl FromStr for Currency {
    type Err = ParseCurrencyError;
    fn from_str(text: &str) -> Result<Self, ParseCurrencyError> {
        let typed = input::code(text).to_ascii_uppercase();
        let alias = ALIASES.iter().find(|(alias, _)| *alias == typed);
        let code = alias.map_or(typed.as_str(), |(_, meant)| meant);
        let bytes: [u8; 3] = code.as_bytes().try_into().map_err(|_| ParseCurrencyError)?;
        let known = HUNDREDTHS.as_bytes().chunks(4).any(|known| known.starts_with(&bytes))
            || UNUSUAL_EXPONENTS.iter().any(|(known, _)| *known == code);
        if known { Ok(Self(bytes)) } else { Err(ParseCurrencyError) }
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for Currency {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.serialize_str(self.as_str())
        } else {
            self.0.serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for Currency {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            let text = String::deserialize(deserializer)?;
            text.parse::<Self>()
                .map_err(|error| serde::de::Error::custom(input::refused(&text, error.to_string())))
        } else {
            let bytes = <[u8; 3]>::deserialize(deserializer)?;
            // A withdrawn currency stays readable; only new input must be in use.
            if bytes.iter().all(u8::is_ascii_uppercase) {
                Ok(Self(bytes))
            } else {
                Err(serde::de::Error::custom(ParseCurrencyError))
            }
        }
    }
}

/// An amount in minor units of one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Money {
    /// The amount in minor units: 2499 means 24.99 EUR, or 2499 JPY.
    #[schema(minimum = 0, maximum = 10000000000000i64, example = 2499)]
    pub amount: i64,
    pub currency: Currency,
}

impl Money {
    pub const fn new(amount: i64, currency: Currency) -> Self {
        Self { amount, currency }
    }
}

impl fmt::Display for Money {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let exponent = self.currency.exponent() as usize;
        let sign = if self.amount < 0 { "-" } else { "" };
        if exponent == 0 {
            return write!(f, "{sign}{} {}", self.amount.unsigned_abs(), self.currency);
        }
        let unit = 10u64.pow(exponent as u32);
        let whole = self.amount.unsigned_abs() / unit;
        let part = self.amount.unsigned_abs() % unit;
        write!(f, "{sign}{whole}.{part:0exponent$} {}", self.currency)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn money_is_written_with_its_currency_s_decimals() {
        let check = |amount, code: &str, text: &str| {
            let currency = code.parse().expect("a currency");
            assert_eq!(Money::new(amount, currency).to_string(), text);
        };
        check(2499, "EUR", "24.99 EUR");
        check(-5, "EUR", "-0.05 EUR");
        check(2499, "JPY", "2499 JPY");
        check(2499, "KWD", "2.499 KWD");
    }

    #[test]
    fn only_currencies_in_use_are_read() {
        for text in ["XXX", "", "E R", "AED AFN", "$", "EU"] {
            assert!(text.parse::<Currency>().is_err(), "{text}");
        }
        for text in ["EUR", "eur", " Eur\u{a0}", "ＥＵＲ", "euro", "€"] {
            assert_eq!(text.parse(), Ok(Currency::EUR), "{text}");
        }
        assert!(ALIASES.iter().all(|(_, code)| code.parse::<Currency>().is_ok()));
    }
}
