//! What the search knows of the shop's languages: their stems, their function words, and whether they form compounds.
//!
//! The indexes hold words, not stems. A search stems only those that start like a word of its query, so a change of languages
//! rewrites nothing.

use std::borrow::Cow;

use frostem::{Algorithm, Stemmer};
use rusqlite::Connection;

use super::text::is_spelled;
use crate::words::fold;

/// A shorter stem or part of a compound fits too many words.
pub(super) const MIN_LETTERS: usize = 3;
const MAX_LETTERS: usize = 40;
/// The most letters that a form has beyond its stem.
const MAX_ENDING: usize = 6;

/// Steps from one language to the next in the index, instead of reading a row for each product.
const TRANSLATED: &str = "
    WITH RECURSIVE found (tag) AS (
        SELECT min(language) FROM catalog_languages
        UNION ALL
        SELECT (SELECT min(language) FROM catalog_languages WHERE language > tag) FROM found WHERE tag IS NOT NULL
    ) SELECT tag FROM found WHERE tag IS NOT NULL";

/// A language that has a Snowball stemmer (<https://snowballstem.org/algorithms/>).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Language(Algorithm);

impl Language {
    /// Returns the languages of the storefront and of the products' translations.
    pub fn all(db: &Connection, storefront: &[String]) -> rusqlite::Result<Vec<Language>> {
        let mut select = db.prepare_cached(TRANSLATED)?;
        let translated =
            select.query_map([], |row| row.get(0))?.collect::<rusqlite::Result<Vec<String>>>()?;
        let tags = storefront.iter().chain(&translated).map(String::as_str);
        let mut languages = Vec::new();
        for language in tags.chain(storefront.is_empty().then_some("en")).filter_map(Language::of) {
            if !languages.contains(&language) {
                languages.push(language);
            }
        }
        Ok(languages)
    }

    fn of(tag: &str) -> Option<Language> {
        match tag.split('-').next()? {
            "nb" | "nn" => Some(Language(Algorithm::Norwegian)),
            primary => Algorithm::from_name(primary).ok().map(Language),
        }
    }

    pub fn has_compounds(self) -> bool {
        use Algorithm::{Danish, Dutch, Estonian, Finnish, German, Hungarian, Norwegian, Swedish};
        matches!(self.0, Danish | Dutch | Estonian | Finnish | German | Hungarian | Norwegian | Swedish)
    }

    pub fn is_english(self) -> bool {
        self.0 == Algorithm::English
    }

    /// Returns whether a word is an article, a conjunction or a preposition that titles often leave out. Words for "without"
    /// change the meaning, and so do the letters of vitamins.
    pub fn is_function_word(self, word: &str) -> bool {
        let words = match self.0 {
            Algorithm::Danish | Algorithm::Norwegian => "af av for i med og pa til",
            Algorithm::Dutch => "de een en het in met op van voor",
            Algorithm::French => "au aux avec de des du en et la le les pour un une",
            Algorithm::German => "aus das der die ein eine fuer fur im in mit und von zum zur",
            Algorithm::Italian => "al all alla con da dei del dell della di il in la le per un una",
            Algorithm::Polish => "dla do i na w we z ze",
            Algorithm::Portuguese => "com da das de do dos em para um uma",
            Algorithm::Spanish => "al con de del el en la las los para un una y",
            Algorithm::Swedish => "av for i med och pa till",
            _ => "",
        };
        words.split(' ').any(|known| known == word)
    }

    /// Returns the stem of a folded word.
    pub fn stem(self, word: &str) -> Cow<'_, str> {
        // The stemmers know these endings only with their accents.
        let accented: &[(&str, &str)] = match self.0 {
            Algorithm::French => &[("ee", "ée"), ("ees", "ées")],
            Algorithm::Polish => &[("ow", "ów")],
            Algorithm::Russian => &[("ыи", "ый"), ("ои", "ой"), ("еи", "ей")],
            _ => &[],
        };
        let stemmer = Stemmer::new(self.0);
        match accented
            .iter()
            .find_map(|&(folded, ending)| Some([word.strip_suffix(folded)?, ending].concat()))
        {
            Some(word) => fold(&stemmer.stem(&word)).into(),
            None => stemmer.stem(word),
        }
    }
}

/// A word with its stem in each language.
pub(super) struct Stems<'a> {
    pub word: &'a str,
    stems: Vec<Stem>,
}

struct Stem {
    language: Language,
    stem: String,
    /// What every form starts with.
    start: String,
    max_letters: usize,
}

impl<'a> Stems<'a> {
    pub fn new(word: &'a str, languages: &[Language]) -> Stems<'a> {
        let stem = |&language: &Language| {
            let stem = language.stem(word).into_owned();
            let letters = stem.chars().count();
            let start: String = match language.0 {
                _ if letters < MIN_LETTERS => return None,
                // Both the vowel and the last consonant can change: `kaas`, `kazen`.
                Algorithm::Dutch => word.chars().take((letters - 2).max(2)).collect(),
                // `cheval`, `chevaux`.
                _ => stem.chars().take((letters - 1).max(MIN_LETTERS)).collect(),
            };
            Some(Stem { language, stem, start, max_letters: letters + MAX_ENDING })
        };
        let has_forms = is_spelled(word) && word.chars().count() <= MAX_LETTERS;
        Stems { word, stems: languages.iter().filter(|_| has_forms).filter_map(stem).collect() }
    }

    /// Returns the prefixes under which a list of words has the forms.
    pub fn starts(&self) -> Vec<&str> {
        shortest_prefixes(self.stems.iter().map(|stem| stem.start.as_str()))
    }

    pub fn stems(&self) -> impl Iterator<Item = &str> {
        self.stems.iter().map(|stem| stem.stem.as_str())
    }

    /// Returns whether `other` is the word, or has its stem in one of the languages.
    pub fn has_form(&self, other: &str) -> bool {
        let is_form = |stem: &Stem| {
            other.starts_with(&stem.start)
                && other.chars().count() <= stem.max_letters
                && stem.language.stem(other) == stem.stem
        };
        other == self.word || self.stems.iter().any(is_form)
    }
}

/// Returns the words that start with none of the others.
pub(super) fn shortest_prefixes<'a>(words: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut words = Vec::from_iter(words);
    words.sort_unstable();
    words.dedup_by(|longer, shorter| longer.starts_with(*shorter));
    words
}

#[cfg(test)]
mod tests {
    use super::{Algorithm, Language, Stems, fold};

    #[test]
    fn forms_find_each_other_without_their_accents() {
        for case in [
            "de-CH Kleid Kleider",
            "de Hut Hüte",
            "en-US fold folding",
            "es gambón gambones",
            "fr allégé allégées",
            "fr cheval chevaux",
            "it scarpa scarpe",
            "nb kjole kjoler",
            "nl kaas kazen",
            "pl abażur abażurów",
            "ru красный красная",
            "sv klänning klänningar",
        ] {
            let (tag, words) = case.split_once(' ').unwrap();
            let languages = [Language::of(tag).unwrap()];
            let words = fold(words);
            let (one, other) = words.split_once(' ').unwrap();
            assert!(Stems::new(one, &languages).has_form(other), "{case}");
            assert!(Stems::new(other, &languages).has_form(one), "{case}");
        }
        assert_eq!(Language::of("ja"), None);
    }

    #[test]
    fn every_stemmer_takes_words_of_other_scripts() {
        let languages = Vec::from_iter(Algorithm::all().iter().copied().map(Language));
        for word in "a ge ee ow ыи ουσεσ καφεs şeker الكتابات हिन्दी புத்தகங்கள் געגאנגען a𐐨𐐨en ɐɐɐies".split(' ')
        {
            assert!(!Stems::new(&fold(word), &languages).has_form("tea"), "{word}");
        }
    }
}
