//! A scope reaches no further on one route than on another.

use serde_json::json;
use shop::broker::Outcome;
use shop::job::{CreateJob, JobKind};

use crate::Bench;

/// Returns the header field of staff with only these scopes.
fn staff(bench: &Bench, scopes: &str) -> String {
    format!("authorization: Bearer {}", bench.key(None, scopes.parse().unwrap()))
}

#[tokio::test]
async fn staff_need_orders_read_to_see_orders() {
    let bench = Bench::new();
    let body = json!({"email": "ada@example.com"}).to_string();
    let customer = bench.admin("POST /store/v1/customers", &[], &body).await.expect(201);
    let export = format!("GET /admin/v1/customers/{}/export", customer["id"].as_str().unwrap());
    let mut found = Vec::new();
    for (line, scope) in [("GET /store/v1/orders", "orders:place"), (&export, "customers:read")] {
        for scopes in [scope.to_owned(), format!("{scope} orders:read")] {
            found.push(bench.call(line, &[&staff(&bench, &scopes)], "").await.status);
        }
    }
    assert_eq!(found, [403, 200, 403, 200]);
}

#[tokio::test]
async fn nobody_revokes_credentials_that_may_do_more() {
    let bench = Bench::new();
    let keeper = staff(&bench, "clients:write catalog:read");
    let (stronger, weaker) = (bench.client("payments:write"), bench.client("catalog:read"));
    let mut found = Vec::new();
    for path in [
        format!("keys/{}", Bench::key_id(&bench.admin)),
        format!("keys/{}", Bench::key_id(&stronger.1)),
        format!("clients/{}", stronger.0),
        format!("keys/{}", Bench::key_id(&weaker.1)),
        format!("clients/{}", weaker.0),
    ] {
        found.push(bench.call(&format!("DELETE /admin/v1/{path}"), &[&keeper], "").await.status);
    }
    assert_eq!(found, [403, 403, 403, 204, 204]);
}

#[tokio::test]
async fn a_storefront_sees_no_backups() {
    let bench = Bench::new();
    let shop::Outcome::Broker(Outcome::Job { id }) =
        bench.run(CreateJob { kind: JobKind::Backup, node: 7, dry_run: false, total: 0 })
    else {
        panic!("no job")
    };
    for (scopes, listed, status) in [("catalog:read", 0, 404), ("catalog:read backups:write", 1, 200)] {
        let client = format!("authorization: Bearer {}", bench.client(scopes).1);
        let jobs = bench.call("GET /admin/v1/jobs", &[&client], "").await.expect(200);
        assert_eq!(jobs["data"].as_array().unwrap().len(), listed);
        bench.call(&format!("GET /admin/v1/jobs/{id}"), &[&client], "").await.expect(status);
    }
}
