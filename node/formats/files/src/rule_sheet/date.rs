//! Reads dates and times as spreadsheets save them, in the user's locale.

use serde::{Deserialize, Serialize};
use shop::calendar::Date;
use shop::input;
use shop::time::Timestamp;
use shopnode_api_types::pricing::{Bound, ShopZone};

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];
const EXPECTED: &str =
    "expected a date or a time, like 2027-01-31, 31.01.2027 09:00 or 2027-01-31T09:00:00+01:00";

/// How to read a date like `01/02/2027`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DateOrder {
    DayFirst,
    MonthFirst,
}

/// Reads the dates of one file.
#[derive(Debug, Clone, Default)]
pub(crate) struct Dates {
    /// The user's choice, and what the file's dates show.
    chosen: Option<DateOrder>,
    shown: Option<DateOrder>,
    zone: ShopZone,
    /// Whether the zone was applied in a way that is worth a note.
    assumes_zone: bool,
}

impl Dates {
    pub(crate) fn of<'a>(
        chosen: Option<DateOrder>,
        zone: ShopZone,
        cells: impl Iterator<Item = &'a str>,
    ) -> Self {
        let mut orders = cells.filter_map(Self::order_of);
        // A file with both orders was saved by a program that misread half of its dates.
        let shown = orders.next().filter(|first| orders.all(|order| order == *first));
        Self { chosen, shown, zone, assumes_zone: false }
    }

    /// Returns the order that a cell proves.
    pub(crate) fn order_of(cell: &str) -> Option<DateOrder> {
        shown_order(split(&input::code(cell)).0)
    }

    pub(crate) fn read(&mut self, cell: &str) -> Result<Timestamp, String> {
        if let Ok(time) = cell.parse() {
            return Ok(time);
        }
        let text = input::code(cell).to_lowercase();
        let (date, time) = split(&text);
        let read = self.date(date).and_then(|(year, month, day)| {
            let (clock, offset) = clock_and_offset(time).ok_or(EXPECTED)?;
            let read: Timestamp =
                format!("{year:04}-{month:02}-{day:02}T{clock}{}", offset.as_deref().unwrap_or("Z"))
                    .parse()
                    .map_err(|_| "this date or time does not exist")?;
            if offset.is_some() {
                return Ok(read);
            }
            self.assumes_zone |= !time.is_empty() || self.zone.name().is_some();
            Ok(self.zone.when_clocks_show(read))
        });
        read.map_err(|cause| input::refused(cell, cause).into())
    }

    /// Reads the end of a period. A date without a time includes its day.
    pub(crate) fn read_end(&mut self, cell: &str) -> Result<Timestamp, String> {
        if !split(&input::code(cell)).1.is_empty() {
            return self.read(cell);
        }
        self.assumes_zone |= self.zone.name().is_some();
        Ok(self.zone.bound_of(self.day(cell)?, Bound::End))
    }

    /// Reads a day. Spreadsheets may add a time to it, which is ignored.
    pub(crate) fn day(&self, cell: &str) -> Result<Date, String> {
        let read = self.date(split(&input::code(cell).to_lowercase()).0).and_then(|(year, month, day)| {
            format!("{year:04}-{month:02}-{day:02}")
                .parse()
                .map_err(|_| "this date does not exist".to_owned())
        });
        read.map_err(|cause| input::refused(cell, cause).into())
    }

    /// Returns what was assumed, for people.
    pub(crate) fn note(&self) -> Option<String> {
        self.assumes_zone
            .then(|| format!("times without a zone are read as {}", self.zone.name().unwrap_or("UTC")))
    }

    /// Returns year, month and day.
    fn date(&self, text: &str) -> Result<(u32, u32, u32), String> {
        let parts = parts(text);
        let number = |part: &str| part.parse::<u32>().map_err(|_| EXPECTED.to_owned());
        let year = |part: &str| match part.len() {
            2 => Ok(2000 + number(part)?),
            4 => number(part),
            _ => Err(EXPECTED.to_owned()),
        };
        let [first, second, third] = parts[..] else {
            let is_serial = parts.first().is_some_and(|days| days.len() == 5 && number(days).is_ok());
            let serial = "this is a spreadsheet's serial date number: format the column as a date, and save the file again";
            return Err(if is_serial { serial } else { EXPECTED }.to_owned());
        };
        if first.len() == 4 && number(first).is_ok() {
            return Ok((year(first)?, month(second).map_or_else(|| number(second), Ok)?, number(third)?));
        }
        let year = year(third)?;
        let (one, other) = match (month(first), month(second)) {
            (Some(month), _) => return Ok((year, month, number(second)?)),
            (_, Some(month)) => return Ok((year, month, number(first)?)),
            _ => (number(first)?, number(second)?),
        };
        // No country writes the month first with dots.
        if text.contains('.') && self.chosen.is_none() {
            return Ok((year, other, one));
        }
        let could_begin_with_year = third.len() == 2 && first.len() == 2 && other <= 12;
        match self.chosen.or(self.shown) {
            Some(DateOrder::DayFirst) => Ok((year, other, one)),
            Some(DateOrder::MonthFirst) => Ok((year, one, other)),
            None if could_begin_with_year => {
                Err("the year may be first or last: write it with four digits, or pass --date-order"
                    .to_owned())
            }
            None if one == other || one > 12 => Ok((year, other, one)),
            None if other > 12 => Ok((year, one, other)),
            None => Err(format!(
                "this may be {year}-{other:02}-{one:02} or {year}-{one:02}-{other:02}: write it that way, or pass \
                 --date-order day-first or month-first"
            )),
        }
    }
}

/// Returns the time of day and, if the text has one, its offset, as in RFC 3339.
fn clock_and_offset(text: &str) -> Option<(String, Option<String>)> {
    if text.is_empty() {
        return Some(("00:00:00".to_owned(), None));
    }
    let (clock, rest) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit() && !":.".contains(c)).unwrap_or(text.len()));
    let (hour, clock) = clock.split_once(':')?;
    let (minute, second) = clock.split_once(':').unwrap_or((clock, "00"));
    let (hour, rest) = match (hour.parse::<u32>().ok()?, rest.trim_start().split_at_checked(2)) {
        (hour @ 1..=12, Some(("am", rest))) => (hour % 12, rest),
        (hour @ 1..=12, Some(("pm", rest))) => (hour % 12 + 12, rest),
        (hour, _) => (hour, rest),
    };
    let offset = match rest.trim().replace(':', "").as_str() {
        "" => None,
        "z" | "utc" | "gmt" => Some("Z".to_owned()),
        offset if offset.starts_with(['+', '-']) => {
            Some(offset.split_at_checked(3).map(|(hours, minutes)| format!("{hours}:{minutes:0<2}"))?)
        }
        _ => return None,
    };
    Some((format!("{hour:02}:{minute}:{second}"), offset))
}

/// Splits a text into date and time of day.
fn split(text: &str) -> (&str, &str) {
    let Some((before, _)) = text.split_once(':') else { return (text, "") };
    let (date, time) = text.split_at(before.trim_end_matches(|c: char| c.is_ascii_digit()).len());
    (date.trim_suffix(['t', 'T']), time)
}

fn parts(date: &str) -> Vec<&str> {
    date.split(['-', '/', '.', ',', ' ', '\'', '年', '月', '日']).filter(|part| !part.is_empty()).collect()
}

fn month(name: &str) -> Option<u32> {
    (1..).zip(MONTHS).find(|(_, month)| name.len() >= 3 && month.starts_with(name)).map(|(number, _)| number)
}

/// Returns the order of a date that can be read in one way only.
fn shown_order(date: &str) -> Option<DateOrder> {
    let numbers: Result<Vec<u32>, _> = parts(date).into_iter().map(str::parse).collect();
    match numbers.ok().filter(|_| !date.contains('.'))?[..] {
        [13..=31, 1..=12, 1000..=9999] => Some(DateOrder::DayFirst),
        [1..=12, 13..=31, _] => Some(DateOrder::MonthFirst),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use shopnode_api_types::pricing::ShopZone;

    use super::{DateOrder, Dates};

    fn read(order: Option<DateOrder>, cells: &[&str]) -> Result<String, String> {
        Dates::of(order, ShopZone::default(), cells.iter().copied())
            .read(cells[0])
            .map(|time| time.to_string()[..16].to_owned())
    }

    #[test]
    fn every_clear_form_is_read() {
        for cell in [
            "2027-01-31",
            "2027/1/31",
            "2027. 01. 31.",
            "2027年1月31日",
            "31.01.2027",
            "31.1.27",
            "31/01/2027",
            "31-01-2027",
            "1/31/2027",
            "1/31/27",
            "31-Jan-27",
            "January 31, 2027",
            "1/31/2027 12:00 AM",
            "2027-01-31 00:00",
            "2027-01-31T00:00:00",
            "2027-01-30 20:00:00 -0400",
            "31.01.2027 1:00 +01",
        ] {
            assert_eq!(read(None, &[cell]).as_deref(), Ok("2027-01-31T00:00"), "{cell}");
        }
        assert_eq!(read(None, &["2/2/2027 12:30:00 pm"]).as_deref(), Ok("2027-02-02T12:30"));
        assert_eq!(read(None, &["01.02.2027", "3/31/2027"]).as_deref(), Ok("2027-02-01T00:00"));
        assert_eq!(read(None, &["01/02/2027", "31/03/2027"]).as_deref(), Ok("2027-02-01T00:00"));
        assert_eq!(read(Some(DateOrder::DayFirst), &["27/01/31"]).as_deref(), Ok("2031-01-27T00:00"));
    }

    #[test]
    fn only_a_time_without_an_offset_is_in_the_shops_zone() {
        for (cell, utc) in [
            ("31.07.2027", "2027-07-30T22:00"),
            ("1/31/2027 9:00 PM", "2027-01-31T20:00"),
            ("31.01.2027 09:00 UTC", "2027-01-31T09:00"),
            ("2027-01-31 09:00 -04", "2027-01-31T13:00"),
        ] {
            let mut dates = Dates::of(None, ShopZone::named("Europe/Berlin").unwrap(), [cell].into_iter());
            assert_eq!(&dates.read(cell).unwrap().to_string()[..16], utc, "{cell}");
        }
    }

    #[test]
    fn what_is_unclear_is_refused_with_its_cause() {
        for (cells, cause) in [
            (&["01/02/2027"][..], "2027-02-01 or 2027-01-02"),
            (&["01/02/2027", "13/01/2027", "01/13/2027"], "2027-02-01 or 2027-01-02"),
            (&["27/01/31"], "four digits"),
            (&["46418"], "serial date number"),
            (&["30.02.2027"], "date or time does not exist"),
            (&["2027-01-31 09:00 CET"], "expected a date"),
            (&["soon"], "expected a date"),
        ] {
            assert!(read(None, cells).unwrap_err().contains(cause), "{cells:?}: {:?}", read(None, cells));
        }
    }
}
