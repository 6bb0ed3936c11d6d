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

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use shop::email::{Delivery, Enqueue, Item, Kind, QUEUE, Report};
    use shop::ids::OrderId;
    use shop::lease::{Fence, TakeLease};

    use crate::testing::Harness;

    /// Creates four emails: one sent, one failed, two pending.
    fn with_mails() -> Harness {
        let harness = Harness::new();
        harness.run(TakeLease { queue: QUEUE.into(), holder: 1, after_epoch: 0 });
        let fence = || Fence { queue: QUEUE.into(), epoch: 1 };
        let kinds = [Kind::Confirmed, Kind::Shipped(1), Kind::Refunded(1), Kind::Confirmed];
        let items = (1..).zip(kinds).map(|(seq, kind)| Item { seq, kind, order: OrderId([1; 16]) }).collect();
        harness.run(Enqueue { fence: fence(), up_to: 4, items });
        let failed = Delivery::Failed { reason: "550".into() };
        harness.run(Report { fence: fence(), results: vec![(2, Delivery::Sent), (3, failed)] });
        harness
    }

    fn seqs(page: &Value) -> Vec<u64> {
        let mails = page["data"].as_array().unwrap().iter();
        mails.map(|mail| mail["cause_seq"].as_u64().unwrap()).collect()
    }

    #[tokio::test]
    async fn mails_are_listed_by_status_and_page_by_page() {
        let harness = with_mails();
        let list = async |query: &str| {
            harness.admin(&format!("GET /admin/v1/notifications{query}"), &[], "").await.expect(200)
        };
        let first = list("?limit=3").await;
        assert_eq!(seqs(&first), [4, 3, 2]);
        let failed = &first["data"][1];
        assert_eq!(
            (&failed["status"], &failed["kind"], &failed["reason"], &failed["tries"]),
            (&json!("failed"), &json!("order_refunded"), &json!("550"), &json!(1))
        );
        let rest = list(&format!("?limit=3&cursor={}", first["next_cursor"].as_str().unwrap())).await;
        assert_eq!((seqs(&rest), &rest["next_cursor"]), (vec![1], &Value::Null));
        for (status, expect) in [("pending", vec![4, 1]), ("sent", vec![2]), ("failed", vec![3])] {
            assert_eq!(seqs(&list(&format!("?status={status}")).await), expect, "{status}");
        }
        for wrong in ["?status=lost", "?cursor=x", "?limit=0", "?order=x"] {
            let answer = harness.admin(&format!("GET /admin/v1/notifications{wrong}"), &[], "").await;
            assert_eq!(answer.status, 400, "{wrong}");
        }
    }

    #[tokio::test]
    async fn mails_are_for_those_who_may_read_orders() {
        let harness = with_mails();
        let line = "GET /admin/v1/notifications";
        assert_eq!(harness.call(line, &[], "").await.status, 401);
        for (scope, status) in [("orders:place", 403), ("orders:read", 200)] {
            let key = format!("authorization: Bearer {}", harness.client(scope).1);
            assert_eq!(harness.call(line, &[&key], "").await.status, status, "{scope}");
        }
    }
    #[tokio::test]
    async fn a_failed_mail_is_sent_again() {
        let harness = with_mails();
        let retry = async |seq: &str, fields: &[&str]| {
            harness.admin(&format!("POST /admin/v1/notifications/{seq}/retry"), fields, "").await
        };
        let key = "idempotency-key: once";
        for replayed in ["", "true"] {
            let answer = retry("3", &[key]).await;
            assert_eq!((answer.status.as_u16(), answer.header("idempotent-replayed")), (204, replayed));
        }
        let pending = harness.admin("GET /admin/v1/notifications?status=pending", &[], "").await.expect(200);
        assert_eq!((seqs(&pending), &pending["data"][1]["tries"]), (vec![4, 3, 1], &json!(0)));
        for (seq, status) in [("3", 409), ("2", 409), ("9", 404), ("x", 404)] {
            assert_eq!(retry(seq, &[]).await.status, status, "{seq}");
        }
        let reader = format!("authorization: Bearer {}", harness.client("orders:read").1);
        let line = "POST /admin/v1/notifications/3/retry";
        assert_eq!(harness.call(line, &[&reader], "").await.status, 403);
    }
}
