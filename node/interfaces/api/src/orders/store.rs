//! Routes for a client's or guest's own orders.

use axum::response::Response;
use http::StatusCode;
use shop::order::queries::{self, OwnedKey};
use shop::user::Scope;
use shop::{Code, Outcome, payment};
use shopnode_api_types::order::{OrderView, OwnOrdersQuery};
use shopnode_api_types::payment::AttemptView;
use shopnode_api_types::user::AddressWarning;
use shopnode_api_types::{Cursor, Page, Sort};
use shopnode_app::orders::old_links::view_for;
use shopnode_app::orders::{
    VisibleOrder, cancel_order, cancel_payment, find_order, order_of, pay_order, place_order,
};
use shopnode_gateway::{Call, Problem, unexpected};
use shopnode_operations as op;

use super::placed;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::PlaceOrder, async |call, body| {
        let input = body.value;
        let warnings =
            AddressWarning::of_request(input.shipping_address.as_ref(), input.billing_address.as_ref());
        placed(&call, &place_order(&call, input, body.fingerprint).await?, warnings)
    });
    api.add(op::ListOwnOrders, list);
    api.add(op::GetOwnOrder, async |call, id| {
        let VisibleOrder { seen, awaits_provider_library } = find_order(&call, id).await?;
        if awaits_provider_library {
            // The response has no entity tag: the client secret is not part of the order's revision.
            return seen.answer();
        }
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PayOrder, async |call, (order, body)| {
        let done = pay_order(&call, order, body.value, body.fingerprint).await?;
        match &done.outcome {
            Outcome::Payment(payment::Outcome::Attempt(id, order)) => {
                let view = AttemptView::of(*id, order).ok_or_else(|| unexpected(&done.outcome))?;
                done.created(&format!("/store/v1/orders/{}", id.order()), &view)
            }
            other => Err(unexpected(other)),
        }
    });
    api.add(op::CancelOwnPayment, async |call, (order, _)| {
        let done = cancel_payment(&call, order).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &view_for(&call, id, order))
    });
    api.add(op::CancelOwnOrder, async |call, (order, body)| {
        let done = cancel_order(&call, order, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &view_for(&call, id, order))
    });
}

async fn list(call: Call, query: OwnOrdersQuery) -> Result<Response, Problem> {
    let owner = call.principal.client();
    // Without a client, the list has the orders of all customers.
    if owner.is_none() && !call.principal.has(Scope::OrdersView) {
        return Err(Problem::new(Code::Forbidden, "these credentials lack the scope orders:view"));
    }
    let newest_first = query.sort.unwrap_or_default() == Sort::NewestFirst;
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    if after.is_some_and(|(of, _, _)| of != owner) {
        return Err(Problem::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list"));
    }
    let seen = call.read(move |view| {
        let found = queries::list_of_owner(view, owner, query.customer_id, newest_first, after, limit)?;
        Ok(Page::of(found, |(id, order)| OrderView::of(id, &order)))
    });
    seen.await?.answer()
}
