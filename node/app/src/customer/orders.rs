//! A signed-in customer's orders, and claiming orders that were placed as a guest.

use shop::Code;
use shop::ids::OrderId;
use shop::order::queries::{OwnedKey, list_of_owner};
use shop::order::{ClaimOrder, unclaimed};
use shop::pagination::each;
use shop::user::customer;
use shopnode_api_types::order::{ClaimInput, MyOrdersQuery, OrderView, UnclaimedOrderView};
use shopnode_api_types::{Cursor, Page, Sort};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use storage::{Fault, View};

use super::{current_customer, customer_not_found, load_customer};
use crate::orders::{is_buyer_hidden, is_current_token};

/// Returns a page of the customer's own orders.
///
/// # Errors
/// `invalid_parameter` for a cursor of another list, and as [`Call::read`].
pub async fn own_orders(call: &Call, query: &MyOrdersQuery) -> Result<ReadResult<Page<OrderView>>, Problem> {
    let id = current_customer(call)?;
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

/// Assigns a guest's order to the customer.
///
/// # Errors
/// `not_found` if the token is wrong and the order has another email address, and as [`Call::submit`].
pub async fn claim(call: &Call, order: OrderId, token: Option<&str>) -> Result<CommandResult, Problem> {
    let customer = current_customer(call)?;
    // A claim lasts, so a node that is behind must not accept a link that has ended.
    let is_current = is_current_token(&call.linearizable(), order, token).await?;
    // The account would show what an old link hides.
    let has_token = is_current && !is_buyer_hidden(call, order).await?;
    call.execute(ClaimOrder { order, customer, has_token }, call.no_body()).await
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
    let id = current_customer(call)?;
    let seen = call.read(move |view| {
        let customer = customer(view, id, None)?.ok_or_else(customer_not_found)?;
        let email = &customer.personal.as_ref().ok_or_else(customer_not_found)?.reveal().email;
        Ok(Page::of(unclaimed(view, email, after, limit)?, |(id, order)| UnclaimedOrderView::of(id, &order)))
    });
    seen.await
}

/// Returns all orders that were placed with an email address and belong to nobody, newest first.
pub(super) fn all_unclaimed(view: &View<'_>, email: &str) -> Result<Vec<UnclaimedOrderView>, Fault> {
    let all = each(|after, limit| unclaimed(view, email, after, limit));
    all.map(|entry| entry.map(|(id, order)| UnclaimedOrderView::of(id, &order))).collect()
}

/// Assigns orders that were placed as a guest with the customer's email address to the customer.
///
/// # Errors
/// `not_found` if no such order has the postal code, `rate_limited` after too many tries, and as [`Call::submit`].
pub async fn claim_by_postal_code(
    call: &Call,
    input: ClaimInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let customer = current_customer(call)?;
    call.app.rate_limits.charge_claim(customer)?;
    let email = load_customer(call, customer).await?.1.email;
    let unclaimed = call.read(move |view| Ok(all_unclaimed(view, &email)?)).await?.value;
    call.execute(input.command(customer, &unclaimed)?, fingerprint).await
}
