//! The names of countries, from the section `[country]`.

use serde::Serialize;
use unicode_normalization::UnicodeNormalization;

use crate::Texts;

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Country {
    /// As in ISO 3166-1 alpha-2.
    pub code: String,
    pub name: String,
}

impl Texts {
    /// Returns the countries in the order of their names. Those where nobody lives are left out.
    pub fn countries(&self) -> &[Country] {
        self.countries.get_or_init(|| {
            let all = self.section("country");
            let mut all = Vec::from_iter(
                all.map(|(code, name)| Country { code: code.clone(), name: name.text.clone() }),
            );
            let alphabet = self.get("format", "alphabet");
            // A letter that the alphabet lacks counts as the one below its accent. Spaces and signs come first.
            let place = |letter: char| {
                let known = alphabet.find(letter).or_else(|| alphabet.find(letter.nfd().next()?));
                known.map_or((if letter.is_alphabetic() { 2 } else { 0 }, letter as usize), |at| (1, at))
            };
            let ligature = if alphabet.contains('æ') { "æ" } else { "ae" };
            all.sort_by_cached_key(|country| {
                Vec::from_iter(country.name.to_lowercase().replace('æ', ligature).chars().map(place))
            });
            all
        })
    }

    /// Returns the name of a country, or the code if it has none.
    pub fn country<'a>(&'a self, code: &'a str) -> &'a str {
        self.find("country", code).map_or(code, |name| &name.text)
    }
}
