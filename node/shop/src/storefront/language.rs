//! The merchant's own texts: languages that they have added, and their corrections of the built-in ones.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use super::FileHash;
use crate::table;

table!(
    /// The languages that have own texts: one record.
    OwnLanguagesTable: () => OwnLanguages,
    audit: Whole(|()| "languages".into()), secrets: None, files: None, personal: None;

    /// The own texts of each language, by its tag.
    LanguageTexts: String => OwnTexts,
    audit: None, secrets: None, files: None, personal: None;

    /// The part of own texts that invoices show, by its hash. Issued documents name these records, so none is ever deleted.
    InvoiceTexts: FileHash => OwnTexts,
    audit: None, secrets: None, files: None, personal: None;
);

/// By tag.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnLanguages(pub BTreeMap<String, OwnLanguage>);

storage::versioned!(OwnLanguages, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnLanguage {
    /// Its text `language.name`.
    pub name: Option<String>,
    pub hash: FileHash,
    /// `None` if no text is shown on invoices.
    pub invoice_texts: Option<FileHash>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnTexts {
    pub language: String,
    /// By key, such as `cart.title`.
    pub texts: BTreeMap<String, String>,
}

storage::versioned!(OwnTexts, 1);

impl OwnLanguages {
    /// Returns the languages in which a text for this tag is looked up: English, the tag itself, and those that it begins with.
    pub fn fallbacks(&self, tag: &str) -> impl Iterator<Item = (&String, &OwnLanguage)> {
        let begins_with = move |own: &str| {
            tag.split_at_checked(own.len()).is_some_and(|(start, rest)| {
                start.eq_ignore_ascii_case(own) && (rest.is_empty() || rest.starts_with('-'))
            })
        };
        self.0.iter().filter(move |(own, _)| *own == "en" || begins_with(own))
    }
}

pub fn own_languages(read: &dyn ReadBytes) -> Result<OwnLanguages, Fault> {
    Ok(read.get::<OwnLanguagesTable>(&())?.unwrap_or_default())
}

/// Returns the language of a new invoice for an order with this tag: the closest one that the storefront offers, or else German
/// or English. So no document is in a language that the merchant has not chosen.
pub fn invoice_language(read: &dyn ReadBytes, tag: &str) -> Result<String, Fault> {
    let primary = |tag: &str| tag.split('-').next().unwrap_or_default().to_ascii_lowercase();
    let offered = super::storefront(read)?.settings.languages;
    let wanted = primary(tag);
    let named = |tag: &str| offered.iter().find(|own| own.eq_ignore_ascii_case(tag));
    let closest = named(tag).or(named(&wanted)).or_else(|| offered.iter().find(|own| primary(own) == wanted));
    Ok(closest.cloned().unwrap_or_else(|| if wanted == "de" { wanted } else { "en".to_owned() }))
}

/// Returns the records of [`InvoiceTexts`] with which a new invoice in this language is written.
pub fn invoice_texts(read: &dyn ReadBytes, tag: &str) -> Result<Vec<FileHash>, Fault> {
    Ok(own_languages(read)?.fallbacks(tag).filter_map(|(_, own)| own.invoice_texts).collect())
}

/// Returns whether invoices show the text with this key.
pub fn is_on_invoices(key: &str) -> bool {
    ["invoice.", "bank.", "format.", "country."].iter().any(|section| key.starts_with(section))
}

/// Returns the tag of a language with an optional script and region in its usual form: `fr_ca` is `fr-CA` (RFC 5646,
/// section 2.1).
pub fn language_tag(text: &str) -> Option<String> {
    let is_word =
        |part: &str, length| part.len() == length && part.bytes().all(|byte| byte.is_ascii_alphabetic());
    let is_region =
        |part: &&str| is_word(part, 2) || part.len() == 3 && part.bytes().all(|byte| byte.is_ascii_digit());
    let mut parts = text.split(['-', '_']).peekable();
    let mut tag = parts.next_if(|part| is_word(part, 2) || is_word(part, 3))?.to_ascii_lowercase();
    if let Some(script) = parts.next_if(|part| is_word(part, 4)) {
        tag = format!("{tag}-{}{}", script[..1].to_ascii_uppercase(), script[1..].to_ascii_lowercase());
    }
    if let Some(region) = parts.next_if(is_region) {
        tag = format!("{tag}-{}", region.to_ascii_uppercase());
    }
    parts.next().is_none().then_some(tag)
}
