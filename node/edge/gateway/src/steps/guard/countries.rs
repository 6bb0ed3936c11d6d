//! The countries of addresses, by a file that the operator supplies: CSV with the first and the last address of a range
//! and its country, like `203.0.113.0,203.0.113.255,DE`. DB-IP's "IP to Country Lite" has this form
//! (<https://db-ip.com/db/format/ip-to-country-lite/csv.html>).

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use shop::input::saved_text;

/// The largest file that is read. Such lists have some 30 MB.
const MAX_BYTES: u64 = 256 * 1024 * 1024;
/// The most ranges. Each takes 36 bytes of memory.
const MAX_RANGES: usize = 2_000_000;
/// The longest line: two IPv6 addresses and a country, with quotation marks.
const LINE_BYTES: u64 = 256;

/// The ranges, sorted by their first address.
#[derive(Debug, Default)]
pub struct Countries(Vec<Range>);

#[derive(Debug)]
struct Range {
    first: IpAddr,
    last: IpAddr,
    country: [u8; 2],
}

/// A file of countries that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CountriesError {
    #[error("http.countries_file: {} cannot be read: {source}", file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error(
        "http.countries_file: line {line} of {} is not in the format 203.0.113.0,203.0.113.255,DE, or \
         overlaps another range",
        file.display()
    )]
    Line { file: PathBuf, line: usize },
    #[error("http.countries_file: {} is larger than 256 MiB or 2000000 ranges", file.display())]
    TooLarge { file: PathBuf },
}

impl Countries {
    /// Reads the file. Without one, no address has a country.
    ///
    /// # Errors
    /// When the file cannot be read, is too large, or has another form.
    pub fn load(file: Option<&str>) -> Result<Self, CountriesError> {
        let Some(file) = file.map(Path::new) else { return Ok(Self::default()) };
        let unreadable = |source| CountriesError::Unreadable { file: file.to_path_buf(), source };
        let opened = File::open(file).map_err(unreadable)?;
        if opened.metadata().map_err(unreadable)?.len() > MAX_BYTES {
            return Err(CountriesError::TooLarge { file: file.to_path_buf() });
        }
        let mut text = BufReader::new(opened.take(MAX_BYTES));
        if !matches!(text.fill_buf().map_err(unreadable)?, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
            return Self::read(text, file);
        }
        let mut utf16 = Vec::new();
        text.read_to_end(&mut utf16).map_err(unreadable)?;
        let text =
            saved_text(&utf16).map_err(|_| unreadable(io::Error::other("the file is not valid UTF-16")))?;
        Self::read(text.as_bytes(), file)
    }

    fn read(mut text: impl BufRead, file: &Path) -> Result<Self, CountriesError> {
        let mut ranges = Vec::new();
        let mut bytes = Vec::new();
        for line in 1.. {
            bytes.clear();
            let read = text.by_ref().take(LINE_BYTES).read_until(b'\n', &mut bytes);
            let read =
                read.map_err(|source| CountriesError::Unreadable { file: file.to_path_buf(), source })?;
            if read == 0 {
                break;
            }
            if ranges.len() == MAX_RANGES {
                return Err(CountriesError::TooLarge { file: file.to_path_buf() });
            }
            // Files that were joined have a byte-order mark in the middle, too.
            let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
            if bytes.iter().all(u8::is_ascii_whitespace) {
                continue;
            }
            let range = std::str::from_utf8(bytes).ok().and_then(|text| range(text.trim()));
            let wrong = || CountriesError::Line { file: file.to_path_buf(), line };
            ranges.push((range.ok_or_else(wrong)?, line));
        }
        ranges.sort_by_key(|(range, _)| range.first);
        let overlaps = ranges.windows(2).find(|pair| pair[1].0.first <= pair[0].0.last);
        if let Some(pair) = overlaps {
            return Err(CountriesError::Line { file: file.to_path_buf(), line: pair[1].1 });
        }
        Ok(Self(ranges.into_iter().map(|(range, _)| range).collect()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the country of an address (ISO 3166-1 alpha-2).
    pub fn find(&self, address: IpAddr) -> Option<&str> {
        let after = self.0.partition_point(|range| range.first <= address);
        let range = self.0[..after].last().filter(|range| address <= range.last)?;
        std::str::from_utf8(&range.country).ok()
    }
}

fn range(line: &str) -> Option<Range> {
    let mut fields = line.split([',', ';']).map(|field| field.trim().trim_matches('"'));
    let first: IpAddr = fields.next()?.parse().ok()?;
    let last: IpAddr = fields.next()?.parse().ok()?;
    let country: [u8; 2] = fields.next()?.as_bytes().try_into().ok()?;
    let is_range = first.is_ipv4() == last.is_ipv4() && first <= last;
    let is_sound = is_range && fields.next().is_none() && country.iter().all(u8::is_ascii_uppercase);
    is_sound.then_some(Range { first, last, country })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{Countries, CountriesError};

    fn read(text: &str) -> Result<Countries, CountriesError> {
        Countries::read(text.as_bytes(), Path::new("countries.csv"))
    }

    #[test]
    fn an_address_has_the_country_of_its_range() {
        let text = "2001:db8::,2001:db8::ffff,FR\r\n\"198.51.100.0\",\"198.51.100.255\",\"PL\"\n\
                    192.0.2.0,192.0.2.127,DE";
        let countries = read(text).unwrap();
        let check = |address: &str, expect| assert_eq!(countries.find(address.parse().unwrap()), expect);
        check("192.0.2.0", Some("DE"));
        check("192.0.2.127", Some("DE"));
        check("192.0.2.128", None);
        check("198.51.100.9", Some("PL"));
        check("2001:db8::1", Some("FR"));
        check("1.1.1.1", None);
        check("::1", None);
    }

    #[test]
    fn another_form_is_refused_with_its_line() {
        let sound = "192.0.2.0,192.0.2.127,DE\n";
        let check = |text: String| {
            assert!(matches!(read(&text), Err(CountriesError::Line { line: 2, .. })), "{text}")
        };
        check(format!("{sound}192.0.2.200,192.0.2.128,DE"));
        check(format!("{sound}192.0.2.128,192.0.2.200,Germany"));
        check(format!("{sound}192.0.2.128,192.0.2.200,EU,DE"));
        check(format!("{sound}192.0.2.100,192.0.2.200,DE"));
        check(format!("{sound}{}", "x".repeat(1_000_000)));
    }

    #[test]
    fn a_file_is_read_however_it_was_saved_and_joined() {
        let text = "\u{feff}192.0.2.0,192.0.2.127,DE\r\n\u{feff}\"2001:db8::\";\"2001:db8::f\";\"FR\"\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf16] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, bytes).unwrap();
            let countries = Countries::load(file.path().to_str()).unwrap();
            let found = ["192.0.2.1", "2001:db8::1"].map(|address| countries.find(address.parse().unwrap()));
            assert_eq!(found, [Some("DE"), Some("FR")]);
        }
    }
}
