//! The form of a product, and that of one of its variants.

use std::collections::BTreeSet;

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{self, DeleteProduct, LineField, Product, Sku, Slug};
use shop::ids::{ProductId, VariantId};
use shop::inventory::queries::stock_of;
use shop::pricing::tax::Tax;
use shop::user::Scope;
use shop::{Code, Outcome, detail};
use shopnode_api_types::catalog::{ProductView, VariantView};
use shopnode_api_types::inventory::StockView;
use shopnode_app::catalog::duplicate::free_names;
use shopnode_app::catalog::products::{create_product, find_product, replace_product, shown_to};
use shopnode_app::stock::{item_of, repoint};
use shopnode_gateway::{PathId, PathIds, Problem, unexpected};
use storage::Read;

use super::images::Uploads;
use super::{MAX_SHOWN, choices, document, field_values, groups, put, window};
use crate::history;
use crate::kit::{Form, Page, Screen, done};
use crate::line_fields::theme_lacks;
use crate::stock::open_locations;

pub async fn show_new(page: Page) -> Result<Screen, Problem> {
    screen(&page, None, Vec::new()).await
}

pub async fn show(page: Page, PathId(id): PathId<ProductId>) -> Result<Screen, Problem> {
    screen(&page, Some(id), Vec::new()).await
}

async fn screen(page: &Page, id: Option<ProductId>, uploaded: Vec<String>) -> Result<Screen, Problem> {
    let Some(id) = id else {
        let custom = field_values::prepare(page, &mut Default::default()).await?;
        let content = json!({"product": null, "record": null, "custom": custom, "uploaded": uploaded});
        return around(page, "products/product.html", &[], content).await;
    };
    let mut product = shown_to(&page.call)(id, &find_product(&page.call, id).await?);
    let custom = field_values::prepare(page, &mut product.details).await?;
    let sales = crate::discounts::sales::of_product(&product, page.call.app.health.shop_time());
    let count = product.variants.len();
    let texts = texts(&product);
    let groups = groups::arrange(&mut product, page.settings.currency);
    let shown = window(page, count);
    product.variants = product.variants.drain(shown.clone()).collect();
    let content = json!({
        "product": product, "record": document::record(&product), "uploaded": uploaded, "texts": texts,
        "window": {"from": shown.start, "to": shown.end, "count": count, "size": MAX_SHOWN},
        "groups": groups, "sales": sales, "custom": custom,
        "history": history::recent(page, &id.to_string()).await?,
    });
    around(page, "products/product.html", &product.variants, content).await
}

pub async fn show_variant(
    page: Page,
    PathIds(id, variant): PathIds<ProductId, VariantId>,
) -> Result<Screen, Problem> {
    let mut product = shown_to(&page.call)(id, &find_product(&page.call, id).await?);
    let at = position(&product, variant)?;
    let neighbour = |at: Option<usize>| Some(product.variants.get(at?)?.id);
    let previous = neighbour(at.checked_sub(1));
    let next = neighbour(Some(at + 1));
    product.variants.retain(|other| other.id == variant);
    let content =
        json!({"product": product, "record": document::record(&product), "previous": previous, "next": next});
    around(&page, "products/variant.html", &product.variants, content).await
}

fn position(product: &ProductView, variant: VariantId) -> Result<usize, Problem> {
    let at = product.variants.iter().position(|other| other.id == variant);
    at.ok_or_else(|| Problem::new(Code::NotFound, "variant not found"))
}

/// Adds what both forms need: the choices of their fields, and `stock` by SKU and location.
async fn around(
    page: &Page,
    template: &'static str,
    variants: &[VariantView],
    content: Value,
) -> Result<Screen, Problem> {
    let locations = open_locations(page).await?;
    let skus =
        Vec::from_iter(variants.iter().filter(|_| !locations.is_empty()).map(|variant| variant.sku.clone()));
    let read = page.call.read(move |view| {
        let mut stock = json!({});
        for sku in skus {
            put(&mut stock, &[sku.as_str()], json!({}));
            for level in stock_of(view, &sku)? {
                put(&mut stock, &[sku.as_str(), &level.location.to_string()], json!(StockView::from(&level)));
            }
        }
        let rates = view.get::<Tax>(&())?.map(|table| table.rates).unwrap_or_default();
        let tax_categories: BTreeSet<Slug> = rates.into_iter().filter_map(|rate| rate.category).collect();
        Ok(json!({"stock": stock, "tax_categories": tax_categories}))
    });
    let read = read.await?.value;
    let mut choices = choices(page).await?;
    choices["private_files"] = json!(super::private_files::choices(page).await?);
    let app = &page.call.app;
    choices["theme_lacks_waiver"] =
        app.read_now(|view| Ok(app.themes.live(view)?))?.value.lacks_waiver.into();
    Ok(page
        .show(template, content)
        .and(read)
        .and(choices)
        .and(json!({"locations": locations, "theme_lacks_fields": theme_lacks(page, "pages/product.html")?})))
}

/// Returns the short texts that a translation can replace.
fn texts(product: &ProductView) -> Vec<String> {
    let values = product.options.iter().flat_map(|name| {
        [name].into_iter().chain(product.variants.iter().filter_map(move |variant| variant.options.get(name)))
    });
    let mut known = BTreeSet::new();
    let texts = values
        .chain(product.details.image_texts.values())
        .chain(product.details.line_fields.iter().flat_map(LineField::texts))
        .filter(|text| !text.is_empty() && known.insert(*text));
    texts.take(MAX_SHOWN).cloned().collect()
}

pub async fn create(page: Page, form: Form) -> Response {
    submit(page, None, form).await
}

pub async fn save(page: Page, PathId(id): PathId<ProductId>, form: Form) -> Response {
    submit(page, Some(id), form).await
}

async fn submit(page: Page, id: Option<ProductId>, form: Form) -> Response {
    let uploads = Uploads::of(&form).await;
    let shown = screen(&page, id, uploads.urls.clone());
    let saved = async {
        let (saved, _, undo) = store(&page, &form, id, uploads.all_stored()?).await?;
        let from = page.parameter("from").and_then(|from| from.parse::<usize>().ok());
        let path = format!(
            "/console/products/{saved}{}",
            from.map(|from| format!("?from={from}")).unwrap_or_default()
        );
        Ok(done(path, if id.is_some() { "saved" } else { "created" }) + &undo)
    };
    form.submit(saved, shown).await
}

pub async fn save_variant(
    page: Page,
    PathIds(id, variant): PathIds<ProductId, VariantId>,
    form: Form,
) -> Response {
    let saved = async {
        let at = position(&ProductView::of(id, &find_product(&form.call, id).await?), variant)?;
        let (_, product, undo) = store(&page, &form, Some(id), Vec::new()).await?;
        // The shop decides which id the saved variant has.
        let variant = product.variants.get(at).map_or(variant, |variant| variant.id);
        Ok(done(format!("/console/products/{id}/variants/{variant}"), "saved") + &undo)
    };
    form.submit(saved, show_variant(page.clone(), PathIds(id, variant))).await
}

/// Saves the form. Returns the product, and the parameter that offers to undo the change.
async fn store(
    page: &Page,
    form: &Form,
    id: Option<ProductId>,
    uploaded: Vec<String>,
) -> Result<(ProductId, Product, String), Problem> {
    let current = match id {
        Some(id) => Some((id, find_product(&form.call, id).await?)),
        None => None,
    };
    let home =
        open_locations(page).await?.first().map(|home| home.id).filter(|_| page.may(Scope::StockWrite));
    let shown = current.as_ref().map(|(id, product)| ProductView::of(*id, product));
    let slug = if id.is_none() && form.text("slug").is_empty() { Some(free_slug(form).await?) } else { None };
    let mut input = document::read(form, shown.as_ref(), uploaded, home, slug)?;
    Box::pin(field_values::read(page, form, &mut input.details)).await?;
    let counted = Vec::from_iter(input.variants.iter().map(|variant| variant.stock.clone()));
    let skus = Vec::from_iter(input.variants.iter().map(|variant| variant.sku.clone()));
    let moves_stock = input.variants.iter().any(|variant| {
        !variant.stock.is_empty()
            || variant.previous_sku.as_ref().is_some_and(|previous| *previous != variant.sku)
    });
    let saved = match &current {
        Some((id, product)) => {
            Box::pin(replace_product(&form.call, *id, product, input, form.fingerprint)).await
        }
        None => Box::pin(create_product(&form.call, input, form.fingerprint)).await,
    };
    let saved = saved.map_err(|problem| {
        repoint(in_plain_words(problem, &skus), |pointer| {
            let (at, within) = item_of(pointer, "/variants")?;
            // The form of a new product has one variant, which stands for all.
            let shown = if id.is_some() { at } else { 0 };
            Some(match item_of(within, "/stock") {
                Some((number, _)) => format!(
                    "/variants/{shown}/counts/{}",
                    counted.get(at)?.get(number)?.location_id.as_ref()?
                ),
                None => format!("/variants/{shown}{}", within.replace("previous_sku", "sku")),
            })
        })
    })?;
    let Outcome::Catalog(catalog::Outcome::Product { id, product }) = &saved.outcome else {
        return Err(unexpected(&saved.outcome));
    };
    let can_undo = !moves_stock && current.is_some_and(|(_, before)| before.revision != product.revision);
    Ok((
        *id,
        Product::clone(product),
        if can_undo { format!("&undo={}", saved.index) } else { String::new() },
    ))
}

/// Returns a slug for a new product that is not in use, nor are the SKUs that are made from it. A form that is sent again finds
/// the next number, but its key and fingerprint are the same, so it gets the first result.
async fn free_slug(form: &Form) -> Result<Slug, Problem> {
    let (title, options) = document::name_parts(form)?;
    Ok(form.call.read(move |view| free_names(view, &options, &title)).await?.value.0)
}

/// Rewords the two errors that name an id or a slug.
fn in_plain_words(problem: Problem, skus: &[Sku]) -> Problem {
    let Some(error) = problem.errors().first().filter(|_| problem.code() == Code::AlreadyExists) else {
        return problem;
    };
    let detail = match item_of(&error.pointer, "/variants").and_then(|(at, _)| skus.get(at)) {
        Some(sku) => detail!("another product has the SKU {sku:?}", sku = sku.as_str()),
        None if error.pointer == "/slug" => {
            detail!("another product has this address: enter a different name for it").into()
        }
        None => return problem,
    };
    Problem::at(Code::AlreadyExists, error.pointer.clone(), detail)
}

pub async fn delete(page: Page, PathId(id): PathId<ProductId>, form: Form) -> Response {
    let deleted = async {
        form.call.execute(DeleteProduct { id, if_revision: None }, form.fingerprint).await?;
        Ok(done("/console/products", "deleted"))
    };
    form.submit(deleted, show(page, PathId(id))).await
}
