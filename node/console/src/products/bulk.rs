//! Changes the products that were ticked in the list.

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::catalog::Slug;
use shopnode_api_types::catalog::ProductChanges;
use shopnode_api_types::from_value;
use shopnode_app::catalog::changes::{Changed, change_products};
use shopnode_gateway::Problem;
use shopnode_pages::see_other;
use shopnode_theme::format::encoded;

use super::{choices, list, put, wrong};
use crate::history::undo_parameter;
use crate::kit::{Form, Page, Screen, done};

/// Takes a button of the list. Those that need more input lead to a page.
pub async fn act(page: Page, form: Form) -> Response {
    if form.text("_form") != "products" {
        return list::change_view(page, form).await;
    }
    let ids = Vec::from_iter(form.all("id"));
    let named = encoded(&ids.join(",")).to_string();
    let changed = match form.action() {
        _ if ids.is_empty() => Err(wrong("id", "select at least one product")),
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
    let products = match page.parameter("ids") {
        Some(_) => list::products(&page, &[]).await?.data,
        None => Vec::new(),
    };
    let rules = products
        .iter()
        .flat_map(|product| &product.variants)
        .flat_map(|variant| &variant.details.price_rules);
    let sales = std::collections::BTreeSet::from_iter(rules.map(|rule| &rule.list));
    let shown = products
        .iter()
        .map(|product| json!({"id": product.id, "title": product.title, "image": product.images.first()}));
    let content = json!({"products": Vec::from_iter(shown), "sales": sales});
    Ok(page.show("products/change.html", content).and(choices(&page).await?))
}

pub async fn save(page: Page, form: Form) -> Response {
    let changed = async {
        let mut body = form.json()?;
        put(&mut body, &["products"], json!(Vec::from_iter(form.all("id"))));
        if body.get("sale").is_some() {
            let name = Slug::derive(body["sale"]["list"].as_str().unwrap_or("sale"));
            let name = name.ok_or_else(|| wrong("sale/list", "enter a name with a letter or a digit"))?;
            put(&mut body, &["sale", "list"], json!(name));
        }
        change(&form, body).await
    };
    respond(&form, Box::pin(changed).await, "/console/products", show(page)).await
}

async fn change(form: &Form, body: Value) -> Result<Changed, Problem> {
    let changes: ProductChanges = from_value(body)?;
    Box::pin(change_products(&form.call, &changes)).await
}

/// Goes to `next` if no product was refused. Otherwise the screen lists those that were.
async fn respond(
    form: &Form,
    changed: Result<Changed, Problem>,
    next: &str,
    screen: impl Future<Output = Result<Screen, Problem>> + Send,
) -> Response {
    let Changed { products, indexes } = match changed {
        Ok(changed) => changed,
        Err(problem) => return form.submit(async { Err(problem) }, screen).await,
    };
    let count = products.iter().filter(|product| product.is_changed).count();
    let refused = Vec::from_iter(products.iter().filter(|product| product.error.is_some()));
    if refused.is_empty() {
        let undo = indexes.map(|(first, _)| undo_parameter(first, count)).unwrap_or_default();
        return see_other(&format!("{}&count={count}{undo}", done(next, "changed")));
    }
    let result = json!({"result": {"count": count, "refused": refused}});
    Box::pin(screen).await.map(|screen| screen.and(result).with_form(form, None)).into_response()
}
