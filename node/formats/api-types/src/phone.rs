//! Reads phone numbers as people in a country write them, by the tables of libphonenumber.

use std::borrow::Cow;

use rlibphonenumber::{NumberLengthType, PHONE_NUMBER_UTIL, PhoneNumberFormat, Region};
use shop::input::code;

/// The result of reading a phone number.
#[derive(Clone, PartialEq, Eq)]
#[cfg_attr(test, derive(Debug))]
pub enum Phone {
    /// A complete number in E.164 form, to which text messages can be sent.
    Number(String),
    /// Possibly a number, but its country is not known.
    Local,
    /// Not a phone number.
    Nobody,
}

impl Phone {
    /// Returns the number in E.164 form, if it is complete.
    pub fn number(self) -> Option<String> {
        match self {
            Self::Number(number) => Some(number),
            Self::Local | Self::Nobody => None,
        }
    }
}

/// The fewest digits of a local number within a town.
const MIN_DIGITS: usize = 5;

/// The longest text that is read, in characters: as long as an address allows.
const MAX_CHARS: usize = 32;

/// Reads a number that was typed in this country, with its country code or without.
pub fn phone(typed: &str, country: Option<&str>) -> Phone {
    if typed.chars().count() > MAX_CHARS {
        return Phone::Nobody;
    }
    // People do not type the parameters of RFC 3966, and rlibphonenumber 2.2.15 panics at some of them.
    let typed = code(typed);
    let typed = typed.split(";phone-context").next().unwrap_or_default().to_owned();
    let region = country.and_then(region);
    let found = first_of_several(&typed, region)
        .or_else(|| candidates(&typed).find_map(|candidate| read(&candidate, region)));
    let is_local = || {
        let digits = typed.chars().filter(|c| c.is_numeric()).count();
        let dialled = PHONE_NUMBER_UTIL.parse(&typed, region);
        let is_in_town = dialled.is_ok_and(|number| PHONE_NUMBER_UTIL.is_possible_number(&number));
        // A number that has a country code and is too short was cut off.
        !typed.contains('+') && digits >= MIN_DIGITS && (is_in_town || region.is_none() && digits <= 15)
    };
    match found.or_else(|| exact(&typed)) {
        Some(number) => Phone::Number(number),
        None if is_local() => Phone::Local,
        None => Phone::Nobody,
    }
}

/// Returns a complete number as it is dialled from abroad and at home: `+4930901820` and `030 901820`.
pub fn phone_formats(typed: &str, country: Option<&str>) -> Option<[String; 2]> {
    let Phone::Number(international) = phone(typed, country) else { return None };
    let number = PHONE_NUMBER_UTIL.parse(&international, None).ok()?;
    let national = PHONE_NUMBER_UTIL.format(&number, PhoneNumberFormat::National).into_owned();
    Some([international, national])
}

/// Returns the region whose dialling rules apply in a country; `None` if the tables do not know it.
fn region(country: &str) -> Option<Region> {
    let country = match country {
        // The Canary Islands, Ceuta and Melilla are Spain's, Northern Ireland is the United Kingdom's.
        "IC" | "EA" => "ES",
        "XI" => "GB",
        other => other,
    };
    let region = country.parse::<Region>().ok()?;
    PHONE_NUMBER_UTIL.get_country_code_for_region(region).map(|_| region)
}

/// Returns the first of several numbers, if it is valid by itself. Run together with the next one, it could
/// be another person's number.
fn first_of_several(typed: &str, region: Option<Region>) -> Option<String> {
    let (first, _) = typed.split_once(['/', ',', ';'])?;
    let number = PHONE_NUMBER_UTIL.parse(first, region).ok()?;
    let is_valid = PHONE_NUMBER_UTIL.is_valid_number(&number);
    is_valid.then(|| PHONE_NUMBER_UTIL.format(&number, PhoneNumberFormat::E164).into_owned())
}

/// Returns the parts of a text that may be the number, the likeliest first.
fn candidates(typed: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let begun = typed.find(|c: char| c == '+' || c.is_numeric()).map_or("", |at| &typed[at..]);
    // First without a note like `(evenings)`. Letters can also be digits, as in `1-800-FLOWERS`, so the whole
    // text comes next.
    let unworded = begun.split(char::is_alphabetic).next().unwrap_or_default();
    // Most countries dial 00 for the plus sign, and people write 00 even where another prefix is dialled.
    let dialled = begun.strip_prefix("00").map(|number| Cow::Owned(format!("+{number}")));
    let several = begun.split(['/', ',', ';']).map(Cow::Borrowed);
    [Cow::Borrowed(unworded), Cow::Borrowed(typed)].into_iter().chain(dialled).chain(several)
}

/// Reads a number that is long enough to be dialled from anywhere. Whether its range is in use is not
/// checked: ranges are opened faster than programs are updated.
fn read(typed: &str, region: Option<Region>) -> Option<String> {
    let number = PHONE_NUMBER_UTIL.parse(typed, region).ok()?;
    let length = PHONE_NUMBER_UTIL.is_possible_number_with_reason(&number);
    let is_whole = matches!(length, Ok(NumberLengthType::IsPossible));
    is_whole.then(|| PHONE_NUMBER_UTIL.format(&number, PhoneNumberFormat::E164).into_owned())
}

/// Returns a number with its country code and a length that E.164 allows, even if the tables do not know it.
fn exact(typed: &str) -> Option<String> {
    let number: String = typed.chars().filter(|c| !matches!(c, ' ' | '-' | '(' | ')')).collect();
    let digits = number.strip_prefix('+')?;
    let is_number = (8..=15).contains(&digits.len())
        && digits.bytes().all(|digit| digit.is_ascii_digit())
        && !digits.starts_with('0');
    is_number.then_some(number)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::{Phone, phone};

    #[test]
    fn a_number_is_read_as_it_is_in_its_country() {
        let check = |typed: &str, country: &str, expect: &str| {
            assert_eq!(phone(typed, Some(country)), Phone::Number(expect.to_owned()), "{typed} in {country}");
        };
        for typed in [
            "030 123456",
            "0049 30 123456",
            "+49 (0)30 123456",
            "+49/30/123456",
            "tel:+49-30-123456",
            "\u{202a}+49\u{a0}30 123456\u{202c}",
            "０３０－１２３４５６",
            "030 123456 (evenings)",
            "030 123456 ext. 12",
            "030 123456 / 0171 1234567",
        ] {
            check(typed, "DE", "+4930123456");
        }
        check("0049 30 123456", "US", "+4930123456");
        check("+49 30 123456", "US", "+4930123456");
        check("(415) 555-2671", "US", "+14155552671");
        check("1-800-FLOWERS", "US", "+18003569377");
        check("06 1234 5678", "IT", "+390612345678");
        check("8 (495) 123-45-67", "RU", "+74951234567");
        check("91234567", "SG", "+6591234567");
        for typed in ["0171 1234567/8", "0171 1234567 / 2. Stock"] {
            check(typed, "DE", "+491711234567");
        }
        check("928 123 456", "IC", "+34928123456");
        // No table knows this country, so a complete number stays as it is.
        check("+999 12345678", "DE", "+99912345678");
    }

    #[test]
    fn what_is_no_number_is_told_from_one_without_its_country() {
        let check =
            |typed: &str, country, expect| assert!(phone(typed, country) == expect, "{typed} in {country:?}");
        for typed in [
            "1;phone-context=a;tel:",
            &"1".repeat(1 << 20),
            "",
            "12",
            "110",
            "none",
            "+",
            "ask my neighbour",
            "1234567890123456789",
            "+49 30 1",
        ] {
            check(typed, Some("DE"), Phone::Nobody);
            check(typed, None, Phone::Nobody);
        }
        check("030 123456", None, Phone::Local);
        check("555-2671", Some("US"), Phone::Local);
    }

    proptest! {
        #[test]
        fn any_text_is_read_without_a_panic(text in any::<String>(), digits in "[+0-9 ()/x-]{0,32}") {
            for typed in [text, digits] {
                if let Phone::Number(number) = phone(&typed, Some("DE")) {
                    assert!(number.starts_with('+') && number.len() <= 18, "{typed}: {number}");
                }
            }
        }
    }
}
