//! Routes for SMS messages and their delivery status, for staff.

use axum::response::Response;
use shop::sms::{RetryMessage, queries};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::sms::{SmsQuery, SmsView};
use shopnode_gateway::{Call, Empty, MaybeJson, PathId, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::OrdersRead))
        .add(routes!(retry), Policy::only(Scope::OrdersWrite))
}

/// Lists SMS messages, newest event first.
#[utoipa::path(
    get, path = "/admin/v1/sms", tag = "notifications", operation_id = "list_sms",
    params(SmsQuery),
    responses((status = 200, description = "SMS messages", body = Page<SmsView>))
)]
async fn list(call: Call, Query(query): Query<SmsQuery>) -> Result<Response, Problem> {
    let (status, before, limit) = query.read()?;
    let seen = call.read(move |view| {
        let found = queries::list(view, status, before, limit)?;
        Ok(Page::of(found, |(seq, message)| SmsView::from((seq, &message))))
    });
    seen.await?.answer()
}

/// Retries a failed SMS message, with the attempt count reset.
///
/// If it is unknown whether the message was sent, it may arrive twice.
#[utoipa::path(
    post, path = "/admin/v1/sms/{id}/retry", tag = "notifications", operation_id = "retry_sms",
    params(("id" = u64, Path, description = "The SMS message's `cause_seq`")),
    request_body = Option<Empty>,
    responses((status = 204, description = "The message is queued again"))
)]
async fn retry(call: Call, PathId(seq): PathId<u64>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    Ok(call.execute(RetryMessage { seq }, body.fingerprint).await?.no_content())
}
