//! CSV as in RFC 4180.

use std::fmt::Display;
use std::io::{self, Write};

use jiff::tz::TimeZone;
use shop::money::{Currency, Money};
use shop::time::Timestamp;

use super::protect;

/// The media type of what [`Csv`] writes.
pub const CSV: &str = "text/csv; charset=utf-8";

/// One value, as a spreadsheet should get it. The default is an empty cell.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Cell(String);

impl Cell {
    /// A text that stays text. Use it for everything that a person has typed.
    pub fn text(text: impl AsRef<str>) -> Self {
        Self(protect(text.as_ref()).into_owned())
    }

    /// A value that the shop has made, and that a spreadsheet may interpret: a number, a date, an id.
    pub fn plain(value: impl Display) -> Self {
        Self(value.to_string())
    }

    /// Minor units as a decimal number with the digits of their currency: `9.90`.
    pub fn amount(minor: i64, currency: Currency) -> Self {
        let money = Money::new(minor, currency).to_string();
        Self::plain(money.split(' ').next().unwrap_or_default())
    }

    /// The local time, like `2027-01-31 09:00:00`. Spreadsheets do not read a time that has an offset.
    pub fn time(at: Timestamp, zone: &TimeZone) -> Self {
        let instant =
            i64::try_from(at.millis()).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        let local = instant.map(|instant| zone.to_datetime(instant));
        local.map_or_else(|| Self::plain(at), |local| Self::plain(local.strftime("%Y-%m-%d %H:%M:%S")))
    }
}

/// Writes rows. It makes many small writes, so `W` should have a buffer.
#[derive(Debug)]
pub struct Csv<W> {
    out: W,
    has_semicolons: bool,
}

impl<W: Write> Csv<W> {
    /// Begins a file with a byte-order mark, without which Excel does not read UTF-8.
    pub fn new(mut out: W) -> io::Result<Self> {
        out.write_all("\u{feff}".as_bytes())?;
        Ok(Self::without_mark(out))
    }

    /// Begins a file for programs, which may take a byte-order mark for a part of the first name.
    pub fn without_mark(out: W) -> Self {
        Self { out, has_semicolons: false }
    }

    /// Separates cells as Excel expects where numbers have a decimal comma.
    #[must_use]
    pub fn with_semicolons(self) -> Self {
        Self { has_semicolons: true, ..self }
    }

    pub fn row(&mut self, cells: impl IntoIterator<Item = Cell>) -> io::Result<()> {
        let mut is_blank = true;
        for (at, Cell(text)) in cells.into_iter().enumerate() {
            is_blank = at == 0 && text.is_empty();
            if at > 0 {
                self.out.write_all(if self.has_semicolons { b";" } else { b"," })?;
            }
            // Some spreadsheets also split at semicolons and tabs.
            let is_number =
                self.has_semicolons && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b',' | b'-'));
            if !is_number && text.contains(['"', ',', ';', '\t', '\r', '\n']) {
                write!(self.out, "\"{}\"", text.replace('"', "\"\""))?;
            } else {
                self.out.write_all(text.as_bytes())?;
            }
        }
        // Readers skip a blank line.
        self.out.write_all(if is_blank { "\"\"\r\n" } else { "\r\n" }.as_bytes())
    }

    /// Flushes the file.
    pub fn finish(mut self) -> io::Result<W> {
        self.out.flush()?;
        Ok(self.out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_written_for_a_spreadsheet() {
        let mut csv = Csv::new(Vec::new()).unwrap();
        let zone = shopnode_api_types::settings::time_zone(Some("Europe/Berlin"));
        let amount = |minor, code: &str| Cell::amount(minor, code.parse().unwrap());
        csv.row([Cell::text("a \"b\",\nc"), Cell::text("=1"), Cell::default(), Cell::plain(-3)]).unwrap();
        csv.row([amount(-990, "EUR"), amount(990, "JPY"), amount(990, "KWD")]).unwrap();
        csv.row([Cell::time("2027-06-30T22:30:00Z".parse().unwrap(), &zone)]).unwrap();
        csv.row([Cell::default()]).unwrap();
        assert_eq!(
            String::from_utf8(csv.finish().unwrap()).unwrap(),
            "\u{feff}\"a \"\"b\"\",\nc\",'=1,,-3\r\n-9.90,990,0.990\r\n2027-07-01 00:30:00\r\n\"\"\r\n"
        );
    }
}
