//! Checks the storefront's settings, and brings them into their stored form.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use serde_json::{Value, json};
use shop::catalog::image_in;
use shop::input::refused;
use shop::rejection::Rejection;
use shop::storefront::{
    Identity, Link, MenuItem, Section, SectionKind, Storefront, StorefrontSettings, SubmenuItem,
    UpdateStorefront,
};

use super::link::read_url;
use crate::catalog::colour;
use crate::user::{read_address, read_email, read_phone};
use crate::{Checks, from_value, item, member, merge_patch};

pub(crate) const SCHEMES: [&str; 3] = ["https://", "mailto:", "tel:"];
const MAX_LANGUAGES: usize = 20;
/// The most links directly below one entry of a menu.
const MAX_LINKS: usize = 30;
const PASSWORD_CHARS: RangeInclusive<usize> = 8..=128;
pub(crate) const MAX_TEXT_BYTES: usize = 2_000;

/// Returns the command for a merge patch (RFC 7396) of the storefront, as it was read at this revision. `hash` hashes a
/// new password.
pub fn patch_storefront(
    current: &Storefront,
    mut patch: Value,
    hash: impl FnOnce(&str) -> [u8; 32],
) -> Result<UpdateStorefront, Rejection> {
    let mut checks = Checks::new();
    let password = match patch.as_object_mut().and_then(|patch| patch.remove("password")) {
        None => current.password,
        Some(Value::Null) => None,
        Some(Value::String(password)) => {
            checks.line("/password", password.trim(), PASSWORD_CHARS);
            Some(hash(&password))
        }
        Some(_) => {
            checks.fail("/password", "expected a string, or null to remove the password");
            None
        }
    };
    let mut settings: StorefrontSettings = from_value(merge_patch(json!(current.settings), patch))?;
    read_settings(&mut checks, &mut settings);
    checks.finish()?;
    Ok(UpdateStorefront { if_revision: Some(current.revision), settings: Box::new(settings), password })
}

/// Makes a password from random bytes. It has no characters that are easily confused.
pub fn storefront_password(random: [u8; 12]) -> String {
    const ALPHABET: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";
    let letter = |byte: &u8| char::from(ALPHABET[usize::from(byte % 32)]);
    random.chunks(4).map(|group| group.iter().map(letter).collect()).collect::<Vec<String>>().join("-")
}

/// Returns the URLs of the images that the settings name, each after its JSON Pointer.
pub fn storefront_images(settings: &StorefrontSettings) -> Vec<(String, &str)> {
    let Identity { logo, icon, .. } = &settings.identity;
    let brand = [("/identity/logo".to_owned(), logo), ("/identity/icon".to_owned(), icon)];
    let sections =
        settings.home.iter().enumerate().map(|(at, section)| (format!("/home/{at}/image"), &section.image));
    let notices =
        settings.guarantee_images.iter().map(|(tag, url)| (member("/guarantee_images", tag), url.as_str()));
    brand
        .into_iter()
        .chain(sections)
        .filter_map(|(at, url)| Some((at, url.as_deref()?)))
        .chain(notices)
        .collect()
}

fn read_settings(checks: &mut Checks, settings: &mut StorefrontSettings) {
    read_list(checks, "/languages", &mut settings.languages, MAX_LANGUAGES, read_language);
    read_list(checks, "/currencies", &mut settings.currencies, 20, |_, _, _| {});
    read_identity(checks, &mut settings.identity);
    read_line(checks, "/announcement", &mut settings.announcement, 200);
    read_list(checks, "/home", &mut settings.home, 20, read_section);
    read_list(checks, "/menus/main", &mut settings.menus.main, 12, read_menu_item);
    read_list(checks, "/menus/footer", &mut settings.menus.footer, 12, read_menu_item);
    read_list(checks, "/order_emails", &mut settings.order_emails, 10, |checks, at, email| {
        *email = read_email(checks, at, email);
    });
    remove_repeated(&mut settings.languages);
    remove_repeated(&mut settings.order_emails);
    let mut currencies = BTreeSet::new();
    settings.currencies.retain(|currency| currencies.insert(currency.to_string()));
    for (language, texts) in &settings.translations {
        let at = member("/translations", language);
        checks.language(&at, language);
        checks.length(&at, texts.len(), 0..=500, "texts");
        for (original, text) in texts.iter().take(500) {
            checks.prose(&at, original, MAX_TEXT_BYTES);
            checks.prose(&member(&at, original), text, MAX_TEXT_BYTES);
        }
    }
    if settings.forms.contact && settings.identity.email.is_none() {
        checks.fail("/identity/email", shop::detail!("the contact form needs the shop's email address"));
    }
    checks.length("/guarantee_images", settings.guarantee_images.len(), 0..=30, "images");
    for language in settings.guarantee_images.keys() {
        checks.language(&member("/guarantee_images", language), language);
    }
    for (at, url) in storefront_images(settings) {
        if !matches!(image_in(url), Some(Ok(_))) {
            checks.fail(at, refused(url, "expected the `url` of an image from POST /admin/v1/images"));
        }
    }
}

fn read_language(checks: &mut Checks, pointer: &str, language: &mut String) {
    match shop::storefront::language_tag(language.trim()) {
        Some(tag) => *language = tag,
        None => checks.fail(pointer, refused(language, "expected a language tag, like de or fr-CA")),
    }
}

fn read_identity(checks: &mut Checks, identity: &mut Identity) {
    read_line(checks, "/identity/description", &mut identity.description, 500);
    read_line(checks, "/identity/vat_id", &mut identity.vat_id, 32);
    let Identity { logo, icon, accent, email, phone, address, .. } = identity;
    for text in [logo, icon, &mut *accent, &mut *email, &mut *phone] {
        trim(text);
    }
    if let Some(typed) = accent {
        match colour(typed) {
            Some(colour) => *typed = colour,
            None => checks.fail("/identity/accent", refused(typed, "expected a colour such as #24483a")),
        }
    }
    if let Some(address) = address.as_mut() {
        *address = read_address(checks, "/identity/address", address);
    }
    if let Some(email) = email {
        *email = read_email(checks, "/identity/email", email);
    }
    if let Some(phone) = phone {
        let country = address.as_ref().map(|address| address.country.as_str());
        *phone = read_phone(checks, "/identity/phone", phone, country);
    }
}

fn read_section(checks: &mut Checks, pointer: &str, section: &mut Section) {
    let at = |name| member(pointer, name);
    read_line(checks, &at("title"), &mut section.title, 200);
    trim(&mut section.text);
    trim(&mut section.image);
    checks.prose(&at("text"), section.text.as_deref().unwrap_or_default(), MAX_TEXT_BYTES);
    if let Some(link) = &mut section.link {
        read_link(checks, &at("link"), link);
    }
    checks.length(&at("collections"), section.collections.len(), 0..=12, "collections");
    let needs_words = matches!(section.kind, SectionKind::Text | SectionKind::Promise);
    if needs_words && section.title.is_none() && section.text.is_none() {
        checks.fail(pointer, "the section would be empty: specify `title` or `text`");
    }
}

fn read_menu_item(checks: &mut Checks, pointer: &str, entry: &mut MenuItem) {
    read_title(checks, pointer, &mut entry.title);
    trim(&mut entry.url);
    match &mut entry.url {
        Some(url) => *url = read_url(checks, &member(pointer, "url"), url, &SCHEMES),
        None if entry.links.is_empty() => checks.fail(pointer, "specify `url`, `links` or both"),
        None => {}
    }
    read_list(checks, &member(pointer, "links"), &mut entry.links, MAX_LINKS, read_submenu_item);
}

fn read_submenu_item(checks: &mut Checks, pointer: &str, entry: &mut SubmenuItem) {
    read_title(checks, pointer, &mut entry.title);
    entry.url = read_url(checks, &member(pointer, "url"), &entry.url, &SCHEMES);
    read_list(checks, &member(pointer, "links"), &mut entry.links, MAX_LINKS, read_link);
}

fn read_link(checks: &mut Checks, pointer: &str, link: &mut Link) {
    read_title(checks, pointer, &mut link.title);
    link.url = read_url(checks, &member(pointer, "url"), &link.url, &SCHEMES);
}

fn read_title(checks: &mut Checks, pointer: &str, title: &mut String) {
    *title = title.trim().to_owned();
    checks.line(&member(pointer, "title"), title, 1..=100);
}

fn read_list<T>(
    checks: &mut Checks,
    pointer: &str,
    list: &mut [T],
    most: usize,
    read: impl Fn(&mut Checks, &str, &mut T),
) {
    checks.length(pointer, list.len(), 0..=most, "items");
    for (at, value) in list.iter_mut().enumerate().take(most) {
        read(checks, &item(pointer, at), value);
    }
}

fn read_line(checks: &mut Checks, pointer: &str, text: &mut Option<String>, most: usize) {
    trim(text);
    checks.optional_line(pointer, text.as_deref(), 1..=most);
}

/// An empty text is a field that was left out.
fn trim(text: &mut Option<String>) {
    *text = text.as_deref().map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned);
}

fn remove_repeated(list: &mut Vec<String>) {
    let mut seen = BTreeSet::new();
    list.retain(|text| seen.insert(text.clone()));
}
