//! Compares texts without case and accents, for collections and searches.
//!
//! Discounts depend on the result, so it is a format: every build must fold alike.

use std::ops::RangeInclusive;

use unicode_normalization::UnicodeNormalization;

/// The alphabets with capitals, as of Unicode 13. Newer capitals are left alone, because only newer compilers know them.
const CASED: [RangeInclusive<char>; 6] = [
    'A'..='\u{556}',
    '\u{10a0}'..='\u{13f5}',
    '\u{1c90}'..='\u{1ffc}',
    '\u{2c60}'..='\u{2cf2}',
    '\u{a640}'..='\u{a7be}',
    '\u{1e900}'..='\u{1e921}',
];

/// Returns a text in lower case and without accents, so that `Müller`, `MULLER` and `ｍuller` are the same.
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let mut folded = String::with_capacity(text.len());
    for letter in text.nfkd().map(lower_case) {
        match letter {
            // The accents of Latin, Greek and Cyrillic letters. The marks of other scripts make other letters.
            '\u{300}'..='\u{36f}' => {}
            // Letters that Unicode does not decompose.
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'þ' => folded.push_str("th"),
            'ø' => folded.push('o'),
            'đ' | 'ð' => folded.push('d'),
            'ł' => folded.push('l'),
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            other => folded.push(other),
        }
    }
    folded.nfc().collect()
}

/// After decomposition, each capital has a single lower-case letter.
#[expect(clippy::disallowed_methods, reason = "it converts only the alphabets in `CASED`")]
fn lower_case(letter: char) -> char {
    let is_cased = CASED.iter().any(|range| range.contains(&letter));
    letter.to_lowercase().next().filter(|_| is_cased).unwrap_or(letter)
}

#[cfg(test)]
mod tests {
    use sha2::{Digest, Sha256};

    /// If a new compiler or library fails here, its result needs a new active version.
    #[test]
    fn every_character_is_folded_as_ever() {
        let all = String::from_iter('\0'..='\u{2ffff}');
        assert_eq!(Sha256::digest(super::fold(&all))[..8], [0x5b, 0x89, 0xf3, 0x4f, 0xe4, 0x13, 0xd5, 0xa6]);
    }
}
