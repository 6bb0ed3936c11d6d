//! Classes and cases of characters as Unicode 17 has them.
//!
//! The standard library follows the newest Unicode, so nodes from two compilers would apply a command differently.
//! `clippy.toml` bans its functions in this crate.

#![expect(clippy::disallowed_methods, reason = "these functions leave out what has changed")]

use std::ops::RangeInclusive;

/// The letters, numbers and marks that came after Unicode 17, in order.
const NEWER: &[RangeInclusive<char>] = &[
    '\u{558}'..='\u{558}',
    '\u{58b}'..='\u{58c}',
    '\u{5c8}'..='\u{5c9}',
    '\u{b53}'..='\u{b54}',
    '\u{1ade}'..='\u{1adf}',
    '\u{1aec}'..='\u{1af0}',
    '\u{208f}'..='\u{208f}',
    '\u{209d}'..='\u{209f}',
    '\u{a7dd}'..='\u{a7dd}',
    '\u{a7e2}'..='\u{a7e2}',
    '\u{ab6c}'..='\u{ab6d}',
    '\u{107bb}'..='\u{107bf}',
    '\u{10ec9}'..='\u{10ecf}',
    '\u{10ed9}'..='\u{10eee}',
    '\u{10ef0}'..='\u{10ef9}',
    '\u{11b0a}'..='\u{11b0a}',
    '\u{11df0}'..='\u{11df1}',
    '\u{1246f}'..='\u{1246f}',
    '\u{12475}'..='\u{1247f}',
    '\u{12550}'..='\u{12686}',
    '\u{18cd6}'..='\u{18cda}',
    '\u{18d1f}'..='\u{18d20}',
    '\u{18e00}'..='\u{19191}',
    '\u{191a0}'..='\u{191d2}',
    '\u{1b123}'..='\u{1b128}',
    '\u{1b168}'..='\u{1b168}',
    '\u{1d127}'..='\u{1d128}',
    '\u{1d25b}'..='\u{1d25c}',
    '\u{1d6a6}'..='\u{1d6a6}',
    '\u{1df1f}'..='\u{1df24}',
    '\u{1df2b}'..='\u{1df81}',
    '\u{1df90}'..='\u{1df96}',
    '\u{1dfcd}'..='\u{1dfff}',
    '\u{2b81e}'..='\u{2b81e}',
    '\u{3d000}'..='\u{3fc3f}',
];

fn is_newer(c: char) -> bool {
    if c.is_ascii() {
        return false;
    }
    let later = NEWER.partition_point(|range| *range.end() < c);
    NEWER.get(later).is_some_and(|range| range.contains(&c))
}

pub fn is_alphabetic(c: char) -> bool {
    c.is_alphabetic() && !is_newer(c)
}

pub fn is_numeric(c: char) -> bool {
    c.is_numeric() && !is_newer(c)
}

pub fn is_alphanumeric(c: char) -> bool {
    is_alphabetic(c) || is_numeric(c)
}

pub fn is_uppercase(c: char) -> bool {
    c.is_uppercase() && !is_newer(c)
}

/// Converts the parts between newer characters separately, because the lower case of `Σ` depends on its neighbours.
pub fn to_lowercase(text: &str) -> String {
    let mut lower = String::with_capacity(text.len());
    let mut newer = text.matches(is_newer);
    for part in text.split(is_newer) {
        lower.push_str(&part.to_lowercase());
        lower.extend(newer.next());
    }
    lower
}

#[cfg(test)]
mod tests {
    use sha2::{Digest, Sha256};

    use super::{is_alphabetic, is_numeric, is_uppercase, to_lowercase};
    use crate::catalog::Slug;
    use crate::label::Street;

    /// The digest is of a standard library with Unicode 17. If a new compiler fails here, add its characters to `NEWER`.
    #[test]
    fn every_character_is_as_in_unicode_17() {
        let mut digest = Sha256::new();
        for c in '\0'..='\u{3ffff}' {
            let classes =
                [is_alphabetic(c), is_numeric(c), is_uppercase(c), c.is_whitespace(), c.is_control()];
            digest.update(classes.map(u8::from));
            digest.update(to_lowercase(&String::from_iter(['A', c, 'Σ', ' ', c, 'Σ'])));
        }
        assert_eq!(digest.finalize()[..8], [0xb5, 0xae, 0x1a, 0xc0, 0x4f, 0x28, 0x49, 0xcb]);
    }

    #[test]
    fn a_newer_letter_is_none_in_a_street() {
        assert!(Street::split("Wegé5").is_some());
        assert_eq!(Street::split("Weg\u{1df41}5"), None);
    }

    /// Apply checks the slugs in an extension's advice.
    #[test]
    fn a_newer_letter_is_none_in_a_slug() {
        assert!("café".parse::<Slug>().is_ok());
        assert!("caf\u{1df41}".parse::<Slug>().is_err());
    }
}
