//! Custom fields as shoppers see them, and the ways to add a product to the cart.

use serde_json::{Value, json};

use super::design::publish_theme;
use super::{Shop, between, euros, has};
use crate::woocommerce::send;

const FIELDS: &str = "/admin/v1/product-fields";

/// Defines a public field of each type and a private one, and fills them in.
pub(super) async fn add_fields(shop: &Shop) {
    shop.admin("PUT /admin/v1/pages/sizes", json!({"title": "Sizes", "body": "M is 50 cm."})).await;
    let german = json!({"de": {"label": "Stoff", "texts": {"Wool": "Wolle"}}});
    for mut field in [
        json!({"key": "material", "label": "Material", "type": "list", "is_filter": true, "translations": german}),
        json!({"key": "width", "label": "Width", "type": "number", "unit": "cm", "is_filter": true}),
        json!({"key": "organic", "label": "Organic", "type": "boolean", "is_filter": true}),
        json!({"key": "since", "label": "Since", "type": "date"}),
        json!({"key": "note", "label": "Note"}),
        json!({"key": "manual", "label": "Manual", "type": "link"}),
        json!({"key": "care", "label": "Care", "type": "rich_text"}),
        json!({"key": "guide", "label": "Size guide", "type": "page"}),
        json!({"key": "film", "label": "Film", "type": "video"}),
        json!({"key": "supplier", "label": "Supplier", "is_filter": true}),
    ] {
        field["is_public"] = (field["key"] != "supplier").into();
        shop.admin(&format!("POST {FIELDS}"), field).await;
    }
    let fields = json!({
        "material": ["Wool", "Silk"], "width": "52,50 cm", "organic": true, "since": "31.01.2026", "note": "<script>x</script>",
        "manual": "www.loom.example/a.pdf", "care": "Wash cold.", "guide": "sizes", "film": "https://video.example/1", "supplier": "Acme",
    });
    let details = json!({"fields": fields, "field_translations": {"de": {"care": "Kalt waschen.", "supplier": "Acme AG"}}});
    shop.admin("PATCH /admin/v1/products/shirt", json!({"tags": ["new"], "details": details})).await;
}

async fn shop_with_fields() -> Shop {
    let shop = Shop::open().await;
    add_fields(&shop).await;
    shop
}

#[tokio::test]
async fn a_page_shows_each_type_in_its_language_and_follows_changes() {
    let shop = shop_with_fields().await;
    let mut browser = shop.browser();
    let page = browser.page("/products/shirt").await;
    has(
        between(&page, "<table", "</table>"),
        &[
            "Wool, Silk",
            "52.5\u{a0}cm",
            ">Yes<",
            "31 January 2026",
            "&lt;script",
            "\"https://www.loom.example/a.pdf\"",
        ],
    );
    has(
        &page,
        &[
            "<summary>Size guide<",
            "<p>M is 50 cm.</p>",
            "<p>Wash cold.</p>",
            "href=\"https://video.example/1\"",
        ],
    );
    has(
        &browser.page("/de/products/shirt").await,
        &[">Stoff<", "Wolle, Silk", "52,5\u{a0}cm", ">Ja<", "Kalt waschen."],
    );
    for kind in ["rich_text", "link", "number"] {
        shop.admin(&format!("PATCH {FIELDS}/note"), json!({"type": kind})).await;
        assert!(!browser.page("/products/shirt").await.contains(">Note<"), "{kind}");
    }
    let hidden = json!({"title": "Sizes", "body": "M is 50 cm.", "hidden": true}).to_string();
    shop.harness.admin("PUT /admin/v1/pages/sizes", &["if-match: *"], &hidden).await.expect(200);
    assert!(!browser.page("/products/shirt").await.contains("M is 50 cm"));
}

#[tokio::test]
async fn shoppers_get_a_value_only_while_its_field_is_public() {
    let shop = shop_with_fields().await;
    let check = async |is_public: bool| {
        let mut browser = shop.browser();
        for path in [
            "/products/shirt",
            "/de/products/shirt",
            "/collections/all",
            "/store/v1/products/shirt",
            "/store/v1/products",
            "/store/v1/products?facets=true",
        ] {
            assert_eq!(browser.page(path).await.contains("Acme"), is_public, "{path}");
        }
        assert_eq!(browser.page("/store/v1/product-fields").await.contains("supplier"), is_public);
        assert_eq!(browser.get("/store/v1/products?q=acme").await.json()["count"], u8::from(is_public));
        assert_eq!(
            browser.get("/store/v1/products?field=supplier:Acme").await.status,
            if is_public { 200 } else { 400 }
        );
        assert_eq!(
            browser.page("/collections/all?field=supplier:Acme").await.contains("/products/tea"),
            !is_public
        );
    };
    check(false).await;
    shop.admin(&format!("PATCH {FIELDS}/supplier"), json!({"is_public": true})).await;
    check(true).await;
    assert_eq!(
        shop.harness.admin(&format!("DELETE {FIELDS}/supplier"), &["if-match: *"], "").await.status,
        204
    );
    check(false).await;
    let saved =
        shop.admin("PATCH /admin/v1/products/shirt", json!({"details": {"fields": {"width": 3}}})).await;
    assert_eq!(saved["details"]["fields"]["supplier"], "Acme");
}

#[tokio::test]
async fn a_facet_applies_all_filters_but_its_own() {
    let shop = shop_with_fields().await;
    shop.admin(
        "PATCH /admin/v1/products/tea",
        json!({"details": {"fields": {"material": "Silk", "width": 9}}}),
    )
    .await;
    let mut browser = shop.browser();
    for (query, count, facets) in [
        ("", 2, "Silk=2 Wool=1 9=1 52.5=1 true=1"),
        ("field=material:wool", 1, "Silk=2 Wool=1 52.5=1 true=1"),
        ("field=width:9&field=width:52.5&option=Size:M", 1, "Silk=1 Wool=1 9=0 52.5=1 true=1"),
        ("field=material:Wool&field=width:9", 0, "Silk=1 Wool=0 9=0 52.5=1"),
    ] {
        let found = browser.get(&format!("/store/v1/products?facets=true&{query}")).await.expect(200);
        let values = found["facets"]["fields"]
            .as_array()
            .unwrap()
            .iter()
            .flat_map(|facet| facet["values"].as_array().unwrap());
        let values = values.map(|value| format!("{}={}", value["label"].as_str().unwrap(), value["count"]));
        assert_eq!(
            (&found["count"], Vec::from_iter(values).join(" ").as_str()),
            (&json!(count), facets),
            "{query}"
        );
    }
    let list = browser.page("/de/search?q=silk&field%5B%5D=material:Wool").await;
    has(&list, &["value=\"material:Wool\" checked><span>Wolle<", "Stoff: Wolle", "/products/shirt"]);
    assert!(!list.contains("/products/tea"));
}

#[tokio::test]
async fn a_value_that_does_not_fit_is_refused_at_its_field() {
    let shop = shop_with_fields().await;
    let wrong = json!({
        "film": "clip.mp4", "guide": "none", "manual": "javascript:alert(1)", "note": "a\nb", "organic": "maybe",
        "since": "01/02/2026", "unknown": "x", "width": "1,500",
    });
    let body = json!({"details": {"fields": wrong}}).to_string();
    let refused =
        shop.harness.admin("PATCH /admin/v1/products/tea", &["if-match: *"], &body).await.expect(422);
    let pointers =
        Value::from_iter(refused["errors"].as_array().unwrap().iter().map(|error| error["pointer"].clone()));
    assert_eq!(
        pointers,
        Value::from_iter(wrong.as_object().unwrap().keys().map(|key| format!("/details/fields/{key}")))
    );
}

#[tokio::test]
async fn the_design_turns_on_quantity_and_quick_add() {
    let shop = Shop::open().await;
    for (title, is_gift_card) in [("Gift", true), ("Gone", false)] {
        let variants = json!([{"sku": title, "prices": [euros(500)]}]);
        shop.sell(json!({"title": title, "variants": variants, "details": {"is_gift_card": is_gift_card}}))
            .await;
    }
    let mut browser = shop.browser();
    let before = browser.page("/products/shirt").await;
    assert!(!before.contains("name=\"quantity\"") && !before.contains("class=\"quick\""));
    shop.admin("PATCH /admin/v1/design/draft", json!({"settings": {"quantity": true, "quick_add": true}}))
        .await;
    assert!(shop.harness.admin("POST /admin/v1/design/publish", &[], "").await.status.is_success());
    let list = browser.page("/collections/all").await;
    assert_eq!(
        [list.matches("<form class=\"quick\"").count(), list.matches("Choose options").count()],
        [1, 2]
    );
    let product = between(between(&list, "<form class=\"quick\"", "</form>"), "value=\"", "\"");
    assert_eq!(browser.post("/cart/add", &[("product", product)]).await.header("location"), "/cart");
    let refused = browser
        .post("/cart/add", &[("product", shop.shirt["id"].as_str().unwrap()), ("quantity", "3")])
        .await;
    has(&refused.text, &["name=\"quantity\" value=\"3\""]);
}

#[tokio::test]
async fn imported_attributes_stay_in_the_description_unless_the_page_shows_fields() {
    let shop = Shop::open().await;
    let is_described = async || {
        send(&shop.harness, include_str!("../woocommerce/woo-attributes.csv")).await;
        let bar = shop.harness.admin("GET /admin/v1/products/muesli-bar", &[], "").await.expect(200);
        assert_eq!(bar["details"]["fields"]["allergens"], json!(["Peanuts", "Sesame"]));
        bar["description"].as_str().unwrap().contains("Allergens: Peanuts")
    };
    assert!(!is_described().await);
    publish_theme(&shop, &[("pages/product.html", "{{ page.description }}")]).await;
    assert!(is_described().await);
    publish_theme(&shop, &[("pages/product.html", r#"{% include "parts/product_fields.html" %}"#)]).await;
    assert!(!is_described().await);
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "off"})).await;
    assert!(is_described().await);
}

#[tokio::test]
async fn a_new_field_does_not_publish_the_values_of_a_deleted_one() {
    let shop = shop_with_fields().await;
    let deleted = shop.harness.admin(&format!("DELETE {FIELDS}/supplier"), &["if-match: *"], "").await;
    assert!(deleted.status.is_success(), "{}", deleted.text);
    let field = |is_public: bool| json!({"key": "supplier", "label": "Made by", "is_public": is_public});
    let create = format!("POST {FIELDS}");
    let refused = shop.harness.admin(&create, &["idempotency-key: a"], &field(true).to_string()).await;
    assert_eq!(refused.expect(422)["errors"][0]["pointer"], "/is_public");
    shop.admin(&create, field(false)).await;
    assert!(!shop.browser().page("/products/shirt").await.contains("Acme"));
}
