//! The orders whose payment is overdue.

use axum::response::Response;
use serde_json::json;
use shop::user::Scope;
use shopnode_app::payments::receivables::{list_overdue, send_reminder};
use shopnode_gateway::Problem;

use crate::kit::{Form, Page, Screen, done};

pub async fn list(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let query = page.query(&[])?;
    let orders = list_overdue(&page.call, query).await?.value;
    Ok(page.show("orders/overdue.html", json!({"orders": orders})))
}

pub async fn remind(page: Page, form: Form) -> Response {
    let reminded = async {
        send_reminder(&form.call, form.parse("order")?, form.fingerprint).await?;
        Ok(done("/console/orders/overdue", "reminded"))
    };
    form.submit(reminded, list(page)).await
}
