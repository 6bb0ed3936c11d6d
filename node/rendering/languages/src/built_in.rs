//! The languages in `files/`. One is parsed when it is first used.

use std::collections::BTreeMap;

use crate::{Language, file};

macro_rules! files {
    ($($tag:literal => $name:literal,)*) => {
        &[$(($tag, $name, include_str!(concat!("../files/", $tag, ".toml")))),*]
    };
}

/// The tag, name and file of each language. The name is repeated here, so that a list of languages parses none.
const FILES: &[(&str, &str, &str)] = files! {
    "de" => "Deutsch",
    "de-AT" => "Deutsch (Österreich)",
    "de-CH" => "Deutsch (Schweiz)",
    "en" => "English",
    "en-AU" => "English (Australia)",
    "en-CA" => "English (Canada)",
    "en-GB" => "English (UK)",
    "en-US" => "English (US)",
    "es" => "Español",
    "fr" => "Français",
    "fr-CA" => "Français (Canada)",
    "fr-CH" => "Français (Suisse)",
    "it" => "Italiano",
    "nl" => "Nederlands",
    "pl" => "Polski",
};

/// Returns the built-in languages with their own names.
pub fn languages() -> impl Iterator<Item = (Language, &'static str)> {
    FILES.iter().filter_map(|(tag, name, _)| Some((tag.parse().ok()?, *name)))
}

pub fn has(language: Language) -> bool {
    FILES.iter().any(|(tag, ..)| *tag == language.tag())
}

/// Returns the texts in a language's own file.
pub(crate) fn texts(language: Language) -> Option<BTreeMap<String, String>> {
    let (.., source) = FILES.iter().find(|(tag, ..)| *tag == language.tag())?;
    file::parse(source)
        .inspect_err(|error| tracing::error!(%language, %error, "a built-in language is invalid"))
        .ok()
}
