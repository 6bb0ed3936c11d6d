//! Writes amounts and times by the section `[format]`.

use shop::bill::UnitPrice;
use shop::catalog::{FileSize, SizeUnit};
use shop::pricing::Percent;
use shop::{Currency, Money, unicode};

use crate::{Texts, fill};

impl Texts {
    pub fn decimal_point(&self) -> &str {
        self.get("format", "decimal")
    }

    /// Returns the sign of a currency, or else its code.
    pub fn symbol<'a>(&'a self, currency: &'a Currency) -> &'a str {
        self.find("format.symbol", currency.as_str()).map_or(currency.as_str(), |symbol| &symbol.text)
    }

    /// Writes an amount of money: `€1,234.50`, `1.234,50 €`, `CHF 9.90`.
    pub fn money(&self, money: Money) -> String {
        let decimals = money.currency.exponent() as usize;
        let digits = format!("{:01$}", money.amount.unsigned_abs(), decimals + 1);
        let size = |name| self.get("format", name).parse::<usize>().unwrap_or(1).max(1);
        let is_grouped = digits.len() - decimals >= 3 + size("minimum_grouping");
        let group_size = size("group_size");
        let pattern = self.get("format", if money.amount < 0 { "negative_amount" } else { "amount" });
        let symbol = self.symbol(&money.currency);
        // A space keeps a letter apart from a digit (UTS 35, part 3, "currencySpacing").
        let space = |seam: &str, next: Option<char>| {
            let is_needed = next.is_some_and(|next| unicode::is_alphanumeric(next) || next == '.')
                && pattern.contains(seam);
            is_needed.then_some('\u{a0}')
        };
        let mut number = String::with_capacity(2 * digits.len() + 2);
        number.extend(space("{symbol}{number}", symbol.chars().next_back()));
        for (position, digit) in digits.chars().enumerate() {
            match (digits.len() - position).checked_sub(decimals) {
                Some(0) => number.push_str(self.decimal_point()),
                Some(whole @ 3..) if position > 0 && is_grouped && (whole - 3) % group_size == 0 => {
                    number.push_str(self.get("format", "group"));
                }
                _ => {}
            }
            number.push(digit);
        }
        number.extend(space("{number}{symbol}", symbol.chars().next()));
        fill(pattern, &[("number", &number), ("symbol", symbol)])
    }

    /// Writes a price with all of its decimals: `€4.1177`.
    pub fn unit_price(&self, price: UnitPrice, currency: Currency) -> String {
        price.complete(self.money(Money::new(price.minor, currency)), currency, self.decimal_point())
    }

    pub fn percent(&self, percent: Percent) -> String {
        self.say("format", "percent", &[("number", &percent.to_string().replace('.', self.decimal_point()))])
    }

    /// Writes the size of a file in decimal units, such as `2.4 MB`.
    pub fn file_size(&self, bytes: u64) -> String {
        let (size, unit) = FileSize(bytes).parts(self.decimal_point());
        let unit = match unit {
            SizeUnit::Kilobytes => "kilobytes",
            SizeUnit::Megabytes => "megabytes",
            SizeUnit::Gigabytes => "gigabytes",
        };
        self.say("downloads", unit, &[("size", &size)])
    }

    /// Writes the day of a time, which is given as in RFC 3339: `31 January 2026`, `31.01.2026`.
    pub fn date(&self, time: &str) -> String {
        let mut parts = time.split(['-', 'T']);
        let [year, mm, dd] = [(); 3].map(|()| parts.next().unwrap_or_default());
        let month = mm.parse::<usize>().ok().and_then(|month| self.item("months", month.checked_sub(1)?));
        let [day, m] = [dd, mm].map(|digits| digits.trim_start_matches('0'));
        let values =
            [("month", month.unwrap_or(mm)), ("day", day), ("year", year), ("dd", dd), ("mm", mm), ("m", m)];
        self.say("format", "date", &values)
    }

    /// Writes the hour and minute of a time, which is given as in RFC 3339: `13:00`, `1:00 PM`.
    pub fn time(&self, time: &str) -> String {
        let [hh, minute] = [11..13, 14..16].map(|range| time.get(range).unwrap_or_default());
        let hour = hh.parse::<usize>().unwrap_or_default();
        let h = hour.to_string();
        let hour12 = ((hour + 11) % 12 + 1).to_string();
        let period = self.item("periods", hour / 12).unwrap_or_default();
        let values = [("hh", hh), ("h", &h), ("hour12", &hour12), ("minute", minute), ("period", period)];
        self.say("format", "time", &values)
    }

    /// Returns an item of a list with commas.
    fn item(&self, list: &str, position: usize) -> Option<&str> {
        self.get("format", list).split(',').nth(position).map(str::trim)
    }
}
