//! The details of products, orders and customers.

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, each, eur, id};
use crate::commerce::import_of;

async fn found(shop: &Shop, kind: &str, value: &str) -> Value {
    each(&shop.get(&format!("/admin/v1/metadata/{kind}?key=erp&value={value}")).await["data"], "/id")
}

#[tokio::test]
async fn a_product_keeps_its_details_when_an_older_client_changes_it() {
    let mut shop = Shop::with(&[]).await;
    // Products of the same millisecond are listed in any order.
    shop.harness.core.behind_ms.store(1_000, std::sync::atomic::Ordering::Relaxed);
    shop.add(1000, 1, json!({})).await;
    shop.harness.core.behind_ms.store(0, std::sync::atomic::Ordering::Relaxed);
    let product = shop.add(1000, 1, json!({"weight_grams": 250, "origin": "jpn"})).await;
    let line = format!("PATCH /admin/v1/products/{}", id(&product));
    let german = json!({"title": "Tee", "description": "<b>gut</b><script>x</script>"});
    shop.change(
        &line,
        json!({"details": {"categories": ["s0"], "translations": {"de": german}, "metadata": {"erp": 42}}}),
    )
    .await;
    let changed =
        shop.send(&line, json!({"variants": [{"sku": "S1", "prices": [eur(5)]}]})).await.expect(200);
    assert_eq!(changed["variants"][0]["details"], product["variants"][0]["details"]);
    assert_eq!(changed["variants"][0]["details"]["origin"], "JP");
    assert_eq!(changed["details"]["translations"]["de"]["description"], "<b>gut</b>");
    assert_eq!(changed["details"]["metadata"], json!({"erp": 42}));
    let listed = async || each(&shop.get("/store/v1/products?category=s0").await["data"], "/slug");
    assert_eq!(
        (listed().await, found(&shop, "products", "42").await),
        (json!(["s1", "s0"]), json!([product["id"]]))
    );
    shop.change(&line, json!({"details": null})).await;
    assert_eq!((listed().await, found(&shop, "products", "42").await), (json!(["s0"]), json!([])));
}

#[tokio::test]
async fn details_of_people_are_found_changed_and_erased() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let named = shop.customer(json!({"group": "trade"})).await;
    let customer = format!("/admin/v1/customers/{}", named["customer_id"].as_str().unwrap());
    let details =
        json!({"details": {"company": "Hidden Ltd", "vat_id": "gr 094.259.216", "metadata": {"erp": "a"}}});
    shop.change(&format!("PATCH {customer}"), details.clone()).await;
    shop.send(&format!("PATCH {}", customer.replace("admin", "store")), json!({"terms": {"group": "vip"}}))
        .await
        .expect(422);
    let changes =
        merge_patch(merge_patch(details, named.clone()), json!({"shipping_address": {"district": "Mitte"}}));
    let path = format!("/admin/v1/orders/{}", id(&shop.place(changes).await.expect(201)));
    shop.change(&format!("PATCH {path}"), json!({"details": {"tags": ["rush"], "metadata": {"erp": true}}}))
        .await;
    let order = shop.get(&path).await;
    assert_eq!(
        [&order["details"]["vat_id"], &order["shipping_address"]["district"], &order["pricing"]["group"]],
        ["EL094259216", "Mitte", "trade"]
    );
    let all = async || {
        json!([
            found(&shop, "orders", "a").await,
            found(&shop, "orders", "true").await,
            found(&shop, "customers", "a").await
        ])
    };
    assert_eq!(all().await, json!([[], [order["id"]], [named["customer_id"]]]));
    shop.change(&format!("POST {customer}/erase"), json!({})).await;
    assert_eq!(all().await, json!([[], [], []]));
    assert!(!shop.get(&path).await.to_string().contains("Hidden"));
}

#[tokio::test]
async fn an_import_reads_details_and_keeps_those_that_it_has_no_column_for() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 1, json!({"tax_category": "food", "barcode": "4006", "tracks_stock": true})).await;
    let file = "Handle,Title,SKU,Price,Variant Grams,Barcode,Compare-at price,Charge tax,Inventory tracker\n\
        s0,Tea,S0,9.00,453.59237,4.01E+12,12.00,TRUE,\n";
    let job = import_of(file, &shop.harness, "", "idempotency-key: file").await;
    assert_eq!(each(&job["warnings"], "/column"), json!(["Barcode"]));
    let details = shop.get("/store/v1/products/s0").await["variants"][0]["details"].take();
    assert_eq!(
        json!(["weight_grams", "barcode", "tax_category", "compare_at"].map(|name| &details[name])),
        json!([453, "4006", "food", [eur(1200)]])
    );
    // Its stock is not tracked, so it ships without a unit on hand.
    shop.change(
        &format!("POST /admin/v1/orders/{}/fulfilments", id(&shop.order(json!({})).await)),
        json!({}),
    )
    .await;
}

#[tokio::test]
async fn texts_for_search_engines_customs_numbers_and_notes_come_back() {
    let mut shop = Shop::with(&[]).await;
    let product = shop.add(1000, 1, json!({"hs_code": "090210", "origin": "JP"})).await;
    let details = json!({"seo_title": "Green tea", "seo_description": "From Uji"});
    shop.change(&format!("PATCH /admin/v1/products/{}", id(&product)), json!({"details": details})).await;
    let shown = shop.get("/store/v1/products/s0").await;
    let texts = &shown["details"];
    let variant = &shown["variants"][0]["details"];
    assert_eq!(
        [&texts["seo_title"], &texts["seo_description"], &variant["hs_code"], &variant["origin"]],
        ["Green tea", "From Uji", "090210", "JP"]
    );
    let placed = shop.place(json!({"details": {"note": "Ring twice"}})).await.expect(201);
    assert_eq!(shop.get(&format!("/admin/v1/orders/{}", id(&placed))).await["details"]["note"], "Ring twice");
}

#[tokio::test]
async fn ending_backorders_ends_sales_beyond_the_stock() {
    for by_file in [false, true] {
        let mut shop = Shop::with(&[]).await;
        let product = shop.add(1000, 1, json!({})).await;
        import_of(
            "Handle,Title,SKU,Inventory tracker\ns0,Tea,S0,\n",
            &shop.harness,
            "",
            "idempotency-key: a",
        )
        .await;
        shop.place(json!({})).await.expect(201);
        if by_file {
            import_of(
                "Handle,Title,SKU,Variant Inventory Policy\ns0,Tea,S0,deny\n",
                &shop.harness,
                "",
                "idempotency-key: b",
            )
            .await;
        } else {
            let variant = json!({"sku": "S0", "prices": [eur(1000)], "backorder": "refuse"});
            shop.change(
                &format!("PATCH /admin/v1/products/{}", id(&product)),
                json!({"variants": [variant]}),
            )
            .await;
        }
        assert_eq!(shop.place(json!({})).await.json()["code"], "out_of_stock", "{by_file}");
    }
}
