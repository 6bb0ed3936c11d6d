//! Tests the verbs for customers, categories and settings.

use serde_json::{Value, json};

use crate::support::{FakeShop, Ran, User};

const ID: &str = "cus_06fzz5q2ks5j8v1mcd0p8qf1w2";
const AT: &str = "2026-01-31T12:00:00Z";

/// Runs a command against a shop that gives these responses. Returns each request's line and body.
fn run(command: &str, responses: &[Value]) -> (Ran, Vec<(String, Value)>) {
    let shop =
        FakeShop::start(responses.iter().map(|body| crate::support::json(200, &body.to_string())).collect());
    let line = format!("--server {} {command}", shop.url());
    let ran = User::new().run(&line.split(' ').collect::<Vec<_>>());
    let requests = shop.received().into_iter().map(|request| {
        (
            format!("{} {}", request.method, request.target),
            serde_json::from_str(&request.body).unwrap_or_default(),
        )
    });
    (ran, requests.collect())
}

#[test]
fn a_customer_is_erased_by_id_so_that_a_retry_finds_them() {
    let ada = json!({"id": ID, "email": "ada@example.com", "addresses": [], "created_at": AT, "updated_at": AT, "revision": 1});
    let (ran, sent) = run("customer erase ada@example.com --yes", &[ada]);
    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(sent[1].0, format!("POST /admin/v1/customers/{ID}/erase"));
}

#[test]
fn an_export_has_the_orders_of_all_pages() {
    let page = |order: u32, next: Value| json!({"customer": {"id": ID}, "orders": {"data": [order], "next_cursor": next}});
    let (ran, sent) = run(&format!("customer export {ID}"), &[page(1, json!("more")), page(2, Value::Null)]);
    let document: Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!(document, json!({"customer": {"id": ID}, "orders": {"data": [1, 2], "next_cursor": null}}));
    assert!(sent[1].0.contains("cursor=more"), "{sent:?}");
}

#[test]
fn a_change_sends_only_what_was_given() {
    let customer = format!("customers/{ID}");
    for (command, path, body) in [
        (
            format!("customer set {ID} --group= --tags a,b --tax-exempt US-TX=7 --metadata erp=1"),
            customer.as_str(),
            json!({
                "terms": {"group": null, "tax_exemptions": [{"area": "US-TX", "certificate": "7"}]},
                "internal": {"tags": ["a", "b"], "metadata": {"erp": "1"}},
            }),
        ),
        ("category rename tea Teas".to_owned(), "categories/tea", json!({"title": "Teas"})),
        ("settings set cart_days=7".to_owned(), "settings", json!({"cart_days": 7})),
        (
            "settings unset time_zone hold_minutes".to_owned(),
            "settings",
            json!({"time_zone": null, "hold_minutes": 30}),
        ),
    ] {
        let (ran, sent) = run(&command, &[json!({})]);
        assert_eq!((ran.code, sent), (0, vec![(format!("PATCH /admin/v1/{path}"), body)]), "{ran:?}");
    }
}
