//! Finds the parts of compounds such as `Kräutertee`. The catalogue's own words tell where a part ends.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::languages::{Language, MIN_LETTERS, Stems, shortest_prefixes};
use super::memo::Indexes;
use super::vocabulary::Vocabulary;

/// What can join two parts: `Frühstück-s-tee`.
const LINKS: [&str; 7] = ["", "s", "n", "e", "en", "er", "es"];
/// The most letters of an ending and a link together.
const MAX_JOINT: usize = 3;
/// From this length, a word rarely ends another one by chance.
const DISTINCTIVE_LETTERS: usize = 5;

/// The limits on the work for one word.
const MAX_CANDIDATES: usize = 2_048;
const MAX_SPLITS: usize = 2;
const MAX_LETTERS: usize = 40;

pub(super) struct Compounds {
    vocabulary: Arc<Vocabulary>,
    /// The shop's languages that form compounds.
    languages: Vec<Language>,
    /// The indexes mix all languages, so `catering` must not pass for a ring.
    english: Option<Language>,
}

/// The catalogue's compounds that have some word as a part.
#[derive(Default)]
pub(super) struct Containing<'a> {
    /// The last part says what a thing is: `Kräutertee` is tea.
    pub as_last: BTreeSet<&'a str>,
    /// `Teekanne` is not.
    pub as_earlier: BTreeSet<&'a str>,
}

impl Compounds {
    /// Returns `None` unless one of the languages forms compounds.
    pub fn read(indexes: Indexes<'_>, all: &[Language]) -> rusqlite::Result<Option<Compounds>> {
        let languages = Vec::from_iter(all.iter().copied().filter(|language| language.has_compounds()));
        if languages.is_empty() {
            return Ok(None);
        }
        let english = all.iter().copied().find(|language| language.is_english());
        Ok(Some(Compounds { vocabulary: indexes.vocabulary()?, languages, english }))
    }

    /// Returns the forms of a word that the catalogue has.
    pub fn forms(&self, word: &str) -> Vec<&str> {
        let stems = Stems::new(word, &self.languages);
        let starts = shortest_prefixes(stems.starts().into_iter().chain([word]));
        let words = starts.into_iter().flat_map(|start| self.vocabulary.starting_with(start));
        words.filter(|other| stems.has_form(other)).collect()
    }

    pub fn containing(&self, word: &str) -> Containing<'_> {
        let stems = Stems::new(word, &self.languages);
        // Two letters, such as `öl`, count only at the end.
        let at_end = format!("{word} ");
        let needles = match word.len() {
            0 | 1 => Vec::new(),
            2 => vec![at_end.as_str()],
            _ => shortest_prefixes(stems.stems().chain(self.forms(word)).chain([word])),
        };
        let mut found = Containing::default();
        for needle in needles {
            for (compound, at) in self.vocabulary.containing(needle).take(MAX_CANDIDATES) {
                let (before, rest) = compound.split_at(at);
                if !stems.has_form(rest) {
                    if self.is_earlier_part(&stems, rest, needle.len()) && (at == 0 || self.is_known(before))
                    {
                        found.as_earlier.insert(compound);
                    }
                } else if self.is_last_part(word, compound, at) {
                    found.as_last.insert(compound);
                }
            }
        }
        found
    }

    /// Returns the ways to read a word as two words of the catalogue.
    pub fn splits(&self, word: &str) -> Vec<[String; 2]> {
        let is_word = |part: &&str| self.is_substantial(part) && !self.forms(part).is_empty();
        let split = |at: usize| {
            let (first, last) = word.split_at_checked(at)?;
            let last = Some(last).filter(is_word)?;
            let first = LINKS.into_iter().filter_map(|link| first.strip_suffix(link)).find(is_word)?;
            Some([first.to_owned(), last.to_owned()])
        };
        let places = if word.len() <= MAX_LETTERS { MIN_LETTERS..word.len() } else { 0..0 };
        places.filter_map(split).take(MAX_SPLITS).collect()
    }

    /// Returns whether `rest` is a form of at least `letters` letters, followed by a word of the catalogue.
    fn is_earlier_part(&self, stems: &Stems<'_>, rest: &str, letters: usize) -> bool {
        (letters..=letters + MAX_JOINT).filter_map(|at| rest.split_at_checked(at)).any(|(part, last)| {
            self.vocabulary.has(last)
                && self.is_substantial(last)
                && (stems.has_form(part) || part.strip_suffix('s').is_some_and(|part| stems.has_form(part)))
        })
    }

    /// Returns whether the form of `word` that ends `compound` from `at` is a part of it.
    fn is_last_part(&self, word: &str, compound: &str, at: usize) -> bool {
        let (before, rest) = compound.split_at(at);
        // `Lampen` does not end in a pen: that is mostly its plural ending.
        let is_ending = |language: &Language| language.stem(compound).len() < at + 2;
        if !could_be_word(before) || self.languages.iter().chain(&self.english).any(is_ending) {
            return false;
        }
        // `Vollkornbrot` is not red, because the catalogue has `Brot`, which is no compound of `rot`.
        let ends_in_other_word = || {
            let mut starts = before.char_indices().map(|(start, _)| start);
            starts.any(|start| !could_be_word(&before[start..]) && self.vocabulary.has(&compound[start..]))
        };
        // Nor is `Wassereis` rice, because the catalogue has both its parts.
        let has_other_parts = || {
            let parts = compound.split_at_checked(at + 1);
            parts.is_some_and(|(first, last)| self.is_known(first) && self.vocabulary.has(last))
        };
        let is_distinctive = match rest == word {
            true => word.len() >= MIN_LETTERS,
            false => word.len() >= DISTINCTIVE_LETTERS && rest.len() > MIN_LETTERS,
        };
        self.is_known(before) || is_distinctive && !ends_in_other_word() && !has_other_parts()
    }

    /// Returns whether the start of a compound is a word of the catalogue. It may have a link, or lack its `e`: `Woll-decke`.
    fn is_known(&self, start: &str) -> bool {
        let with_e = format!("{start}e");
        let mut words =
            LINKS.into_iter().filter_map(|link| start.strip_suffix(link)).chain([with_e.as_str()]);
        could_be_word(start) && words.any(|word| word.len() >= MIN_LETTERS && self.vocabulary.has(word))
    }

    fn is_substantial(&self, part: &str) -> bool {
        could_be_word(part) && !self.languages.iter().any(|language| language.is_function_word(part))
    }
}

fn could_be_word(part: &str) -> bool {
    part.len() >= MIN_LETTERS && part.contains(['a', 'e', 'i', 'o', 'u', 'y'])
}
