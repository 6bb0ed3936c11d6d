//! Draft orders, and the links with which buyers pay.

mod editor;
mod items;
mod payment;

use axum::response::Response;
use serde_json::json;
use shop::ids::DraftId;
use shop::user::Scope;
use shopnode_app::drafts::{delete_draft, list_drafts};
use shopnode_gateway::{PathId, Policy, Problem, Routes};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

const LIST: &str = "/console/drafts";

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    routes
        .get(LIST, list, read)
        .get("/console/drafts/new", editor::blank, write)
        .post("/console/drafts/new", editor::create, write)
        .get("/console/drafts/{id}", editor::show, read)
        .post("/console/drafts/{id}", editor::update, write)
        .post("/console/drafts/{id}/delete", delete, write)
        .get("/console/drafts/{id}/payment", payment::show, write)
        .post("/console/drafts/{id}/payment", payment::place, write)
        .get("/console/orders/{id}/payment-link", payment::show_link, write)
        .post("/console/orders/{id}/payment-link", payment::renew_link, write)
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let content = async { Ok(json!({"drafts": list_drafts(&page.call, page.query(&[])?).await?.value})) };
    page.list("drafts/list.html", content.await)
}

async fn delete(page: Page, PathId(id): PathId<DraftId>, form: Form) -> Response {
    let deleted = async { delete_draft(&form.call, id).await.map(|_| done(LIST, "deleted")) };
    form.submit(deleted, editor::screen(&page, Some(id), None)).await
}

/// Returns the page of the order that a draft has become.
async fn placed_as(page: &Page, id: DraftId) -> Result<Option<Response>, Problem> {
    shopnode_app::drafts::authorize(&page.call)?;
    let order = page.call.read_records(|view| Ok(shop::order::drafts::order_of(view, id)?)).await?.value;
    Ok(order.map(|order| shopnode_pages::see_other(&format!("/console/orders/{order}"))))
}
