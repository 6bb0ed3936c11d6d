//! Days and times in the shop's zone, as a merchant reads and writes them.

use jiff::tz::{Offset, TimeZone};
use serde_json::Value;
use shop::calendar::{Date, UtcOffsets};
use shop::input;
use shop::time::Timestamp;

use crate::settings::time_zone;

/// The header field that names the shop's time zone. It comes with the rules, because not everyone who may change them may
/// read the settings.
pub const TIME_ZONE: &str = "shopnode-time-zone";

/// What a date stands for where a time is expected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bound {
    Start,
    /// The start of the next day, because a period does not include its end.
    End,
}

/// Reads a date, which [`ShopZone::read`] can resolve once the zone is known, or a time with its offset.
pub fn date_or_time(text: &str) -> Result<String, String> {
    if text.parse::<Date>().is_ok() {
        return Ok(text.to_owned());
    }
    let expected = "expected a date or a time with its zone, like 2027-01-31 or 2027-01-31T09:00:00+01:00";
    text.parse::<Timestamp>().map(|time| time.to_string()).map_err(|_| input::refused(text, expected).into())
}

/// The shop's time zone. The default is that of a shop without the setting: UTC.
#[derive(Debug, Clone, Default)]
pub struct ShopZone(Option<TimeZone>);

impl From<TimeZone> for ShopZone {
    fn from(zone: TimeZone) -> Self {
        Self(Some(zone))
    }
}

impl ShopZone {
    /// Returns the zone with this IANA name, or `None` if this program does not know it.
    pub fn named(name: &str) -> Option<Self> {
        let zone = time_zone(Some(name));
        let is_known = zone.iana_name().is_some_and(|found| found.eq_ignore_ascii_case(name));
        is_known.then_some(Self(Some(zone)))
    }

    /// Returns the name, if the shop has set one.
    pub fn name(&self) -> Option<&str> {
        self.0.as_ref()?.iana_name()
    }

    /// Returns the first moment of a day, or the first one after it.
    pub fn bound_of(&self, date: Date, bound: Bound) -> Timestamp {
        let begins = if bound == Bound::End { date.plus_days(1) } else { date };
        self.when_clocks_show(UtcOffsets::default().start_of(begins))
    }

    /// Returns the day of a time.
    pub fn date(&self, time: Timestamp) -> Date {
        let offset = self.0.as_ref().zip(instant(time)).map(|(zone, at)| zone.to_offset(at).seconds());
        UtcOffsets(vec![(time, offset.unwrap_or(0))]).date(time)
    }

    /// Reads an RFC 3339 time, a date, or, if the shop has set a zone, a time without an offset.
    pub fn read(&self, text: &str, bound: Bound) -> Result<Timestamp, String> {
        if self.0.is_none() {
            date_or_time(text)?;
        }
        let expected =
            "expected a date or a time, like 2027-01-31, 2027-01-31T09:00 or 2027-01-31T09:00:00+01:00";
        text.parse()
            .ok()
            .or_else(|| self.without_offset(text, bound))
            .ok_or_else(|| input::refused(text, expected).into())
    }

    fn without_offset(&self, text: &str, bound: Bound) -> Option<Timestamp> {
        if let Ok(date) = text.parse() {
            return Some(self.bound_of(date, bound));
        }
        let clock = ["Z", ":00Z"].iter().find_map(|rest| format!("{text}{rest}").parse().ok())?;
        Some(self.when_clocks_show(clock))
    }

    /// Returns the moment when the shop's clocks show the date and time that `clock` has in UTC. As in RFC 5545, section
    /// 3.3.5, a time that occurs twice means the first, and a time that is skipped moves forward by the length of the gap.
    pub fn when_clocks_show(&self, clock: Timestamp) -> Timestamp {
        let found =
            self.0.as_ref().and_then(|zone| zone.to_timestamp(Offset::UTC.to_datetime(instant(clock)?)).ok());
        found
            .map_or(clock, |found| Timestamp::from_millis(u64::try_from(found.as_millisecond()).unwrap_or(0)))
    }

    /// Writes a time as in RFC 3339, with the zone's offset, so that it reads back the same in any zone.
    pub fn show(&self, time: Timestamp) -> String {
        let local = || {
            let seconds = self.0.as_ref()?.to_offset(instant(time)?).seconds();
            let minutes = (seconds % 60 == 0).then_some(seconds.abs() / 60)?;
            let clock = Timestamp::from_millis(time.millis().checked_add_signed(i64::from(seconds) * 1_000)?)
                .to_string();
            let clock = clock.strip_suffix(".000Z").or(clock.strip_suffix('Z'))?;
            Some(format!(
                "{clock}{}{:02}:{:02}",
                if seconds < 0 { '-' } else { '+' },
                minutes / 60,
                minutes % 60
            ))
        };
        local().unwrap_or_else(|| time.to_string())
    }

    /// Adds the offset to each `from` and `until` of a request's body that lacks one.
    pub fn complete(&self, body: &mut Value) {
        match body {
            Value::Array(items) => items.iter_mut().for_each(|item| self.complete(item)),
            Value::Object(members) => {
                for (name, value) in members {
                    let text = value.as_str().filter(|_| matches!(name.as_str(), "from" | "until"));
                    // Programs rely on it that a date is the start of its day, also in `until`.
                    match text.and_then(|text| self.without_offset(text, Bound::Start)) {
                        Some(time) => *value = time.to_string().into(),
                        None => self.complete(value),
                    }
                }
            }
            _ => {}
        }
    }
}

/// Returns `None` for the last day of the year 9999, where no zone applies.
fn instant(time: Timestamp) -> Option<jiff::Timestamp> {
    jiff::Timestamp::from_millisecond(i64::try_from(time.millis()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::{Bound, ShopZone};

    #[test]
    fn a_time_without_an_offset_is_what_the_shops_clocks_show() {
        for (name, typed, shown) in [
            ("Europe/Berlin", "2027-01-31", "2027-01-31T00:00:00+01:00"),
            ("Europe/Berlin", "2027-07-31 09:00", "2027-07-31T09:00:00+02:00"),
            ("Europe/Berlin", "2027-07-31T09:00:00.250Z", "2027-07-31T11:00:00.250+02:00"),
            // Clocks skip 02:30 in March, and show it twice in October.
            ("Europe/Berlin", "2027-03-28T02:30", "2027-03-28T03:30:00+02:00"),
            ("Europe/Berlin", "2027-10-31T02:30:00", "2027-10-31T02:30:00+02:00"),
            ("Europe/Berlin", "2027-10-31T02:30:00+01:00", "2027-10-31T02:30:00+01:00"),
            // This day has no midnight.
            ("America/Santiago", "2024-09-08", "2024-09-08T01:00:00-03:00"),
            ("America/St_Johns", "2027-01-31", "2027-01-31T00:00:00-03:30"),
            ("Asia/Tokyo", "9999-12-31", "9999-12-31T00:00:00.000Z"),
        ] {
            let zone = ShopZone::named(name).unwrap();
            let time = zone.read(typed, Bound::Start).unwrap();
            assert_eq!((zone.show(time).as_str(), shown.parse()), (shown, Ok(time)), "{typed} in {name}");
        }
        assert!(ShopZone::named("Europe/Atlantis").is_none());
    }

    #[test]
    fn an_end_includes_the_day_that_it_names() {
        let zone = ShopZone::named("Europe/Berlin").unwrap();
        let end = |typed| zone.read(typed, Bound::End).unwrap();
        assert_eq!(zone.show(end("2027-10-31")), "2027-11-01T00:00:00+01:00");
        assert_eq!(zone.show(end("2027-10-31T00:00")), "2027-10-31T00:00:00+02:00");
        assert_eq!(zone.date(end("2027-10-31")).to_string(), "2027-11-01");
    }

    #[test]
    fn without_the_setting_times_are_in_utc() {
        let zone = ShopZone::default();
        assert_eq!(zone.show(zone.read("2027-01-31", Bound::Start).unwrap()), "2027-01-31T00:00:00.000Z");
        assert!(zone.read("2027-01-31T09:00", Bound::Start).is_err());
    }
}
