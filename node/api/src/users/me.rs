//! Routes for signed-in customers: their own data, addresses, orders and sessions. The account's pages use the functions of this
//! file, too.

use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use serde_json::Value;
use shop::ids::{CustomerId, OrderId, SessionId};
use shop::order::queries::{OwnedKey, list_of_owner};
use shop::order::{self, ClaimOrder, MAX_CLAIMED, Order, Status, unclaimed};
use shop::private::Private;
use shop::user::{
    Address, Customer, EndSessions, MAX_ADDRESSES, Personal, UpdateCustomer, WhichSessions, customer,
    sessions_of,
};
use shop::{Code, Outcome, Rejection, Timestamp};
use shopnode_api_types::order::{
    ClaimInput, MyOrdersQuery, OrderView, UnclaimedOrderView, UnclaimedOrdersQuery,
};
use shopnode_api_types::user::{CustomerInput, CustomerView, SessionView, patch_customer, read_address};
use shopnode_api_types::{Checks, Cursor, Page, Sort};
use shopnode_auth::{ORDER_TOKEN, Principal};
use shopnode_gateway::{
    Call, CommandResult, Field, Json, PathId, Policy, Problem, Query, ReadResult, Routes, Tagged,
    optional_revision, unexpected,
};
use utoipa_axum::routes;

use super::customers::{erase_whole, missing};
use super::email::check_recent;
use super::session::forget_session;
use crate::orders::order_of;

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

/// The number of newest orders that are checked before a customer is erased.
const ORDERS_CHECKED: usize = 100;

/// Returns the customer of the request, who is signed in here or in an app.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn customer_of(call: &Call) -> Result<CustomerId, Problem> {
    let missing = || Problem::new(Code::Internal, "the route's policy admits callers that are not customers");
    call.principal.customer().ok_or_else(missing)
}

/// Returns the customer and the session of the request.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn me(call: &Call) -> Result<(CustomerId, SessionId), Problem> {
    match call.principal {
        Principal::Customer { id, session } => Ok((id, session)),
        _ => Err(Problem::new(Code::Internal, "the route's policy admits callers that are not customers")),
    }
}

/// Returns the signed-in customer.
#[utoipa::path(
    get, path = "/store/v1/me", tag = "store", operation_id = "get_me",
    responses((status = 200, description = "The customer", body = CustomerView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let id = customer_of(&call)?;
    let seen = call
        .read(move |view| Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(missing)?)))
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
    let id = customer_of(&call)?;
    let done = change(&call, body.value, body.fingerprint).await?;
    let view = after(&call, id, &done).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Changes the customer's own data by a merge patch.
///
/// # Errors
/// `invalid_value` with the invalid fields, and as [`Call::carry_out_if`].
pub async fn change(call: &Call, patch: Value, fingerprint: [u8; 32]) -> Result<CommandResult, Problem> {
    let id = customer_of(call)?;
    let (current, personal) = stored(call, id).await?;
    let command = patch_customer(id, &current, None, patch)?;
    if command.personal.reveal().email != personal.email {
        return Err(Problem::at(
            Code::InvalidValue,
            "/email",
            "use PUT /store/v1/me/email to change the email address",
        ));
    }
    update(call, command, fingerprint).await
}

/// Erases the customer's personal data, including in their orders, and revokes all sessions.
#[utoipa::path(
    delete, path = "/store/v1/me", tag = "store", operation_id = "erase_me",
    responses((status = 204, description = "The personal data was erased"), (status = 409, description = "An order has not been shipped yet", body = shopnode_api_types::Problem, content_type = "application/problem+json"))
)]
async fn erase(call: Call) -> Result<Response, Problem> {
    let mut response = erase_me(&call).await?;
    response.headers_mut().append(SET_COOKIE, forget_session()?);
    Ok(response)
}

/// Erases the customer's personal data, and ends all sessions.
///
/// # Errors
/// `recent_sign_in_needed`, `conflict` while an order is still to be shipped, and as [`Call::submit`].
pub async fn erase_me(call: &Call) -> Result<Response, Problem> {
    check_recent(call)?;
    let id = customer_of(call)?;
    let waits =
        |order: &Order| matches!(order.status, Status::PendingPayment | Status::Open) && !order.all_shipped();
    let newest =
        call.read(move |view| Ok(list_of_owner(view, None, Some(id), true, None, ORDERS_CHECKED)?)).await?;
    if newest.value.items.iter().any(|(_, order)| waits(order)) {
        let detail = "an order has not been shipped yet, and would lose its address: cancel it, or wait until it is shipped";
        return Err(Problem::new(Code::Conflict, detail));
    }
    erase_whole(call, id, None).await
}

/// Lists the customer's addresses in one page, the default address first.
#[utoipa::path(
    get, path = "/store/v1/me/addresses", tag = "store", operation_id = "list_my_addresses",
    responses((status = 200, description = "Addresses", body = Page<Address>))
)]
async fn list_addresses(call: Call) -> Result<Response, Problem> {
    let id = customer_of(&call)?;
    let seen = call.read(move |view| customer(view, id, None)?.ok_or_else(missing)).await?;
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
    changed.answer(StatusCode::CREATED)
}

/// Adds an address at the end of the customer's list.
///
/// # Errors
/// `invalid_value` with the invalid fields, `limit_reached`, and as [`Call::carry_out_if`].
pub async fn add(call: &Call, typed: &Address, fingerprint: [u8; 32]) -> Result<ChangedAddresses, Problem> {
    let address = checked(typed)?;
    change_addresses(call, fingerprint, None, |addresses| {
        if addresses.len() >= MAX_ADDRESSES {
            let detail = format!("a customer can have at most {MAX_ADDRESSES} addresses: remove one first");
            return Err(Problem::new(Code::LimitReached, detail));
        }
        addresses.push(address);
        Ok(())
    })
    .await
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
    replace(&call, position, &body.value, body.fingerprint, None).await?.answer(StatusCode::OK)
}

/// Replaces the address at a position of the customer's list. `revision` is that of the list that the customer has seen, if the
/// request has no `If-Match`.
///
/// # Errors
/// `invalid_value` with the invalid fields, `not_found`, `precondition_failed`, and as [`Call::carry_out_if`].
pub async fn replace(
    call: &Call,
    position: u8,
    typed: &Address,
    fingerprint: [u8; 32],
    revision: Option<u64>,
) -> Result<ChangedAddresses, Problem> {
    let address = checked(typed)?;
    change_addresses(call, fingerprint, revision, |addresses| {
        *addresses.get_mut(usize::from(position)).ok_or_else(no_address)? = address;
        Ok(())
    })
    .await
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
    remove(&call, position, call.no_body(), None).await?.answer(StatusCode::OK)
}

/// Removes the address at a position of the customer's list. `revision` is as in [`replace`].
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::carry_out_if`].
pub async fn remove(
    call: &Call,
    position: u8,
    fingerprint: [u8; 32],
    revision: Option<u64>,
) -> Result<ChangedAddresses, Problem> {
    let position = usize::from(position);
    change_addresses(call, fingerprint, revision, |addresses| {
        if position >= addresses.len() {
            return Err(no_address());
        }
        addresses.remove(position);
        Ok(())
    })
    .await
}

fn no_address() -> Problem {
    Problem::new(Code::NotFound, "no address exists at this position")
}

fn checked(typed: &Address) -> Result<Address, Rejection> {
    let mut checks = Checks::new();
    let address = read_address(&mut checks, "", typed);
    checks.finish()?;
    Ok(address)
}

/// The result of a change of a customer's addresses, and the customer after it.
pub struct ChangedAddresses {
    done: CommandResult,
    customer: Customer,
}

impl ChangedAddresses {
    fn answer(&self, status: StatusCode) -> Result<Response, Problem> {
        self.done.answer(status, &addresses(&self.customer))?.tagged(self.customer.revision)
    }
}

async fn change_addresses(
    call: &Call,
    fingerprint: [u8; 32],
    revision: Option<u64>,
    change: impl FnOnce(&mut Vec<Address>) -> Result<(), Problem>,
) -> Result<ChangedAddresses, Problem> {
    let id = customer_of(call)?;
    let (current, mut personal) = stored(call, id).await?;
    if revision.is_some_and(|seen| seen != current.revision) {
        return Err(Problem::new(
            Code::PreconditionFailed,
            "the customer's data has changed since it was read",
        ));
    }
    change(&mut personal.addresses)?;
    let command =
        UpdateCustomer { id, client: None, if_revision: current.revision, personal: Private(personal) };
    let done = update(call, command, fingerprint).await?;
    let seen = call.read_after(done.index, move |view| customer(view, id, None)?.ok_or_else(missing)).await?;
    Ok(ChangedAddresses { done, customer: seen.value })
}

fn addresses(customer: &Customer) -> Page<Address> {
    let personal = customer.personal.as_ref().map(Private::reveal);
    Page { data: personal.map(|personal| personal.addresses.clone()).unwrap_or_default(), next_cursor: None }
}

/// Returns the customer's record and personal data.
///
/// # Errors
/// `not_found` after the customer was erased, and as [`Call::read`].
pub async fn stored(call: &Call, id: CustomerId) -> Result<(Customer, Personal), Problem> {
    let current = call.read(move |view| customer(view, id, None)?.ok_or_else(missing)).await?.value;
    let personal = current.personal.as_ref().map(|personal| personal.reveal().clone()).ok_or_else(missing)?;
    Ok((current, personal))
}

/// Executes a change of the customer. The record must still have the revision in `If-Match`, or without that field the revision
/// that was read.
async fn update(
    call: &Call,
    command: UpdateCustomer,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = optional_revision(&call.headers)?;
    let with = |command: &mut UpdateCustomer, revision: Option<u64>| {
        command.if_revision = revision.unwrap_or(command.if_revision);
    };
    call.carry_out_if(expected, command, fingerprint, with).await
}

/// Returns the customer as it is after a command, or after later ones.
async fn after(call: &Call, id: CustomerId, done: &CommandResult) -> Result<CustomerView, Problem> {
    let seen = call.read_after(done.index, move |view| {
        Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(missing)?))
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
    orders(&call, &query).await?.answer()
}

/// Returns a page of the customer's own orders.
///
/// # Errors
/// `invalid_parameter` for a cursor of another list, and as [`Call::read`].
pub async fn orders(call: &Call, query: &MyOrdersQuery) -> Result<ReadResult<Page<OrderView>>, Problem> {
    let id = customer_of(call)?;
    let newest_first = query.sort.unwrap_or_default() == Sort::NewestFirst;
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    if after.is_some_and(|(owner, customer, _)| (owner, customer) != (None, Some(id))) {
        return Err(Problem::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list"));
    }
    let seen = call.read(move |view| {
        let found = list_of_owner(view, None, Some(id), newest_first, after, limit)?;
        Ok(Page::of(found, |(id, order)| OrderView::of(id, &order)))
    });
    seen.await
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

/// Assigns a guest's order to the customer.
///
/// # Errors
/// `not_found` if the token is wrong and the order has another email address, and as [`Call::submit`].
pub async fn claim(call: &Call, order: OrderId, token: Option<&str>) -> Result<CommandResult, Problem> {
    let customer = customer_of(call)?;
    let has_token = token.is_some_and(|token| call.app.keys.guests.opens_order(order, token));
    call.execute(ClaimOrder { order, customer, has_token }, call.no_body()).await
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

/// Returns a page of the orders that were placed as a guest with the customer's email address, newest first.
///
/// # Errors
/// As [`Call::read`].
pub async fn unclaimed_orders(
    call: &Call,
    after: Option<OrderId>,
    limit: usize,
) -> Result<ReadResult<Page<UnclaimedOrderView>>, Problem> {
    let id = customer_of(call)?;
    let seen = call.read(move |view| {
        let customer = customer(view, id, None)?.ok_or_else(missing)?;
        let email = &customer.personal.as_ref().ok_or_else(missing)?.reveal().email;
        Ok(Page::of(unclaimed(view, email, after, limit)?, |(id, order)| UnclaimedOrderView::of(id, &order)))
    });
    seen.await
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

/// Assigns orders that were placed as a guest with the customer's email address to the customer.
///
/// # Errors
/// `not_found` if no such order has the postal code, `rate_limited` after too many tries, and as [`Call::submit`].
pub async fn claim_by_postal_code(
    call: &Call,
    typed: ClaimInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let customer = customer_of(call)?;
    call.app.rate_limits.charge_claim(customer)?;
    let unclaimed = unclaimed_orders(call, None, MAX_CLAIMED).await?.value.data;
    call.execute(typed.command(customer, &unclaimed)?, fingerprint).await
}

/// Lists the customer's active sessions in one page, oldest first.
#[utoipa::path(
    get, path = "/store/v1/me/sessions", tag = "store", operation_id = "list_my_sessions",
    responses((status = 200, description = "Sessions", body = Page<SessionView>))
)]
async fn list_sessions(call: Call) -> Result<Response, Problem> {
    sessions(&call).await?.answer()
}

/// Returns the customer's open sessions, oldest first.
///
/// # Errors
/// As [`Call::read`].
pub async fn sessions(call: &Call) -> Result<ReadResult<Page<SessionView>>, Problem> {
    let ((id, current), now) = (me(call)?, call.app.clock.now());
    let seen = call.read(move |view| {
        let open = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
        let data = open.map(|(id, session)| SessionView::of(id, &session, current)).collect();
        Ok(Page { data, next_cursor: None })
    });
    seen.await
}

/// Revokes all of the customer's sessions except the current one.
#[utoipa::path(
    delete, path = "/store/v1/me/sessions", tag = "store", operation_id = "end_my_other_sessions",
    responses((status = 204, description = "All other sessions were revoked"))
)]
async fn end_other_sessions(call: Call) -> Result<Response, Problem> {
    let (_, session) = me(&call)?;
    Ok(end(&call, WhichSessions::AllBut(session)).await?.no_content())
}

/// Ends sessions of the customer.
///
/// # Errors
/// As [`Call::submit`].
pub async fn end(call: &Call, which: WhichSessions) -> Result<CommandResult, Problem> {
    let (customer, _) = me(call)?;
    call.execute(EndSessions { customer, which }, call.no_body()).await
}

/// Revokes one session, which signs out its device.
#[utoipa::path(
    delete, path = "/store/v1/me/sessions/{id}", tag = "store", operation_id = "end_my_session",
    params(("id" = SessionId, Path)),
    responses((status = 204, description = "The session was revoked or had already ended"))
)]
async fn end_session(call: Call, PathId(id): PathId<SessionId>) -> Result<Response, Problem> {
    Ok(end(&call, WhichSessions::One(id)).await?.no_content())
}
