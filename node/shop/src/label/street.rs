//! Finds the house number in an address. Apply does this, so a change needs a new active version.

use crate::label::Street;
use crate::unicode;
use crate::user::Address;
use crate::version::PROVIDER_DETAILS_SINCE;

const PARTS_OF_A_HOUSE: &[&str] =
    &["apt", "apartment", "flat", "floor", "room", "unit", "suite", "whg", "wohnung", "etage", "top", "bus"];

impl Street {
    /// Returns `None` unless the two lines together have one clear house number.
    pub fn of(address: &Address, active_version: u32) -> Option<Self> {
        let first = address.line1.trim();
        let second = address.line2.as_deref().unwrap_or_default().trim();
        let split = Self::split(&address.line1);
        if active_version < PROVIDER_DETAILS_SINCE || !starts_like_a_number(second) {
            return split;
        }
        if !first.contains(|c: char| c.is_ascii_digit()) {
            return Self::split(&format!("{first} {second}")).filter(|street| street.house_number == second);
        }
        // After `Plein 1944`, a `12` is the house. After `Hauptweg 5`, it is a flat. Only a person can tell.
        split.filter(|street| street.house_number == second || first.starts_with(&street.house_number))
    }

    /// Returns `None` unless the line has one number, at its start or its end.
    pub fn split(line: &str) -> Option<Self> {
        // Many type `Hauptstr.5` or `Hauptweg5`, but `Q7` is a name.
        let first_digit = line.find(|c: char| c.is_ascii_digit())?;
        let (before, after) = line.split_at(first_digit);
        let letters = before.chars().rev().take_while(|c| unicode::is_alphabetic(*c)).count();
        let line =
            if before.ends_with('.') || letters > 3 { format!("{before} {after}") } else { line.to_owned() };
        let words = Vec::from_iter(line.split([' ', ',', '\u{a0}']).filter(|word| !word.is_empty()));
        let is_ordinal = |word: &str| ["bis", "ter"].iter().any(|known| word.eq_ignore_ascii_case(known));
        let is_letter = |word: &str| word.len() == 1 && word.bytes().all(|c| c.is_ascii_alphabetic());
        let (name, number) = match words[..] {
            [.., last] if is_number(last) => words.split_at(words.len() - 1),
            [_, .., number, last] if is_number(number) && (is_letter(last) || is_ordinal(last)) => {
                words.split_at(words.len() - 2)
            }
            [number, next, ..] if is_number(number) && is_ordinal(next) => (&words[2..], &words[..2]),
            // In Dutch, `2e Jan Steenstraat` is the second street of that name.
            [first, ..] if first.ends_with('e') => return None,
            // The letter in `12 N Main St` could belong to either part.
            [number, next, ..] if is_number(number) && !is_letter(next) => (&words[1..], &words[..1]),
            _ => return None,
        };
        let last = name.last()?.trim_end_matches('.').to_ascii_lowercase();
        // Berlin has streets such as `Straße 70`.
        let is_other_number = PARTS_OF_A_HOUSE.contains(&&*last)
            || (name.len() == 1 && ["straße", "strasse", "str"].contains(&&*last));
        let name = name.join(" ");
        (!is_other_number && !name.contains(|c: char| c.is_ascii_digit()))
            .then(|| Self { name, house_number: number.join(" ") })
    }
}

/// `12`, `12bis`, `12-III` or `nr. 12`, but no floor such as `3. Stock` or `2nd floor`.
fn starts_like_a_number(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    let Some(at) = line.find(|c: char| c.is_ascii_digit()) else { return false };
    let prefix = line[..at].trim_matches(|c: char| !c.is_ascii_alphabetic());
    let suffix = line[at..].trim_start_matches(|c: char| c.is_ascii_digit());
    ["", "n", "no", "nr", "nummer", "hausnr", "hausnummer", "huisnr", "huisnummer"].contains(&prefix)
        && ![". ", "st ", "nd ", "rd ", "th "].iter().any(|ordinal| suffix.starts_with(ordinal))
}

/// `12`, `12a`, `12-14` or `12/3`. Five digits may be a postal code.
fn is_number(word: &str) -> bool {
    let is_part = |part: &str| {
        let digits = part.strip_suffix(|c: char| c.is_ascii_alphabetic()).unwrap_or(part);
        !part.is_empty() && digits.len() <= 4 && digits.bytes().all(|c| c.is_ascii_digit())
    };
    word.starts_with(|c: char| c.is_ascii_digit()) && word.splitn(3, ['-', '/']).all(is_part)
}
