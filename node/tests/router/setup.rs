//! The country's defaults, the checklist, and a change of the currency.

use std::time::Duration;

use serde_json::{Value, json};

use crate::Harness;
use crate::console_forms::{api, owner};
use crate::pages::harness_with;

async fn get(harness: &Harness, path: &str) -> Value {
    api(harness, &format!("GET /admin/v1/{path}"), Value::Null).await
}

async fn patch(harness: &Harness, path: &str, patch: Value) -> Value {
    api(harness, &format!("PATCH /admin/v1/{path}"), patch).await
}

async fn put(harness: &Harness, path: &str, body: Value) {
    harness.admin(&format!("PUT /admin/v1/{path}"), &[], &body.to_string()).await.expect(204);
}

/// Returns a step's status, or the first thing that it lacks.
async fn step(harness: &Harness, name: &str) -> String {
    let setup = get(harness, "setup").await;
    let step = setup["steps"].as_array().unwrap().iter().find(|step| step["step"] == name).unwrap();
    let text = if step["status"] == "incomplete" { &step["missing"][0]["detail"] } else { &step["status"] };
    text.as_str().unwrap().to_owned()
}

fn money(amount: i64, currency: &str) -> Value {
    json!({"amount": amount, "currency": currency})
}

fn transfer() -> Value {
    let account = json!({"holder": "Tea LLC", "bank_code": "021000021", "account_number": "000123456789"});
    json!({"id": "transfer", "kind": "prepayment", "title": "Transfer", "account": account})
}

/// Returns a shop in Texas, with a teapot that is not in stock.
async fn texan_shop() -> Harness {
    let harness = harness_with(|config| {
        config.mail.smtp_url = None;
        config.payments.stripe.base_url = None;
    });
    patch(&harness, "settings", json!({"country": "us", "store_name": "Tea"})).await;
    let address = json!({
        "name": "Tea LLC", "line1": "1 Main St", "city": "Austin", "region": "TX", "postal_code": "78701", "country": "US",
    });
    patch(&harness, "storefront", json!({"access": "password", "identity": {"address": address}})).await;
    api(&harness, "POST /admin/v1/locations", json!({"name": "Main"})).await;
    let details = json!({"weight_grams": 900, "compare_at": [money(3_000, "USD")]});
    let variants = [json!({"sku": "POT", "prices": [money(2_400, "USD")], "details": details})];
    let product = json!({"title": "Teapot", "slug": "teapot", "status": "published", "variants": variants});
    api(&harness, "POST /admin/v1/products", product).await;
    harness
}

async fn stock(harness: &Harness) {
    api(harness, "POST /admin/v1/stock/set", json!({"sku": "POT", "on_hand": 5})).await;
}

async fn order(harness: &Harness, currency: &str) -> Value {
    let address = get(harness, "storefront").await["identity"]["address"].clone();
    let order = json!({
        "currency": currency, "email": "eve@example.com", "shipping_address": address,
        "lines": [{"sku": "POT", "quantity": 1}], "payment": {"provider": "manual", "method": "transfer"},
    });
    harness.call("POST /store/v1/orders", &["idempotency-key: a"], &order.to_string()).await.expect(201)
}

#[tokio::test]
async fn a_country_sets_the_defaults_until_the_shop_trades() {
    let harness = texan_shop().await;
    let state = async || {
        let settings = get(&harness, "settings").await;
        let front = get(&harness, "storefront").await;
        json!([settings["currency"], settings["time_zone"], front["languages"], front["withdrawal_function"]])
    };
    assert_eq!(state().await, json!(["USD", "America/New_York", ["en-US"], "off"]));
    assert!(step(&harness, "time_zone").await.contains("several time zones"));
    assert_eq!(step(&harness, "invoices").await, "skipped");

    let stale =
        harness.admin("PATCH /admin/v1/settings", &["if-match: \"99\""], r#"{"country": "FR"}"#).await;
    assert_eq!((stale.status.as_u16(), &state().await[2]), (412, &json!(["en-US"])));
    patch(&harness, "settings", json!({"country": "FR", "currency": "USD"})).await;
    assert_eq!(state().await, json!(["USD", "Europe/Paris", ["fr"], "on"]));

    stock(&harness).await;
    patch(&harness, "settings", json!({"manual_payments": true, "offline_methods": [transfer()]})).await;
    patch(&harness, "settings", json!({"skipped_setup_steps": ["shipping", "tax"]})).await;
    patch(&harness, "storefront", json!({"access": "open"})).await;
    order(&harness, "USD").await;
    assert_eq!(patch(&harness, "settings", json!({"country": "GB"})).await["country"], "GB");
    assert_eq!(state().await, json!(["USD", "Europe/Paris", ["fr"], "on"]));
}

#[tokio::test]
async fn a_shop_does_not_open_without_a_decision_on_tax() {
    let harness = texan_shop().await;
    for access in ["open", "off"] {
        let body = json!({"access": access}).to_string();
        let problem = harness.admin("PATCH /admin/v1/storefront", &["if-match: *"], &body).await.expect(409);
        assert_eq!(problem["errors"][0]["pointer"], "/access");
    }
    patch(&harness, "settings", json!({"skipped_setup_steps": ["tax"]})).await;
    assert_eq!(patch(&harness, "storefront", json!({"access": "open"})).await["access"], "open");
}

#[tokio::test]
async fn a_shop_does_not_ship_for_free_unasked() {
    let harness = texan_shop().await;
    stock(&harness).await;
    patch(&harness, "settings", json!({"skipped_setup_steps": ["tax"]})).await;
    let open = json!({"access": "open"});
    let refused =
        harness.admin("PATCH /admin/v1/storefront", &["if-match: *"], &open.to_string()).await.expect(409);
    assert!(refused.to_string().contains("every country for free"), "{refused}");

    let method = json!({"name": "post", "zone": ["US"], "price": money(0, "USD")});
    put(&harness, "shipping", json!({"methods": [method]})).await;
    patch(&harness, "storefront", open).await;
    let is_asked =
        async || get(&harness, "cluster/findings").await.to_string().contains("shipping_undecided");
    assert!(!is_asked().await);
    put(&harness, "shipping", json!({"methods": []})).await;
    assert!(is_asked().await);
    patch(&harness, "settings", json!({"skipped_setup_steps": ["shipping", "tax"]})).await;
    assert!(!is_asked().await);
}

#[tokio::test]
async fn a_step_is_done_only_if_a_guest_can_use_its_result() {
    let harness = texan_shop().await;
    let check = async |name: &str, expected: &str| {
        let found = step(&harness, name).await;
        assert!(found.contains(expected), "{name}: {found}");
    };
    check("product", "out of stock").await;
    stock(&harness).await;
    check("product", "done").await;

    for (zone, currency, max_grams, expected) in [
        ("US", "EUR", 1_000, "has a price in USD"),
        ("CA", "USD", 1_000, "no method delivers `Teapot`"),
        ("US", "USD", 500, "no method delivers `Teapot`"),
        ("US", "USD", 1_000, "done"),
    ] {
        let method =
            json!({"name": "post", "zone": [zone], "price": money(500, currency), "max_grams": max_grams});
        put(&harness, "shipping", json!({"methods": [method]})).await;
        check("shipping", expected).await;
    }
    for (home, expected) in [("US-NY", "is not taxed"), ("US-TX", "done")] {
        let rates = [json!({"area": home, "name": "Tax", "percent": "8.25"})];
        put(&harness, "tax", json!({"home": home, "prices_include_tax": false, "rates": rates})).await;
        check("tax", expected).await;
    }

    patch(&harness, "storefront", json!({"access": "open"})).await;
    for (changes, expected) in [
        (json!({"kind": "invoice"}), "no way to pay an order of 31.39 USD"),
        (json!({"countries": ["CA"]}), "no way to pay"),
        (json!({"max_total": money(3_000, "USD")}), "no way to pay"),
        (json!({}), "done"),
    ] {
        let methods = [shopnode_api_types::merge_patch(transfer(), changes)];
        let settings =
            json!({"manual_payments": true, "manual_payments_for": "clients", "offline_methods": methods});
        patch(&harness, "settings", settings).await;
        check("payments", expected).await;
        check("open", if expected == "done" { "done" } else { "incomplete" }).await;
    }
    assert_eq!(order(&harness, "USD").await["total"]["amount"], 3_139);
    check("legal_pages", "privacy policy").await;
    check("email", "no mail server").await;
}

#[tokio::test]
async fn a_new_currency_lists_what_has_no_price_and_converts_it_once() {
    let harness = texan_shop().await;
    stock(&harness).await;
    put(
        &harness,
        "shipping",
        json!({"methods": [{"name": "post", "zone": ["US"], "price": money(500, "USD")}]}),
    )
    .await;
    put(
        &harness,
        "promotions/two",
        json!({"name": "two", "kind": "order_amount", "amounts": [money(200, "USD")]}),
    )
    .await;
    let method = shopnode_api_types::merge_patch(transfer(), json!({"max_total": money(5_000, "USD")}));
    patch(
        &harness,
        "settings",
        json!({"manual_payments": true, "offline_methods": [method], "currency": "CAD"}),
    )
    .await;

    let missing = async || {
        let found = get(&harness, "prices/missing").await;
        let name = |list: &str| found[list][0]["name"].clone();
        json!([found["product_count"], name("shipping_methods"), name("payment_methods"), name("promotions")])
    };
    assert_eq!(missing().await, json!([1, "post", "transfer", "two"]));
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    assert!(browser.page("/console").await.contains("“Teapot” has no price in CAD."));
    assert!(browser.page("/console/settings/shop/prices").await.contains("Add prices in CAD"));

    for (rate, changed) in [("1.5", 1), ("9", 0)] {
        let done =
            api(&harness, "POST /admin/v1/prices/convert", json!({"from": "USD", "to": "CAD", "rate": rate}))
                .await;
        assert_eq!(done, json!({"product_count": changed, "next_cursor": null}));
    }
    assert_eq!(missing().await, json!([0, null, null, null]));
    patch(&harness, "settings", json!({"skipped_setup_steps": ["tax"]})).await;
    patch(&harness, "storefront", json!({"access": "open"})).await;
    assert_eq!(order(&harness, "CAD").await["total"], money(3_600 + 750 - 300, "CAD"));
}

#[tokio::test]
async fn missing_prices_are_the_same_without_the_read_model() {
    let harness = texan_shop().await;
    let indexed = get(&harness, "prices/missing?currency=CAD").await;
    assert_eq!((&indexed["product_count"], &indexed["priced_in"]), (&json!(1), &json!(["USD"])));
    harness.app.read_model.stop(Duration::ZERO);
    stock(&harness).await;
    assert_eq!(get(&harness, "prices/missing?currency=CAD").await, indexed);
}

#[tokio::test]
async fn the_country_and_invoices_are_done_only_if_they_fit_the_seller() {
    let harness = texan_shop().await;
    let address = json!({"name": "Thés S.A.S.", "city": "Lyon", "region": null, "postal_code": "69001", "country": "FR"});
    patch(&harness, "storefront", json!({"identity": {"address": address, "vat_id": "FR40303265045"}})).await;
    assert_eq!(step(&harness, "country").await, "your address is in FR, but the shop has the defaults of US");
    patch(&harness, "settings", json!({"country": "FR"})).await;
    assert_eq!(step(&harness, "country").await, "done");

    for (settings, expected) in [
        (json!({"issue_on": "payment"}), "business register"),
        (json!({"company": {"register": "RCS Lyon"}}), "do not say why"),
        (json!({"exemption_note": "TVA non applicable"}), "done"),
    ] {
        patch(&harness, "invoice-settings", settings).await;
        let found = step(&harness, "invoices").await;
        assert!(found.contains(expected), "{found}");
    }
}

#[tokio::test]
async fn a_wholesale_shop_needs_no_payment_method_for_guests() {
    let harness = texan_shop().await;
    stock(&harness).await;
    let methods = [shopnode_api_types::merge_patch(transfer(), json!({"kind": "invoice"}))];
    for (hidden, payers, expected) in [
        ("nothing", "trade", "no way to pay"),
        ("prices", "club", "no way to pay"),
        ("prices", "trade", "done"),
    ] {
        let settings = json!({
            "manual_payments": true, "manual_payments_for": "customers", "manual_payment_groups": [payers],
            "offline_methods": methods, "hidden_from_public": hidden, "wholesale_groups": ["trade"],
        });
        patch(&harness, "settings", settings).await;
        let found = step(&harness, "payments").await;
        assert!(found.contains(expected), "{hidden} {payers}: {found}");
    }
}
