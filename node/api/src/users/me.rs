//! Routes for signed-in customers: their own data, addresses, orders and sessions.

use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use serde_json::Value;
use shop::ids::{CustomerId, OrderId, SessionId};
use shop::private::Private;
use shop::user::{Address, Customer, WhichSessions, customer};
use shop::{Outcome, Timestamp, order};
use shopnode_api_types::order::{
    ClaimInput, MyOrdersQuery, OrderView, UnclaimedOrderView, UnclaimedOrdersQuery,
};
use shopnode_api_types::user::{CustomerInput, CustomerView, SessionView};
use shopnode_api_types::{Cursor, Page};
use shopnode_app::customer::account::{erase_account, update_details};
use shopnode_app::customer::addresses::{ChangedAddresses, add, remove, replace};
use shopnode_app::customer::orders::{claim, claim_by_postal_code, own_orders, unclaimed_orders};
use shopnode_app::customer::sessions::{active_sessions, revoke_sessions};
use shopnode_app::customer::sign_in::clear_session_cookie;
use shopnode_app::customer::{current_customer, current_session, customer_not_found};
use shopnode_app::orders::order_of;
use shopnode_auth::ORDER_TOKEN;
use shopnode_gateway::{
    Call, CommandResult, Field, Json, PathId, Policy, Problem, Query, Routes, Tagged, routes, unexpected,
};

pub fn routes(routes: Routes) -> Routes {
    let changing = Policy::account().looks_at(&[Field::Revision]);
    routes
        .add(routes!(get), Policy::account())
        .add(routes!(patch), changing)
        .add(routes!(erase), Policy::customer())
        .add(routes!(list_addresses), Policy::account())
        .add(routes!(add_address), changing)
        .add(routes!(replace_address), Policy::account().conditional())
        .add(routes!(remove_address), Policy::account().conditional())
        .add(routes!(list_orders), Policy::account())
        .add(routes!(claim_order), Policy::account().looks_at(&[Field::OrderToken]))
        .add(routes!(list_unclaimed_orders), Policy::account())
        .add(routes!(claim_orders), Policy::account())
        .add(routes!(list_sessions), Policy::customer())
        .add(routes!(end_other_sessions), Policy::customer())
        .add(routes!(end_session), Policy::customer())
}

/// Returns the signed-in customer.
#[utoipa::path(
    get, path = "/store/v1/me", tag = "store", operation_id = "get_me",
    responses((status = 200, description = "The customer", body = CustomerView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let id = current_customer(&call)?;
    let seen = call
        .read(move |view| {
            Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
        })
        .await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates the signed-in customer with a JSON merge patch (RFC 7396).
///
/// The email address is used to sign in, so it can only be changed with `PUT /store/v1/me/email`.
#[utoipa::path(
    patch, path = "/store/v1/me", tag = "store", operation_id = "patch_me",
    request_body(content = CustomerInput, content_type = "application/merge-patch+json", description = "The fields to update, except `email`; null removes a field"),
    responses((status = 200, description = "The updated customer", body = CustomerView))
)]
async fn patch(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let id = current_customer(&call)?;
    let done = update_details(&call, body.value, body.fingerprint).await?;
    let view = after(&call, id, &done).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Erases the customer's personal data, including in their orders, and revokes all sessions.
#[utoipa::path(
    delete, path = "/store/v1/me", tag = "store", operation_id = "erase_me",
    responses((status = 204, description = "The personal data was erased", headers(("Shopnode-Invoices-Kept-Until" = Option<String>, description = "The last day on which invoices keep the name and address, if there are any"))), (status = 409, description = "An order has not been shipped yet", body = shopnode_api_types::Problem, content_type = "application/problem+json"))
)]
async fn erase(call: Call) -> Result<Response, Problem> {
    let mut response = crate::invoices::erased(&erase_account(&call).await?);
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    Ok(response)
}

/// Lists the customer's addresses in one page, the default address first.
#[utoipa::path(
    get, path = "/store/v1/me/addresses", tag = "store", operation_id = "list_my_addresses",
    responses((status = 200, description = "Addresses", body = Page<Address>))
)]
async fn list_addresses(call: Call) -> Result<Response, Problem> {
    let id = current_customer(&call)?;
    let seen = call.read(move |view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?;
    let response = shopnode_gateway::json(StatusCode::OK, &addresses(&seen.value), Some(seen.index))?;
    response.tagged(seen.value.revision)
}

/// Adds an address at the end of the list.
#[utoipa::path(
    post, path = "/store/v1/me/addresses", tag = "store", operation_id = "add_my_address",
    request_body = Address,
    responses((status = 201, description = "The updated list of addresses", body = Page<Address>))
)]
async fn add_address(call: Call, body: Json<Address>) -> Result<Response, Problem> {
    let changed = add(&call, &body.value, body.fingerprint).await?;
    addresses_response(&changed, StatusCode::CREATED)
}

/// Replaces the address at a zero-based position in the list.
#[utoipa::path(
    put, path = "/store/v1/me/addresses/{position}", tag = "store", operation_id = "replace_my_address",
    params(("position" = u8, Path, description = "The zero-based position in the list")),
    request_body = Address,
    responses((status = 200, description = "The updated list of addresses", body = Page<Address>))
)]
async fn replace_address(
    call: Call,
    PathId(position): PathId<u8>,
    body: Json<Address>,
) -> Result<Response, Problem> {
    let changed = replace(&call, position, &body.value, body.fingerprint, None).await?;
    addresses_response(&changed, StatusCode::OK)
}

/// Removes the address at a zero-based position in the list.
///
/// The following addresses move up.
#[utoipa::path(
    delete, path = "/store/v1/me/addresses/{position}", tag = "store", operation_id = "remove_my_address",
    params(("position" = u8, Path, description = "The zero-based position in the list")),
    responses((status = 200, description = "The updated list of addresses", body = Page<Address>))
)]
async fn remove_address(call: Call, PathId(position): PathId<u8>) -> Result<Response, Problem> {
    let changed = remove(&call, position, call.no_body(), None).await?;
    addresses_response(&changed, StatusCode::OK)
}

fn addresses_response(changed: &ChangedAddresses, status: StatusCode) -> Result<Response, Problem> {
    changed.done.answer(status, &addresses(&changed.customer))?.tagged(changed.customer.revision)
}

fn addresses(customer: &Customer) -> Page<Address> {
    let personal = customer.personal.as_ref().map(Private::reveal);
    Page { data: personal.map(|personal| personal.addresses.clone()).unwrap_or_default(), next_cursor: None }
}

/// Returns the customer as it is after a command, or after later ones.
async fn after(call: &Call, id: CustomerId, done: &CommandResult) -> Result<CustomerView, Problem> {
    let seen = call.read_after(done.index, move |view| {
        Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
    });
    Ok(seen.await?.value)
}

/// Lists the customer's own orders: those placed while signed in, and those claimed later.
#[utoipa::path(
    get, path = "/store/v1/me/orders", tag = "store", operation_id = "list_my_orders",
    params(MyOrdersQuery),
    responses((status = 200, description = "Orders", body = Page<OrderView>))
)]
async fn list_orders(call: Call, Query(query): Query<MyOrdersQuery>) -> Result<Response, Problem> {
    own_orders(&call, &query).await?.answer()
}

/// Assigns a guest order to the customer.
///
/// Requires the order's token, unless the order has the customer's email address and no postal code.
#[utoipa::path(
    post, path = "/store/v1/me/orders/{id}", tag = "store", operation_id = "claim_order",
    params(("id" = OrderId, Path)),
    responses((status = 200, description = "The updated order", body = OrderView))
)]
async fn claim_order(call: Call, PathId(order): PathId<OrderId>) -> Result<Response, Problem> {
    let token = call.headers.get(ORDER_TOKEN).and_then(|value| value.to_str().ok());
    let done = claim(&call, order, token).await?;
    let (id, order) = order_of(&done)?;
    done.answer(StatusCode::OK, &OrderView::of(id, order))
}

/// Lists guest orders that were placed with the customer's email address, newest first.
///
/// Only their number and date are shown until the customer claims them.
#[utoipa::path(
    get, path = "/store/v1/me/orders/unclaimed", tag = "store", operation_id = "list_my_unclaimed_orders",
    params(UnclaimedOrdersQuery),
    responses((status = 200, description = "Orders", body = Page<UnclaimedOrderView>))
)]
async fn list_unclaimed_orders(
    call: Call,
    Query(query): Query<UnclaimedOrdersQuery>,
) -> Result<Response, Problem> {
    let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
    unclaimed_orders(&call, after, query.limit.unwrap_or_default().get()).await?.answer()
}

/// Claims guest orders that were placed with the customer's email address.
///
/// Requires the postal code of the order.
#[utoipa::path(
    post, path = "/store/v1/me/orders/unclaimed", tag = "store", operation_id = "claim_orders",
    request_body = ClaimInput,
    responses((status = 200, description = "The claimed orders", body = Page<UnclaimedOrderView>))
)]
async fn claim_orders(call: Call, body: Json<ClaimInput>) -> Result<Response, Problem> {
    let done = claim_by_postal_code(&call, body.value, body.fingerprint).await?;
    let Outcome::Order(order::Outcome::Claimed(claimed)) = &done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    let view = |(id, number, created_at): &(OrderId, u64, Timestamp)| UnclaimedOrderView {
        id: *id,
        number: *number,
        created_at: *created_at,
    };
    done.answer(StatusCode::OK, &Page { data: claimed.iter().map(view).collect(), next_cursor: None })
}

/// Lists the customer's active sessions in one page, oldest first.
#[utoipa::path(
    get, path = "/store/v1/me/sessions", tag = "store", operation_id = "list_my_sessions",
    responses((status = 200, description = "Sessions", body = Page<SessionView>))
)]
async fn list_sessions(call: Call) -> Result<Response, Problem> {
    active_sessions(&call).await?.answer()
}

/// Revokes all of the customer's sessions except the current one.
#[utoipa::path(
    delete, path = "/store/v1/me/sessions", tag = "store", operation_id = "end_my_other_sessions",
    responses((status = 204, description = "All other sessions were revoked"))
)]
async fn end_other_sessions(call: Call) -> Result<Response, Problem> {
    let (_, session) = current_session(&call)?;
    Ok(revoke_sessions(&call, WhichSessions::AllBut(session)).await?.no_content())
}

/// Revokes one session, which signs out its device.
#[utoipa::path(
    delete, path = "/store/v1/me/sessions/{id}", tag = "store", operation_id = "end_my_session",
    params(("id" = SessionId, Path)),
    responses((status = 204, description = "The session was revoked or had already ended"))
)]
async fn end_session(call: Call, PathId(id): PathId<SessionId>) -> Result<Response, Problem> {
    Ok(revoke_sessions(&call, WhichSessions::One(id)).await?.no_content())
}
