//! Routes for signed-in customers: their own data, addresses, orders and sessions.

use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::ids::{CustomerId, OrderId};
use shop::private::Private;
use shop::user::{Address, Customer, WhichSessions, customer};
use shop::{Outcome, Timestamp, order};
use shopnode_api_types::order::{ClaimInput, OrderView, UnclaimedOrderView};
use shopnode_api_types::user::CustomerView;
use shopnode_api_types::{Cursor, Page};
use shopnode_app::customer::account::{erase_account, update_details};
use shopnode_app::customer::addresses::{ChangedAddresses, add, remove, replace};
use shopnode_app::customer::orders::{claim, claim_by_postal_code, own_orders, unclaimed_orders};
use shopnode_app::customer::sessions::{active_sessions, revoke_sessions};
use shopnode_app::customer::sign_in::clear_session_cookie;
use shopnode_app::customer::{current_customer, current_session, customer_not_found};
use shopnode_app::orders::order_of;
use shopnode_auth::ORDER_TOKEN;
use shopnode_gateway::{Call, CommandResult, Json, Problem, Tagged, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetMe, async |call, ()| {
        let id = current_customer(&call)?;
        let seen = call
            .read(move |view| {
                Ok(CustomerView::of(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
            })
            .await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PatchMe, async |call, body| {
        let id = current_customer(&call)?;
        let done = update_details(&call, body.value, body.fingerprint).await?;
        let view = after(&call, id, &done).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::EraseMe, async |call, ()| {
        let mut response = crate::invoices::erased(&erase_account(&call).await?);
        response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
        Ok(response)
    });
    api.add(op::ListMyAddresses, async |call, ()| {
        let id = current_customer(&call)?;
        let seen = call.read(move |view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?;
        let response = shopnode_gateway::json(StatusCode::OK, &addresses(&seen.value), Some(seen.index))?;
        response.tagged(seen.value.revision)
    });
    api.add(op::AddMyAddress, async |call, body| {
        let changed = add(&call, &body.value, body.fingerprint).await?;
        addresses_response(&changed, StatusCode::CREATED)
    });
    api.add(op::ReplaceMyAddress, async |call, (position, body)| {
        let changed = replace(&call, position, &body.value, body.fingerprint, None).await?;
        addresses_response(&changed, StatusCode::OK)
    });
    api.add(op::RemoveMyAddress, async |call, position| {
        let changed = remove(&call, position, call.no_body(), None).await?;
        addresses_response(&changed, StatusCode::OK)
    });
    api.add(op::ListMyOrders, async |call, query| own_orders(&call, &query).await?.answer());
    api.add(op::ClaimOrder, async |call, order| {
        let token = call.headers.get(ORDER_TOKEN).and_then(|value| value.to_str().ok());
        let done = claim(&call, order, token).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::of(id, order))
    });
    api.add(op::ListMyUnclaimedOrders, async |call, query| {
        let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
        unclaimed_orders(&call, after, query.limit.unwrap_or_default().get()).await?.answer()
    });
    api.add(op::ClaimOrders, claim_orders);
    api.add(op::ListMySessions, async |call, ()| active_sessions(&call).await?.answer());
    api.add(op::EndMyOtherSessions, async |call, ()| {
        let (_, session) = current_session(&call)?;
        Ok(revoke_sessions(&call, WhichSessions::AllBut(session)).await?.no_content())
    });
    api.add(op::EndMySession, async |call, id| {
        Ok(revoke_sessions(&call, WhichSessions::One(id)).await?.no_content())
    });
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
