//! The list of SMS messages, and sending one again.

use serde_json::{Value, json};
use shop::ids::OrderId;
use shop::lease::{Fence, TakeLease};
use shop::sms::{BeginMessages, Ended, EnqueueMessages, Finding, Item, Kind, Outcome, QUEUE, ReportMessages};

use crate::Harness;

/// Creates four SMS messages: one sent, one failed, one that may have been sent, one pending.
fn with_texts() -> Harness {
    let harness = Harness::new();
    harness.run(TakeLease { queue: QUEUE.into(), holder: 1, after_epoch: 0 });
    let fence = || Fence { queue: QUEUE.into(), epoch: 1 };
    let item = |seq| Item { seq, kind: Kind::Shipped(1), order: OrderId([1; 16]) };
    harness.run(EnqueueMessages { fence: fence(), up_to: 4, items: (1..=4).map(item).collect() });
    let begun = harness.run(BeginMessages { fence: fence(), seqs: vec![1, 2, 3] });
    let shop::Outcome::Sms(Outcome::Begun { attempt, .. }) = begun else { panic!("{begun:?}") };
    let refused = Finding::Refused { reason: "refused: 21211".into() };
    let ended = |(seq, finding)| Ended { seq, attempt, finding };
    let results = [(1, Finding::Sent), (2, refused)].map(ended).to_vec();
    harness.run(ReportMessages { fence: fence(), results });
    harness
}

fn seqs(page: &Value) -> Vec<u64> {
    let texts = page["data"].as_array().unwrap().iter();
    texts.map(|text| text["cause_seq"].as_u64().unwrap()).collect()
}

#[tokio::test]
async fn texts_are_listed_by_status_and_page_by_page() {
    let harness = with_texts();
    let list =
        async |query: &str| harness.admin(&format!("GET /admin/v1/sms{query}"), &[], "").await.expect(200);
    let first = list("?limit=3").await;
    assert_eq!(seqs(&first), [4, 3, 2]);
    let failed = &first["data"][2];
    assert_eq!(
        (&failed["status"], &failed["kind"], &failed["reason"], &failed["tries"]),
        (&json!("failed"), &json!("order_shipped"), &json!("refused: 21211"), &json!(1))
    );
    let rest = list(&format!("?limit=3&cursor={}", first["next_cursor"].as_str().unwrap())).await;
    assert_eq!((seqs(&rest), &rest["next_cursor"]), (vec![1], &Value::Null));
    for (status, expect) in [("pending", 4), ("sending", 3), ("failed", 2), ("sent", 1)] {
        assert_eq!(seqs(&list(&format!("?status={status}")).await), [expect], "{status}");
    }
    for wrong in ["?status=lost", "?cursor=x", "?limit=0", "?order=x"] {
        let answer = harness.admin(&format!("GET /admin/v1/sms{wrong}"), &[], "").await;
        assert_eq!(answer.status, 400, "{wrong}");
    }
}

#[tokio::test]
async fn only_a_failed_text_is_sent_again_and_only_by_staff() {
    let harness = with_texts();
    let line = |seq: &str| format!("POST /admin/v1/sms/{seq}/retry");
    let reader = format!("authorization: Bearer {}", harness.client("orders:read").1);
    assert_eq!(harness.call(&line("2"), &[&reader], "").await.status, 403);
    assert_eq!(harness.call("GET /admin/v1/sms", &[], "").await.status, 401);
    let key = "idempotency-key: once";
    for replayed in ["", "true"] {
        let answer = harness.admin(&line("2"), &[key], "").await;
        assert_eq!((answer.status.as_u16(), answer.header("idempotent-replayed")), (204, replayed));
    }
    for (seq, status) in [("1", 409), ("2", 409), ("3", 409), ("4", 409), ("9", 404), ("x", 404)] {
        assert_eq!(harness.admin(&line(seq), &[], "").await.status, status, "{seq}");
    }
}
