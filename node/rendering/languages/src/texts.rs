//! The texts of one language, put together from built-in files and the merchant's own texts.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use icu_locale_core::{LanguageIdentifier, subtags};
use icu_plurals::{PluralCategory, PluralRules};
use shop::invoice::{Invoice, Rendering};
use shop::pricing::tax::TaxSystem;
use shop::storefront::{FileHash, InvoiceTexts, LanguageTexts, OwnTexts, StorefrontSettings, own_languages};
use storage::{Fault, Read, ReadBytes};

use crate::cache::{self, Key};
use crate::{Country, Language, built_in};

/// How documents from below active version 10 write amounts. Other currencies have no symbol there.
const FIRST_SYMBOLS: [(&str, &str); 4] = [("EUR", "€"), ("USD", "$"), ("GBP", "£"), ("JPY", "¥")];

/// A text is looked up under the language's tag, then under shorter ones, and then in English. At each step, the merchant's
/// text comes before the built-in one.
#[derive(Debug)]
pub struct Texts {
    /// The longest tag that has any text.
    pub language: Language,
    /// Differs between any two that this process has made.
    pub serial: u64,
    /// By section and name. The section is all of a key before its last dot.
    sections: BTreeMap<String, BTreeMap<String, Text>>,
    pub(crate) countries: OnceLock<Vec<Country>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    pub text: String,
    pub origin: Origin,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    pub language: Language,
    /// Whether the merchant wrote it.
    pub is_own: bool,
}

impl Texts {
    /// Returns the texts without those of the merchant.
    pub fn built_in(language: Language) -> Arc<Texts> {
        let key = Key { language, ..Key::default() };
        cache::find(&key).unwrap_or_else(|| cache::keep(key, Texts::join(language, Vec::new())))
    }

    /// Returns the current texts of a language.
    pub fn read(read: &dyn ReadBytes, language: Language) -> Result<Arc<Texts>, Fault> {
        Texts::read_for(read, language, None)
    }

    /// Returns the texts that shoppers see now. They name the tax and the tax ID as the seller's country does.
    pub fn of_storefront(
        read: &dyn ReadBytes,
        language: Language,
        storefront: &StorefrontSettings,
    ) -> Result<Arc<Texts>, Fault> {
        Texts::read_for(read, language, TaxSystem::of_shop(read, storefront)?)
    }

    fn read_for(
        read: &dyn ReadBytes,
        language: Language,
        system: Option<&TaxSystem>,
    ) -> Result<Arc<Texts>, Fault> {
        let tax_country = system.map(|system| system.country);
        let all = own_languages(read)?;
        let names = all.0.iter().filter_map(|(tag, own)| Some((tag.clone(), own.name.clone()?)));
        let hashes = all.fallbacks(language.tag()).map(|(_, own)| own.hash);
        let key =
            Key { language, hashes: hashes.collect(), names: names.collect(), is_first: false, tax_country };
        if let Some(known) = cache::find(&key) {
            return Ok(known);
        }
        let own = all.fallbacks(language.tag()).map(|(tag, _)| stored(read.get::<LanguageTexts>(tag)?));
        let mut texts = Texts::join(language, own.collect::<Result<_, _>>()?);
        for (tag, name) in &key.names {
            texts.add_name(tag, name);
        }
        if let Some(system) = system {
            texts.use_tax_system(system);
        }
        Ok(cache::keep(key, texts))
    }

    /// Returns the texts as they were when a document was issued.
    pub fn of_invoice(read: &dyn ReadBytes, invoice: &Invoice) -> Result<Arc<Texts>, Fault> {
        let is_first = invoice.rendering == Rendering::First;
        let language = match Language::closest(&invoice.language).unwrap_or_default() {
            language if !is_first => language,
            language => language.among(&Language::CONSOLE).unwrap_or_default(),
        };
        let key = Key { language, hashes: invoice.texts.clone(), is_first, ..Key::default() };
        if let Some(known) = cache::find(&key) {
            return Ok(known);
        }
        let own = invoice.texts.iter().map(|hash: &FileHash| stored(read.get::<InvoiceTexts>(hash)?));
        let mut texts = Texts::join(language, own.collect::<Result<_, _>>()?);
        if is_first {
            texts.use_first_formats();
        }
        Ok(cache::keep(key, texts))
    }

    /// Returns the texts that the language would have without the merchant's own under exactly its tag.
    pub fn inherited(read: &dyn ReadBytes, language: Language) -> Result<Texts, Fault> {
        let all = own_languages(read)?;
        let others = all.fallbacks(language.tag()).filter(|(tag, _)| *tag != language.tag());
        let own = others.map(|(tag, _)| stored(read.get::<LanguageTexts>(tag)?));
        Ok(Texts::join(language, own.collect::<Result<_, _>>()?))
    }

    /// Returns the tags under which a text is looked up, English first.
    pub fn steps(language: Language) -> Vec<Language> {
        let mut steps = Vec::from_iter(language.fallbacks().chain([Language::ENGLISH]));
        steps.dedup();
        steps.reverse();
        steps
    }

    fn join(language: Language, mut own: Vec<OwnTexts>) -> Texts {
        let sections = BTreeMap::new();
        let countries = OnceLock::new();
        let mut texts = Texts { language: Language::ENGLISH, serial: cache::serial(), sections, countries };
        for step in Texts::steps(language) {
            let at = own.iter().position(|own| own.language == step.tag());
            for (layer, is_own) in [(built_in::texts(step), false), (at.map(|at| own.remove(at).texts), true)]
            {
                for (key, text) in layer.into_iter().flatten() {
                    texts.language = step;
                    texts.add(&key, text, Origin { language: step, is_own });
                }
            }
        }
        for (language, name) in built_in::languages() {
            texts.add_name(language.tag(), name);
        }
        texts
    }

    pub(crate) fn add(&mut self, key: &str, text: String, origin: Origin) {
        let (section, name) = key.rsplit_once('.').unwrap_or(("", key));
        self.sections.entry(section.to_owned()).or_default().insert(name.to_owned(), Text { text, origin });
    }

    /// Templates find the name of each language as `language.TAG`.
    fn add_name(&mut self, tag: &str, name: &str) {
        let origin = Origin { language: Language::ENGLISH, is_own: false };
        self.add(&format!("language.{tag}"), name.to_owned(), origin);
    }

    fn use_first_formats(&mut self) {
        let origin = Origin { language: self.language, is_own: false };
        self.add("format.negative_amount", format!("\u{2212}{}", self.get("format", "amount")), origin);
        self.sections.remove("format.symbol");
        for (code, symbol) in FIRST_SYMBOLS {
            self.add(&format!("format.symbol.{code}"), symbol.to_owned(), origin);
        }
    }

    pub fn find(&self, section: &str, name: &str) -> Option<&Text> {
        self.sections.get(section)?.get(name)
    }

    /// Returns the text of a whole key, such as `cart.title`.
    pub fn find_key(&self, key: &str) -> Option<&Text> {
        key.rsplit_once('.').and_then(|(section, name)| self.find(section, name))
    }

    /// Returns a text that the English file has.
    pub fn get(&self, section: &str, name: &str) -> &str {
        let found = self.find(section, name);
        debug_assert!(found.is_some(), "no language has {section}.{name}");
        found.map_or("", |found| &found.text)
    }

    /// As [`Texts::get`], with its `{values}` filled in.
    pub fn say(&self, section: &str, name: &str, values: &[(&str, &str)]) -> String {
        fill(self.get(section, name), values)
    }

    pub(crate) fn section(&self, section: &str) -> impl Iterator<Item = (&String, &Text)> {
        self.sections.get(section).into_iter().flatten()
    }

    /// Returns all texts with their keys, for templates.
    pub fn all(&self) -> impl Iterator<Item = (String, &Text)> {
        self.sections.iter().flat_map(|(section, texts)| {
            texts.iter().map(move |(name, text)| (format!("{section}.{name}"), text))
        })
    }

    /// Returns the texts that the language's file has: all but the names of other languages.
    pub fn in_file(&self) -> impl Iterator<Item = (String, &Text)> {
        self.all().filter(|(key, _)| !key.starts_with("language.") || key == "language.name")
    }

    /// Returns the CLDR's name of the plural form for a number, such as `one` or `few`.
    pub fn plural(&self, count: u64) -> &'static str {
        let mut subtags = self.language.tag().split('-');
        let language = subtags.next().and_then(|tag| tag.parse().ok()).unwrap_or(subtags::Language::UNKNOWN);
        let region = subtags.next_back().and_then(|tag| tag.parse::<subtags::Region>().ok());
        let locale = LanguageIdentifier::from((language, None, region));
        let rules = PluralRules::try_new_cardinal((&locale).into()).ok();
        match rules.map_or(PluralCategory::Other, |rules| rules.category_for(count)) {
            PluralCategory::Zero => "zero",
            PluralCategory::One => "one",
            PluralCategory::Two => "two",
            PluralCategory::Few => "few",
            PluralCategory::Many => "many",
            PluralCategory::Other => "other",
        }
    }
}

fn stored(texts: Option<OwnTexts>) -> Result<OwnTexts, Fault> {
    texts.ok_or_else(|| Fault::corrupt("a language", "its texts are missing".to_owned()))
}

/// Replaces each `{name}` in a text by the value of that name. Values are not searched for further names.
pub fn fill(text: &str, values: &[(&str, &str)]) -> String {
    let mut filled = String::with_capacity(text.len() + values.first().map_or(0, |(_, value)| value.len()));
    let mut parts = text.split('{');
    filled.extend(parts.next());
    for part in parts {
        let found = part.split_once('}').and_then(|(name, rest)| {
            values.iter().find(|(known, _)| *known == name).map(|(_, value)| [*value, rest])
        });
        filled.extend(found.unwrap_or(["{", part]));
    }
    filled
}
