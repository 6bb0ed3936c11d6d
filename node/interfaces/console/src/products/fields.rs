//! The definitions of custom fields.

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{Slug, fields};
use shop::detail;
use shop::input::refused;
use shop::user::Scope;
use shopnode_api_types::catalog::field_key;
use shopnode_api_types::from_value;
use shopnode_app::catalog::fields::{create_field, delete_field, find_field, update_field};
use shopnode_gateway::{PathId, Problem};

use super::{put, strings, wrong};
use crate::kit::{Form, Page, Screen, done};

const LIST: &str = "/console/fields";

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = page.call.read(|view| Ok(json!({"list": {"data": fields(view)?}}))).await;
    page.list("products/fields.html", found.map(|found| found.value))
}

pub async fn show_new(page: Page) -> Result<Screen, Problem> {
    Ok(page.show("products/field.html", json!({"field": null, "revision": null})))
}

pub async fn show(page: Page, PathId(key): PathId<Slug>) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let field = find_field(&page.call, &key).await?.value;
    let mut record = json!(field.definition);
    for (language, translation) in &field.definition.translations {
        let lines = translation.texts.iter().map(|(original, text)| format!("{original} = {text}"));
        put(&mut record, &["_texts", language], lines.collect());
    }
    Ok(page.show("products/field.html", json!({"field": record, "revision": field.revision})))
}

pub async fn create(page: Page, form: Form) -> Response {
    let created = async {
        let mut body = with_texts(&form, form.json()?)?;
        let from = if form.text("key").is_empty() { "label" } else { "key" };
        let key = form.text("key").parse().ok().or_else(|| field_key(form.text(from)));
        put(&mut body, &["key"], json!(key.ok_or_else(|| wrong(from, detail!("enter letters or digits")))?));
        create_field(&form.call, from_value(body)?, form.fingerprint).await?;
        Ok(done(LIST, "saved"))
    };
    form.submit(created, show_new(page)).await
}

pub async fn save(page: Page, PathId(key): PathId<Slug>, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&find_field(&form.call, &key).await?.value.definition)?;
        update_field(&form.call, &key, with_texts(&form, patch)?, form.fingerprint).await?;
        Ok(done(LIST, "saved"))
    };
    form.submit(saved, show(page, PathId(key.clone()))).await
}

pub async fn delete(page: Page, PathId(key): PathId<Slug>, form: Form) -> Response {
    let deleted = async { delete_field(&form.call, key.clone()).await.map(|_| done(LIST, "deleted")) };
    form.submit(deleted, show(page, PathId(key.clone()))).await
}

/// Adds the changes of translated values, which are typed as lines such as `Wool = Wolle`.
fn with_texts(form: &Form, mut patch: Value) -> Result<Value, Problem> {
    for change in form.changes()? {
        let Some(language) = change.name.strip_prefix("_texts/") else { continue };
        for (lines, is_kept) in [(&change.before, false), (&change.after, true)] {
            for line in strings(lines) {
                let expected =
                    || wrong(change.name, refused(&line, detail!("expected a value, = and its translation")));
                let (original, text) =
                    line.split_once(" = ").or(line.split_once(['=', '\t'])).ok_or_else(expected)?;
                put(
                    &mut patch,
                    &["translations", language, "texts", original.trim()],
                    json!(is_kept.then_some(text.trim())),
                );
            }
        }
    }
    Ok(patch)
}
