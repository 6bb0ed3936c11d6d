//! A scope reaches no further on one route than on another.

use serde_json::json;
use shop::broker::Outcome;
use shop::job::{CreateJob, JobKind};

use crate::Harness;

/// Returns the header field of staff with only these scopes.
fn staff(harness: &Harness, scopes: &str) -> String {
    format!("authorization: Bearer {}", harness.key(None, scopes.parse().unwrap()))
}

#[tokio::test]
async fn staff_need_orders_read_to_see_orders() {
    let harness = Harness::new();
    let body = json!({"email": "ada@example.com"}).to_string();
    let customer = harness.admin("POST /store/v1/customers", &[], &body).await.expect(201);
    let export = format!("GET /admin/v1/customers/{}/export", customer["id"].as_str().unwrap());
    let mut found = Vec::new();
    for (line, scope) in [("GET /store/v1/orders", "orders:place"), (&export, "customers:read")] {
        for scopes in [scope.to_owned(), format!("{scope} orders:read")] {
            found.push(harness.call(line, &[&staff(&harness, &scopes)], "").await.status);
        }
    }
    assert_eq!(found, [403, 200, 403, 200]);
}

#[tokio::test]
async fn nobody_revokes_credentials_that_may_do_more() {
    let harness = Harness::new();
    let keeper = staff(&harness, "clients:write catalog:read");
    let stronger = harness.client("payments:write");
    let weaker = harness.client("catalog:read");
    let mut found = Vec::new();
    for path in [
        format!("keys/{}", Harness::key_id(&harness.admin)),
        format!("keys/{}", Harness::key_id(&stronger.1)),
        format!("clients/{}", stronger.0),
        format!("keys/{}", Harness::key_id(&weaker.1)),
        format!("clients/{}", weaker.0),
    ] {
        found.push(harness.call(&format!("DELETE /admin/v1/{path}"), &[&keeper], "").await.status);
    }
    assert_eq!(found, [403, 403, 403, 204, 204]);
}

#[tokio::test]
async fn a_storefront_sees_no_backups() {
    let harness = Harness::new();
    let shop::Outcome::Broker(Outcome::Job { id }) =
        harness.run(CreateJob { kind: JobKind::Backup, node: 7, dry_run: false, total: 0 })
    else {
        panic!("no job")
    };
    for (scopes, listed, status) in [("catalog:read", 0, 404), ("catalog:read backups:write", 1, 200)] {
        let client = format!("authorization: Bearer {}", harness.client(scopes).1);
        let jobs = harness.call("GET /admin/v1/jobs", &[&client], "").await.expect(200);
        assert_eq!(jobs["data"].as_array().unwrap().len(), listed);
        harness.call(&format!("GET /admin/v1/jobs/{id}"), &[&client], "").await.expect(status);
    }
}

#[tokio::test]
async fn only_staff_see_past_orders() {
    let harness = Harness::new();
    let partner = format!("authorization: Bearer {}", harness.client("orders:read").1);
    for line in ["GET /admin/v1/past-orders", "GET /console/orders/past"] {
        assert_eq!(harness.call(line, &[&staff(&harness, "orders:read")], "").await.status, 200, "{line}");
        assert_eq!(harness.call(line, &[&partner], "").await.status, 403, "{line}");
    }
}
