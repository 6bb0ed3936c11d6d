/// Returns whether a number has the E.164 form that the provider accepts: `+` and 7 to 15 digits.
pub fn is_e164(number: &str) -> bool {
    let digits = number.strip_prefix('+').unwrap_or_default();
    (7..=15).contains(&digits.len())
        && digits.bytes().all(|digit| digit.is_ascii_digit())
        && !digits.starts_with('0')
}

#[cfg(test)]
mod tests {
    use super::is_e164;

    #[test]
    fn a_number_has_its_country_and_digits_only() {
        assert!(is_e164("+4930901820") && is_e164("+6834002"));
        for none in [
            "",
            "+",
            "+49 30 901820",
            "004930901820",
            "+04930901820",
            "+123456",
            "+1234567890123456",
            "+١٢٣٤٥٦٧٨٩",
        ] {
            assert!(!is_e164(none), "{none}");
        }
    }
}
