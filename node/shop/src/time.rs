//! Points in log time: milliseconds since the Unix epoch. A timestamp is always a command's stamp, never the
//! reading of a clock.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A point in time, formatted as RFC 3339 with milliseconds, in UTC. Stored as milliseconds since
/// 1970-01-01T00:00:00Z.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, utoipa::ToSchema)]
#[schema(value_type = String, format = DateTime)]
pub struct Timestamp(u64);

/// The last representable instant: 9999-12-31T23:59:59.999Z.
const MAX_MILLIS: u64 = 253_402_300_799_999;

impl Timestamp {
    pub const fn from_millis(millis: u64) -> Self {
        Self(if millis > MAX_MILLIS { MAX_MILLIS } else { millis })
    }
    pub const fn millis(self) -> u64 {
        self.0
    }
    pub const fn plus_millis(self, millis: u64) -> Self {
        Self::from_millis(self.0.saturating_add(millis))
    }
    pub const fn minus_millis(self, millis: u64) -> Self {
        Self(self.0.saturating_sub(millis))
    }
    /// Returns the milliseconds from `earlier` to this time; 0 if `earlier` is later.
    pub const fn since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// `YYYY-MM-DDTHH:MM:SS.mmmZ`.
const TEXT_LEN: usize = 24;

impl Timestamp {
    fn write(self, text: &mut [u8; TEXT_LEN]) -> &str {
        let days = (self.0 / 86_400_000) as i64;
        let of_day = self.0 % 86_400_000;
        let (year, month, day) = civil_from_days(days);
        text.copy_from_slice(b"0000-00-00T00:00:00.000Z");
        let mut digits = |from: usize, to: usize, mut value: u64| {
            for digit in text[from..to].iter_mut().rev() {
                *digit = b'0' + (value % 10) as u8;
                value /= 10;
            }
        };
        digits(0, 4, year as u64);
        digits(5, 7, month as u64);
        digits(8, 10, day as u64);
        digits(11, 13, of_day / 3_600_000);
        digits(14, 16, of_day / 60_000 % 60);
        digits(17, 19, of_day / 1_000 % 60);
        digits(20, 23, of_day % 1_000);
        // Digits and marks are ASCII.
        std::str::from_utf8(text).unwrap_or_default()
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.write(&mut [0; TEXT_LEN]))
    }
}

impl fmt::Debug for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The error for a text that is not a timestamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected an RFC 3339 time, such as 2026-01-31T12:00:00Z or 2026-01-31T13:00:00+01:00")]
pub struct ParseTimestampError;

impl FromStr for Timestamp {
    type Err = ParseTimestampError;

    /// Accepts every `date-time` of RFC 3339, section 5.6. Fractions of a millisecond are cut, a leap second is the
    /// second before it, and a time before 1970 is the earliest timestamp.
    fn from_str(text: &str) -> Result<Self, ParseTimestampError> {
        parse(text.as_bytes()).ok_or(ParseTimestampError)
    }
}

fn parse(text: &[u8]) -> Option<Timestamp> {
    let number = |from: usize, to: usize| -> Option<i64> {
        text.get(from..to)?
            .iter()
            .try_fold(0, |sum, byte| byte.is_ascii_digit().then(|| sum * 10 + i64::from(byte - b'0')))
    };
    let is = |at: usize, wanted: u8| text.get(at).is_some_and(|byte| *byte == wanted);
    let has_separator = matches!(text.get(10), Some(b'T' | b't' | b' '));
    if !(is(4, b'-') && is(7, b'-') && has_separator && is(13, b':') && is(16, b':')) {
        return None;
    }
    let date = (number(0, 4)?, number(5, 7)?, number(8, 10)?);
    let hour = number(11, 13)?;
    let minute = number(14, 16)?;
    let second = number(17, 19)?;
    let mut millis = 0;
    let mut zone = 19;
    if is(19, b'.') {
        let digits = text.get(20..)?.iter().take_while(|byte| byte.is_ascii_digit()).count();
        let used = digits.min(3);
        millis = number(20, 20 + used).filter(|_| digits > 0)? * 10_i64.pow(3 - used as u32);
        zone = 20 + digits;
    }
    let offset_minutes = match text.get(zone..)? {
        [b'Z' | b'z'] => 0,
        // A `+` that was not escaped in a query arrives as a space.
        [sign @ (b'+' | b' ' | b'-'), _, _, b':', _, _] => {
            let hours = number(zone + 1, zone + 3).filter(|hours| *hours < 24)?;
            let minutes = number(zone + 4, zone + 6).filter(|minutes| *minutes < 60)?;
            (hours * 60 + minutes) * if *sign == b'-' { -1 } else { 1 }
        }
        _ => return None,
    };
    let days = days_from_civil(date.0, date.1, date.2);
    if hour > 23 || minute > 59 || second > 60 || civil_from_days(days) != date {
        return None;
    }
    let seconds = days * 86_400 + hour * 3_600 + (minute - offset_minutes) * 60 + second.min(59);
    Some(Timestamp::from_millis(u64::try_from(seconds * 1_000 + millis).unwrap_or(0)))
}

/// Converts days since 1970-01-01 to the proleptic Gregorian calendar, by 400-year eras that begin on March
/// 1st.
pub(crate) fn civil_from_days(days: i64) -> (i64, i64, i64) {
    let shifted = days + 719_468;
    let era = shifted.div_euclid(146_097);
    let day_of_era = shifted.rem_euclid(146_097);
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let month_from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
    let month = if month_from_march < 10 { month_from_march + 3 } else { month_from_march - 9 };
    (year_of_era + era * 400 + i64::from(month <= 2), month, day)
}

pub(crate) fn days_from_civil(year: i64, month: i64, day: i64) -> i64 {
    let year = if month <= 2 { year - 1 } else { year };
    let era = year.div_euclid(400);
    let year_of_era = year.rem_euclid(400);
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    let day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    era * 146_097 + day_of_era - 719_468
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.serialize_str(self.write(&mut [0; TEXT_LEN]))
        } else {
            self.0.serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
        } else {
            u64::deserialize(deserializer).map(Self::from_millis)
        }
    }
}

impl storage::Key for Timestamp {
    fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode(out)
    }
    fn decode(input: &mut &[u8]) -> Result<Self, storage::Fault> {
        <u64 as storage::Key>::decode(input).map(Self::from_millis)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_form_is_rfc_3339() {
        let check = |text: &str, millis: u64| {
            assert_eq!(text.parse::<Timestamp>().map(Timestamp::millis), Ok(millis), "{text}");
            assert_eq!(
                Timestamp::from_millis(millis).to_string().parse::<Timestamp>().map(|t| t.millis()),
                Ok(millis)
            );
        };
        check("1970-01-01T00:00:00Z", 0);
        check("2000-02-29T12:34:56.789Z", 951_827_696_789);
        check("2026-11-22T15:00:00.5Z", 1_795_359_600_500);
        check("9999-12-31T23:59:59.999Z", MAX_MILLIS);
        assert_eq!(Timestamp::from_millis(951_827_696_009).to_string(), "2000-02-29T12:34:56.009Z");
    }

    #[test]
    fn every_rfc_3339_time_is_read() {
        let check = |text: &str, utc: &str| {
            assert_eq!(text.parse::<Timestamp>().map(|time| time.to_string()).as_deref(), Ok(utc), "{text}");
        };
        check("2027-01-31T09:00:00+01:00", "2027-01-31T08:00:00.000Z");
        check("2027-01-31T09:00:00 01:00", "2027-01-31T08:00:00.000Z");
        check("2026-12-31 20:30:00.25-03:30", "2027-01-01T00:00:00.250Z");
        check("2027-01-31t09:00:00.123456789012-00:00", "2027-01-31T09:00:00.123Z");
        check("1990-12-31T15:59:60-08:00", "1990-12-31T23:59:59.000Z");
        check("0001-01-01T00:00:00Z", "1970-01-01T00:00:00.000Z");
    }

    #[test]
    fn what_is_no_time_is_refused() {
        for text in [
            "",
            "2026-02-30T00:00:00Z",
            "2026-01-01T24:00:00Z",
            "2026-01-01T00:00:00",
            "2026-01-01T00:00:00+24:00",
            "2026-01-01T00:00:00+01:60",
            "2026-01-01T00:00:00+01:00Z",
            "2026-01-01T00:00:00.Z",
        ] {
            assert!(text.parse::<Timestamp>().is_err(), "{text}");
        }
    }
}
