//! Days in the shop's time zone. A node looks up the zone's offsets and commits them, so apply needs no time zone database.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use storage::{Fault, Read, ReadBytes};

use crate::table;
use crate::time::{Timestamp, civil_from_days, days_from_civil};

const DAY_MILLIS: i64 = 86_400_000;
/// Two changes a year, for 500 years.
const MAX_KEPT_OFFSETS: usize = 1_000;

table!(
    /// One record. Without it, days are those of UTC.
    UtcOffsetsTable: () => UtcOffsets,
    audit: None, secrets: None, files: None, personal: None;
);

/// A day. It is displayed as `YYYY-MM-DD`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Date {
    pub year: u16,
    pub month: u8,
    pub day: u8,
}

#[cfg(feature = "schemas")]
impl utoipa::PartialSchema for Date {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        use utoipa::openapi::{KnownFormat, ObjectBuilder, SchemaFormat, Type};

        let format = SchemaFormat::KnownFormat(KnownFormat::Date);
        ObjectBuilder::new().schema_type(Type::String).format(Some(format)).examples(["2027-01-31"]).into()
    }
}

#[cfg(feature = "schemas")]
impl utoipa::ToSchema for Date {}

impl Date {
    fn of_days(days: i64) -> Self {
        let (year, month, day) = civil_from_days(days);
        Self { year: year as u16, month: month as u8, day: day as u8 }
    }

    /// Returns a time at which this day is over in every time zone.
    pub fn over_at(self) -> Timestamp {
        let days = days_from_civil(self.year.into(), self.month.into(), self.day.into());
        Timestamp::from_millis(u64::try_from(days * DAY_MILLIS + DAY_MILLIS * 3 / 2).unwrap_or_default())
    }
}

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.year, self.month, self.day)
    }
}

/// The error for a text that is not a date.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected a date like 2027-01-31")]
pub struct ParseDateError;

impl FromStr for Date {
    type Err = ParseDateError;

    fn from_str(text: &str) -> Result<Self, ParseDateError> {
        let midnight = format!("{text}T00:00:00Z").parse().map_err(|_| ParseDateError)?;
        let date = UtcOffsets::default().date(midnight);
        // Timestamps begin in 1970.
        if date.to_string() == text { Ok(date) } else { Err(ParseDateError) }
    }
}

impl Serialize for Date {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match serializer.is_human_readable() {
            true => serializer.collect_str(self),
            false => (self.year, self.month, self.day).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Date {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            return String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom);
        }
        Deserialize::deserialize(deserializer).map(|(year, month, day)| Self { year, month, day })
    }
}

/// The shop's offsets from UTC in seconds, each with the time from which it applies. Sorted by time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UtcOffsets(pub Vec<(Timestamp, i32)>);

storage::versioned!(UtcOffsets, 1);

impl UtcOffsets {
    pub fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        Ok(read.get::<UtcOffsetsTable>(&())?.unwrap_or_default())
    }

    /// Returns the first moment of a day. Where the clocks skip midnight, that is the time of their change.
    pub fn start_of(&self, date: Date) -> Timestamp {
        let midnight = days_from_civil(date.year.into(), date.month.into(), date.day.into()) * DAY_MILLIS;
        let at = |seconds: i32| Timestamp::from_millis((midnight - i64::from(seconds) * 1_000).max(0) as u64);
        let candidates = self.0.iter().map(|(from, seconds)| at(*seconds).max(*from));
        candidates.filter(|time| self.date(*time) >= date).min().unwrap_or(at(0))
    }

    /// Returns the day of a time. The first offset also applies before its start.
    pub fn date(&self, at: Timestamp) -> Date {
        Date::of_days((at.millis() as i64 + i64::from(self.seconds_at(at)) * 1_000).div_euclid(DAY_MILLIS))
    }

    /// Returns these offsets until `now`, and the `later` ones from then on. Documents have named the days of the past.
    pub fn continued(&self, now: Timestamp, later: Self) -> Self {
        if self.0.is_empty() {
            return later;
        }
        let mut all = Vec::from_iter(self.0.iter().copied().filter(|(from, _)| *from <= now));
        if later.seconds_at(now) != self.seconds_at(now) {
            all.push((now, later.seconds_at(now)));
        }
        all.extend(later.0.into_iter().filter(|(from, _)| *from > now));
        Self(all.split_off(all.len().saturating_sub(MAX_KEPT_OFFSETS)))
    }

    fn seconds_at(&self, at: Timestamp) -> i32 {
        let begun = self.0.partition_point(|(from, _)| *from <= at);
        self.0.get(begun.saturating_sub(1)).map_or(0, |(_, seconds)| *seconds)
    }
}
