//! Which languages a shop has, and which of them a person gets.

use std::collections::BTreeMap;
use std::sync::Arc;

use shop::order::Order;
use shop::storefront::{StorefrontSettings, own_languages, storefront};
use storage::{Fault, ReadBytes};

use crate::{Language, Texts, built_in};

/// Returns the languages of the storefront, the default first. There is at least one.
pub fn offered(storefront: &StorefrontSettings) -> Vec<Language> {
    let mut languages = Vec::from_iter(storefront.languages.iter().filter_map(|tag| Language::closest(tag)));
    languages.extend(languages.is_empty().then(Language::default));
    languages
}

/// Returns the language of an email or of an account's page: the first wish that is offered, English or German, and else the
/// storefront's default.
pub fn choose(wishes: impl IntoIterator<Item = Language>, offered: &[Language]) -> Language {
    let granted = |wish: Language| wish.among(offered).or_else(|| wish.among(&Language::CONSOLE));
    wishes.into_iter().find_map(granted).or(offered.first().copied()).unwrap_or_default()
}

/// Returns the texts for a customer whose order or record has this tag, as [`choose`] decides.
pub fn texts_for(read: &dyn ReadBytes, tag: Option<&str>) -> Result<Arc<Texts>, Fault> {
    Texts::read(read, choose(tag.and_then(Language::closest), &offered(&storefront(read)?.settings)))
}

/// Returns the texts for the buyer of an order.
pub fn texts_of(read: &dyn ReadBytes, order: &Order) -> Result<Arc<Texts>, Fault> {
    texts_for(
        read,
        order.personal.as_ref().and_then(|personal| personal.reveal().details.language.as_deref()),
    )
}

/// Returns the languages that the storefront can offer, with their own names: the built-in ones and the merchant's.
pub fn known(read: &dyn ReadBytes) -> Result<BTreeMap<Language, String>, Fault> {
    let own =
        own_languages(read)?.0.into_iter().filter_map(|(tag, own)| Some((tag.parse().ok()?, own.name?)));
    Ok(built_in::languages().map(|(language, name)| (language, name.to_owned())).chain(own).collect())
}
