//! Keeps text from becoming a formula, a number or a date in a spreadsheet. Such a text gets an apostrophe before it, as
//! OWASP's "CSV Injection" recommends and as Shopify writes SKUs.

use std::borrow::Cow;

/// Spreadsheets in East Asian languages also start a formula with the full-width signs.
const FORMULA: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
/// Excel shows and saves a longer number as `1.23457E+11`.
const SAFE_DIGITS: usize = 11;
const MONTHS: &str = "january february march april may june july august september october november december";

/// Returns the cell for a text.
pub fn protect(text: &str) -> Cow<'_, str> {
    if is_at_risk(text) { format!("'{text}").into() } else { text.into() }
}

/// Reverses [`protect`]. Any other apostrophe belongs to the text, as in `'Tis the season`.
pub fn unprotect(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|text| is_at_risk(text)).unwrap_or(cell)
}

fn is_at_risk(text: &str) -> bool {
    let trimmed = text.trim();
    text.starts_with(['\'', '\t', '\r'])
        || trimmed.starts_with(FORMULA)
        || ["true", "false"].iter().any(|word| trimmed.eq_ignore_ascii_case(word))
        || is_number_or_date(trimmed)
}

/// Returns whether a spreadsheet may rewrite a text: `007`, `1E5`, `3-4`, `1,50`, `50%`, `MAR-1`. It leaves `42` as it is.
fn is_number_or_date(text: &str) -> bool {
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.len() > SAFE_DIGITS || (text.len() > 1 && text.starts_with('0'));
    }
    let is_sign = |c: char| c.is_ascii_digit() || " .,:/-+%()$€£¥".contains(c);
    let mut words = text.split(is_sign).filter(|word| !word.is_empty());
    text.contains(|c: char| c.is_ascii_digit())
        && words.all(|word| {
            let word = word.to_ascii_lowercase();
            let is_month = word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(&word));
            let follows_digit = text.starts_with(|c: char| c.is_ascii_digit() || c == '.');
            is_month || (follows_digit && ["e", "t", "a", "p", "am", "pm"].contains(&word.as_str()))
        })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::proptest;

    use super::{protect, unprotect};

    #[test]
    fn only_what_a_spreadsheet_would_change_is_marked() {
        let changed = "=1+1|+49 30 1|-x|@a|\tx|\rx| =x|'x|007|4006381333931|1E5|3-4|1/2|1.50|1,5|50%|12:30|MAR-1|1 Sept|TRUE";
        for text in changed.split('|') {
            assert_eq!(protect(text), format!("'{text}"));
        }
        for text in ["", "0", "10115", "TEA-1", "E5", "100 g", "May", "a=b", "SW1A 1AA", "5 Main St"] {
            assert_eq!(protect(text), text);
        }
        assert_eq!(unprotect("'Tis the season"), "'Tis the season");
    }

    proptest! {
        #[test]
        fn protection_is_reversible(text in "['=+ \t01Ea.-]{0,6}") {
            assert_eq!(unprotect(&protect(&text)), text);
        }
    }
}
