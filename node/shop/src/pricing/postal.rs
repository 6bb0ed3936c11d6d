//! The structure of postal codes, and the sets of codes that areas name. Apply reads the formats, so a change needs a new
//! active version.
//!
//! Codes here are in capitals, without spaces and punctuation.

use serde::{Deserialize, Serialize};

/// Which codes an area's postal code stands for. Stored by position: append only.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Extent {
    /// Those that begin with it.
    #[default]
    Prefix,
    /// A British sector that would read as a district without its space: `PA6 7`.
    Sector,
    /// Those from it to this one, both included.
    Through(String),
}

/// The format of a country whose codes begin with digits.
struct Format {
    /// The numbers of digits of a complete code, the shortest first.
    digits: &'static [usize],
    /// After how many digits people write a hyphen; 0: nowhere.
    hyphen: usize,
}

fn format(country: &str) -> Option<Format> {
    let (digits, hyphen): (&[usize], _) = match country {
        "AT" | "AU" | "BE" | "BG" | "CH" | "CY" | "DK" | "GL" | "HU" | "LI" | "LU" | "LV" | "NO" | "NZ"
        | "PH" | "SI" | "SJ" | "ZA" => (&[4], 0),
        "AX" | "DE" | "EA" | "EE" | "ES" | "FI" | "FR" | "HR" | "IC" | "ID" | "IT" | "KR" | "LT" | "MC"
        | "MX" | "MY" | "RS" | "SM" | "TH" | "TR" | "UA" | "VA" => (&[5], 0),
        "CN" | "IN" | "RO" | "RU" | "SG" => (&[6], 0),
        "CZ" | "GR" | "SE" | "SK" => (&[5], 3),
        "NL" => (&[4], 4),
        "PL" => (&[5], 2),
        "PT" => (&[4, 7], 4),
        "JP" => (&[7], 3),
        "TW" => (&[3, 5, 6], 3),
        "BR" => (&[8], 5),
        "US" => (&[5, 9], 5),
        _ => return None,
    };
    Some(Format { digits, hyphen })
}

impl Format {
    /// Returns whether two groups of digits with a hyphen between them may be one code, or its beginning.
    fn may_be_one(&self, first: &str, second: &str) -> bool {
        first.len() == self.hyphen
            && self.digits.iter().any(|all| first.len() + leading_digits(second) <= *all)
    }
}

fn is_british(country: &str) -> bool {
    matches!(country, "GB" | "XI" | "IM" | "JE" | "GG" | "GI")
}

/// The parts of a British postcode, which have no fixed lengths: `SW1A 1AA` is `SW`, `1`, `A` and `1AA`.
struct British<'a> {
    area: &'a str,
    district: &'a str,
    subdistrict: &'a str,
    inward: &'a str,
}

impl<'a> British<'a> {
    fn of(code: &'a str, extent: &Extent) -> Self {
        let (area, rest) = code.split_at(code.bytes().take_while(u8::is_ascii_alphabetic).count());
        let has_inward = rest.len() > 2 || *extent == Extent::Sector;
        let inward_at = rest.rfind(|c: char| c.is_ascii_digit()).filter(|at| *at > 0 && has_inward);
        let (outward, inward) = rest.split_at(inward_at.unwrap_or(rest.len()));
        let (district, subdistrict) = outward.split_at(leading_digits(outward));
        Self { area, district, subdistrict, inward }
    }

    fn is_possible(&self) -> bool {
        (1..=2).contains(&self.area.len())
            && self.district.len() + self.subdistrict.len() <= 2
            && self.inward.len() <= 3
    }

    /// Returns the district's number, if the code is a district and no more.
    fn as_district(&self) -> Option<u128> {
        let is_district = self.is_possible() && self.subdistrict.is_empty() && self.inward.is_empty();
        self.district.parse().ok().filter(|_| is_district)
    }

    fn width(&self, extent: &Extent, code: &Self) -> Option<u128> {
        if self.area != code.area {
            return None;
        }
        if let Extent::Through(last) = extent {
            let first = self.as_district()?;
            let last = British::of(last, extent).as_district()?;
            return (first..=last)
                .contains(&code.district.parse().ok()?)
                .then(|| (last - first + 1) * block(4));
        }
        if self.district.is_empty() {
            return self.subdistrict.is_empty().then(|| block(2));
        }
        let is_district = self.subdistrict.is_empty() && self.inward.is_empty();
        let is_inside = self.district == code.district
            && (is_district || self.subdistrict == code.subdistrict)
            && code.inward.starts_with(self.inward);
        is_inside.then(|| block(if is_district { 4 } else { 5 + self.inward.len() }))
    }
}

fn leading_digits(code: &str) -> usize {
    code.bytes().take_while(u8::is_ascii_digit).count()
}

/// Returns how many codes share their first `length` characters, on a scale that is the same for all countries.
pub(super) fn block(length: usize) -> u128 {
    10u128.pow(20 - length.min(20) as u32)
}

/// Returns a code without the letters that people write before its digits, as in `D27498`.
pub(super) fn bare<'a>(country: &str, code: &'a str) -> &'a str {
    let digits = code.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    if digits.len() < code.len() && !digits.is_empty() && format(country).is_some() { digits } else { code }
}

/// Returns whether a code is a whole one, and not a part or a placeholder.
pub(super) fn is_complete(country: &str, code: &str) -> bool {
    let has_form = match format(country) {
        Some(format) => format.digits.contains(&leading_digits(code)),
        None if is_british(country) => {
            let parts = British::of(code, &Extent::Prefix);
            // The forces' post offices have a number in place of a postcode.
            (parts.is_possible() && parts.inward.len() == 3) || parts.area == "BFPO"
        }
        None => country != "CA" || code.len() == 6,
    };
    has_form && code.bytes().any(|byte| matches!(byte, b'1'..=b'9'))
}

/// Returns whether any code of the country can be in an area.
pub(super) fn is_possible(country: &str, first: &str, extent: &Extent) -> bool {
    match format(country) {
        Some(format) => {
            let first = range(country, first, extent).map_or(bare(country, first), |(first, _)| first);
            format.digits.iter().any(|all| (1..=*all).contains(&leading_digits(first)))
        }
        None => !is_british(country) || first.starts_with("BFPO") || British::of(first, extent).is_possible(),
    }
}

/// Returns the number of codes of an area, if `code` is one of them.
pub(super) fn width(country: &str, first: &str, extent: &Extent, code: &str) -> Option<u128> {
    if is_british(country) && !first.starts_with("BFPO") {
        return British::of(first, extent).width(extent, &British::of(code, &Extent::Prefix));
    }
    let Some((first, last)) = range(country, first, extent) else {
        let prefix = bare(country, first);
        return code.starts_with(prefix).then(|| block(prefix.len()));
    };
    if !(first..=last).contains(&code.get(..first.len())?) {
        return None;
    }
    let radix = if leading_digits(first) == first.len() { 10 } else { 36 };
    let number = |end| u128::from_str_radix(end, radix).ok();
    Some((number(last)?.checked_sub(number(first)?)? + 1).saturating_mul(block(first.len())))
}

fn range<'a>(country: &str, first: &'a str, extent: &'a Extent) -> Option<(&'a str, &'a str)> {
    match extent {
        Extent::Through(last) => Some((first, last)),
        // Below active version 9, `25980-25999` was stored without its hyphen.
        _ if first.len() >= 8 && leading_digits(first) == first.len() => {
            let half = format(country)?.digits.iter().copied().find(|half| 2 * half == first.len())?;
            Some(first.split_at(half))
        }
        _ => None,
    }
}

/// Returns the sign between the ends of a range: a hyphen, unless that would make them one code.
pub(super) fn range_sign(country: &str, first: &str, last: &str) -> &'static str {
    if format(country).is_some_and(|format| format.may_be_one(first, last)) { ".." } else { "-" }
}

/// Reads the postal part of an area: a prefix or a range. `plain` turns one code into its stored form.
pub(super) fn read(
    country: &str,
    typed: &str,
    plain: impl Fn(&str) -> String,
) -> Result<(String, Extent), &'static str> {
    let typed = crate::input::code(typed).replace('…', "..");
    if let Some((first, last)) = typed.split_once("..") {
        return read_range(country, plain(first), plain(last));
    }
    if is_british(country) {
        return read_british(country, &typed, plain);
    }
    let parts: Vec<String> = typed.split('-').map(&plain).collect();
    // People write the country before a code: `D-25980`.
    let parts: Vec<&str> = parts
        .iter()
        .map(String::as_str)
        .filter(|part| part.bytes().any(|byte| byte.is_ascii_digit()))
        .collect();
    let (first, last) = parts.split_at(parts.len() / 2);
    let first = first.concat();
    let last = last.concat();
    let is_range = parts.len() > 1 && parts.len().is_multiple_of(2) && have_one_shape(&first, &last);
    match format(country).filter(|_| parts.len() > 1).map(|format| format.may_be_one(&first, &last)) {
        Some(true) if is_range => {
            Err("write a range with `..`, like 80..84, and a prefix without its hyphen")
        }
        Some(false) => read_range(country, first, last),
        None if is_range => read_range(country, first, last),
        Some(true) | None => Ok((plain(&typed), Extent::Prefix)),
    }
}

fn read_british(
    country: &str,
    typed: &str,
    plain: impl Fn(&str) -> String,
) -> Result<(String, Extent), &'static str> {
    let typed = typed.trim_prefix("GB-");
    if let Some((first, last)) = typed.split_once('-') {
        return read_range(country, plain(first), plain(last));
    }
    let code = plain(typed);
    let ends_in_sector = typed.rsplit_once(' ').is_some_and(|(_, inward)| plain(inward).len() == 1);
    let is_sector = ends_in_sector
        && British::of(&code, &Extent::Prefix).as_district().is_some_and(|number| number >= 10);
    Ok((code, if is_sector { Extent::Sector } else { Extent::Prefix }))
}

fn read_range(country: &str, first: String, mut last: String) -> Result<(String, Extent), &'static str> {
    if is_british(country) {
        let from = British::of(&first, &Extent::Prefix);
        if leading_digits(&last) > 0 {
            last.insert_str(0, from.area);
        }
        let to = British::of(&last, &Extent::Prefix);
        let ends = from.as_district().zip(to.as_district());
        if from.area != to.area || ends.is_none_or(|(from, to)| from > to) {
            return Err("expected a range of districts in one postcode area, like GB/PA20-PA49");
        }
    } else if !have_one_shape(&first, &last) || first > last {
        return Err(
            "expected a range of two codes of equal length, the lower one first, like DE/25980-25999",
        );
    }
    Ok((first, Extent::Through(last)))
}

/// Returns whether two codes have digits and letters at the same positions.
fn have_one_shape(first: &str, last: &str) -> bool {
    let is_alike =
        |(a, b): (u8, u8)| a.is_ascii() && b.is_ascii() && a.is_ascii_digit() == b.is_ascii_digit();
    (1..=10).contains(&first.len())
        && first.len() == last.len()
        && first.bytes().zip(last.bytes()).all(is_alike)
}
