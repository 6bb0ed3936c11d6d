//! The list of emails, and sending one again.

use serde_json::{Value, json};
use shop::email::{Delivery, Enqueue, Item, Kind, QUEUE, Report};
use shop::ids::OrderId;
use shop::lease::{Fence, TakeLease};

use crate::Harness;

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
