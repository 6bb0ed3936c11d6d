//! Products and collections.

mod bulk;
mod collections;
mod conditions;
mod delete;
mod document;
mod duplicate;
mod field_values;
mod fields;
mod form;
mod grid;
mod groups;
mod images;
mod list;
mod options;
mod private_files;

use std::collections::BTreeSet;

use serde_json::{Value, json};
use shop::storefront::storefront;
use shop::user::Scope;
use shop::{Currency, Detail, detail};
use shopnode_api_types::media::MAX_VIDEO_BYTES;
use shopnode_gateway::{Media, Policy, Problem, Routes};
use shopnode_operations::{self as op, Operation};

use crate::kit::{ConsoleRoutes, Form, Page, listed_collections};

/// Without JavaScript, all new images come with the form.
const FORM_WITH_IMAGES_BYTES: usize = 32 << 20;
/// The most variants or picked products that a form shows at once.
const MAX_SHOWN: usize = 100;

pub fn routes(routes: Routes) -> Routes {
    private_files::routes(routes)
        .get("/console/products", list::show, op::ListProducts)
        .post("/console/products", bulk::act, op::ChangeProducts)
        .get("/console/products/change", bulk::show, op::ChangeProducts)
        .post("/console/products/change", bulk::save, op::ChangeProducts)
        .get("/console/products/delete", delete::show, op::DeleteProduct)
        .post("/console/products/delete", delete::confirm, op::DeleteProduct)
        .get("/console/products/grid", grid::show, op::ChangeVariants)
        .post("/console/products/grid", grid::save, op::ChangeVariants)
        .post("/console/products/images", images::add, with_images(op::UploadImage))
        .get("/console/products/new", form::show_new, op::CreateProduct)
        .post("/console/products/new", form::create, with_video(op::CreateProduct))
        .get("/console/products/{id}", form::show, op::GetProduct)
        .post("/console/products/{id}", form::save, with_video(op::PatchProduct))
        .post("/console/products/{id}/delete", form::delete, op::DeleteProduct)
        .post("/console/products/{id}/duplicate", duplicate::create, op::CreateProduct)
        .get("/console/products/{id}/variants/{variant}", form::show_variant, op::GetProduct)
        .post("/console/products/{id}/variants/{variant}", form::save_variant, op::PatchVariant)
        .get("/console/fields", fields::list, op::ListProductFields)
        .get("/console/fields/~new", fields::show_new, op::CreateProductField)
        .post("/console/fields/~new", fields::create, op::CreateProductField)
        .get("/console/fields/{key}", fields::show, op::GetProductField)
        .post("/console/fields/{key}", fields::save, op::PatchProductField)
        .post("/console/fields/{key}/delete", fields::delete, op::DeleteProductField)
        .get("/console/collections", collections::list, op::ListCategories)
        // No slug has a tilde, and `new` is a likely one.
        .get("/console/collections/~new", collections::show_new, op::CreateCategory)
        .post("/console/collections/~new", collections::create, with_images(op::CreateCategory))
        .get("/console/collections/{slug}", collections::show, op::GetCategory)
        .post("/console/collections/{slug}", collections::save, with_images(op::PatchCategory))
        .post("/console/collections/{slug}/delete", collections::delete, op::DeleteCategory)
}

fn with_video(operation: impl Operation) -> Policy {
    operation.rights().reads(Media::Any, Some(MAX_VIDEO_BYTES + (2 << 20)))
}

fn with_images(operation: impl Operation) -> Policy {
    operation.rights().reads(Media::Any, Some(FORM_WITH_IMAGES_BYTES))
}

/// Returns what the shop's forms offer: collections, and currencies. Every
/// screen calls it, also that of a refused form, so it turns away members who may change the catalogue and not read it.
async fn choices(page: &Page) -> Result<Value, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let own = page.settings.currency;
    let collections = listed_collections(page).await?;
    let read = page.call.read(move |view| {
        let settings = storefront(view)?.settings;
        let others: BTreeSet<Currency> =
            settings.currencies.into_iter().filter(|other| *other != own).collect();
        Ok(json!({
            "collections": collections,
            "currencies": Vec::from_iter([own].into_iter().chain(others)),
        }))
    });
    Ok(read.await?.value)
}

/// Returns which items of a long list a form shows.
fn window(page: &Page, count: usize) -> std::ops::Range<usize> {
    let from =
        page.parameter("from").and_then(|from| from.parse().ok()).filter(|from| *from < count).unwrap_or(0);
    from..count.min(from + MAX_SHOWN)
}

/// Sorts items by their fields `_place/ITEM`, which count from 1. An item takes its new place from the one that was there.
fn arranged(form: &Form, items: Vec<String>) -> Result<Vec<String>, Problem> {
    let mut placed = Vec::new();
    for (at, item) in (1_usize..).zip(items) {
        let name = format!("_place/{item}");
        let place = match form.text(&name) {
            "" => at,
            typed => typed.parse().map_err(|_| wrong(&name, detail!("enter a whole number")))?,
        };
        placed.push(((place, place.cmp(&at)), item));
    }
    placed.sort_by_key(|(place, _)| *place);
    Ok(placed.into_iter().map(|(_, item)| item).collect())
}

fn wrong(field: &str, detail: impl Into<Detail>) -> Problem {
    Problem::at(shop::Code::InvalidValue, format!("/{field}"), detail)
}

/// Refuses a change that makes products free, until the box `_free` is ticked. `field` has the cause.
fn confirm_free(form: &Form, field: &str) -> Result<(), Problem> {
    if form.text("_free").is_empty() {
        return Err(wrong(field, detail!("this makes products free: correct it, or confirm it below")));
    }
    Ok(())
}

fn strings(list: &Value) -> Vec<String> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Removes a member of an object, and returns it.
fn take(object: &mut Value, name: &str) -> Value {
    object.as_object_mut().and_then(|members| members.remove(name)).unwrap_or_default()
}

fn take_items(object: &mut Value, name: &str) -> Vec<Value> {
    match take(object, name) {
        Value::Array(items) => items,
        _ => Vec::new(),
    }
}

/// Sets the value at a path. Unlike indexing, it cannot panic on what a damaged form has put there.
fn put(object: &mut Value, path: &[&str], value: Value) {
    let Some((name, rest)) = path.split_first() else {
        *object = value;
        return;
    };
    if !object.is_object() {
        *object = json!({});
    }
    put(&mut object[*name], rest, value);
}
