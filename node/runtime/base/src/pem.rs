//! Tidies PEM files (RFC 7468) as people have saved and joined them. The parser sees a boundary only at the start of a line, and
//! silently skips a block whose boundary it misses.

use shop::input::saved_text;
use zeroize::Zeroizing;

const DASHES: &str = "-----";

/// Returns the text with each boundary on a line of its own, and without byte-order marks, indentation and comments.
pub fn tidy(saved: &[u8]) -> Zeroizing<Vec<u8>> {
    // The text between blocks may have any encoding.
    let text =
        Zeroizing::new(saved_text(saved).unwrap_or_else(|_| String::from_utf8_lossy(saved)).into_owned());
    // With room to spare, so that growing leaves no copy of a key behind.
    let mut tidied = Zeroizing::new(Vec::with_capacity(2 * text.len()));
    for line in text.split(['\n', '\r']).filter(|line| !trim(line).starts_with('#')) {
        for (place, part) in line.split(DASHES).map(trim).enumerate().filter(|(_, part)| !part.is_empty()) {
            let is_boundary = place > 0 && (part.starts_with("BEGIN ") || part.starts_with("END "));
            let dashes = if is_boundary { DASHES } else { "" };
            for piece in [dashes, part, dashes, "\n"] {
                tidied.extend_from_slice(piece.as_bytes());
            }
        }
    }
    tidied
}

fn trim(text: &str) -> &str {
    text.trim_matches(|char: char| char.is_whitespace() || matches!(char, '\u{feff}' | '-'))
}
