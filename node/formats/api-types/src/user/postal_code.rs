//! Checks a postal code against its country and its state. Pages refuse a mismatch, and the API only warns of it.
//!
//! A line of `postal_codes.txt` has a country, an example, and the pattern of a code in capitals without punctuation. For a
//! state it has the pattern of a code's beginning. The patterns are derived from Google's Address Data Service (CC BY 4.0), as
//! `google-i18n-address` 3.1.1 distributes it, and widened where people write more. Further formats, and the codes that cross a
//! state's border, are facts from Shopify's `worldwide` (MIT) and the US Census's ZIP Code Tabulation Areas.

use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use shop::order::Personal;
use shop::pricing::Area;
use shop::user::Address;
use shop::{Detail, Private, detail};
use utoipa::ToSchema;

struct Format {
    example: &'static str,
    pattern: String,
    compiled: OnceLock<Option<Regex>>,
}

/// By country (`US`) and by state (`US-NV`).
static FORMATS: LazyLock<BTreeMap<&'static str, Format>> =
    LazyLock::new(|| include_str!("postal_codes.txt").lines().filter_map(Format::read).collect());

impl Format {
    fn read(line: &'static str) -> Option<(&'static str, Format)> {
        let (area, rest) = line.split_once(';')?;
        let (example, pattern) = rest.split_once(';')?;
        let end = if area.contains('-') { "" } else { "$" };
        Some((area, Format { example, pattern: format!("^({pattern}){end}"), compiled: OnceLock::new() }))
    }

    fn matches(&self, code: &str) -> bool {
        let compiled = self.compiled.get_or_init(|| Regex::new(&self.pattern).ok());
        compiled.as_ref().is_none_or(|regex| regex.is_match(code))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.detail())]
pub enum PostalCodeError {
    Format { example: &'static str },
    Region,
}

impl PostalCodeError {
    pub fn detail(&self) -> Detail {
        match self {
            Self::Format { example } => {
                detail!("expected a postal code of this country, like \"{example}\"", example)
            }
            Self::Region => detail!("this postal code is not in this state or province: check both").into(),
        }
    }

    /// Returns what is wrong with an address's postal code. It may be missing, and any code passes where no format is known.
    pub fn of(address: &Address) -> Option<Self> {
        let typed = address.postal_code.as_deref().filter(|typed| !typed.trim().is_empty())?;
        let country = shop::input::country(&address.country)?;
        let format = FORMATS.get(country)?;
        let whole = compact(typed);
        let area = Area::place(country, address.region.as_deref(), None);
        // People write the country or the state first: `LV-1073`, `CA 94103`.
        let code = ["", country, area.region()]
            .into_iter()
            .filter_map(|prefix| whole.strip_prefix(prefix))
            .find(|code| code.bytes().any(|byte| byte != b'0') && format.matches(code));
        let Some(code) = code else { return Some(Self::Format { example: format.example }) };
        if area.region().is_empty() {
            return None;
        }
        let state = FORMATS.get(format!("{country}-{}", area.standard_region()).as_str())?;
        (!state.matches(code)).then_some(Self::Region)
    }
}

/// Returns a code in capitals and Western digits, without spaces, punctuation and signs such as `〒`.
fn compact(typed: &str) -> String {
    // Arabic, Persian, Devanagari, Bengali and Thai.
    const ZEROS: [u32; 5] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50];
    let plain = |c: char| {
        let digit = ZEROS.iter().find_map(|zero| char::from_digit(u32::from(c).checked_sub(*zero)?, 10));
        digit.unwrap_or(c.to_ascii_uppercase())
    };
    shop::input::code(typed).chars().filter(|c| c.is_alphanumeric()).map(plain).collect()
}

/// A part of an address that is accepted, but is probably wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressWarning {
    /// `postal_code_invalid`, `postal_code_region_mismatch` or `house_number_missing`. More may be added.
    #[schema(example = "postal_code_invalid")]
    pub code: String,
    #[schema(value_type = String)]
    pub detail: Detail,
    /// A JSON Pointer to the field.
    #[schema(example = "/shipping_address/postal_code")]
    pub pointer: String,
}

impl AddressWarning {
    fn of(pointer: &str, address: &Address) -> Option<Self> {
        let Some(error) = PostalCodeError::of(address) else {
            return super::lacks_house_number(address).then(|| Self {
                code: "house_number_missing".to_owned(),
                detail: detail!("this street has no house number").into(),
                pointer: format!("{pointer}/line1"),
            });
        };
        let code = match error {
            PostalCodeError::Format { .. } => "postal_code_invalid",
            PostalCodeError::Region => "postal_code_region_mismatch",
        };
        Some(Self {
            code: code.to_owned(),
            detail: error.detail(),
            pointer: format!("{pointer}/postal_code"),
        })
    }

    pub fn of_order(personal: &Personal) -> Vec<Self> {
        Self::of_both(personal.shipping_address.as_ref(), personal.billing_address.as_ref())
    }

    /// Checks the request that places an order, because the command's outcome has no addresses.
    pub fn of_request(shipping: Option<&Private<Address>>, billing: Option<&Private<Address>>) -> Vec<Self> {
        Self::of_both(shipping.map(Private::reveal), billing.map(Private::reveal))
    }

    fn of_both(shipping: Option<&Address>, billing: Option<&Address>) -> Vec<Self> {
        [("/shipping_address", shipping), ("/billing_address", billing)]
            .into_iter()
            .filter_map(|(pointer, address)| Self::of(pointer, address?))
            .collect()
    }

    pub(super) fn of_customer(personal: &shop::user::Personal) -> Vec<Self> {
        let addresses = personal.addresses.iter().enumerate();
        addresses.filter_map(|(at, address)| Self::of(&crate::item("/addresses", at), address)).collect()
    }
}

#[cfg(test)]
mod tests {
    use shop::user::Address;

    use super::{FORMATS, PostalCodeError};

    /// Checks `COUNTRY-REGION/CODE`.
    fn check(place: &str) -> Option<PostalCodeError> {
        let (area, code) = place.split_once('/').unwrap();
        let (country, region) = area.split_once('-').unwrap_or((area, ""));
        let region = Some(region.to_owned());
        let postal_code = Some(code.to_owned());
        PostalCodeError::of(&Address {
            country: country.to_owned(),
            region,
            postal_code,
            ..Address::default()
        })
    }

    #[test]
    fn every_format_takes_its_example_and_no_word() {
        assert_eq!(FORMATS.len(), include_str!("postal_codes.txt").lines().count());
        for (area, format) in FORMATS.iter() {
            assert!(!format.matches("ZEBRA"), "{area}");
            assert_eq!(check(&format!("{area}/{}", format.example)), None, "{area}");
        }
    }

    #[test]
    fn real_codes_pass_as_people_type_them() {
        let typed = "US-CA/94103-1234|US-California/941031234|US-CA/CA 94103|US-TN/42223|US-KY/42223|US-CA/89439|US-AE/09012|\
            CA-ON/k1a0b1|CA-Québec/H3Z-2Y7|GB/sw1a1aa|GB/BFPO 61|NL/1234ab|DE/D-10115|LV/1073|LV/LV-1073|PL/00950|SE/114 55|\
            JP/〒１００ー０００１|BR/01.310-100|IE/d02 af30|MT/VLT-1117|SA/١١٥٦٤|AU-NSW/3644|\
            JP-Okinawa/〒900-0006|HK/anything|DE/";
        for place in typed.split('|') {
            assert_eq!(check(place), None, "{place}");
        }
    }

    #[test]
    fn other_codes_are_refused() {
        for place in
            ["US/hello", "US/-", "CA/12345", "DE/1011", "DE/00000", "DE/A-1010", "GB/SW1A", "NL/1234"]
        {
            assert!(matches!(check(place), Some(PostalCodeError::Format { .. })), "{place}");
        }
        for place in [
            "US-NV/94103",
            "US-Nevada/94103",
            "CA-BC/H3Z 2Y7",
            "AU-WA/2000",
            "JP-Tokyo/900-0006",
            "JP-13/900-0006",
        ] {
            assert_eq!(check(place), Some(PostalCodeError::Region), "{place}");
        }
    }
}
