//! Lists the orders that were imported from another system.

use shop::past_order::{PastOrder, queries};
use shopnode_api_types::past_order::{MyPastOrdersQuery, PastOrdersQuery};
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{Call, Problem, ReadResult};

use crate::customer::current_customer;

/// Lists past orders, newest first.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_past_orders(
    call: &Call,
    query: PastOrdersQuery,
) -> Result<ReadResult<Page<PastOrder>>, Problem> {
    let PastOrdersQuery { limit, cursor, customer_id, number } = query;
    let before = cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = limit.unwrap_or_default().get();
    call.read(move |view| {
        Ok(Page::of(queries::list(view, customer_id, number.as_deref(), before, limit)?, |it| it))
    })
    .await
}

/// Lists those of the signed-in customer.
///
/// # Errors
/// As [`list_past_orders`].
pub async fn own_past_orders(
    call: &Call,
    query: MyPastOrdersQuery,
) -> Result<ReadResult<Page<PastOrder>>, Problem> {
    let MyPastOrdersQuery { limit, cursor } = query;
    let customer_id = Some(current_customer(call)?);
    list_past_orders(call, PastOrdersQuery { limit, cursor, customer_id, number: None }).await
}
