//! The step that turns a draft into an order, and the order's payment link.

use axum::response::{IntoResponse, Response};
use serde_json::json;
use shop::Code;
use shop::ids::{DraftId, OrderId};
use shop::user::Scope;
use shopnode_api_types::order::{PaymentLinkInput, PlaceDraftInput};
use shopnode_app::drafts::{
    find_draft, find_payment_link, has_order_pages, place_draft, quote_draft, request_payment,
};
use shopnode_app::orders::order_not_found;
use shopnode_gateway::{PathId, Problem};

use super::editor::{obstacles, reasons};
use super::{items, placed_as};
use crate::kit::{Form, Page, Screen, done, keyed};

pub async fn show(page: Page, PathId(id): PathId<DraftId>) -> Result<Response, Problem> {
    match placed_as(&page, id).await? {
        Some(order) => Ok(order),
        None => Ok(screen(&page, id).await?.into_response()),
    }
}

async fn screen(page: &Page, id: DraftId) -> Result<Screen, Problem> {
    let draft = find_draft(&page.call, id).await?.value;
    let quote = quote_draft(&page.call, draft.content.clone()).await.map(|quote| quote.value);
    let items = items::of_lines(page, &draft.content.lines, draft.content.currency).await?;
    let methods =
        Vec::from_iter(page.settings.offline_methods.iter().map(|method| (&method.id, &method.title)));
    let content = json!({
        "id": id, "draft": draft.content, "revision": draft.revision, "items": items,
        "unpriced": quote.as_ref().err().map(reasons), "quote": quote.as_ref().ok(),
        "bill": quote.as_ref().ok().map(|quote| quote.bill()),
        "blocked": quote.as_ref().ok().map(obstacles),
        "has_links": has_order_pages(&page.call)?, "methods": methods,
    });
    Ok(page.show("drafts/payment.html", content))
}

pub async fn place(page: Page, PathId(id): PathId<DraftId>, form: Form) -> Response {
    let placed = async {
        let input: PlaceDraftInput = form.read()?;
        let is_sent = input.send_email == Some(true);
        let placed = place_draft(&form.call, id, input, form.fingerprint).await?.1;
        Ok(match placed.payment_link {
            Some(_) => done(link_path(placed.order.id), if is_sent { "sent" } else { "created" }),
            None => done(format!("/console/orders/{}", placed.order.id), "saved"),
        })
    };
    form.submit(placed, screen(&page, id)).await
}

fn link_path(id: OrderId) -> String {
    format!("/console/orders/{id}/payment-link")
}

pub async fn show_link(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    let (link, why_not) = match find_payment_link(&page.call, id).await {
        Ok(link) => (Some(link.value), None),
        Err(problem) if problem.code() == Code::Conflict => (None, Some(keyed(problem.detail()))),
        Err(problem) => return Err(problem),
    };
    let order =
        page.call.read_records(|view| shop::order::queries::get(view, id)?.ok_or_else(order_not_found));
    let order = order.await?.value;
    let buyer = order.personal.as_ref().filter(|_| page.may(Scope::OrdersView));
    let content = json!({
        "id": id, "number": order.number, "due": shop::Money::new(order.due(), order.currency),
        "email": buyer.map(|buyer| &buyer.reveal().email), "payment_link": link, "why_not": why_not,
    });
    Ok(page.show("drafts/link.html", content))
}

pub async fn renew_link(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let renewed = async {
        let input: PaymentLinkInput = form.read()?;
        let what = if input.send_email { "sent" } else { "saved" };
        request_payment(&form.call, id, input, form.fingerprint).await?;
        Ok(done(link_path(id), what))
    };
    form.submit(renewed, show_link(page, PathId(id))).await
}
