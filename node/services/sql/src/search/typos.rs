//! Finds the words of the catalogue that a mistyped word may stand for.

use std::collections::BTreeSet;

use super::memo::Indexes;
use super::text::{is_spelled, other_forms};

/// The most corrections of one word in one field.
const MAX_CORRECTIONS: usize = 32;
const MAX_LETTERS: usize = 40;

/// Returns how many typos a word may have.
pub(super) fn allowed(word: &str) -> usize {
    match word.chars().count() {
        5..=8 if is_spelled(word) => 1,
        9..=MAX_LETTERS if is_spelled(word) => 2,
        _ => 0,
    }
}

/// Returns the corrections of one typo, and of two. A typo is a wrong, missing or extra letter, or two swapped ones.
pub(super) fn corrections(
    indexes: Indexes<'_>,
    table: &str,
    word: &str,
) -> rusqlite::Result<[Vec<String>; 2]> {
    let most = allowed(word);
    let length = word.chars().count();
    let Some(first) = word.chars().next() else { return Ok(Default::default()) };
    let mut found = BTreeSet::new();
    let terms = indexes.longer_words(table, &word[..first.len_utf8()], u32::MAX)?;
    // The catalogue may have only the other form of the word that was meant.
    let forms: Vec<_> = other_forms(word).into_iter().chain([word.to_owned()]).collect();
    let typed = forms.iter().fold(0_u64, |set, form| set | letter_set(form));
    for term in terms.split_ascii_whitespace() {
        let letters = term.chars().count();
        // Each typo brings at most one new letter.
        if letters.abs_diff(length) > most + 2 || (letter_set(term) & !typed).count_ones() as usize > most {
            continue;
        }
        let near = forms.iter().filter(|form| form.chars().count().abs_diff(letters) <= most);
        let typos = near.map(|form| strsim::osa_distance(form, term)).min();
        found.extend(typos.filter(|typos| (1..=most).contains(typos)).map(|typos| (typos, term.to_owned())));
    }
    let mut corrections: [Vec<String>; 2] = Default::default();
    for (typos, term) in found.into_iter().take(MAX_CORRECTIONS) {
        corrections[typos - 1].push(term);
    }
    Ok(corrections)
}

/// Returns a bit for each letter of a word. Different letters may share one.
fn letter_set(word: &str) -> u64 {
    word.chars().fold(0, |set, letter| set | (1_u64 << (u32::from(letter) % u64::BITS)))
}

/// A typo in the first letter counts twice, so it is the only one. Listing those words is cheaper than reading all others.
pub(super) fn with_other_start(word: &str) -> Vec<String> {
    let Some(first) = word.chars().next().filter(|_| allowed(word) == 2) else { return Vec::new() };
    let rest = &word[first.len_utf8()..];
    // Unicode keeps the letters of an alphabet together.
    let block = u32::from(first) & !0x7f;
    let alphabet = (block..block + 0x80).filter_map(char::from_u32);
    let alphabet = alphabet.filter(|letter| letter.is_alphabetic() && !letter.is_uppercase());
    let mut words: Vec<_> =
        alphabet.flat_map(|letter| [format!("{letter}{rest}"), format!("{letter}{first}{rest}")]).collect();
    let mut others = rest.chars();
    words.extend(others.next().map(|second| format!("{second}{first}{}", others.as_str())));
    words.push(rest.to_owned());
    words
}
