//! Days in the shop's time zone. A node looks up the zone's offsets and commits them, so apply needs no time zone database.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use storage::{Fault, Read, ReadBytes};

use crate::ctx::Ctx;
use crate::table;
use crate::time::{Timestamp, civil_from_days, days_from_civil};
use crate::version::{VERSIONS, WHOLE_DAYS_SINCE};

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

    /// Returns the days since 1970-01-01.
    fn days(self) -> i64 {
        days_from_civil(self.year.into(), self.month.into(), self.day.into())
    }

    pub fn plus_days(self, days: u32) -> Self {
        Self::of_days(self.days() + i64::from(days))
    }

    /// Returns a time at which this day is over in every time zone.
    pub fn over_at(self) -> Timestamp {
        let days = self.days();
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
        self.possible_starts(date).min().unwrap_or(midnight(date, 0))
    }

    /// Returns the first moment after a day. If a change of zone brings the day back, that is its second end.
    pub fn end_of(&self, date: Date) -> Timestamp {
        let next = date.plus_days(1);
        let ends = self.possible_starts(next).filter(|time| self.date(time.minus_millis(1)) < next);
        ends.max().unwrap_or_else(|| self.start_of(next))
    }

    /// Returns the day's midnights and the changes of the offset at which the day has begun.
    fn possible_starts(&self, date: Date) -> impl Iterator<Item = Timestamp> {
        let candidates = self.0.iter().map(move |(from, seconds)| midnight(date, *seconds).max(*from));
        candidates.filter(move |time| self.date(*time) >= date)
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

fn midnight(date: Date, offset_seconds: i32) -> Timestamp {
    Timestamp::from_millis((date.days() * DAY_MILLIS - i64::from(offset_seconds) * 1_000).max(0) as u64)
}

/// Counts the days of payment terms and other periods.
///
/// The default is the rule below active version 12: a day is any 24 hours, so a period ends at the time at which it began.
#[derive(Debug, Clone, Default)]
pub struct Calendar(Option<UtcOffsets>);

impl Calendar {
    /// Returns the calendar for what is only shown. Use [`Calendar::at`] to predict what a command does.
    pub fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        Self::at(read, VERSIONS.most)
    }

    pub fn at(read: &dyn ReadBytes, active_version: u32) -> Result<Self, Fault> {
        Ok(Self((active_version >= WHOLE_DAYS_SINCE).then(|| UtcOffsets::read(read)).transpose()?))
    }

    pub(crate) fn of(ctx: &Ctx<'_, '_>) -> Result<Self, Fault> {
        Self::at(&*ctx.tx, ctx.active_version)
    }

    /// Returns the same time of day, `days` days later. It is on that day even if the clocks change.
    pub fn after(&self, from: Timestamp, days: u32) -> Timestamp {
        let Some(offsets) = &self.0 else {
            return from.plus_millis(u64::from(days) * DAY_MILLIS.cast_unsigned());
        };
        let first = offsets.date(from);
        let last = first.plus_days(days);
        let same_time = offsets.start_of(last).plus_millis(from.since(offsets.start_of(first)));
        same_time.min(offsets.end_of(last).minus_millis(1))
    }

    /// Returns the last millisecond of a time's day, which pages show as that day.
    pub fn last_moment(&self, at: Timestamp) -> Timestamp {
        self.0.as_ref().map_or(at, |offsets| offsets.end_of(offsets.date(at)).minus_millis(1))
    }

    /// Returns the last millisecond of a period. The day of `from` does not count.
    pub fn deadline(&self, from: Timestamp, days: u32) -> Timestamp {
        self.last_moment(self.after(from, days))
    }

    /// Returns by how many days `to` is later than `from`, or 0.
    pub fn days_between(&self, from: Timestamp, to: Timestamp) -> u64 {
        match &self.0 {
            Some(offsets) => (offsets.date(to).days() - offsets.date(from).days()).max(0).cast_unsigned(),
            None => to.since(from) / DAY_MILLIS.cast_unsigned(),
        }
    }

    /// Returns a time, or the start of a day that a document has named for it, if that is later.
    pub(crate) fn not_before(&self, at: Timestamp, named: Option<Date>) -> Timestamp {
        self.0.as_ref().zip(named).map_or(at, |(offsets, date)| at.max(offsets.start_of(date)))
    }
}

#[cfg(test)]
mod tests {
    use super::{Calendar, UtcOffsets};
    use crate::time::Timestamp;

    fn time(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn a_period_ends_with_its_last_day_although_the_clocks_change() {
        let changes = [
            ("1970-01-01T00:00:00Z", 3_600),
            ("2026-03-29T01:00:00Z", 7_200),
            ("2026-10-25T01:00:00Z", 3_600),
        ];
        let berlin = Calendar(Some(UtcOffsets(changes.map(|(from, seconds)| (time(from), seconds)).into())));
        for (from, days, deadline) in [
            ("2026-05-10T08:00:00+02:00", 7, "2026-05-17T23:59:59.999+02:00"),
            ("2026-03-20T23:30:00+01:00", 14, "2026-04-03T23:59:59.999+02:00"),
            ("2026-03-28T23:30:00+01:00", 1, "2026-03-29T23:59:59.999+02:00"),
            ("2026-10-20T00:30:00+02:00", 14, "2026-11-03T23:59:59.999+01:00"),
            ("2026-10-25T23:30:00+01:00", 1, "2026-10-26T23:59:59.999+01:00"),
        ] {
            assert_eq!(berlin.deadline(time(from), days), time(deadline), "{from}");
            assert_eq!(berlin.days_between(time(from), time(deadline)), u64::from(days), "{from}");
        }
    }

    #[test]
    fn a_day_that_a_change_of_zone_brings_back_lasts_until_its_second_end() {
        let moved = time("2026-01-02T02:00:00+01:00");
        let offsets = UtcOffsets(vec![(Timestamp::default(), 3_600), (moved, -5 * 3_600)]);
        assert_eq!(offsets.end_of(offsets.date(moved)), time("2026-01-02T00:00:00-05:00"));
    }
}
