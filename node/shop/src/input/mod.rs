//! Reads fields as people type them in forms, spreadsheets, phones and messengers.
//!
//! Every field of a kind passes its function here once, before the node proposes a command. Apply never calls
//! these functions. White space, countries and phone numbers are read by tables that change with versions of
//! this program and its libraries, and every replica has to compute the same. Stored values are not read
//! again.
//!
//! A valid value stays as it is, byte by byte. An invalid value is rejected with an example. The rejection
//! quotes the value, so only its sender sees it: it is neither logged nor stored.

mod country;
mod saved_text;
mod sku;
mod text;
mod whole;

pub use country::{country, is_city};
pub use saved_text::{NotText, meant, saved_text};
pub use sku::{correct_skus, names_skus, sku};
pub use text::{code, is_line_end, line, lines, visible};
pub use whole::{NOT_WHOLE, optional_whole, whole};

use crate::{Detail, detail};

/// The maximum number of characters of a value that a rejection quotes.
const MAX_TOLD: usize = 40;

/// Returns the text of a rejection: the value, and what is expected in its place.
#[expect(clippy::disallowed_methods, reason = "it quotes input before a command is proposed")]
pub fn refused(typed: &str, expected: impl Into<Detail>) -> Detail {
    let told: String = typed.chars().take(MAX_TOLD).flat_map(char::escape_debug).collect();
    let rest = if typed.chars().nth(MAX_TOLD).is_some() { "\u{2026}" } else { "" };
    refusal(&(told + rest), expected.into())
}

/// Reads what [`refused`] wrote, after serde has made a plain text of it. Any other text stays plain.
pub fn read_refusal(text: &str) -> Detail {
    match text.strip_prefix('`').and_then(|rest| rest.rsplit_once("`: ")) {
        Some((value, expected)) => refusal(value, expected.into()),
        None => text.into(),
    }
}

fn refusal(value: &str, expected: Detail) -> Detail {
    detail!("`{value}`: {expected}", value, expected)
}

#[cfg(test)]
mod tests {
    use super::refused;

    #[test]
    fn a_refusal_repeats_the_beginning_of_a_value() {
        assert_eq!(refused("ZZ\u{200b}", "expected DE"), "`ZZ\\u{200b}`: expected DE");
        assert_eq!(refused(&"x".repeat(41), "no"), format!("`{}\u{2026}`: no", "x".repeat(40)));
    }
}
