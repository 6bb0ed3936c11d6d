//! Translates the texts of the settings into the storefront's further languages.

use std::collections::{BTreeMap, BTreeSet};

use axum::response::Response;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use shop::catalog::LineField;
use shop::storefront::{EditedTexts, StorefrontSettings, article_listings, edited_texts};
use shop::user::Scope;
use shopnode_api_types::member;
use shopnode_app::design;
use shopnode_gateway::Problem;
use shopnode_theme::blog_title;

use super::{read_storefront, save_storefront};
use crate::kit::{Form, Page, Screen};

/// A text may have line breaks, which browsers change in the name of a field.
fn field(original: &str) -> String {
    Sha256::digest(original).iter().take(12).fold("t".to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

/// Returns the languages that can be edited. The default one has translations if it was once a further one.
fn further(settings: &StorefrontSettings) -> impl Iterator<Item = &String> {
    let default = settings.languages.first().filter(|tag| settings.translations.contains_key(*tag));
    settings.languages.iter().skip(1).chain(default)
}

/// Returns the language that the page edits: the one in the query, or else the second.
fn language<'a>(page: &Page, settings: &'a StorefrontSettings) -> Option<&'a String> {
    further(settings)
        .find(|tag| Some(tag.as_str()) == page.parameter("language"))
        .or(further(settings).next())
}

/// Returns the texts that can be translated, each with where it appears.
fn originals(page: &Page, settings: &StorefrontSettings) -> Result<Vec<(&'static str, String)>, Problem> {
    let rules = page.call.app.read_now(|view| Ok(page.call.app.rules.get(view)?))?.value;
    let designed = page.call.app.read_now(|view| Ok(design::texts(&page.call.app, view)?))?.value;
    let mut all: Vec<(_, &String)> = Vec::new();
    all.extend(
        [&settings.announcement, &settings.identity.description]
            .into_iter()
            .flatten()
            .map(|text| ("shop", text)),
    );
    all.extend(designed.iter().map(|(pointer, text)| match pointer.split('/').nth(1) {
        Some("home") => ("home", text),
        Some("pages") => ("pages", text),
        _ => ("shop", text),
    }));
    all.extend(settings.menus.entries().into_iter().map(|(title, _)| ("menus", title)));
    let shipping =
        rules.shipping.iter().flat_map(|table| &table.methods).filter_map(|method| method.title.as_ref());
    let connections = page.call.app.connected();
    let online = connections.iter().filter(|it| it.payments.is_some()).map(|connection| &connection.title);
    let payment = online.chain(page.settings.offline_methods.iter().map(|method| &method.title));
    let discounts = rules.automatic.iter().filter_map(|promotion| promotion.title.as_ref());
    let discounts = discounts.filter(|_| page.may(Scope::CatalogWrite));
    all.extend(shipping.chain(payment).chain(discounts).map(|text| ("checkout", text)));
    all.extend(
        page.settings.checkout_fields.iter().flat_map(LineField::texts).map(|text| ("checkout", text)),
    );
    let articles =
        page.call.app.read_now(|view| Ok(article_listings(view, None).collect::<Result<Vec<_>, _>>()?));
    let articles = articles?.value;
    let tags =
        articles.iter().flat_map(|(_, listing)| &listing.tags).filter(|_| page.may(Scope::CatalogRead));
    all.extend(tags.map(|tag| ("blog", tag)));
    let blogs = BTreeSet::from_iter(articles.iter().map(|((_, (blog, _)), _)| blog_title(blog)));
    all.extend(blogs.iter().filter(|_| page.may(Scope::CatalogRead)).map(|title| ("blog", title)));
    let translated = language(page, settings).and_then(|language| settings.translations.get(language));
    all.extend(translated.into_iter().flat_map(BTreeMap::keys).map(|text| ("other", text)));
    let mut seen = BTreeSet::new();
    Ok(all
        .into_iter()
        .filter(|(_, text)| seen.insert(*text))
        .map(|(place, text)| (place, text.clone()))
        .collect())
}

fn edited(page: &Page) -> Result<EditedTexts, Problem> {
    Ok(page.call.app.read_now(|view| Ok(edited_texts(view)?))?.value)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let storefront = read_storefront(&page.call).await?;
    let settings = &storefront.settings;
    let language = language(&page, settings);
    let translated = language.and_then(|tag| settings.translations.get(tag)).cloned().unwrap_or_default();
    let edited = edited(&page)?;
    let outdated = edited.outdated(&translated);
    let mut record =
        BTreeMap::from_iter(translated.iter().map(|(text, other)| (field(text), other.as_str())));
    record.extend(outdated.iter().map(|it| (field(it.text), it.translation)));
    let mut originals = originals(&page, settings)?;
    let needs_review = |tag: &&String| {
        let outdated = settings.translations.get(*tag).map(|it| edited.outdated(it)).unwrap_or_default();
        outdated.iter().any(|it| originals.iter().any(|(_, text)| text == it.text))
    };
    let to_review = Vec::from_iter(further(settings).filter(needs_review));
    // An earlier wording is shown with the text that has replaced it.
    originals.retain(|(place, text)| *place != "other" || outdated.iter().all(|it| it.earlier != text));
    let texts = Vec::from_iter(originals.iter().map(|(place, text)| {
        let outdated = outdated.iter().find(|it| it.text == text);
        let place = if outdated.is_some() { "review" } else { *place };
        json!({"place": place, "field": field(text), "original": text, "outdated": outdated})
    }));
    let content = json!({
        "language": language, "further": Vec::from_iter(further(settings)), "to_review": to_review, "texts": texts,
        "record": record, "revision": storefront.revision,
    });
    Ok(page.show("content/translations.html", content))
}

/// Returns the merge patch for the translations that were changed or confirmed.
fn changed_texts(
    page: &Page,
    form: &Form,
    settings: &StorefrontSettings,
) -> Result<Map<String, Value>, Problem> {
    let changes = BTreeMap::from_iter(form.changes()?.into_iter().map(|change| (change.name, change.after)));
    let edited = edited(page)?;
    let mut texts = Map::new();
    for (_, text) in originals(page, settings)? {
        let name = field(&text);
        let translation = match changes.get(name.as_str()) {
            // Without a translation of its own, the text would get the outdated one back.
            Some(Value::Null) if edited.0.contains_key(&text) => json!(text),
            Some(typed) => typed.clone(),
            None if changes.contains_key(format!("{name}-reviewed").as_str()) => json!(form.text(&name)),
            None => continue,
        };
        texts.insert(text, translation);
    }
    Ok(texts)
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let settings = read_storefront(&form.call).await?.settings;
        let language = language(&page, &settings).map_or("", String::as_str);
        let texts = changed_texts(&page, &form, &settings)?;
        let saved = save_storefront(&form, json!({"translations": {language: texts}})).await;
        let at = member("/translations", language);
        let at_field = |problem: Problem, text: &String| {
            problem.renamed(&member(&at, text), &format!("/{}", field(text)))
        };
        Ok(format!("{}&language={language}", saved.map_err(|problem| texts.keys().fold(problem, at_field))?))
    };
    form.submit(saved, show(page.clone())).await
}
