//! The countries by their names, for forms. Names and order are those of the Unicode CLDR 48, without countries where nobody
//! lives.

use std::sync::LazyLock;

use serde::Serialize;
use shopnode_base::language::Language;

/// A country with its code (ISO 3166-1 alpha-2) and its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Country {
    pub code: &'static str,
    pub name: &'static str,
}

static ENGLISH: LazyLock<Vec<Country>> = LazyLock::new(|| read(include_str!("countries/en.txt")));
static GERMAN: LazyLock<Vec<Country>> = LazyLock::new(|| read(include_str!("countries/de.txt")));

fn read(text: &'static str) -> Vec<Country> {
    text.lines().filter_map(|line| line.split_once(' ')).map(|(code, name)| Country { code, name }).collect()
}

/// Returns the countries in the order of their names.
pub fn countries(language: Language) -> &'static [Country] {
    match language {
        Language::English => &ENGLISH,
        Language::German => &GERMAN,
    }
}

/// Returns the name of a country, or the code if it has none here.
pub fn country_name(language: Language, code: &str) -> &str {
    countries(language).iter().find(|country| country.code == code).map_or(code, |country| country.name)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use shopnode_base::language::Language;

    use super::{countries, country_name};

    #[test]
    fn both_languages_name_the_same_countries_and_the_shop_knows_each() {
        let [english, german] = [Language::English, Language::German]
            .map(|language| countries(language).iter().map(|country| country.code).collect::<BTreeSet<_>>());
        assert_eq!(english, german);
        assert!(english.len() > 240 && english.iter().all(|code| shop::input::country(code) == Some(*code)));
        assert_eq!(country_name(Language::German, "DE"), "Deutschland");
        assert_eq!(country_name(Language::English, "AN"), "AN");
    }
}
