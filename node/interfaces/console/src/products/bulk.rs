//! Changes the products that were ticked in the list.

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::detail;
use shop::ids::ProductId;
use shopnode_api_types::catalog::{ProductChanges, ProductView, Sale};
use shopnode_api_types::from_value;
use shopnode_app::catalog::changes::{Changed, change_products};
use shopnode_app::catalog::members::members_among;
use shopnode_gateway::Problem;
use shopnode_pages::see_other;
use shopnode_theme::format::encoded;

use super::{choices, confirm_free, images, list, put, wrong};
use crate::history::undo_parameter;
use crate::kit::{Form, Page, Screen, done, with_keyed};

const MAX_PREVIEWED_PRICES: usize = 500;

/// Takes a button of the list. Those that need more input lead to a page.
pub async fn act(page: Page, form: Form) -> Response {
    if form.text("_form") == "delete-image" {
        return images::delete(page, form).await;
    }
    if form.text("_form") != "products" {
        return list::change_view(page, form).await;
    }
    let ids = Vec::from_iter(form.all("id"));
    let named = encoded(&ids.join(",")).to_string();
    let changed = match form.action() {
        _ if ids.is_empty() => Err(wrong("id", detail!("select at least one product"))),
        "grid" => return see_other(&format!("/console/products/grid?ids={named}")),
        "delete" => return see_other(&format!("/console/products/delete?ids={named}")),
        "change" => return see_other(&format!("/console/products/change?ids={named}")),
        "sale" => return see_other(&format!("/console/products/change?sale=true&ids={named}")),
        status => change(&form, json!({"products": ids, "status": status})).await,
    };
    let query = form.text("_list").trim_start_matches('?');
    respond(&form, changed, &format!("/console/products?{query}"), list::show(page)).await
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    screen(page, None).await
}

async fn screen(page: Page, sale: Option<Sale>) -> Result<Screen, Problem> {
    let products = match page.parameter("ids") {
        Some(ids) => list::selected_products(&page, ids).await?,
        None => Vec::new(),
    };
    let rules = products
        .iter()
        .flat_map(|product| &product.variants)
        .flat_map(|variant| &variant.details.price_rules)
        .filter(|rule| rule.is_sale());
    let sales = std::collections::BTreeSet::from_iter(rules.map(|rule| &rule.list));
    let shown = products
        .iter()
        .map(|product| json!({"id": product.id, "title": product.title, "image": product.images.first()}));
    let preview = sale.map(|sale| preview(&products, &sale));
    let content = json!({"products": Vec::from_iter(shown), "sales": sales, "preview": preview});
    Ok(page.show("products/change.html", content).and(choices(&page).await?))
}

/// Returns each price beside the one that it would have during the sale.
fn preview(products: &[ProductView], sale: &Sale) -> Value {
    let mut rows = Vec::new();
    let mut left_out = 0_usize;
    for product in products {
        for variant in &product.variants {
            if rows.len() >= MAX_PREVIEWED_PRICES {
                left_out += 1;
                continue;
            }
            let options = Vec::from_iter(product.options.iter().filter_map(|name| variant.options.get(name)));
            for price in &variant.prices {
                let changed = sale.price_of(*price);
                rows.push(
                    json!({"title": product.title, "options": options, "price": price, "changed": changed}),
                );
            }
        }
    }
    json!({"rows": rows, "left_out": left_out, "makes_free": sale.makes_free()})
}

pub async fn save(page: Page, form: Form) -> Response {
    let changes = body_of(&form).ok().and_then(|body| from_value::<ProductChanges>(body).ok());
    let sale = changes.and_then(|changes| changes.sale);
    let shown =
        Box::pin(screen(page, sale.filter(|sale| sale.percent_off.is_some() != sale.price.is_some())));
    if form.action() == "preview" {
        return shown.await.map(|screen| screen.with_form(&form, None)).into_response();
    }
    let changed = async { change(&form, body_of(&form)?).await };
    respond(&form, Box::pin(changed).await, "/console/products", shown).await
}

fn body_of(form: &Form) -> Result<Value, Problem> {
    let mut body = form.json()?;
    if form.text("_form") == "end" && body["end_sale"].is_null() {
        return Err(wrong("end_sale", detail!("fill in this field")));
    }
    put(&mut body, &["products"], json!(Vec::from_iter(form.all("id"))));
    if body.get("sale").is_some() {
        let name = Slug::derive(body["sale"]["list"].as_str().unwrap_or("sale"));
        let name =
            name.ok_or_else(|| wrong("sale/list", detail!("enter a name with a letter or a digit")))?;
        put(&mut body, &["sale", "list"], json!(name));
    }
    Ok(body)
}

async fn change(form: &Form, body: Value) -> Result<Changed, Problem> {
    let changes: ProductChanges = from_value(body)?;
    if let Some(sale) = changes.sale.as_ref().filter(|sale| sale.makes_free()) {
        confirm_free(form, if sale.price.is_some() { "sale/price" } else { "sale/percent_off" })?;
    }
    let mut changed = Box::pin(change_products(&form.call, &changes)).await?;
    if let Some(slug) = changes.remove_category {
        Box::pin(mark_remaining(form, slug, &mut changed)).await?;
    }
    Ok(changed)
}

/// Gives an error to each product that a collection still has after its removal.
async fn mark_remaining(form: &Form, slug: Slug, changed: &mut Changed) -> Result<(), Problem> {
    let ids = Vec::from_iter(form.all("id").filter_map(|id| id.parse::<ProductId>().ok()));
    for id in members_among(&form.call, slug, ids).await? {
        let named = id.to_string();
        for result in changed.products.iter_mut().filter(|it| it.product == named && it.error.is_none()) {
            let detail = detail!(
                "a condition or a subcollection keeps it in the collection: change that or the product"
            );
            result.error = Some(detail.into());
        }
    }
    Ok(())
}

/// Goes to `next` if no product was refused. Otherwise the screen lists those that were.
async fn respond(
    form: &Form,
    changed: Result<Changed, Problem>,
    next: &str,
    screen: impl Future<Output = Result<Screen, Problem>> + Send,
) -> Response {
    let Changed { products, indexes, has_second_entry } = match changed {
        Ok(changed) => changed,
        Err(problem) => return form.submit(async { Err(problem) }, screen).await,
    };
    let count = products.iter().filter(|product| product.is_changed).count();
    let refused = Vec::from_iter(
        products.iter().filter_map(|product| Some(with_keyed(product, "error", product.error.as_ref()?))),
    );
    if refused.is_empty() {
        // An undo takes back one entry.
        let undo = indexes
            .filter(|_| !has_second_entry)
            .map(|(first, _)| undo_parameter(first, count))
            .unwrap_or_default();
        return see_other(&format!("{}&count={count}{undo}", done(next, "changed")));
    }
    let result = json!({"result": {"count": count, "refused": refused}});
    Box::pin(screen).await.map(|screen| screen.and(result).with_form(form, None)).into_response()
}
