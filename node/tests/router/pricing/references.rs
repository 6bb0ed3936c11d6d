//! What refers to a record that is renamed or removed.

use serde_json::{Value, json};

use super::{Shop, due, eur, id};

const VARIANT: &str = "PATCH /admin/v1/products/s0/variants/S0";

/// Returns the units on hand, and those that are committed.
async fn stock(shop: &Shop, sku: &str) -> Value {
    let rows = shop.get(&format!("/admin/v1/stock?sku={sku}")).await;
    json!([rows["data"][0]["on_hand"], rows["data"][0]["committed"]])
}

/// A shop with ten units of `S0`, of which the cart has two.
async fn stocked() -> Shop {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 2, json!({"tracks_stock": true})).await;
    shop.change("POST /admin/v1/stock/set", json!({"sku": "S0", "on_hand": 10})).await;
    shop
}

#[tokio::test]
async fn stock_and_promotions_follow_a_variant_to_its_new_sku() {
    let mut shop = stocked().await;
    shop.add(100, 1, json!({})).await;
    let half =
        json!({"kind": "product_percentage", "percent": "50", "code": "HALF", "excluded": {"skus": ["S0"]}});
    shop.promote("half", half).await;
    let order = shop.order(json!({})).await;
    let renamed = shop.send(VARIANT, json!({"sku": "NEW"})).await;
    shop.lines[0]["sku"] = json!("NEW");
    assert_eq!(due(&shop.quote(json!({"codes": ["HALF"]})).await).1, 2050);
    assert_eq!(stock(&shop, "NEW").await, json!([10, 2]));
    shop.change(&format!("POST /admin/v1/orders/{}/cancel", id(&order)), json!({})).await;
    assert_eq!((stock(&shop, "S0").await, stock(&shop, "NEW").await), (json!([0, 0]), json!([10, 0])));
    let undo = format!("POST /admin/v1/audit/{}/undo", renamed.header("shopnode-index"));
    shop.harness.admin(&undo, &["idempotency-key: undo"], "").await.expect(409);
}

#[tokio::test]
async fn a_variant_that_replaces_an_excluded_one_is_excluded() {
    let mut shop = stocked().await;
    shop.add(100, 1, json!({})).await;
    let half =
        json!({"kind": "product_percentage", "percent": "50", "code": "HALF", "excluded": {"skus": ["S0"]}});
    shop.promote("half", half).await;
    let old = shop.get("/admin/v1/products/s0").await["variants"][0].take();
    let new = json!({"sku": "NEW", "options": old["options"], "prices": [eur(1000)]});
    shop.change("PATCH /admin/v1/products/s0", json!({"variants": [new]})).await;
    shop.lines[0]["sku"] = json!("NEW");
    assert_eq!(due(&shop.quote(json!({"codes": ["HALF"]})).await).1, 2050);
    assert_eq!(broken(&shop).await, json!(["half"]));
}

#[tokio::test]
async fn a_return_restocks_the_new_sku() {
    let shop = stocked().await;
    let order = format!("POST /admin/v1/orders/{}", id(&shop.order(json!({})).await));
    shop.change(&format!("{order}/mark-paid"), json!({})).await;
    shop.change(&format!("{order}/fulfilments"), json!({})).await;
    shop.change(VARIANT, json!({"sku": "NEW"})).await;
    shop.change(&format!("{order}/returns"), json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}}))
        .await;
    assert_eq!(stock(&shop, "NEW").await, json!([9, 0]));
}

#[tokio::test]
async fn carts_drafts_and_earlier_prices_follow_although_another_product_takes_the_old_sku() {
    let shop = stocked().await;
    let cart =
        shop.send("POST /store/v1/carts", json!({"currency": "EUR", "items": shop.lines})).await.expect(201);
    let draft =
        shop.send("POST /admin/v1/drafts", json!({"currency": "EUR", "lines": shop.lines})).await.expect(201);
    let reduced = json!({"prices": [eur(800)], "details": {"compare_at": [eur(2000)]}});
    let before = shop.send(VARIANT, reduced).await.expect(200);
    shop.change(VARIANT, json!({"sku": "NEW"})).await;
    let other =
        json!({"title": "Other", "status": "published", "variants": [{"sku": "S0", "prices": [eur(1)]}]});
    shop.change("POST /admin/v1/products", other).await;
    let token = format!("shopnode-cart-token: {}", cart["cart_token"].as_str().unwrap());
    let cart = shop.harness.call(&format!("GET /store/v1/carts/{}", id(&cart)), &[&token], "").await;
    assert_eq!(cart.expect(200)["items"][0]["sku"], "NEW");
    assert_eq!(
        shop.get(&format!("/admin/v1/drafts/{}", id(&draft))).await["content"]["lines"][0]["sku"],
        "NEW"
    );
    let variant = shop.get("/store/v1/products/s0").await["variants"][0].take();
    assert_eq!(variant["id"], before["variants"][0]["id"]);
    assert_eq!(variant["current_prices"][0]["lowest_30_days"], eur(1000));
}

#[tokio::test]
async fn a_path_can_name_a_sku_with_a_slash_or_a_percent_sign() {
    let shop = stocked().await;
    shop.change(VARIANT, json!({"sku": "1/2-70%"})).await;
    let path = "/admin/v1/products/1%2F2-70%25";
    shop.change(&format!("PATCH {path}/variants/1%2F2-70%25"), json!({"prices": [eur(5)]})).await;
    assert_eq!(shop.get(path).await["variants"][0]["prices"][0], eur(5));
}

#[tokio::test]
async fn a_promotion_or_a_menu_that_names_something_removed_is_a_finding() {
    let shop = stocked().await;
    shop.ship_for(490).await;
    shop.promote("free", json!({"kind": "free_shipping", "shipping_methods": ["post"]})).await;
    shop.change("POST /admin/v1/categories", json!({"title": "Gifts"})).await;
    let main = ["/products/s0", "/collections/all", "/collections/gifts"]
        .map(|url| json!({"title": "Go", "url": url}));
    shop.change("PATCH /admin/v1/storefront", json!({"menus": {"main": main}})).await;
    shop.change("PATCH /admin/v1/products/s0", json!({"slug": "renamed"})).await;
    assert_eq!(broken(&shop).await, json!([]));
    shop.change(
        "PUT /admin/v1/shipping",
        json!({"methods": [{"name": "van", "zone": ["*"], "price": eur(1)}]}),
    )
    .await;
    assert_eq!(
        shop.harness.admin("DELETE /admin/v1/categories/gifts", &["if-match: *"], "").await.status,
        204
    );
    assert_eq!(broken(&shop).await, json!(["free", "/collections/gifts"]));
}

async fn broken(shop: &Shop) -> Value {
    let all = shop.get("/admin/v1/cluster/findings").await;
    let broken = all["data"].as_array().unwrap().iter().filter(|it| it["code"] == "reference_broken");
    broken.map(|it| it["subject"].clone()).collect()
}

#[tokio::test]
async fn the_collection_all_has_every_product_until_a_category_replaces_it() {
    let shop = stocked().await;
    let half = json!({"kind": "product_percentage", "percent": "50", "products": {"categories": ["all"]}});
    shop.promote("half", half).await;
    assert_eq!(due(&shop.quote(json!({})).await).1, 1000);
    assert_eq!(broken(&shop).await, json!([]));
    shop.change("POST /admin/v1/categories", json!({"title": "All", "slug": "all"})).await;
    assert_eq!(due(&shop.quote(json!({})).await).1, 2000);
}

#[tokio::test]
async fn an_undo_takes_no_rate_from_a_category_in_use() {
    let mut shop = Shop::with(&[]).await;
    let standard = json!({"area": "DE", "name": "VAT", "percent": "19"});
    let books = json!({"area": "DE", "name": "VAT", "percent": "7", "category": "books"});
    shop.tax(json!({"rates": [standard]})).await;
    let table = json!({"home": "DE", "prices_include_tax": true, "rates": [standard, books]});
    let added = shop.send("PUT /admin/v1/tax", table).await;
    shop.add(1000, 1, json!({"tax_category": "books"})).await;
    let undo = format!("POST /admin/v1/audit/{}/undo", added.header("shopnode-index"));
    let refused = shop.harness.admin(&undo, &["idempotency-key: undo"], "").await.expect(409);
    assert!(refused.to_string().contains("books has no rate for DE"), "{refused}");
}
