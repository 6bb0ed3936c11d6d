//! Weights as people type them: `12 oz`, `1.5 lb`, `0,5 kg`, `1 lb 4 oz`.

use shop::settings::WeightUnit;
use shop::{Detail, detail};

use super::amount::{Decimal, parts};

/// The international avoirdupois pound, as NIST Handbook 44, Appendix C defines it.
const POUND_GRAMS: f64 = 453.592_37;

fn unit(name: &str) -> Option<WeightUnit> {
    Some(match name.to_ascii_lowercase().trim_end_matches('s') {
        "g" | "gram" | "gramm" | "gramme" => WeightUnit::G,
        "kg" | "kilo" | "kilogram" | "kilogramm" | "kilogramme" => WeightUnit::Kg,
        "oz" | "ounce" => WeightUnit::Oz,
        "lb" | "pound" => WeightUnit::Lb,
        _ => return None,
    })
}

fn factor(unit: WeightUnit) -> f64 {
    match unit {
        WeightUnit::G => 1.0,
        WeightUnit::Kg => 1_000.0,
        WeightUnit::Oz => POUND_GRAMS / 16.0,
        WeightUnit::Lb => POUND_GRAMS,
    }
}

/// Returns the grams in a unit of weight.
pub(super) fn grams_per(name: &str) -> Option<f64> {
    unit(name).map(factor)
}

/// Reads a weight, and rounds it to whole grams. A number without a unit is in `default`. `sign` is the decimal sign that
/// the reader's language has.
pub fn grams(typed: &str, default: WeightUnit, sign: Decimal) -> Result<u32, Detail> {
    let wrong = || Detail::from(detail!("expected a weight such as 500 g, 0.5 kg, 12 oz or 1.5 lb"));
    let (number, name, rest) = split(typed);
    let first = if name.is_empty() { default } else { unit(name).ok_or_else(wrong)? };
    let mut terms = vec![(number, first)];
    if !rest.is_empty() {
        let (number, name, rest) = split(rest);
        if (first, unit(name), rest) != (WeightUnit::Lb, Some(WeightUnit::Oz), "") {
            return Err(wrong());
        }
        terms.push((number, WeightUnit::Oz));
    }
    let mut sum = 0.0;
    for (number, unit) in terms {
        let number = if number.starts_with(['.', ',']) { format!("0{number}") } else { number.to_owned() };
        let read = |sign| {
            let (whole, part) = parts(&number, 0, Some(sign)).ok()?;
            format!("{whole}.{part}").parse::<f64>().ok()
        };
        let other = if sign == Decimal::Point { Decimal::Comma } else { Decimal::Point };
        let (value, otherwise) = read(sign).zip(read(other)).ok_or_else(wrong)?;
        // `1,250 kg` is rarely more than a tonne, and `1.250 g` rarely a gram. Such a number is probably in another language.
        if if unit == WeightUnit::G { value < otherwise } else { value > otherwise } {
            return Err(detail!(
                "the separator could mean thousands or decimals: write it like 1250 g or 1.25 kg"
            )
            .into());
        }
        if name.is_empty() && unit == WeightUnit::G && value.fract() > 0.0 {
            return Err(detail!("this could mean grams or kilograms: add the unit, like 1.5 kg").into());
        }
        sum += value * factor(unit);
    }
    if sum.round() > f64::from(u32::MAX) { Err(wrong()) } else { Ok(sum.round() as u32) }
}

/// Returns the first number, its unit, and the rest.
fn split(text: &str) -> (&str, &str, &str) {
    let (number, rest) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let (name, rest) = rest.split_at(rest.find(|c: char| !c.is_alphabetic()).unwrap_or(rest.len()));
    (number.trim(), name, rest.trim_prefix('.').trim())
}

/// Writes a weight without its unit, with the fewest decimals that give the same grams.
pub fn weight_text(grams: u32, unit: WeightUnit, sign: Decimal) -> String {
    let exact = f64::from(grams) / factor(unit);
    let is_same = |text: &String| {
        text.parse::<f64>().is_ok_and(|value| (value * factor(unit)).round() == f64::from(grams))
    };
    let text = (0..3)
        .map(|decimals| format!("{exact:.decimals$}"))
        .find(is_same)
        .unwrap_or_else(|| format!("{exact:.3}"));
    if sign == Decimal::Comma { text.replace('.', ",") } else { text }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::proptest;
    use shop::settings::WeightUnit::{G, Kg, Lb, Oz};

    use super::Decimal::{Comma, Point};
    use super::{grams, weight_text};

    #[test]
    fn a_weight_is_read_in_any_unit_and_language() {
        for (typed, expected) in [
            ("12 oz", 340),
            ("1.5 lb", 680),
            ("0,5 kg", 500),
            ("0,250KG", 250),
            (".5 lbs.", 227),
            ("1 lb 4 oz", 567),
            ("1\u{202f}250 grammes", 1_250),
            ("2", 907),
        ] {
            assert_eq!(
                [Point, Comma].map(|sign| grams(typed, Lb, sign).ok()),
                [Some(expected); 2],
                "{typed}"
            );
        }
        for typed in [
            "",
            "kg",
            "-1 kg",
            "2 t",
            "12 fl oz",
            "1 kg 4 oz",
            "1 lb 4",
            "1/2 lb",
            "1e3",
            "9999999 kg",
            "2 s",
        ] {
            assert!(grams(typed, G, Point).is_err(), "{typed}");
        }
    }

    #[test]
    fn a_separator_that_may_be_of_another_language_is_not_guessed() {
        let read = |typed| [Point, Comma].map(|sign| grams(typed, G, sign).ok());
        assert_eq!(read("1,250 kg"), [None, Some(1_250)]);
        assert_eq!(read("1.250 kg"), [Some(1_250), None]);
        assert_eq!(read("1.250"), [None, Some(1_250)]);
    }

    #[test]
    fn a_weight_is_shown_as_it_was_typed() {
        assert_eq!([weight_text(340, Oz, Point), weight_text(340, Lb, Point)], ["12", "0.75"]);
        assert_eq!(weight_text(500, Kg, Comma), "0,5");
    }

    proptest! {
        #[test]
        fn what_is_shown_reads_back(weight in 0u32..5_000_000) {
            for (unit, sign) in [(G, Comma), (Kg, Point), (Kg, Comma), (Oz, Point), (Lb, Point), (Lb, Comma)] {
                assert_eq!(grams(&weight_text(weight, unit, sign), unit, sign).ok(), Some(weight));
            }
        }
    }
}
