//! Draft orders, and the links with which buyers pay.

mod editor;
mod items;
mod payment;

use axum::response::Response;
use serde_json::json;
use shop::ids::DraftId;
use shopnode_app::drafts::{delete_draft, list_drafts};
use shopnode_gateway::{PathId, Problem, Routes};
use shopnode_operations as op;

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

const LIST: &str = "/console/drafts";

pub fn routes(routes: Routes) -> Routes {
    routes
        .get(LIST, list, op::ListDrafts)
        .get("/console/drafts/new", editor::blank, op::CreateDraft)
        .post("/console/drafts/new", editor::create, op::CreateDraft)
        .get("/console/drafts/{id}", editor::show, op::GetDraft)
        .post("/console/drafts/{id}", editor::update, op::ReplaceDraft)
        .post("/console/drafts/{id}/delete", delete, op::DeleteDraft)
        .get("/console/drafts/{id}/payment", payment::show, op::PlaceDraft)
        .post("/console/drafts/{id}/payment", payment::place, op::PlaceDraft)
        .get("/console/orders/{id}/payment-link", payment::show_link, op::GetPaymentLink)
        .post("/console/orders/{id}/payment-link", payment::renew_link, op::RequestPayment)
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
