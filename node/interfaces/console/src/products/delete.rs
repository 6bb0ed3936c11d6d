//! Deletes the products that were ticked in the list, after asking.

use axum::response::Response;
use serde_json::json;
use shop::Code;
use shop::catalog::DeleteProduct;
use shop::user::Scope;
use shopnode_gateway::Problem;

use super::list;
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let products = match page.parameter("ids") {
        Some(ids) => list::selected_products(&page, ids).await?,
        None => Vec::new(),
    };
    let shown = products.iter().map(|product| {
        json!({"id": product.id, "title": product.title, "status": product.status, "image": product.images.first()})
    });
    Ok(page.show("products/delete.html", json!({"products": Vec::from_iter(shown)})))
}

pub async fn confirm(page: Page, form: Form) -> Response {
    form.submit(delete(&form), show(page)).await
}

async fn delete(form: &Form) -> Result<String, Problem> {
    let mut count = 0_usize;
    let mut active = Vec::new();
    for id in list::selected(form.text("ids"))? {
        match form.step(id)?.execute(DeleteProduct { id, if_revision: None }, form.fingerprint).await {
            Ok(_) => {
                count += 1;
                form.mark_partly_saved();
            }
            Err(problem) if problem.code() == Code::NotFound => {}
            Err(problem) if problem.code() == Code::Conflict => active.push(id.to_string()),
            Err(problem) => return Err(problem),
        }
    }
    // Products that were published since the question are shown with the reason why they stay.
    let page = if active.is_empty() { String::new() } else { format!("/delete?ids={}", active.join(",")) };
    Ok(format!("{}&count={count}", done(format!("/console/products{page}"), "products-deleted")))
}
