//! Returns: their list, one return with the decisions about it, and the return policy. `handle.rs` receives and refunds.

mod handle;

use axum::response::Response;
use serde_json::{Value, json};
use shop::calendar::Calendar;
use shop::ids::{OrderId, ReturnId};
use shop::order::{Order, queries as orders};
use shop::returns::queries::{self, List};
use shop::returns::{Status, number};
use shop::user::Scope;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::returns::{ReturnFilter, ReturnMessageInput, ReturnView, ReturnsQuery};
use shopnode_api_types::{MAX_COUNT, Reference};
use shopnode_app::names::{Place, resolve};
use shopnode_app::returns::{
    approve_return, cancel_return, find_return_settings, list_returns, reject_return, return_not_found,
    return_view, returns_of, update_return_settings,
};
use shopnode_gateway::{PathId, Problem, Routes};
use shopnode_operations as op;
use storage::{Fault, View};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};
use crate::order_changes::image;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/returns", list, op::ListReturns)
        .get("/console/returns/{id}", show, op::GetReturn)
        .post("/console/returns/{id}/approve", decide, op::ApproveReturn)
        .post("/console/returns/{id}/reject", decide, op::RejectReturn)
        .post("/console/returns/{id}/cancel", decide, op::CancelReturn)
        .get("/console/returns/{id}/receive", handle::show, op::ReceiveReturn)
        .post("/console/returns/{id}/receive", handle::save, op::ReceiveReturn)
        .get("/console/orders/{id}/return", handle::show_new, op::CreateReturn)
        .post("/console/orders/{id}/return", handle::save_new, op::CreateReturn)
        .get("/console/settings/returns", show_policy, op::PatchReturnSettings)
        .post("/console/settings/returns", save_policy, op::PatchReturnSettings)
}

/// Counts the returns that wait for staff: to be approved, or to be refunded.
pub async fn to_do(page: &Page) -> Result<usize, Problem> {
    let seen = page.call.read(|view| {
        let count = |status| queries::count(view, List::Only(status), MAX_COUNT as usize);
        Ok(count(Status::Requested)? + count(Status::Received)?)
    });
    Ok(seen.await?.value)
}

/// Returns what an order's page shows of its returns.
pub fn of_order(view: &View<'_>, id: OrderId, order: &Order) -> Result<Value, Fault> {
    let first = order.exchange_of.map(|of| orders::get(view, of.order())).transpose()?.flatten();
    Ok(json!({
        "all": returns_of(view, id, order)?,
        "can_open": (0..=u16::MAX).take(order.lines.len()).any(|line| order.returnable_units(line) > 0),
        "exchange_of": order.exchange_of.zip(first).map(|(id, first)| number(first.number, id)),
    }))
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let row =
        |view: ReturnView, order: &Order| json!({"order": OrderView::of(view.order_id, order), "it": view});
    let listed = async {
        let mut query: ReturnsQuery = page.query(&["all"])?;
        query.status = query.status.or(page.parameter("all").is_none().then_some(ReturnFilter::Open));
        Ok(json!({"returns": list_returns(&page.call, query, row).await?.value}))
    };
    page.list("returns/list.html", listed.await)
}

async fn show(page: Page, PathId(id): PathId<Reference<ReturnId>>) -> Result<Screen, Problem> {
    let id = resolve(&page.call, id, Place::Path).await?;
    screen(&page, id).await
}

async fn screen(page: &Page, id: ReturnId) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let reader = page.clone();
    let seen = page.call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(return_not_found)?;
        let it = return_view(view, id, &order)?;
        let images = it.lines.iter().map(|line| image(&reader, view, &order.lines[usize::from(line.line)]));
        let images = images.collect::<Result<Vec<_>, _>>()?;
        let new_id = it.settlement.as_ref().and_then(|settlement| settlement.exchange_order_id);
        let new_order = new_id.map(|id| orders::get(view, id)).transpose()?.flatten();
        let calendar = Calendar::read(view)?;
        Ok(json!({
            "order": OrderView::for_staff(id.order(), &order),
            "exchange": new_id.zip(new_order).map(|(id, order)| OrderView::of(id, &order)),
            "refund_by": it.withdrawn_at.map(|at| shop::withdrawal::refund_by(&calendar, at)),
            "policy": shop::returns::settings(view)?.settings,
            "images": images,
            "it": it,
        }))
    });
    Ok(page.show("returns/return.html", seen.await?.value))
}

async fn decide(page: Page, PathId(id): PathId<ReturnId>, form: Form) -> Response {
    let decided = async {
        let call = &form.call;
        let input: ReturnMessageInput = form.read()?;
        let (_, it) = match call.path.rsplit('/').next() {
            Some("approve") => approve_return(call, id, input, form.fingerprint).await?,
            Some("reject") => reject_return(call, id, input, form.fingerprint).await?,
            _ => cancel_return(call, id, input, form.fingerprint).await?,
        };
        Ok(done(format!("/console/returns/{id}"), it.status.as_str()))
    };
    form.submit(decided, screen(&page, id)).await
}

async fn show_policy(page: Page) -> Result<Screen, Problem> {
    Ok(page.show("returns/settings.html", json!({"policy": find_return_settings(&page.call).await?.value})))
}

async fn save_policy(page: Page, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&find_return_settings(&form.call).await?.value)?;
        update_return_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show_policy(page)).await
}
