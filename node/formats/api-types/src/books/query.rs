//! The periods and files that can be asked for.

use std::fmt;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use shop::{Code, Currency, Rejection, Timestamp};
use utoipa::{IntoParams, ToSchema};

use super::Difference;
use crate::report::{Days, Period, ReportFormat};

/// The query of `GET /admin/v1/reports/books`. Without any parameter, the period is the last month.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct BooksQuery {
    /// `2026-11`, `this` or `last`. The default period is the last month.
    pub month: Option<String>,
    /// `2026-Q4`, `this` or `last`.
    pub quarter: Option<String>,
    /// `2026`, `this` or `last`.
    pub year: Option<String>,
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date)]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date)]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
}

/// The query of `GET /admin/v1/exports/books`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct BooksExportQuery {
    /// `2026-11`, `this` or `last`. The default period is the last month.
    pub month: Option<String>,
    /// `2026-Q4`, `this` or `last`.
    pub quarter: Option<String>,
    /// `2026`, `this` or `last`.
    pub year: Option<String>,
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date)]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date)]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
    /// One CSV file. Without it, the response is a ZIP archive of all.
    #[param(inline)]
    pub file: Option<BooksFile>,
    /// Defaults to `comma`.
    #[param(inline)]
    pub separator: Option<Separator>,
}

/// The query of `GET /admin/v1/reports/books/orders`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct DifferenceOrdersQuery {
    /// Only the orders behind this difference.
    #[param(inline)]
    pub difference: Option<Difference>,
    /// Only the orders in this currency.
    #[param(value_type = Option<String>, example = "EUR")]
    pub currency: Option<Currency>,
    /// `2026-11`, `this` or `last`. The default period is the last month.
    pub month: Option<String>,
    /// `2026-Q4`, `this` or `last`.
    pub quarter: Option<String>,
    /// `2026`, `this` or `last`.
    pub year: Option<String>,
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date)]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date)]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
    /// The maximum number of rows. Defaults to 1,000.
    #[param(minimum = 1, maximum = 100_000)]
    pub limit: Option<u32>,
}

/// The query of `GET /admin/v1/reports/one-stop-shop`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OneStopShopQuery {
    /// `2026-Q4`, `this` or `last`, which is the default.
    pub quarter: Option<String>,
    #[param(inline)]
    pub format: Option<ReportFormat>,
    /// For CSV. Defaults to `comma`.
    #[param(inline)]
    pub separator: Option<Separator>,
}

/// A file of the accountant's export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BooksFile {
    Summary,
    Invoices,
    Payments,
    GiftCards,
}

/// What separates the cells of a CSV file. With `semicolon`, numbers have a decimal comma, as Excel expects in German and
/// most other European languages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Separator {
    #[default]
    Comma,
    Semicolon,
}

impl BooksExportQuery {
    pub fn days(&self) -> BooksQuery {
        let Self { month, quarter, year, from, to, .. } = self.clone();
        BooksQuery { month, quarter, year, from, to }
    }
}

impl DifferenceOrdersQuery {
    pub fn days(&self) -> BooksQuery {
        let Self { month, quarter, year, from, to, .. } = self.clone();
        BooksQuery { month, quarter, year, from, to }
    }
}

impl BooksQuery {
    pub fn period(&self, zone: &TimeZone, now: Timestamp) -> Result<Period, Rejection> {
        let Self { month, quarter, year, from, to } = self;
        let kinds = [month, quarter, year].into_iter().flatten().count()
            + usize::from(from.is_some() || to.is_some());
        if kinds > 1 {
            let detail = "use only one of `month`, `quarter`, `year`, and a first with a last day";
            return Err(Rejection::new(Code::InvalidParameter, detail));
        }
        if let Some(quarter) = quarter {
            return Quarter::read(quarter, zone, now)?.period(zone);
        }
        if let Some(text) = year {
            let year = match (text.as_str(), today(zone, now).year()) {
                ("this", year) => Some(year),
                ("last", year) => Some(year - 1),
                _ => read_year(text),
            };
            let detail = "year: expected a year such as 2026, `this` or `last`";
            let year = year.ok_or_else(|| Rejection::new(Code::InvalidParameter, detail))?;
            return between(&format!("{year}-01-01"), &format!("{year}-12-31"), zone);
        }
        let month = if kinds == 0 { Some("last") } else { month.as_deref() };
        Ok(Days::of(from.as_deref(), to.as_deref(), month, zone, now)?.period)
    }
}

/// A calendar quarter. It is displayed as `2026-Q4`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Quarter {
    year: i16,
    number: i8,
}

impl Quarter {
    pub fn of(day: Date) -> Self {
        Self { year: day.year(), number: (day.month() + 2) / 3 }
    }

    pub fn at(time: Timestamp, zone: &TimeZone) -> Self {
        Self::of(today(zone, time))
    }

    #[must_use]
    pub fn previous(self) -> Self {
        match self.number {
            1 => Self { year: self.year - 1, number: 4 },
            number => Self { number: number - 1, ..self },
        }
    }

    pub fn read(text: &str, zone: &TimeZone, now: Timestamp) -> Result<Self, Rejection> {
        let named = || {
            let (year, number) = text.split_once("-Q").or_else(|| text.split_once("-q"))?;
            let number = (1..=4).find(|known: &i8| known.to_string() == number)?;
            Some(Self { year: read_year(year)?, number })
        };
        let detail = "quarter: expected a quarter such as 2026-Q4, `this` or `last`";
        match text {
            "this" => Ok(Self::at(now, zone)),
            "last" => Ok(Self::at(now, zone).previous()),
            _ => named().ok_or_else(|| Rejection::new(Code::InvalidParameter, detail)),
        }
    }

    pub fn period(self, zone: &TimeZone) -> Result<Period, Rejection> {
        let year = self.year;
        let month = self.number * 3;
        let day = if matches!(month, 3 | 12) { 31 } else { 30 };
        between(&format!("{year}-{:02}-01", month - 2), &format!("{year}-{month:02}-{day}"), zone)
    }
}

impl fmt::Display for Quarter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-Q{}", self.year, self.number)
    }
}

fn between(first: &str, last: &str, zone: &TimeZone) -> Result<Period, Rejection> {
    Ok(Days::of(Some(first), Some(last), None, zone, Timestamp::default())?.period)
}

fn read_year(text: &str) -> Option<i16> {
    text.parse().ok().filter(|year| text.len() == 4 && (1970..9999).contains(year))
}

fn today(zone: &TimeZone, now: Timestamp) -> Date {
    zone.to_datetime(jiff::Timestamp::from_millisecond(now.millis().cast_signed()).unwrap_or_default()).date()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_is_in_the_days_of_the_shop() {
        // In Berlin, the new year has begun.
        let zone = crate::settings::time_zone(Some("Europe/Berlin"));
        let now = "2026-12-31T23:30:00Z".parse().unwrap();
        let days = |query: &str| {
            let period = serde_json::from_str::<BooksQuery>(query).unwrap().period(&zone, now);
            period.map(|period| format!("{} {}", period.from, period.to)).ok()
        };
        for (query, expected) in [
            ("{}", Some("2026-12-01 2026-12-31")),
            (r#"{"quarter": "last"}"#, Some("2026-10-01 2026-12-31")),
            (r#"{"quarter": "this"}"#, Some("2027-01-01 2027-03-31")),
            (r#"{"quarter": "2025-q2"}"#, Some("2025-04-01 2025-06-30")),
            (r#"{"year": "last"}"#, Some("2026-01-01 2026-12-31")),
            (r#"{"quarter": "2026-Q5"}"#, None),
            (r#"{"year": "26"}"#, None),
            (r#"{"year": "2026", "date[lte]": "2026-03-01"}"#, None),
        ] {
            assert_eq!(days(query).as_deref(), expected, "{query}");
        }
    }
}
