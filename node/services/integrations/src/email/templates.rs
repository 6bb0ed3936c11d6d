//! Writes the text of the emails about accounts. The mail worker adds their HTML. Those about orders come from the theme.
//!
//! Every value comes from outside and is sanitized. Control characters, line breaks and marks that reverse the
//! text direction become spaces.

mod account;
mod gift_card;
mod invitation;

pub use account::{render_address_changed, render_app_signed_out, render_code, render_new_address};
pub use gift_card::{Gift, render_gift_card};
pub use invitation::render_invitation;

/// The most characters of one value. Longer values are cut, so that a long product title does not fill the
/// mail.
const MAX_VALUE_CHARS: usize = 300;

/// A mail's content.
#[derive(Clone, PartialEq, Eq)]
pub struct Rendered {
    pub subject: String,
    pub text: String,
    /// The HTML part. It is empty if the mail has only text.
    pub html: String,
}

/// Returns a value on one line of limited length.
pub fn harmless(value: &str) -> String {
    one_line(&value.chars().take(MAX_VALUE_CHARS).collect::<String>())
}

/// Returns a text on one line, without characters that control the text flow.
pub fn one_line(value: &str) -> String {
    let moves = |c: char| {
        c.is_control()
            || matches!(c, '\u{2028}' | '\u{2029}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let spaced: String = value.chars().map(|c| if moves(c) { ' ' } else { c }).collect();
    spaced.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests;
