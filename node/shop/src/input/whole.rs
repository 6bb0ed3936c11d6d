//! Reads whole numbers, such as quantities. Spreadsheets write `2.0`, and forms send every value as a string.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, Visitor};

/// Reads a whole number in any of its forms: `deserialize_with` for the fields of requests.
pub fn whole<'de, T: TryFrom<i64>, D: Deserializer<'de>>(source: D) -> Result<T, D::Error> {
    Whole::deserialize(source).map(|Whole(number)| number)
}

/// As [`whole`], for a field that may be missing or null.
pub fn optional_whole<'de, T: TryFrom<i64>, D: Deserializer<'de>>(source: D) -> Result<Option<T>, D::Error> {
    Ok(Option::<Whole<T>>::deserialize(source)?.map(|Whole(number)| number))
}

/// The error for a value that is not a whole number. Its type is wrong; a number out of range is a wrong
/// value.
pub const NOT_WHOLE: &str = "this is not a whole number";

struct Whole<T>(T);

impl<'de, T: TryFrom<i64>> Deserialize<'de> for Whole<T> {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        let number = source.deserialize_any(Number)?;
        T::try_from(number).map(Self).map_err(|_| out_of_range(number))
    }
}

struct Number;

impl Visitor<'_> for Number {
    type Value = i64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a whole number, like 2")
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<i64, E> {
        Ok(number)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<i64, E> {
        i64::try_from(number).map_err(|_| out_of_range(number))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<i64, E> {
        // Beyond that, some whole numbers have no float of their own.
        let is_exact = number.fract() == 0.0 && number.abs() < 9_007_199_254_740_992.0;
        if is_exact { Ok(number as i64) } else { Err(refused(&number.to_string())) }
    }

    fn visit_str<E: Error>(self, typed: &str) -> Result<i64, E> {
        let code = super::code(typed);
        let (number, decimals) = code.split_once(['.', ',']).unwrap_or((&code, "0"));
        // Three zeros after the sign may be thousands or decimals.
        let is_whole =
            !decimals.is_empty() && decimals.len() != 3 && decimals.bytes().all(|digit| digit == b'0');
        number.parse().ok().filter(|_| is_whole).ok_or_else(|| refused(typed))
    }
}

fn refused<E: Error>(typed: &str) -> E {
    E::custom(super::refused(typed, format!("{NOT_WHOLE}, like 2")))
}

fn out_of_range<E: Error>(number: impl fmt::Display) -> E {
    E::custom(super::refused(&number.to_string(), "this number is out of range"))
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;
    use serde_json::{Value, json};

    #[derive(Deserialize)]
    struct Body {
        #[serde(deserialize_with = "super::whole")]
        quantity: u32,
        #[serde(default, deserialize_with = "super::optional_whole")]
        safety: Option<i64>,
    }

    #[test]
    fn a_number_is_whole_however_it_is_written() {
        let check = |typed: Value, expect: Option<u32>| {
            let read = serde_json::from_value::<Body>(json!({"quantity": typed}));
            assert_eq!(read.ok().map(|body| body.quantity), expect, "{typed}");
        };
        for typed in [json!(2), json!(2.0), json!("2"), json!(" 2.0 "), json!("2,00"), json!("２")] {
            check(typed, Some(2));
        }
        for typed in
            [json!(2.5), json!(-1), json!(1e300), json!(u64::MAX), json!(true), json!(null), json!([2])]
        {
            check(typed, None);
        }
        for typed in ["", "2.5", "2.000", "2.", "two", "1e3", "0x2", "2 0", "-1"] {
            check(json!(typed), None);
        }
        let body: Body = serde_json::from_value(json!({"quantity": 1, "safety": "-3.0"})).unwrap();
        assert_eq!(body.safety, Some(-3));
        let body: Body = serde_json::from_value(json!({"quantity": 1, "safety": null})).unwrap();
        assert_eq!(body.safety, None);
    }
}
