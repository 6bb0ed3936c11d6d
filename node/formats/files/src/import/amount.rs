//! Numbers as people and spreadsheets write them: `9.99`, `9,99`, `1.234,50`, `1 234.50`.

use serde::{Deserialize, Serialize};
use shop::inventory::MAX_UNITS;
use shop::money::{Currency, MAX_AMOUNT_MINOR};
use shop::{Detail, detail};
use utoipa::ToSchema;

/// The decimal separator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = DecimalSign)]
pub enum Decimal {
    Point,
    Comma,
}

/// The digits of a number without a sign, with as much as they tell about its parts.
enum Number {
    Whole(String),
    /// Decimals, with the whole units before them.
    Parts(Decimal, String, String),
    /// `1.234`: decimals if the sign is the decimal sign, thousands if it is not.
    Either(Decimal, String, String),
}

impl Decimal {
    fn parse(sign: char) -> Option<Self> {
        match sign {
            '.' => Some(Self::Point),
            ',' => Some(Self::Comma),
            _ => None,
        }
    }

    /// Returns the decimal sign of a number that can be read in one way only.
    pub(super) fn of(text: &str) -> Option<Self> {
        match number(text.trim_start_matches('-'))? {
            Number::Parts(sign, ..) => Some(sign),
            Number::Whole(digits) if digits.len() < text.len() => match text.chars().find_map(Self::parse)? {
                Self::Point => Some(Self::Comma),
                Self::Comma => Some(Self::Point),
            },
            Number::Whole(_) | Number::Either(..) => None,
        }
    }
}

/// Reads digits, groups of thousands and decimals; `None` for any other text.
fn number(text: &str) -> Option<Number> {
    let is_digits = |text: &&str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let groups: Vec<&str> = text.split(|c: char| !c.is_ascii_digit()).collect();
    let signs: Vec<char> = text.chars().filter(|c| !c.is_ascii_digit()).collect();
    if !groups.iter().all(is_digits) {
        return None;
    }
    // Signs that separate thousands, besides point and comma: spaces, narrow or not, and apostrophes.
    let separates =
        |sign: char| matches!(sign, '.' | ',' | ' ' | '\u{a0}' | '\u{2009}' | '\u{202f}' | '\'' | '\u{2019}');
    let are_thousands = |groups: &[&str], signs: &[char]| {
        let alike = signs.iter().all(|sign| separates(*sign) && Some(sign) == signs.first());
        alike && groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3)
    };
    let (Some(sign), [whole @ .., part]) = (signs.last(), &groups[..]) else {
        return Some(Number::Whole(text.to_owned()));
    };
    let before = &signs[..signs.len() - 1];
    let decimal = Decimal::parse(*sign).filter(|_| !before.contains(sign));
    match decimal {
        Some(decimal) if before.is_empty() => {
            let could_be_thousands = are_thousands(&groups, &signs) && !text.starts_with('0');
            let make = if could_be_thousands { Number::Either } else { Number::Parts };
            Some(make(decimal, whole.concat(), (*part).to_owned()))
        }
        Some(decimal) if are_thousands(whole, before) => {
            Some(Number::Parts(decimal, whole.concat(), (*part).to_owned()))
        }
        None if are_thousands(&groups, &signs) => Some(Number::Whole(groups.concat())),
        _ => None,
    }
}

/// The advice about a number like `1.23E+11`.
pub(super) const ROUNDED: &str =
    detail!("a spreadsheet has rounded this number: format the column as Text, and export again");

/// Returns whole units and decimals of a number that has up to `decimals` of them.
pub(super) fn parts(text: &str, decimals: usize, sign: Option<Decimal>) -> Result<(String, String), Detail> {
    if is_rounded(text) {
        return Err(ROUNDED.into());
    }
    let shown = clipped(text);
    Ok(match number(text).ok_or_else(|| detail!("{shown:?} is not a decimal number like 9.99", shown))? {
        Number::Whole(digits) => (digits, "0".to_owned()),
        Number::Parts(_, whole, part) => (whole, part),
        Number::Either(found, whole, part) => match sign {
            Some(sign) if sign == found => (whole, part),
            Some(_) => (whole + &part, "0".to_owned()),
            // Shopify writes amounts of currencies with three decimals in this way.
            None if decimals == 3 && found == Decimal::Point => (whole, part),
            None => {
                return Err(detail!(
                    "{shown:?} may be {whole}{part} or {whole} and a fraction: specify the file's decimal separator, \
                     point or comma (`decimal`)",
                    shown,
                    whole,
                    part
                ));
            }
        },
    })
}

/// Returns an amount in minor units, without floats. It may have as many decimals as its currency; zeros
/// after them are ignored. Signs and currency marks are errors. `sign` decides how `1.234` is read.
pub fn minor_units(text: &str, currency: Currency, sign: Option<Decimal>) -> Result<i64, Detail> {
    let decimals = currency.exponent() as usize;
    let (whole, part) = parts(text, decimals, sign)?;
    let (kept, behind) = part.split_at(decimals.min(part.len()));
    if behind.bytes().any(|byte| byte != b'0') {
        return Err(detail!("{currency} allows {decimals} decimal places", currency, decimals));
    }
    let minor = whole.bytes().chain(kept.bytes()).try_fold(0i64, |sum, digit| {
        let sum = sum.checked_mul(10)?.checked_add(i64::from(digit - b'0'))?;
        (sum <= MAX_AMOUNT_MINOR).then_some(sum)
    });
    let scaled =
        minor.and_then(|minor| minor.checked_mul(10i64.checked_pow((decimals - kept.len()) as u32)?));
    scaled.filter(|minor| *minor <= MAX_AMOUNT_MINOR).ok_or_else(|| detail!("the amount is too large").into())
}

/// Returns whole units on hand, negative ones too: `12`, `-3`, and the `12.0` that programs make of it.
pub fn units(text: &str, sign: Option<Decimal>) -> Result<i64, Detail> {
    let wrong = || {
        detail!(
            "{shown:?} is not a whole number of units up to {most}",
            shown = clipped(text),
            most = MAX_UNITS
        )
    };
    let digits = text.strip_prefix(['-', '\u{2212}']);
    let (whole, part) = match number(digits.unwrap_or(text)) {
        None if !is_rounded(text) => return Err(wrong()),
        _ => parts(digits.unwrap_or(text), 0, sign)?,
    };
    let units =
        whole.parse::<i64>().ok().filter(|units| *units <= MAX_UNITS && part.bytes().all(|b| b == b'0'));
    let units = units.ok_or_else(wrong)?;
    Ok(if digits.is_some() { -units } else { units })
}

/// Returns the digits before the decimal sign.
pub(super) fn whole_part(text: &str, sign: Option<Decimal>) -> Option<String> {
    parts(text, 0, sign).ok().map(|(whole, _)| whole)
}

/// Returns whether a spreadsheet has rounded a long number: `1.23E+11`.
pub(super) fn is_rounded(text: &str) -> bool {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let Some((digits, exponent)) = text.split_once("E+").or_else(|| text.split_once("e+")) else {
        return false;
    };
    let (first, rest) = digits.split_once(['.', ',']).unwrap_or((digits, "0"));
    first.len() == 1 && is_digits(first) && is_digits(rest) && is_digits(exponent)
}

/// Cuts a text so that it fits into an error.
pub(super) fn clipped(text: &str) -> String {
    text.chars().take(40).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};
    use shop::money::{MAX_AMOUNT_MINOR, Money};

    use super::{Decimal, is_rounded, minor_units, units};

    #[test]
    fn decimals_of_currencies() {
        let check = |text: &str, currency: &str, expect: Option<i64>| {
            assert_eq!(minor_units(text, currency.parse().unwrap(), None).ok(), expect, "{text} {currency}");
        };
        check("9.99", "EUR", Some(999));
        check("9.9", "EUR", Some(990));
        check("9", "EUR", Some(900));
        check("9.9900", "EUR", Some(999));
        check("0", "EUR", Some(0));
        check("100", "JPY", Some(100));
        check("100.00", "JPY", Some(100));
        check("1.234", "KWD", Some(1_234));
        check("100000000000.00", "EUR", Some(MAX_AMOUNT_MINOR));
        for bad in
            ["", ".", "9.", ".5", "-1", "+1", "1e3", "\u{20ac}9", "NaN", "9.991", "1 00", "1,00.00", "1,2,3"]
        {
            check(bad, "EUR", None);
        }
        check("100.5", "JPY", None);
        check("100000000000.01", "EUR", None);
        check("99999999999999999999999", "EUR", None);
    }

    #[test]
    fn other_countries_write_other_signs() {
        let check = |text: &str, expect: i64| {
            assert_eq!(minor_units(text, shop::money::Currency::EUR, None), Ok(expect), "{text}");
        };
        check("9,99", 999);
        check("1.234,50", 123_450);
        check("1,234.50", 123_450);
        check("1.234.567,8", 123_456_780);
        check("1 234,50", 123_450);
        check("1\u{202f}234\u{202f}567", 123_456_700);
        check("1'234.50", 123_450);
        check("1.234.567", 123_456_700);
        check("0.500", 50);
    }

    #[test]
    fn what_can_be_read_in_two_ways_is_not_guessed() {
        let read = |text: &str, sign| minor_units(text, shop::money::Currency::EUR, sign);
        for text in ["1.000", "1,000"] {
            let refused = read(text, None).unwrap_err();
            assert!(refused.contains(text) && refused.contains("`decimal`"), "{refused}");
        }
        assert_eq!(read("1.000", Some(Decimal::Point)), Ok(100));
        assert_eq!(read("1.000", Some(Decimal::Comma)), Ok(100_000));
        assert_eq!(read("1,000", Some(Decimal::Point)), Ok(100_000));
        let told = |text: &str| Decimal::of(text);
        assert_eq!([told("9.99"), told("1,234.5"), told("1,234,567")], [Some(Decimal::Point); 3]);
        assert_eq!([told("9,99"), told("1.234,5"), told("1.234.567")], [Some(Decimal::Comma); 3]);
        assert_eq!([told("1.234"), told("12"), told("1 234"), told("x"), told("")], [None; 5]);
    }

    #[test]
    fn units_are_whole() {
        let check = |text: &str, expect: Option<i64>| assert_eq!(units(text, None).ok(), expect, "{text}");
        check("12", Some(12));
        check("-3", Some(-3));
        check("12.0", Some(12));
        check("1 200", Some(1_200));
        for bad in ["x", "1.5", "1.000", "--3", "99999999999999999999", "1E+3"] {
            check(bad, None);
        }
        assert_eq!(units("1.2E+3", None), Err(super::ROUNDED.into()));
    }

    #[test]
    fn what_spreadsheets_round_is_known() {
        assert!(["1.23E+11", "4,01234E+12", "4e+12"].into_iter().all(is_rounded));
        assert!(!["E+11", "TEA-1", "12E+3", "1.23E11", "1.23E+"].into_iter().any(is_rounded));
    }

    proptest! {
        #[test]
        fn what_money_prints_is_read_back(amount in 0i64..=MAX_AMOUNT_MINOR) {
            for currency in ["EUR", "JPY", "KWD"] {
                let money = Money::new(amount, currency.parse().unwrap());
                let text = money.to_string();
                assert_eq!(minor_units(&text[..text.len() - 4], money.currency, None), Ok(amount));
            }
        }

        #[test]
        fn any_text_is_read_without_a_panic(text in any::<String>()) {
            let _ = minor_units(&text, shop::money::Currency::EUR, None);
            let _ = (Decimal::of(&text), units(&text, None), is_rounded(&text));
        }
    }
}
