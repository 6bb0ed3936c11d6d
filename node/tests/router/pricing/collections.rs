//! Discounts on collections.

use std::sync::atomic::Ordering;

use serde_json::json;

use super::{Shop, due, eur};

#[tokio::test]
async fn a_discount_compares_texts_as_the_storefront_does_from_version_11() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let product = json!({"title": "Rug, 10 m²", "tags": ["ｶﾞﾗｽ"], "vendor": "ԳՈՐԳ"});
    shop.change("PATCH /admin/v1/products/s0", product).await;
    shop.change("POST /admin/v1/categories", json!({"title": "Chosen"})).await;
    let half = json!({"kind": "product_percentage", "percent": "50", "products": {"categories": ["chosen"]}});
    shop.promote("half", half).await;
    for condition in [json!({"title_contains": "m2"}), json!({"tag": "ガラス"}), json!({"vendor": "գորգ"})]
    {
        shop.change("PATCH /admin/v1/categories/chosen", json!({"details": {"conditions": [condition]}}))
            .await;
        for (version, total) in [(10, 1000), (11, 500)] {
            shop.harness.core.active_version.store(version, Ordering::Relaxed);
            assert_eq!(due(&shop.order(json!({})).await).1, total, "{condition} at version {version}");
        }
    }
}

#[tokio::test]
async fn a_discount_works_with_every_kind_of_collection() {
    let mut shop = Shop::with(&[(100, 1)]).await;
    let product = shop.add(1000, 1, json!({"compare_at": [eur(2000)]})).await;
    shop.change(
        "PATCH /admin/v1/products/s1",
        json!({"title": "Grüner Tee", "tags": ["Été"], "vendor": "Müller"}),
    )
    .await;
    shop.change("POST /admin/v1/categories", json!({"title": "Chosen"})).await;
    let half = |field: &str| json!({"kind": "product_percentage", "percent": "50", field: {"categories": ["chosen"]}});
    shop.promote("half", half("products")).await;
    for (details, total) in [
        (json!({"products": [product["id"]]}), 600),
        (json!({"products": []}), 1100),
        (json!({"conditions": [{"tag": "ETE"}, {"vendor": "muller"}, {"title_contains": "GRÜN"}]}), 600),
        (json!({"conditions": [{"not_tag": "été"}]}), 1050),
        (json!({"conditions": [{"on_sale": true}, {"in_stock": true}, {"category": "s1"}]}), 600),
        (json!({"conditions": [{"price_below": eur(1000)}, {"price_from": eur(1000)}]}), 1100),
        (json!({"match_any": true}), 550),
        (json!({"conditions": []}), 1100),
    ] {
        shop.change("PATCH /admin/v1/categories/chosen", json!({"details": details})).await;
        assert_eq!(shop.total().await, total, "{details}");
    }
    shop.change("PATCH /admin/v1/categories/s1", json!({"details": {"parent": "chosen"}})).await;
    assert_eq!(shop.total().await, 600);
    let form = shop.harness.admin("GET /console/discounts/-/new", &[], "").await.text;
    assert!(form.contains("value=\"chosen\""), "{form}");

    shop.promote("half", half("excluded")).await;
    let page = shop.harness.admin("GET /console/collections/chosen", &[], "").await.text;
    assert!(page.contains("while a discount excludes it") && !page.contains("Delete collection"), "{page}");
    shop.harness.admin("DELETE /admin/v1/categories/chosen", &["if-match: *"], "").await.expect(409);
    assert_eq!(due(&shop.quote(json!({})).await).1, 1050);
}

#[tokio::test]
async fn a_collection_can_have_sixty_conditions() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.change("PATCH /admin/v1/products/s0", json!({"tags": ["tag60"]})).await;
    let category = |count: u32| {
        let conditions = Vec::from_iter((1..=count).map(|number| json!({"tag": format!("tag{number}")})));
        json!({"title": "Chosen", "details": {"conditions": conditions, "match_any": true}})
    };
    let refused = shop.harness.admin("POST /admin/v1/categories", &[], &category(61).to_string()).await;
    assert_eq!(refused.expect(422)["errors"][0]["pointer"], "/details/conditions");
    shop.change("POST /admin/v1/categories", category(60)).await;
    let half = json!({"kind": "product_percentage", "percent": "50", "products": {"categories": ["chosen"]}});
    shop.promote("half", half).await;
    assert_eq!(shop.total().await, 500, "the last condition matches");
}
