//! Rates, rounding and shares, in integers.

use std::cmp::Reverse;
use std::fmt;
use std::str::FromStr;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Detail, detail, input};

/// 100 % in millionths.
pub(crate) const WHOLE: i64 = 1_000_000;

/// A percentage from 0 to 100 with up to four decimal places. It is a string in JSON, so that clients do not
/// round it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, utoipa::ToSchema)]
#[schema(value_type = String, example = "8.875")]
pub struct Percent(u32);

impl Percent {
    pub const ALL: Self = Self(WHOLE as u32);

    pub fn millionths(self) -> i64 {
        self.0.into()
    }

    /// Returns how much a part is of a whole, to two decimal places.
    pub(crate) fn between(part: i64, whole: i64) -> Self {
        Self(half_up(WHOLE / 100, part.min(whole), whole) as u32 * 100)
    }

    /// Returns this part of an amount, rounded half up.
    pub fn of(self, amount: i64) -> i64 {
        half_up(amount, self.millionths(), WHOLE)
    }
}

/// Returns quotient and remainder of `amount × part / whole`. No number is negative, and `part ≤ whole`.
fn divide(amount: i64, part: i64, whole: i64) -> (i64, i64) {
    let whole = whole.max(1);
    // A division of 128 bits takes several times as long, and few amounts need it.
    if let Some(product) = amount.checked_mul(part) {
        return (product / whole, product % whole);
    }
    let product = i128::from(amount) * i128::from(part);
    let whole = i128::from(whole);
    ((product / whole) as i64, (product % whole) as i64)
}

/// Returns `amount × part / whole`, rounded half up.
pub fn half_up(amount: i64, part: i64, whole: i64) -> i64 {
    let (quotient, remainder) = divide(amount, part, whole);
    quotient + i64::from(remainder > 0 && remainder >= whole - remainder)
}

/// Divides an amount by weights, so that the shares add up to it. Each share is rounded down. What remains goes to the
/// largest remainders, and among equal ones to the earlier. Weights that are all 0 get nothing.
pub fn spread(amount: i64, weights: &[i64]) -> Vec<i64> {
    let whole: i64 = weights.iter().sum();
    let mut shares = Vec::with_capacity(weights.len());
    let mut remainders = Vec::with_capacity(weights.len());
    for (at, weight) in weights.iter().enumerate() {
        let (share, remainder) = divide(amount, *weight, whole);
        shares.push(share);
        if remainder > 0 {
            remainders.push((Reverse(remainder), at));
        }
    }
    let missing = usize::try_from(amount - shares.iter().sum::<i64>()).unwrap_or(0);
    if missing < remainders.len() {
        remainders.select_nth_unstable(missing);
    }
    for (_, at) in remainders.into_iter().take(missing) {
        shares[at] += 1;
    }
    shares
}

/// Reads a rate as people type it: `19`, `8.875`, `5,5 %`.
impl FromStr for Percent {
    type Err = Detail;

    fn from_str(text: &str) -> Result<Self, Detail> {
        let folded = input::code(text);
        let number = folded.trim_end_matches('%').trim_end();
        let (whole, part) = number.split_once(['.', ',']).unwrap_or((number, ""));
        let part = part.trim_end_matches('0');
        let digits = format!("{whole}{part:0<4}");
        let is_number =
            !whole.is_empty() && part.len() <= 4 && digits.bytes().all(|byte| byte.is_ascii_digit());
        let millionths = digits.parse().ok().filter(|rate| is_number && *rate <= Self::ALL.0);
        millionths.map(Self).ok_or_else(|| {
            input::refused(text, detail!("expected 0 to 100 per cent with up to 4 decimals, like 8.875"))
        })
    }
}

impl fmt::Display for Percent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0 / 10_000, self.0 % 10_000) {
            (whole, 0) => write!(f, "{whole}"),
            (whole, part) => f.write_str(format!("{whole}.{part:04}").trim_end_matches('0')),
        }
    }
}

impl Serialize for Percent {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        if out.is_human_readable() { out.collect_str(self) } else { self.0.serialize(out) }
    }
}

impl<'de> Deserialize<'de> for Percent {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        if source.is_human_readable() {
            return String::deserialize(source)?.parse().map_err(D::Error::custom);
        }
        u32::deserialize(source).map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::Percent;

    #[test]
    fn rates_are_read_exactly_or_refused() {
        for (typed, shown) in
            [("１９", "19"), ("8.875", "8.875"), ("5,50 %", "5.5"), ("100.000000", "100"), ("0.05", "0.05")]
        {
            assert_eq!(typed.parse::<Percent>().unwrap().to_string(), shown);
        }
        for typed in ["", "-1", "+1", "100.1", "1.00001", "1e2", "1.2.3", "99999999999"] {
            assert!(typed.parse::<Percent>().is_err(), "{typed}");
        }
    }
}
