//! Quantity rules, and the limit per customer.

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use super::{Shop, fresh_key, id, order_of, place};
use crate::storefront::kept_cart::{shop_with_accounts, sign_in};
use crate::storefront::{Browser, between, euros, has};

const EXCEEDED: &str = "customer_limit_exceeded";

async fn post(shop: &Shop, path: &str, body: Value) -> TestResponse {
    shop.harness.admin(&format!("POST {path}"), &[&fresh_key()], &body.to_string()).await
}

fn cups(rules: Value) -> Value {
    let variant = json!({"sku": "CUP", "prices": [euros(100)], "backorder": "allow", "details": {"quantity_rules": rules}});
    json!({"title": "Cup", "variants": [variant]})
}

async fn sell_cups(shop: &Shop) -> Value {
    shop.sell(cups(
        json!([{"min_quantity": 12, "max_quantity": 24, "step": 6}, {"group": "hotels", "step": 50}]),
    ))
    .await
}

async fn limit(shop: &Shop, product: &Value, limit: Option<u32>) {
    shop.admin(
        &format!("PATCH /admin/v1/products/{}", id(product)),
        json!({"details": {"max_per_customer": limit}}),
    )
    .await;
}

async fn customer(shop: &Shop) -> Value {
    post(shop, "/store/v1/customers", json!({"email": "ada@example.com"})).await.expect(201)
}

async fn buy(shop: &Shop, customer: &Value, sku: &str, quantity: u32) -> TestResponse {
    let mut order = order_of(sku, quantity);
    order["customer_id"] = customer["id"].clone();
    post(shop, "/store/v1/orders", order).await
}

/// Returns how many more shirts the shop says that the customer can order.
async fn left(shop: &Shop, customer: &Value) -> u32 {
    between(&buy(shop, customer, "Red-M", 99).await.text, "this customer has ", " left").parse().unwrap()
}

async fn in_cart(browser: &mut Browser<'_>) -> u32 {
    between(&browser.page("/cart").await, "name=\"quantity\" value=\"", "\"").parse().unwrap()
}

#[tokio::test]
async fn rules_that_contradict_are_rejected_at_their_field() {
    let shop = Shop::open().await;
    for (rules, field) in [
        (json!([{"step": 0}]), "0/step"),
        (json!([{"min_quantity": 10, "step": 6}]), "0/min_quantity"),
        (json!([{"max_quantity": 4, "step": 6}]), "0/max_quantity"),
        (json!([{"min_quantity": 5, "max_quantity": 4}]), "0/max_quantity"),
        (json!([{"step": 2}, {"step": 3}]), "1/group"),
    ] {
        let problem = post(&shop, "/admin/v1/products", cups(rules)).await.expect(422);
        assert_eq!(problem["errors"][0]["pointer"], format!("/variants/0/details/quantity_rules/{field}"));
    }
    for limit in [0, 5] {
        let mut product = cups(json!([{"step": 6}]));
        product["details"] = json!({"max_per_customer": limit});
        let problem = post(&shop, "/admin/v1/products", product).await.expect(422);
        assert_eq!(problem["errors"][0]["pointer"], "/details/max_per_customer");
    }
}

#[tokio::test]
async fn quotes_and_orders_name_the_rule_and_a_group_has_its_own() {
    let shop = Shop::open().await;
    sell_cups(&shop).await;
    for (units, code) in
        [(6, "quantity_below_minimum"), (13, "quantity_not_multiple"), (50, "quantity_above_maximum")]
    {
        let quote = post(&shop, "/store/v1/quotes", order_of("CUP", units)).await.expect(200);
        assert_eq!(
            [&quote["obstacles"][0]["code"], &quote["obstacles"][0]["pointer"]],
            [code, "/lines/0/quantity"]
        );
        assert_eq!(place(&shop, order_of("CUP", units)).await.verdict(), (422, code.to_owned()));
    }
    place(&shop, order_of("CUP", 18)).await.expect(201);

    let hotel = customer(&shop).await;
    shop.admin(&format!("PATCH /admin/v1/customers/{}", id(&hotel)), json!({"terms": {"group": "hotels"}}))
        .await;
    buy(&shop, &hotel, "CUP", 18).await.expect(422);
    buy(&shop, &hotel, "CUP", 50).await.expect(201);
    for path in ["/store/v1/products", "/store/v1/products/cup"] {
        let shown = shop.harness.call(&format!("GET {path}"), &[], "").await.text;
        assert!(shown.contains("\"step\":6") && !shown.contains("hotels"), "{shown}");
    }
}

#[tokio::test]
async fn the_lines_of_a_variant_count_together() {
    let shop = Shop::open().await;
    let mut cards = cups(json!([{"min_quantity": 3, "max_quantity": 3}]));
    cards["details"] = json!({"is_gift_card": true});
    let cards = shop.sell(cards).await;
    let mut browser = shop.browser();
    for (name, status, checkout) in [("A", 303, 303), ("B", 303, 303), ("C", 303, 200), ("D", 422, 200)] {
        assert_eq!(
            browser.post("/cart/add", &[("product", id(&cards)), ("recipient_name", name)]).await.status,
            status
        );
        assert_eq!(browser.get("/checkout").await.status, checkout, "{name}");
    }
}

#[tokio::test]
async fn a_rule_brings_the_quantity_field_unless_it_allows_only_one_unit() {
    for (rules, has_field) in
        [(json!([]), false), (json!([{"step": 6}]), true), (json!([{"max_quantity": 1}]), false)]
    {
        let shop = Shop::open().await;
        shop.sell(cups(rules)).await;
        assert_eq!(shop.browser().page("/products/cup").await.contains("id=\"quantity\""), has_field);
    }
}

#[tokio::test]
async fn pages_and_links_lead_to_valid_quantities() {
    let shop = Shop::open().await;
    let cup = sell_cups(&shop).await;
    let mut browser = shop.browser();
    has(&browser.page("/products/cup").await, &["Sold in multiples of 6. Minimum: 12. Maximum: 24."]);
    for expected in [12, 18] {
        assert_eq!(browser.post("/cart/add", &[("product", id(&cup))]).await.header("location"), "/cart");
        assert_eq!(in_cart(&mut browser).await, expected);
    }
    let cart = browser.page("/cart").await;
    has(&cart, &["min=\"12\" max=\"24\" step=\"6\""]);
    let item = ("item", between(&cart, "name=\"item\" value=\"", "\""));
    for (change, expected) in
        [(("step", "less"), 12), (("quantity", "13"), 18), (("step", "more"), 24), (("step", "more"), 24)]
    {
        browser.post("/cart/change", &[item, change]).await;
        assert_eq!(in_cart(&mut browser).await, expected, "{change:?}");
    }
    has(&browser.post("/cart/add", &[("product", id(&cup))]).await.text, &["already has the maximum"]);

    let mut linked = shop.browser();
    let next = linked.get("/de/cart/CUP:1").await;
    has(&linked.page(next.header("location")).await, &["Wir haben eine Menge", "Mindestmenge: 12."]);
    assert_eq!(in_cart(&mut linked).await, 12);

    let checkout = browser.page("/checkout").await;
    shop.admin(&format!("PATCH /admin/v1/products/{}", id(&cup)), cups(json!([{"step": 5}]))).await;
    has(&browser.check_out("/checkout", &checkout, &[]).await.text, &["Order a multiple of 5."]);
    assert!(shop.orders().await.is_empty());
}

#[tokio::test]
async fn only_whole_packs_of_the_stock_are_offered() {
    let shop = Shop::open().await;
    let mut cup = cups(json!([{"step": 6}]));
    cup["variants"][0]["backorder"] = "refuse".into();
    let cup = shop.sell(cup).await;
    let add = [("product", id(&cup)), ("quantity", "20")];
    shop.stock("CUP", 30);
    let mut browser = shop.browser();
    browser.post("/cart/add", &add).await;
    shop.stock("CUP", 20);
    let cart = browser.page("/cart").await;
    has(&cart, &["Only 18 left", "max=\"18\""]);
    let item = ("item", between(&cart, "name=\"item\" value=\"", "\""));
    browser.post("/cart/change", &[item, ("quantity", "20")]).await;
    let mut linked = shop.browser();
    linked.get("/cart/CUP:20").await;
    let mut adding = shop.browser();
    adding.post("/cart/add", &add).await;
    for browser in [&mut browser, &mut linked, &mut adding] {
        assert_eq!(in_cart(browser).await, 18);
    }
    for (stock, availability) in [(6, "data-stock=\"in_stock\">"), (5, "data-stock=\"sold_out\">")] {
        shop.stock("CUP", stock);
        has(&shop.browser().page("/products/cup").await, &[availability]);
    }
    assert_eq!(shop.browser().post("/cart/add", &add).await.status, 422);
}

#[tokio::test]
async fn a_guest_signs_in_and_an_unpaid_order_can_be_replaced() {
    let shop = shop_with_accounts().await;
    limit(&shop, &shop.tea, Some(1)).await;
    let mut browser = shop.browser();
    has(&browser.page("/products/tea").await, &["Limit: 1 per customer.", "signed in"]);
    browser.add_tea().await;
    has(&browser.page("/cart").await, &["Sign in to order this item.", "href=\"/login?next=/cart&amp;"]);
    assert_eq!(browser.get("/checkout").await.header("location"), "/cart");
    sign_in(&mut browser).await;
    assert_eq!(place(&shop, order_of("TEA", 1)).await.verdict().1, "customer_required");
    for payment in ["stripe:checkout", "manual:transfer"] {
        assert_eq!(in_cart(&mut browser).await, 1);
        let page = browser.page("/checkout").await;
        has(
            browser.check_out("/checkout", &page, &[("payment", payment)]).await.header("location"),
            &["/orders/"],
        );
    }
    has(&browser.post("/cart/add", &[("product", id(&shop.tea))]).await.text, &["the limit per customer"]);
    browser.get("/cart/TEA:1").await;
    has(&browser.page("/cart").await, &["You can order 0 more"]);
}

#[tokio::test]
async fn the_limit_follows_edits_exchanges_and_returns() {
    let shop = Shop::open().await;
    let ada = customer(&shop).await;
    shop.stock("Blue-M", 50);
    limit(&shop, &shop.shirt, Some(3)).await;
    let order = buy(&shop, &ada, "Red-M", 3).await.expect(201);
    assert_eq!(buy(&shop, &ada, "Blue-M", 1).await.verdict(), (409, EXCEEDED.to_owned()));
    let change =
        async |verb: &str, body| post(&shop, &format!("/admin/v1/orders/{}/{verb}", id(&order)), body).await;
    let one = json!([{"line": 0, "quantity": 1}]);
    let blue = |units: u32| json!([{"sku": "Blue-M", "quantity": units}]);
    assert_eq!(change("edits", json!({"remove": one, "add": blue(2)})).await.verdict().1, EXCEEDED);
    let exchange = |units| json!({"lines": one, "receive": {"restock": true}, "refund": {"exchange": {"lines": blue(units), "payment": "later"}}});
    for (verb, body, expected) in [
        ("edits", json!({"remove": one, "add": blue(1)}), 0),
        ("edits", json!({"remove": [{"line": 1, "quantity": 1}]}), 1),
        ("edits", json!({"add": blue(1)}), 0),
        ("mark-paid", json!({}), 0),
        ("fulfilments", json!({}), 0),
        ("returns", exchange(1), 0),
        (
            "returns",
            json!({"lines": [{"line": 2, "quantity": 1}], "receive": {"restock": true}, "refund": {}}),
            1,
        ),
    ] {
        let response = change(verb, body).await;
        assert!(response.status.is_success(), "{verb}: {}", response.text);
        assert_eq!(left(&shop, &ada).await, expected, "{verb}");
    }
    assert_eq!(change("returns", exchange(3)).await.verdict().1, EXCEEDED);
    // One unit comes back, so two need only the one that is left.
    change("returns", exchange(2)).await.expect(201);
    assert_eq!(left(&shop, &ada).await, 0);
}

#[tokio::test]
async fn only_orders_under_a_limit_count_and_staff_can_override_it() {
    let shop = Shop::open().await;
    let ada = customer(&shop).await;
    let cancel = async |order: Value| {
        post(&shop, &format!("/admin/v1/orders/{}/cancel", id(&order)), json!({})).await.expect(200)
    };
    let earlier = buy(&shop, &ada, "Red-M", 1).await.expect(201);
    limit(&shop, &shop.shirt, Some(2)).await;
    let counted = buy(&shop, &ada, "Red-M", 2).await.expect(201);
    cancel(earlier).await;
    assert_eq!(left(&shop, &ada).await, 0);

    for overrides in [false, true] {
        let mut draft = order_of("Blue-M", 1);
        draft.as_object_mut().unwrap().remove("payment");
        draft["customer_id"] = ada["id"].clone();
        draft["overrides_quantity_rules"] = json!(overrides);
        let draft = post(&shop, "/admin/v1/drafts", draft).await.expect(201);
        let placed =
            post(&shop, &format!("/admin/v1/drafts/{}/place", id(&draft)), json!({"payment": "paid"})).await;
        assert_eq!((placed.status.is_success(), placed.text.contains(EXCEEDED)), (overrides, !overrides));
    }
    limit(&shop, &shop.shirt, None).await;
    cancel(counted).await;
    limit(&shop, &shop.shirt, Some(5)).await;
    assert_eq!(left(&shop, &ada).await, 4);
}
