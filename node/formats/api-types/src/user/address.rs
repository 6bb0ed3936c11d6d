//! Parses and validates postal addresses, email addresses and phone numbers as people type them.

use shop::input::{code, country, is_city, line, lines, refused};
use shop::user::{Address, normalize_email};

use crate::{Checks, Phone, phone};

/// The address that somebody has typed.
pub fn read_address(checks: &mut Checks, pointer: &str, typed: &Address) -> Address {
    read_recipient_address(checks, pointer, typed, false)
}

/// As [`read_address`]. Somebody who picks an order up needs only a name and a country.
pub(crate) fn read_recipient_address(
    checks: &mut Checks,
    pointer: &str,
    typed: &Address,
    is_pickup: bool,
) -> Address {
    // Written out only for an error.
    let at = |name: &'static str| std::fmt::from_fn(move |f| write!(f, "{pointer}/{name}"));
    let known = country(&typed.country);
    if known.is_none() {
        let expected = "expected an ISO 3166-1 alpha-2 country code, like DE";
        checks.fail(at("country").to_string(), refused(&typed.country, expected));
    }
    let (line1, line2) = lines(&typed.line1, typed.line2.as_deref());
    let address = Address {
        name: line(&typed.name),
        line1,
        line2,
        city: line(&typed.city),
        region: typed.region.as_deref().map(line),
        company: typed.company.as_deref().map(line),
        district: typed.district.as_deref().map(line),
        postal_code: typed.postal_code.as_deref().map(code),
        country: known.unwrap_or_default().to_owned(),
        phone: typed.phone.as_deref().map(|typed| read_phone(checks, &at("phone").to_string(), typed, known)),
    };
    checks.line(&at("name"), &address.name, 1..=200);
    checks.line(&at("line1"), &address.line1, usize::from(!is_pickup)..=200);
    checks.optional_line(&at("line2"), address.line2.as_deref(), 0..=200);
    checks.line(&at("city"), &address.city, usize::from(!is_pickup && !known.is_some_and(is_city))..=200);
    checks.optional_line(&at("company"), address.company.as_deref(), 0..=200);
    checks.optional_line(&at("district"), address.district.as_deref(), 0..=200);
    checks.optional_line(&at("region"), address.region.as_deref(), 0..=200);
    checks.optional_line(&at("postal_code"), address.postal_code.as_deref(), 0..=32);
    address
}

/// Returns whether a street has no number in a country whose carriers find an address by it.
pub fn lacks_house_number(address: &Address) -> bool {
    if !matches!(country(&address.country), Some("NL" | "BE")) || address.line1.trim().is_empty() {
        return false;
    }
    // `2e Jan Steenstraat` is the name of a street.
    let is_ordinal = |word: &&str| matches!(word.trim_start_matches(char::is_numeric), "e" | "de" | "ste");
    let street = address.line1.split_whitespace().skip_while(is_ordinal);
    !street.chain(address.line2.as_deref()).any(|word| word.contains(char::is_numeric))
}

/// A phone number for display, with the digits and symbols that were typed. The sender parses it again, with
/// the tables that are current then.
pub fn read_phone(checks: &mut Checks, pointer: &str, typed: &str, country: Option<&str>) -> String {
    let shown = line(typed);
    checks.line(pointer, &shown, 0..=32);
    // `none` and `-` are how people leave a field out that a form wants: no order is lost for them.
    let is_meant = shown.chars().any(char::is_numeric) && shown.chars().count() <= 32;
    if is_meant && phone(&shown, country) == Phone::Nobody {
        checks.fail(pointer, refused(&shown, "expected a phone number, like +49 30 901820"));
    }
    shown
}

/// An email address in its stored form; empty if it is invalid.
pub fn read_email(checks: &mut Checks, pointer: &str, typed: &str) -> String {
    let email = normalize_email(typed);
    email.map_err(|error| checks.fail(pointer, refused(typed, error.to_string()))).unwrap_or_default()
}

/// Refuses an address whose domain has no dot. Browsers accept `ada@gmail`, and its owner would wait in vain.
pub fn check_email_domain(checks: &mut Checks, pointer: &str, typed: &str) {
    let lacks_dot = |email: String| email.rsplit_once('@').is_some_and(|(_, domain)| !domain.contains('.'));
    if normalize_email(typed).is_ok_and(lacks_dot) {
        checks.fail(pointer, "the domain is incomplete: expected an address like ada@example.com");
    }
}

#[cfg(test)]
mod tests {
    use shop::user::Address;

    use super::read_address;
    use crate::Checks;

    fn read(name: &str, city: &str, country: &str, phone: &str) -> Result<Address, Vec<String>> {
        let typed = Address {
            name: name.to_owned(),
            line1: "1 Main St".to_owned(),
            line2: None,
            city: city.to_owned(),
            region: None,
            postal_code: Some("10115".to_owned()),
            country: country.to_owned(),
            phone: Some(phone.to_owned()),
            company: None,
            district: None,
        };
        let mut checks = Checks::new();
        let address = read_address(&mut checks, "/shipping_address", &typed);
        let pointers = |at: shop::Rejection| at.errors.into_iter().map(|at| at.pointer).collect();
        checks.finish().map(|()| address).map_err(pointers)
    }

    #[test]
    fn each_member_is_checked() {
        let check = |typed: Result<Address, Vec<String>>, expect: &[&str]| {
            let found: Vec<_> =
                typed.unwrap_err().iter().map(|at| at.replace("/shipping_address", "")).collect();
            assert_eq!(found, expect);
        };
        check(read("", "Berlin", "XX", ""), &["/country", "/name"]);
        check(read("Ada", " ", "DE", "12"), &["/phone", "/city"]);
        check(read("A\u{0}da", "Berlin", "DE", &"1".repeat(33)), &["/phone", "/name"]);
    }

    #[test]
    fn what_is_right_stays_as_it_is() {
        let address = read("Ada", "Berlin", "DE", "030 901820").unwrap();
        assert_eq!((address.phone.as_deref(), address.city.as_str()), (Some("030 901820"), "Berlin"));
        assert_eq!(read("Ada", "", "sg", "").unwrap().country, "SG");
        assert_eq!(read("Ada", "Berlin", "DE", "n/a").unwrap().phone.as_deref(), Some("n/a"));
    }
}
