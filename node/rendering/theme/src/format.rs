//! Writes times in a zone, and amounts, paths and markup for programs.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use shop::Money;
use shopnode_api_types::settings::local_time;
use shopnode_languages::Texts;

/// Writes an amount for programs: `1234.50`.
pub fn decimal(money: Money) -> String {
    money.to_string().split(' ').next().unwrap_or_default().to_owned()
}

/// As [`Texts::date`], but a time in UTC gets the day that it has in `zone`.
pub fn local_date(time: &str, zone: Option<&str>, texts: &Texts) -> String {
    match time.parse::<shop::Timestamp>() {
        Ok(at) if time.ends_with('Z') => texts.date(&local_time(at, zone)),
        _ => texts.date(time),
    }
}

/// Writes a time in a zone to the minute: `31 January 2026, 13:00 CET`.
pub fn deadline(at: shop::Timestamp, zone: Option<&str>, texts: &Texts) -> String {
    let local = local_time(at, zone);
    let name = local.get(20..).unwrap_or_default();
    // Many zones have no abbreviation, only an offset such as `-03`.
    let name = if name.starts_with(['+', '-']) { format!("UTC{name}") } else { name.to_owned() };
    texts.say(
        "time",
        "deadline",
        &[("date", &texts.date(&local)), ("time", &texts.time(&local)), ("zone", &name)],
    )
}

/// Writes a time in a zone, and names the zone: `31 January 2026, 13:00:00 CET (Europe/Berlin)`.
pub fn moment(at: shop::Timestamp, zone: Option<&str>, texts: &Texts) -> String {
    let local = local_time(at, zone);
    let name = zone.filter(|name| *name != "UTC").map(|name| format!(" ({name})")).unwrap_or_default();
    format!("{}, {}{name}", texts.date(&local), local.split_once('T').unwrap_or_default().1)
}

/// Encodes a segment of a path, or a name or value of a query (RFC 3986, section 2.3).
pub fn encoded(text: &str) -> PercentEncode<'_> {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(text, RESERVED)
}

/// Displays a text so that it stays text in HTML and XML, inside attributes too.
#[derive(Debug)]
pub struct Escaped<'a>(pub &'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_to(f)
    }
}

impl Escaped<'_> {
    /// Writes the text without the cost of `write!`.
    pub(crate) fn write_to(&self, f: &mut impl fmt::Write) -> fmt::Result {
        let mut rest = self.0;
        while let Some(at) = rest.bytes().position(|byte| matches!(byte, b'&' | b'<' | b'>' | b'"' | b'\'')) {
            f.write_str(&rest[..at])?;
            f.write_str(match rest.as_bytes()[at] {
                b'&' => "&amp;",
                b'<' => "&lt;",
                b'>' => "&gt;",
                b'"' => "&quot;",
                _ => "&#39;",
            })?;
            rest = &rest[at + 1..];
        }
        f.write_str(rest)
    }
}

/// Makes JSON safe inside `<script>` and inside an attribute in single quotes.
pub fn script_safe(json: &str) -> String {
    let escapes = [('<', "\\u003c"), ('>', "\\u003e"), ('&', "\\u0026"), ('\'', "\\u0027")];
    escapes.into_iter().fold(json.to_owned(), |json, (c, escape)| json.replace(c, escape))
}

#[cfg(test)]
mod tests {
    use shop::Money;
    use shopnode_languages::{Language, Texts};

    use super::{deadline, decimal, local_date};

    #[test]
    fn a_time_moves_to_the_zone_and_a_day_stays() {
        let [english, german] = Language::CONSOLE.map(Texts::built_in);
        let time = "2026-02-01T01:30:00.000Z";
        let zone = Some("America/Sao_Paulo");
        assert_eq!(local_date(time, zone, &german), "31.01.2026");
        assert_eq!(local_date("2026-02-01", zone, &german), "01.02.2026");
        assert_eq!(deadline(time.parse().unwrap(), zone, &english), "31 January 2026, 22:30 UTC-03");
        assert_eq!(deadline(time.parse().unwrap(), None, &german), "01.02.2026, 01:30 Uhr UTC");
    }

    #[test]
    fn programs_get_the_decimals_of_the_currency() {
        let check = |amount, currency: &str, expect| {
            assert_eq!(decimal(Money::new(amount, currency.parse().unwrap())), expect);
        };
        check(5, "EUR", "0.05");
        check(123_456_789, "USD", "1234567.89");
        check(100_000, "JPY", "100000");
        check(-1_500, "KWD", "-1.500");
    }
}
