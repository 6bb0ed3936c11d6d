//! Withdrawals: their list, and the decisions on one.

use axum::response::Response;
use serde_json::{Value, json};
use shop::calendar::Calendar;
use shop::ids::WithdrawalId;
use shop::order::queries;
use shop::user::Scope;
use shop::withdrawal::{self, Resolution, ResolveWithdrawal, ShipWithdrawn};
use shop::{Code, detail};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::withdrawal::{
    AcceptWithdrawalInput, ResolveWithdrawalInput, WithdrawalFilter, WithdrawalsQuery, WithdrawnLine,
};
use shopnode_api_types::{Cursor, Limit};
use shopnode_app::orders::packing::image_of;
use shopnode_app::withdrawals::{accept_withdrawal, cancel_withdrawn, find_withdrawal, list_withdrawals};
use shopnode_gateway::{PathId, Problem, Routes};
use shopnode_operations as op;

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

const PER_PAGE: u16 = 50;
const MAX_COUNTED: usize = 1_000;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/withdrawals", list, op::ListWithdrawals)
        .post("/console/withdrawals", dismiss, op::ResolveWithdrawal)
        .get("/console/withdrawals/{id}", show, op::GetWithdrawal)
        .post("/console/withdrawals/{id}/accept", accept, op::AcceptWithdrawal)
        .post("/console/withdrawals/{id}/cancel-items", cancel, op::CancelWithdrawnItems)
        .post("/console/withdrawals/{id}/ship-items", ship, op::ShipWithdrawnItems)
        .post("/console/withdrawals/{id}/resolve", resolve, op::ResolveWithdrawal)
}

/// Returns how many withdrawals are open, and the first deadline.
pub async fn waiting(page: &Page) -> Result<Value, Problem> {
    let seen =
        page.call.read(|view| Ok((withdrawal::queries::open_ids(view, MAX_COUNTED)?, Calendar::read(view)?)));
    let (ids, calendar) = seen.await?.value;
    let oldest = ids.first().map(|id| id.created_at());
    let refund_by = oldest.map(|at| withdrawal::refund_by(&calendar, at));
    let now = page.call.app.clock.now();
    let is_overdue = oldest.is_some_and(|at| withdrawal::is_refund_overdue(&calendar, at, now));
    Ok(json!({"count": ids.len(), "refund_by": refund_by, "is_overdue": is_overdue}))
}

async fn list(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let query = WithdrawalsQuery {
        limit: Limit::new(PER_PAGE),
        cursor: page.parameter("cursor").map(Cursor::from_text),
        status: (page.parameter("view") != Some("all")).then_some(WithdrawalFilter::Open),
        order_id: None,
    };
    let withdrawals = list_withdrawals(&page.call, query).await?.value;
    Ok(page.show("withdrawals/list.html", json!({"withdrawals": withdrawals})))
}

async fn dismiss(page: Page, form: Form) -> Response {
    let dismissed = async {
        let ids: Vec<WithdrawalId> =
            form.all("id").filter_map(|id| id.parse().ok()).take(PER_PAGE.into()).collect();
        if ids.is_empty() {
            return Err(Problem::new(Code::InvalidValue, detail!("select at least one withdrawal")));
        }
        for id in ids {
            let command = ResolveWithdrawal { id, resolution: Resolution::Dismissed, note: None };
            form.step(id)?.execute(command, form.fingerprint).await?;
            form.mark_partly_saved();
        }
        Ok(done("/console/withdrawals", "saved"))
    };
    form.submit(dismissed, list(page)).await
}

async fn show(page: Page, PathId(id): PathId<WithdrawalId>) -> Result<Screen, Problem> {
    let number = page.parameter("order").map(str::to_owned);
    screen(page, id, number).await
}

/// `number` is that of the order to which staff are about to match the withdrawal.
async fn screen(page: Page, id: WithdrawalId, number: Option<String>) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let found = find_withdrawal(&page.call, id).await?.value;
    let sees_images = page.may(Scope::CatalogRead);
    let seen = page.call.read(move |view| {
        let order = match (number.as_deref().map(shopnode_api_types::withdrawal::number_in), found.order_id) {
            (Some(Some(number)), _) => shop::order::by_number(view, number)?,
            (None, Some(id)) => queries::get(view, id)?.map(|order| (id, order)),
            _ => None,
        };
        let mut content = json!({"withdrawal": found, "order": null, "typed": number});
        if let Some((id, order)) = order {
            let mut lines = Vec::new();
            for (line, units) in order.lines.iter().zip(withdrawal::withdrawable(&order)) {
                lines.push(
                    json!({"left": units, "image": if sees_images { image_of(view, line)? } else { None }}),
                );
            }
            let mut all =
                withdrawal::queries::of_order(view, id)?.into_iter().filter_map(|(_, it)| it.resolved);
            content["was_declined"] = json!(all.any(|end| end.resolution == Resolution::Declined));
            content["order"] = json!(OrderView::for_staff(id, &order));
            content["lines"] = json!(lines);
        }
        Ok(content)
    });
    Ok(page.show("withdrawals/withdrawal.html", seen.await?.value))
}

/// Runs a form's change, and returns to the withdrawal. `change` yields the key of its confirmation.
async fn submit(
    page: Page,
    id: WithdrawalId,
    form: &Form,
    change: impl Future<Output = Result<&'static str, Problem>> + Send,
) -> Response {
    let changed = async move { Ok(done(format!("/console/withdrawals/{id}"), change.await?)) };
    let number = Some(form.text("order").to_owned()).filter(|number| !number.is_empty());
    form.submit(changed, screen(page, id, number)).await
}

async fn accept(page: Page, PathId(id): PathId<WithdrawalId>, form: Form) -> Response {
    let accepted = async {
        let mut lines = Vec::new();
        for line in (0..)
            .take(shop::order::MAX_LINES)
            .filter(|line| !matches!(form.text(&format!("units/={line}")), "" | "0"))
        {
            lines.push(WithdrawnLine { line, quantity: form.parse(&format!("units/={line}"))? });
        }
        if lines.is_empty() {
            return Err(Problem::new(Code::InvalidValue, detail!("choose at least one item")));
        }
        let input = AcceptWithdrawalInput { order: Some(form.parse("order")?), lines: Some(lines) };
        accept_withdrawal(&form.call, id, input, form.fingerprint).await?;
        Ok("accepted")
    };
    submit(page, id, &form, accepted).await
}

async fn cancel(page: Page, PathId(id): PathId<WithdrawalId>, form: Form) -> Response {
    let canceled = async { cancel_withdrawn(&form.call, id, form.fingerprint).await.map(|_| "canceled") };
    submit(page, id, &form, canceled).await
}

async fn ship(page: Page, PathId(id): PathId<WithdrawalId>, form: Form) -> Response {
    let shipped = async { form.call.execute(ShipWithdrawn { id }, form.fingerprint).await.map(|_| "saved") };
    submit(page, id, &form, shipped).await
}

async fn resolve(page: Page, PathId(id): PathId<WithdrawalId>, form: Form) -> Response {
    let resolved = async {
        let input: ResolveWithdrawalInput = form.read()?;
        form.call.execute(input.command(id)?, form.fingerprint).await?;
        Ok("saved")
    };
    submit(page, id, &form, resolved).await
}
