//! Saves what was typed into the draft, and then does what the pressed button says.

use std::collections::BTreeMap;

use axum::response::Response;
use serde_json::{Value, json};
use shop::Code;
use shopnode_api_types::media::MediaKind;
use shopnode_app::design::{self, Change};
use shopnode_gateway::Problem;
use shopnode_theme::Starter;
use shopnode_theme::format::encoded;

use super::PATH;
use super::part::{Part, Place, previewed_path};
use super::screen::{newest_products, screen, with_frame};
use crate::kit::{Form, Page, collection_called, malformed};

/// The URLs of the form's files, by the name of their field.
type Uploaded = BTreeMap<String, String>;

pub async fn submit(page: Page, form: Form) -> Result<Response, Problem> {
    let base = part(&form, "_base")?;
    let mut uploaded = Uploaded::new();
    let stored = Box::pin(upload(&form, &mut uploaded)).await;
    let saved = async {
        stored?;
        let next = save(&page, &form, &base, &uploaded).await?;
        Ok(format!("{PATH}?page={}&{next}", encoded(previewed_path(&page))))
    };
    // Typed values belong to the sections as the form had them, whatever a colleague has moved since.
    let kept = json!({"uploaded": uploaded, "shown": form.text("_shown")});
    let again = async { Ok(screen(&page, Some(base.clone())).await?.and(kept)) };
    Ok(with_frame(&page, form.submit(saved, again).await))
}

fn part(form: &Form, field: &str) -> Result<Part, Problem> {
    serde_json::from_str(form.text(field)).map_err(|_| malformed())
}

/// Stores each file that can be stored. Its input is named by the setting's type and field: `image:settings/logo`.
async fn upload(form: &Form, uploaded: &mut Uploaded) -> Result<(), Problem> {
    let mut result = Ok(());
    for input in form.file_fields() {
        let (kind, field) = input.split_once(':').ok_or_else(malformed)?;
        let stored = match kind {
            "video" => form.media(input, MediaKind::Video).await,
            "font" => form.media(input, MediaKind::Font).await,
            _ => form.image(input).await,
        };
        result = result.and(stored.map(|url| uploaded.extend(url.map(|url| (field.to_owned(), url)))));
    }
    result
}

/// Replaces the titles in a field by slugs. What it had before stays, even if that collection is gone.
async fn resolve_collections(
    page: &Page,
    field: &str,
    before: &Value,
    after: &mut Value,
) -> Result<(), Problem> {
    let items = match after {
        Value::Array(items) => items.as_mut_slice(),
        one => std::slice::from_mut(one),
    };
    for item in items {
        let is_old = before.as_array().is_some_and(|old| old.contains(item));
        // The storefront has `all` without a record.
        let Some(name) = item.as_str().filter(|name| !is_old && *name != "all") else { continue };
        let slug = collection_called(page, name).await?;
        *item = slug.map_err(|detail| Problem::at(Code::InvalidValue, format!("/{field}"), detail))?.into();
    }
    Ok(())
}

/// Returns the query that tells the editor what to show next.
async fn save(page: &Page, form: &Form, base: &Part, uploaded: &Uploaded) -> Result<String, Problem> {
    let place = &Place::of(page);
    let (verb, object) = form.action().split_once(':').unwrap_or((form.action(), ""));
    let mut draft = design::draft(&form.call).await?.value;
    // Nobody publishes or discards changes that they have not been shown.
    let is_current = form.text("_shown") == draft.revision.to_string();
    if verb == "discard" && is_current {
        design::discard(&form.call, Some(draft.revision)).await?;
        return Ok("done=discarded".to_owned());
    }
    let declarations = design::declarations(&form.call).await?.value;
    let mut typed = base.clone();
    for mut change in form.changes()? {
        if base.takes_collections(place, change.name, &declarations) {
            resolve_collections(page, change.name, &change.before, &mut change.after).await?;
        }
        typed.set(place, change.name, change.after).ok_or_else(malformed)?;
    }
    for (field, url) in uploaded {
        typed.set(place, field, json!(url)).ok_or_else(malformed)?;
    }
    let mut mine = if verb == "undo" { part(form, "_earlier")? } else { typed.clone() };
    let next = match (verb, object.split_once(':')) {
        ("add", _) => {
            let products = newest_products(page).await?;
            let photo =
                products.into_iter().flat_map(|product| product.images).find(|url| url.starts_with('/'));
            let texts = page.shop_texts()?;
            let starter = Starter { texts: &texts, photo };
            let section = declarations.sections.get(object).map(|kind| starter.section(object, kind));
            section.map(|section| format!("open={}", mine.add(section)))
        }
        ("arrange", Some((item, how @ ("new" | "copy")))) => {
            mine.arrange(item, how).map(|at| format!("open={at}"))
        }
        ("arrange", Some((item, how))) => mine.arrange(item, how).map(|at| format!("at={at}")),
        ("clear", Some((panel, field))) => {
            mine.set(place, field, Value::Null).map(|()| format!("open={}", encoded(panel)))
        }
        _ => Some(format!("open={}", encoded(object))),
    };
    let next = next.ok_or_else(malformed)?;
    if mine != *base {
        let (merged, collides) = mine.merged(base, &draft.design, place);
        if collides && verb != "overwrite" {
            return Err(Problem::new(Code::PreconditionFailed, "the draft has changed meanwhile"));
        }
        let saved =
            design::save_draft(&form.call, Change::Replace(merged), Some(draft.revision), form.fingerprint)
                .await;
        if saved.is_err() {
            // An error finds its field only while the sections are where the form has them.
            declarations
                .change(&draft.design, Change::Replace(typed.merged(base, &draft.design, place).0))?;
        }
        draft = saved?.1;
        form.mark_partly_saved();
    }
    let call = form.step("action")?;
    let expected = Some(draft.revision);
    let next = match verb {
        "publish" | "discard" | "rollback" if !is_current => "stale=1",
        "publish" if !draft.has_draft => "done=published",
        "publish" => design::publish(&call, expected).await.map(|_| "done=published")?,
        "rollback" => design::roll_back(&call, expected).await.map(|_| "done=rolled_back")?,
        "preset" => {
            design::save_draft(&call, Change::Preset(object.to_owned()), expected, form.fingerprint).await?;
            "open=presets"
        }
        _ => &next,
    };
    Ok(next.to_owned())
}
