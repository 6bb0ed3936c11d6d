//! The languages of the shop, and every text that shoppers see in one.

use std::collections::BTreeMap;

use axum::response::Response;
use serde_json::json;
use shop::input::saved_text;
use shop::{Code, detail};
use shopnode_api_types::member;
use shopnode_app::languages;
use shopnode_gateway::{Call, File, PathId, Problem};
use shopnode_languages::{Language, Texts, check, offered};

use super::{read_storefront, save_storefront};
use crate::kit::{Form, Page, Screen, done};

const LIST: &str = "/console/languages";
const TEXTS_PER_PAGE: usize = 40;

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let all = languages::list(&page.call).await?.value;
    let storefront = read_storefront(&page.call).await?;
    let offered = offered(&storefront.settings);
    let record = json!({"default": offered[0], "offered": offered});
    let content = json!({"all": all, "record": record, "revision": storefront.revision});
    Ok(page.show("content/languages.html", content))
}

pub async fn choose(page: Page, form: Form) -> Response {
    let saved = async {
        let mut tags = vec![form.text("default")];
        tags.extend(form.all("offered").filter(|tag| *tag != form.text("default")));
        save_storefront(&form, json!({"languages": tags})).await
    };
    form.submit(saved, list(page)).await
}

pub async fn add(page: Page, form: Form) -> Response {
    let added = async {
        let tag =
            Some(form.text("tag").trim()).filter(|tag| !tag.is_empty()).or(named(&form)).unwrap_or_default();
        let refused = |detail| Problem::at(Code::InvalidValue, "/tag", detail);
        let language: Language =
            tag.parse().map_err(|_| refused(detail!("expected a language tag, like sv or pt-BR")))?;
        // Otherwise a translated copy of `en.toml` would replace the English texts.
        if languages::list(&form.call).await?.value.iter().any(|known| known.tag == language.tag()) {
            return Err(refused(detail!("the shop already has this language: enter the new one's tag")));
        }
        store(&form, language.tag()).await
    };
    form.submit(added, list(page)).await
}

pub async fn upload(page: Page, PathId(tag): PathId<String>, form: Form) -> Response {
    let stored = async {
        // Every translation starts as a copy of `en.toml`.
        let is_other = |other: &Language| {
            other.primary() != Language::ENGLISH
                && tag.parse().is_ok_and(|own: Language| own.primary() != other.primary())
        };
        if let Some(other) = named(&form).and_then(|name| name.parse().ok()).filter(is_other)
            && languages::list(&form.call).await?.value.iter().any(|known| known.tag == other.tag())
        {
            let detail =
                detail!("this file is named after another language: choose the right file, or rename it");
            return Err(Problem::at(Code::InvalidValue, "/file", detail));
        }
        store(&form, &tag).await
    };
    form.submit(stored, show(page, PathId(tag.clone()))).await
}

/// A file such as `sv.toml` names its language.
fn named(form: &Form) -> Option<&str> {
    form.files("file").next()?.name.split(['.', ' ']).next()
}

async fn store(form: &Form, tag: &str) -> Result<String, Problem> {
    let refused = |detail| Problem::at(Code::InvalidValue, "/file", detail);
    let file = form.files("file").next().ok_or_else(|| refused(detail!("choose the language's file")))?;
    let source = saved_text(&file.bytes)
        .map_err(|_| refused(detail!("the file is not UTF-8: save it in that encoding")))?
        .into_owned();
    let (_, language) = languages::upload(&form.call, tag, source, form.fingerprint).await?;
    Ok(done(format!("{LIST}/{}", language.summary.tag), "saved"))
}

pub async fn download(call: Call, PathId(tag): PathId<String>) -> Result<File, Problem> {
    let found = languages::find(&call, &tag).await?;
    let name = format!("{}.toml", found.value.summary.tag);
    let bytes = found.value.file.into_bytes();
    Ok(File { content_type: "application/toml", name, bytes, index: found.index })
}

pub async fn show(page: Page, PathId(tag): PathId<String>) -> Result<Screen, Problem> {
    let found = languages::find(&page.call, &tag).await?.value;
    let language = found.summary.tag.parse().unwrap_or_default();
    let texts = page.call.read(move |view| Ok(Texts::read(view, language)?)).await?.value;
    let mut all = BTreeMap::from_iter(found.missing.iter().map(|key| (key.clone(), "")));
    all.extend(texts.in_file().map(|(key, text)| (key, text.text.as_str())));
    let english = Texts::built_in(Language::ENGLISH);
    let original = |key: &str| check::english(&english, key).unwrap_or_default();
    // A sentence that is copied from a page has other spaces and apostrophes than one that is typed.
    let plain = |text: &str| text.to_lowercase().replace(['\u{a0}', '\u{202f}'], " ").replace('’', "'");
    let words = plain(page.parameter("q").unwrap_or_default());
    all.retain(|key, text| {
        let is_in_view = match page.parameter("view") {
            Some("missing") => found.missing.contains(key),
            Some("own") => found.texts.contains_key(key),
            _ => true,
        };
        let searched = || plain(&format!("{key} {text} {}", original(key)));
        is_in_view && words.split_whitespace().all(|word| searched().contains(word))
    });
    let mut from = all.range(page.parameter("cursor").unwrap_or_default().to_owned()..);
    let rows = from.by_ref().take(TEXTS_PER_PAGE).map(|(key, text)| {
        let is_own = found.texts.contains_key(key);
        let is_missing = found.missing.contains(key);
        json!({"key": key, "text": text, "english": original(key), "is_own": is_own, "is_missing": is_missing})
    });
    let list = json!({"data": Vec::from_iter(rows), "next_cursor": from.next().map(|(key, _)| key), "count": all.len(), "count_capped": false});
    Ok(page.show(
        "content/language.html",
        json!({"language": found.summary, "missing": found.missing.len(), "list": list}),
    ))
}

pub async fn save(page: Page, PathId(tag): PathId<String>, form: Form) -> Response {
    let saved = async {
        let changes = form.changes()?.into_iter();
        let texts: BTreeMap<_, _> = changes
            .map(|change| (change.name.to_owned(), change.after.as_str().map(str::to_owned)))
            .collect();
        let at_field =
            |problem: Problem, key: &String| problem.renamed(&member("/texts", key), &format!("/{key}"));
        let saved = languages::correct(&form.call, &tag, texts.clone(), form.fingerprint).await;
        saved.map_err(|problem| texts.keys().fold(problem, at_field))?;
        Ok(done(page.here(), "saved"))
    };
    form.submit(saved, show(page.clone(), PathId(tag.clone()))).await
}

pub async fn delete(page: Page, PathId(tag): PathId<String>, form: Form) -> Response {
    let deleted = async {
        languages::delete(&form.call, &tag).await?;
        Ok(done(LIST, "deleted"))
    };
    form.submit(deleted, show(page, PathId(tag.clone()))).await
}
