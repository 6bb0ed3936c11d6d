//! Routes for notifications, for staff: emails and their delivery status.

use axum::response::Response;
use shop::email::{RetryNotification, queries};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::email::{NotificationText, NotificationView, NotificationsQuery};
use shopnode_app::orders::history::read_email;
use shopnode_gateway::{Call, Empty, MaybeJson, PathId, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::OrdersRead))
        .add(routes!(text), Policy::only(Scope::OrdersRead))
        .add(routes!(retry), Policy::only(Scope::OrdersWrite))
}

/// Lists email notifications, newest event first.
#[utoipa::path(
    get, path = "/admin/v1/notifications", tag = "notifications", operation_id = "list_notifications",
    params(NotificationsQuery),
    responses((status = 200, description = "Notifications", body = Page<NotificationView>))
)]
async fn list(call: Call, Query(query): Query<NotificationsQuery>) -> Result<Response, Problem> {
    let (status, before, limit) = query.read()?;
    let seen = call.read(move |view| {
        let found = queries::list(view, status, before, limit)?;
        Ok(Page::of(found, |(seq, notification)| NotificationView::from((seq, &notification))))
    });
    seen.await?.answer()
}

/// Returns the text of an email, without its links.
///
/// The shop does not store what it sent. The text is composed from the order and the theme as they are now.
#[utoipa::path(
    get, path = "/admin/v1/notifications/{id}/text", tag = "notifications", operation_id = "get_notification_text",
    params(("id" = u64, Path, description = "The notification's `cause_seq`")),
    responses((status = 200, description = "The email", body = NotificationText))
)]
async fn text(call: Call, PathId(seq): PathId<u64>) -> Result<Response, Problem> {
    read_email(&call, seq).await?.answer()
}

/// Retries a failed email, with the attempt count reset.
#[utoipa::path(
    post, path = "/admin/v1/notifications/{id}/retry", tag = "notifications", operation_id = "retry_notification",
    params(("id" = u64, Path, description = "The notification's `cause_seq`")),
    request_body = Option<Empty>,
    responses((status = 204, description = "The email is queued again"))
)]
async fn retry(call: Call, PathId(seq): PathId<u64>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    Ok(call.execute(RetryNotification { seq }, body.fingerprint).await?.no_content())
}
