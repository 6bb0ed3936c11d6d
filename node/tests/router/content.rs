//! The API for what the storefront shows: its settings, pages, redirects, collections and product data.

use serde_json::{Value, json};
use shop::inventory::{CreateLocation, SetStock};
use shop::storefront::storefront;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const STOREFRONT: &str = "PATCH /admin/v1/storefront";

async fn send(harness: &Harness, line: &str, body: Value) -> TestResponse {
    harness.admin(line, &[], &body.to_string()).await
}

async fn change(harness: &Harness, line: &str, body: Value) -> TestResponse {
    harness.admin(line, &["if-match: *"], &body.to_string()).await
}

async fn public(harness: &Harness, path: &str) -> TestResponse {
    harness.call(&format!("GET /store/v1/{path}"), &[], "").await
}

async fn upload(harness: &Harness) -> Value {
    harness
        .admin("POST /admin/v1/images", &["content-type: image/gif"], "GIF89a\u{3}\0\u{2}\0\0\0\0;")
        .await
        .expect(201)
}

fn wrong_field(answer: TestResponse) -> Value {
    answer.expect(422)["errors"][0]["pointer"].clone()
}

fn missing_image() -> String {
    format!("/store/v1/images/{}", "0".repeat(64))
}

#[tokio::test]
async fn settings_are_patched_and_their_secrets_stay_hidden() {
    let harness = Harness::new();
    assert_eq!(public(&harness, "storefront").await.expect(200)["identity"]["logo"], Value::Null);
    let logo = upload(&harness).await["url"].clone();
    let missing = json!({"identity": {"logo": missing_image()}});
    assert_eq!(wrong_field(change(&harness, STOREFRONT, missing).await), "/identity/logo");
    let patch = json!({"access": "password", "password": "open sesame", "order_emails": ["ada@example.com"], "identity": {"logo": logo}});
    let changed = change(&harness, STOREFRONT, patch).await;
    let view = changed.json();
    assert_eq!(
        (changed.header("etag"), &view["has_password"], view.get("password")),
        ("\"r1\"", &json!(true), None)
    );
    let audit = format!("GET /admin/v1/audit/{}", changed.header("shopnode-index"));
    let members = harness.admin(&audit, &[], "").await.expect(200)["changes"][0]["members"].to_string();
    assert!(members.contains("/has_password") && !members.contains("\"/password"), "{members}");

    let accent = json!({"identity": {"accent": "#ABC"}}).to_string();
    harness.admin(STOREFRONT, &["if-match: \"r0\""], &accent).await.expect(412);
    harness.admin(STOREFRONT, &["if-match: \"r1\""], &accent).await.expect(200);
    let hash = harness.app.read_now(|view| Ok(storefront(view)?.password)).unwrap().value.unwrap();
    assert!(harness.app.keys.storefront.is_password(&hash, "open sesame"));
    public(&harness, "storefront").await.expect(401);
    change(&harness, "PATCH /admin/v1/settings", json!({"skipped_setup_steps": ["tax"]})).await.expect(200);
    change(&harness, STOREFRONT, json!({"access": "off"})).await.expect(200);
    let shown = public(&harness, "storefront").await;
    assert!(!shown.text.contains("ada@") && !shown.text.contains("password"), "{}", shown.text);
    let identity = shown.expect(200)["identity"].clone();
    assert_eq!((&identity["logo"], &identity["accent"]), (&logo, &json!("#aabbcc")));
    let editor = format!("authorization: Bearer {}", harness.client("catalog:read catalog:write").1);
    harness.call("GET /admin/v1/storefront", &[&editor], "").await.expect(403);
}

#[tokio::test]
async fn the_storefront_stays_off_in_front_of_an_upstream() {
    let harness = Harness::with(|config| config.edge.upstream.addresses = vec!["http://127.0.0.1:1".into()]);
    assert_eq!(wrong_field(change(&harness, STOREFRONT, json!({"access": "open"})).await), "/access");
    change(&harness, STOREFRONT, json!({"access": "off", "announcement": "Hello"})).await.expect(200);
}

#[tokio::test]
async fn a_page_is_cleaned_and_never_replaced_by_accident() {
    const PUT: &str = "PUT /admin/v1/pages/about";
    let harness = Harness::new();
    let page = json!({"title": "About", "body": "<h1 onclick=x>Us</h1><script>x</script>"});
    change(&harness, PUT, page.clone()).await.expect(412);
    assert_eq!(send(&harness, PUT, page.clone()).await.expect(201)["path"], "/pages/about");
    assert_eq!(send(&harness, PUT, page).await.expect(200)["revision"], 1);
    assert_eq!(public(&harness, "pages/about").await.expect(200)["body"], "<h2>Us</h2>");
    let hidden = json!({"title": "About", "hidden": true});
    send(&harness, PUT, hidden.clone()).await.expect(428);
    change(&harness, PUT, hidden).await.expect(200);
    public(&harness, "pages/about").await.expect(404);
    assert_eq!(harness.admin("GET /admin/v1/pages", &[], "").await.expect(200)["data"][0]["hidden"], true);
    harness.admin("DELETE /admin/v1/pages/about", &["if-match: \"r2\""], "").await.expect(204);
    harness.admin("GET /admin/v1/pages/about", &[], "").await.expect(404);
}

#[tokio::test]
async fn redirects_change_all_or_none() {
    const PATCH: &str = "PATCH /admin/v1/redirects";
    let harness = Harness::new();
    send(&harness, PATCH, json!({"https://old.example/A/": "/b", "/x": "/y"})).await.expect(200);
    assert_eq!(wrong_field(send(&harness, PATCH, json!({"/b": "/a", "/c": "/d"})).await), "/~1b");
    assert_eq!(send(&harness, PATCH, json!({"/x": null})).await.expect(200)["deleted"], json!(["/x"]));
    let list = harness.admin("GET /admin/v1/redirects", &[], "").await.expect(200);
    assert_eq!(list["data"], json!([{"from": "/a", "to": "/b"}]));
    for (words, count) in [("B", 1), ("https://old.example/A/", 1), ("x", 0)] {
        let found = harness.admin(&format!("GET /admin/v1/redirects?q={words}"), &[], "").await.expect(200);
        assert_eq!(found["data"].as_array().unwrap().len(), count, "{words}");
    }
}

#[tokio::test]
async fn a_collection_keeps_what_a_patch_omits() {
    const PATCH: &str = "PATCH /admin/v1/categories/gifts";
    let harness = Harness::new();
    send(&harness, "POST /admin/v1/categories", json!({"title": "Gifts"})).await.expect(201);
    change(&harness, PATCH, json!({"details": {"description": "For you"}})).await.expect(200);
    let product = json!({"title": "Tea", "variants": [{"sku": "TEA-1"}]});
    let id = send(&harness, "POST /admin/v1/products", product).await.expect(201)["id"].clone();
    let unknown = json!({"details": {"products": [id, shop::ids::ProductId([7; 16])]}});
    assert_eq!(wrong_field(change(&harness, PATCH, unknown).await), "/details/products/1");
    let missing = json!({"details": {"image": missing_image()}});
    assert_eq!(wrong_field(change(&harness, PATCH, missing).await), "/details/image");
    change(&harness, PATCH, json!({"details": {"products": [id, id]}})).await.expect(200);
    change(&harness, PATCH, json!({"title": "Presents"})).await.expect(200);
    let shown = public(&harness, "categories").await.expect(200)["data"][0]["details"].clone();
    assert_eq!((&shown["description"], &shown["products"]), (&json!("<p>For you</p>"), &json!([id])));
    harness.admin("DELETE /admin/v1/categories/gifts", &["if-match: *"], "").await.expect(204);
    assert_eq!(public(&harness, "categories").await.expect(200)["data"], json!([]));
}

#[tokio::test]
async fn a_cached_product_follows_its_stock_and_its_slugs() {
    let harness = Harness::new();
    let image = upload(&harness).await;
    assert_eq!(image["size"], json!({"width": 3, "height": 2}));
    let create = async |sku: &str| {
        let images = json!(["https://example.com/tea.jpg", image["url"]]);
        let product =
            json!({"title": "Tea", "status": "published", "images": images, "variants": [{"sku": sku}]});
        send(&harness, "POST /admin/v1/products", product).await.expect(201)["id"].clone()
    };
    let id = create("TEA-1").await;
    harness.run(CreateLocation { name: "Main".into() });
    for (on_hand, in_stock) in [(0, false), (2, true), (0, false)] {
        harness.run(SetStock { sku: "TEA-1".parse().unwrap(), location: None, on_hand, if_on_hand: None });
        let shown = public(&harness, "products/tea").await.expect(200);
        assert_eq!(shown["variants"][0]["in_stock"], in_stock);
        assert_eq!(shown["image_sizes"], json!([null, image["size"]]));
        assert_eq!(public(&harness, "products/tea").await.header("cache-status"), "shopnode; hit");
    }
    change(&harness, "PATCH /admin/v1/products/tea", json!({"slug": "sencha"})).await.expect(200);
    let moved = public(&harness, "products/tea").await.expect(200);
    assert_eq!((&moved["id"], &moved["slug"]), (&id, &json!("sencha")));
    let other = create("TEA-2").await;
    assert_eq!(public(&harness, "products/tea").await.expect(200)["id"], other);
}
