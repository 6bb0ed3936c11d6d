//! Routes for orders: clients place, read and cancel their own orders; staff read, cancel and ship all of them.

mod admin;
mod client_library;
mod return_page;
mod store;
#[cfg(test)]
mod tests;

use shop::actor::Caller;
use shop::ids::OrderId;
use shop::order::{self, Order};
use shop::private::Private;
use shop::user::Scope;
use shop::{Code, Outcome};
use shopnode_api_types::order::{OrderView, Placing};
use shopnode_auth::ORDER_TOKEN;
use shopnode_gateway::{Call, CommandResult, Problem, Routes, unexpected};

pub fn routes(routes: Routes) -> Routes {
    let routes = return_page::routes(store::routes(routes));
    admin::routes(routes)
}

pub(super) fn missing() -> Problem {
    Problem::new(
        Code::NotFound,
        "order not found, or not accessible with these credentials (guests must send the `order_token` in the Shopnode-Order-Token header)",
    )
}

/// Returns the caller of a request about an order. A guest sends the order's token. A client and a customer use their own
/// orders. Staff with `scope` use all orders.
pub(super) async fn caller(call: &Call, id: OrderId, scope: Scope) -> Result<Caller, Problem> {
    if call.principal.is_staff() {
        return if call.principal.has(scope) { Ok(Caller::Staff) } else { Err(missing()) };
    }
    if let Some(client) = call.principal.client() {
        return Ok(Caller::Shopper(Some(client)));
    }
    let token = call.headers.get(ORDER_TOKEN).and_then(|value| value.to_str().ok());
    let opened = token.is_some_and(|token| call.app.keys.guests.opens_order(id, token));
    if opened || is_own(call, id).await? { Ok(Caller::Shopper(None)) } else { Err(missing()) }
}

/// Returns whether the order belongs to the signed-in customer. An order never moves to another customer, so the result
/// stays true.
async fn is_own(call: &Call, id: OrderId) -> Result<bool, Problem> {
    let Some(customer) = call.principal.customer() else { return Ok(false) };
    let found = call.read_records(|view| Ok(order::queries::get(view, id)?)).await?.value;
    Ok(found.is_some_and(|order| order.owner.is_none() && order.customer == Some(customer)))
}

/// Returns the node's part of a new order: its owner, and the providers that this node accepts.
pub(super) fn placing(call: &Call) -> Placing {
    let is_guest = call.principal.is_guest();
    let (owner, customer) = (call.principal.client(), call.principal.customer());
    Placing { owner, is_guest, customer, providers: call.app.providers }
}

/// Responds with 201 with the new order. A guest also gets the order's token.
pub(super) fn placed(call: &Call, done: &CommandResult) -> Result<axum::response::Response, Problem> {
    let (id, order) = order_of(done)?;
    let mut view = OrderView::of(id, order);
    if call.principal.is_guest() {
        view.order_token = Some(Private(call.app.keys.guests.for_order(id)));
    }
    done.created(&format!("/store/v1/orders/{id}"), &view)
}

pub(super) fn order_of(done: &CommandResult) -> Result<(OrderId, &Order), Problem> {
    match &done.outcome {
        Outcome::Order(order::Outcome::Order(id, order)) => Ok((*id, order)),
        other => Err(unexpected(other)),
    }
}
