//! The days that a report covers, in the shop's time zone.

use jiff::Span;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use shop::{Code, Rejection, Timestamp};
use utoipa::ToSchema;

/// A little more than ten years.
const MAX_DAYS: usize = 3_700;

/// The period of a report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Period {
    /// The shop's time zone.
    #[schema(example = "Europe/Berlin")]
    pub time_zone: String,
    /// The first day.
    #[schema(format = Date)]
    pub from: String,
    /// The last day.
    #[schema(format = Date)]
    pub to: String,
    /// The first moment of the period.
    pub starts_at: Timestamp,
    /// The first moment after the period.
    pub ends_at: Timestamp,
}

impl Period {
    /// Returns the first and the last day of the period before this one. It has as many months if this one consists of
    /// whole months, and otherwise as many days.
    pub fn previous(&self) -> Option<(Date, Date)> {
        let first = date(&self.from)?;
        let last = date(&self.to)?;
        let length = if first.day() == 1 && last == last.last_of_month() {
            let months = |day: Date| i64::from(day.year()) * 12 + i64::from(day.month());
            Span::new().try_months(months(last) - months(first) + 1).ok()?
        } else {
            last.tomorrow().ok()? - first
        };
        let start = first.checked_sub(length).ok().filter(|start| start.year() >= 1970)?;
        Some((start, first.yesterday().ok()?))
    }
}

/// A period with the start of each of its days, which are not all 24 hours long.
#[derive(Debug, Clone)]
pub struct Days {
    pub period: Period,
    pub starts: Vec<(Date, Timestamp)>,
}

impl Days {
    /// Reads the parameters `date[gte]`, `date[lte]` and `month`. Without any, the period is the current month up to today.
    pub fn of(
        from: Option<&str>,
        to: Option<&str>,
        month: Option<&str>,
        zone: &TimeZone,
        now: Timestamp,
    ) -> Result<Days, Rejection> {
        let now = jiff::Timestamp::from_millisecond(now.millis().cast_signed()).unwrap_or_default();
        let (first, last) = first_and_last(from, to, month, zone.to_datetime(now).date())?;
        let start = |day: Date| {
            let millis = day.to_zoned_datetime(zone.clone()).ok()?.timestamp().as_millisecond();
            Some(Timestamp::from_millis(u64::try_from(millis).unwrap_or(0)))
        };
        let days = std::iter::successors(Some(first), |day| day.tomorrow().ok());
        let starts: Vec<_> = days
            .take_while(|day| *day <= last)
            .take(MAX_DAYS + 1)
            .map_while(|day| Some((day, start(day)?)))
            .collect();
        if starts.len() > MAX_DAYS {
            return Err(invalid("first day", "a report can cover at most ten years: use a later date"));
        }
        let Some((starts_at, ends_at)) = start(first).zip(last.tomorrow().ok().and_then(start)) else {
            return Err(invalid("last day", "the date is too far in the future"));
        };
        let time_zone = zone.iana_name().unwrap_or("UTC").to_owned();
        let period = Period { time_zone, from: first.to_string(), to: last.to_string(), starts_at, ends_at };
        Ok(Days { period, starts })
    }
}

fn first_and_last(
    from: Option<&str>,
    to: Option<&str>,
    month: Option<&str>,
    today: Date,
) -> Result<(Date, Date), Rejection> {
    if let Some(month) = month {
        if from.is_some() || to.is_some() {
            return Err(invalid("month", "use either `month`, or a first and a last day"));
        }
        let day = match month {
            "this" => Some(today),
            "last" => today.first_of_month().yesterday().ok(),
            _ => date(&format!("{month}-01")),
        };
        let day =
            day.ok_or_else(|| invalid("month", "expected a month such as 2026-11, `this` or `last`"))?;
        return Ok((day.first_of_month(), day.last_of_month()));
    }
    let read = |name, text| date(text).ok_or_else(|| invalid(name, "expected a date such as 2026-11-30"));
    let last = to.map_or(Ok(today), |text| read("last day", text))?;
    let first = from.map_or(Ok(last.first_of_month()), |text| read("first day", text))?;
    if first > last {
        return Err(invalid("first day", &format!("must not be after the last day of the report, {last}")));
    }
    Ok((first, last))
}

/// The library also accepts a time of day, which a report would ignore.
fn date(text: &str) -> Option<Date> {
    text.parse().ok().filter(|date: &Date| date.to_string() == text && date.year() >= 1970)
}

/// `subject` is in plain words, because the API, the console and shopctl each have their own name for a day.
fn invalid(subject: &str, detail: &str) -> Rejection {
    Rejection::new(Code::InvalidParameter, format!("{subject}: {detail}"))
}
