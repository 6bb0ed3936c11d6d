//! An import keeps what has changed in the shop, unless it is told to overwrite.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::Timestamp;
use shop::import::ErasePreview;

use super::commerce::{end_of, selling};
use super::woocommerce::{send, upload};
use crate::Harness;

const BEFORE: &str = "2020-01-01T00:00:00Z";
const AFTER: &str = "2099-01-01T00:00:00Z";
const SHIRTS: &str =
    "Handle,Title,Option1 Name,Option1 Value,SKU,Price\nshirt,Shirt,Size,S,S-S,119\nshirt,,,M,S-M,119\n";

async fn import(shop: &Harness, made_at: &str, file: &str) -> Value {
    upload(shop, &format!("/admin/v1/imports?made_at={made_at}"), file).await
}

async fn get(shop: &Harness, path: &str) -> Value {
    shop.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

async fn price(shop: &Harness) -> Value {
    get(shop, "products/shirt").await["variants"][0]["prices"][0]["amount"].take()
}

/// Returns a file with more products than an entry of the trail names.
fn cups(price: u32) -> String {
    let rows = (0..14).map(|number| format!("cup-{number},Cup,draft,CUP-{number},{price}\n"));
    format!("Handle,Title,Status,SKU,Price\n{}", String::from_iter(rows))
}

/// Deletes what the shop keeps of an import, as its expiry does.
fn forget(shop: &Harness, job: &Value) {
    shop.run(ErasePreview { id: job["id"].as_str().unwrap().parse().unwrap() });
}

#[track_caller]
fn refuses(job: &Value, words: &str) {
    assert!(job["errors"].to_string().contains(words), "{words}: {job:#}");
}

#[tokio::test]
async fn an_edited_price_survives_old_files_but_not_a_new_feed() {
    let shop = selling().await;
    import(&shop, BEFORE, SHIRTS).await;
    let dearer = r#"{"prices": [{"amount": 14900, "currency": "EUR"}]}"#;
    shop.admin("PATCH /admin/v1/products/shirt/variants/S-S", &["if-match: *"], dearer).await.expect(200);

    refuses(&import(&shop, BEFORE, "SKU,Price\nS-S,130\n").await, "would undo the edit");
    refuses(&import(&shop, AFTER, &SHIRTS.replace("Shirt", "Top")).await, "would undo the edit");
    let other_field = import(&shop, BEFORE, "SKU,Price\nS-M,130\n").await;
    assert_eq!(other_field["progress"]["updated"], 1, "{other_field:#}");
    assert_eq!(price(&shop).await, 14_900);

    import(&shop, AFTER, "SKU,Price\nS-S,119\n").await;
    assert_eq!(price(&shop).await, 11_900);
}

#[tokio::test]
async fn stock_that_has_moved_is_kept_unless_an_import_moved_it() {
    let shop = selling().await;
    let on_hand = async || get(&shop, "stock?sku=TEA-1").await["data"][0]["on_hand"].take();
    for units in [20, 30] {
        import(&shop, BEFORE, &format!("SKU,Stock\nTEA-1,{units}\n")).await;
        assert_eq!(on_hand().await, units);
    }
    let counted = r#"{"sku": "TEA-1", "on_hand": 4}"#;
    shop.admin("POST /admin/v1/stock/set", &["idempotency-key: count"], counted).await.expect(200);
    for (made_at, units) in [(BEFORE, 4), (AFTER, 30)] {
        let job = import(&shop, made_at, "SKU,Stock\nTEA-1,30\n").await;
        assert_eq!(job["errors"], json!([]));
        assert_eq!(on_hand().await, units);
    }
}

#[tokio::test]
async fn an_edited_page_survives_its_file() {
    let shop = selling().await;
    let path = format!("/admin/v1/imports?kind=pages&made_at={BEFORE}");
    let file = "Handle,Title\nabout,About\n";
    upload(&shop, &path, file).await;
    shop.admin("PUT /admin/v1/pages/about", &["if-match: *"], r#"{"title": "Us"}"#).await.expect(200);
    refuses(&upload(&shop, &path, file).await, "would undo the edit");
}

#[tokio::test]
async fn without_a_time_only_a_feed_or_the_option_replaces_an_edit() {
    let shop = selling().await;
    send(&shop, SHIRTS).await;
    let dearer = r#"{"prices": [{"amount": 14900, "currency": "EUR"}]}"#;
    for (query, file) in [("", "SKU,Price\nS-S,119\n"), ("?overwrite=true", SHIRTS)] {
        shop.admin("PATCH /admin/v1/products/shirt/variants/S-S", &["if-match: *"], dearer).await.expect(200);
        refuses(&upload(&shop, "/admin/v1/imports", SHIRTS).await, "would undo the edit");
        upload(&shop, &format!("/admin/v1/imports{query}"), file).await;
        assert_eq!(price(&shop).await, 11_900, "{query}");
    }
}

#[tokio::test]
async fn an_edited_customer_survives_a_file_of_any_time() {
    let shop = selling().await;
    let path = format!("/admin/v1/imports?kind=customers&made_at={BEFORE}");
    let file = |name: &str| format!("Email,Last Name\nada@example.com,{name}\n");
    for name in ["Milbanke", "Byron", "King"] {
        assert_eq!(upload(&shop, &path, &file(name)).await["errors"], json!([]), "an import is no edit");
    }
    let line = "PATCH /admin/v1/customers/ada@example.com";
    shop.admin(line, &["if-match: *"], r#"{"name": "Lovelace"}"#).await.expect(204);
    for path in [path.clone(), path.replace(BEFORE, AFTER)] {
        refuses(&upload(&shop, &path, &file("King")).await, "changes name of a customer who was edited");
    }
    assert_eq!(get(&shop, "customers/ada@example.com").await["name"], "Lovelace");
}

#[tokio::test]
async fn a_filtered_sheet_deletes_no_variant() {
    let shop = selling().await;
    send(&shop, SHIRTS).await;
    let filtered = SHIRTS.replace("shirt,,,M,S-M,119\n", "");
    refuses(&import(&shop, AFTER, &filtered).await, "lacks the variant S-M");
    assert_eq!(get(&shop, "products/shirt").await["variants"][1]["sku"], "S-M");
}

#[tokio::test]
async fn another_woocommerce_shop_overwrites_no_product_with_its_id() {
    let shop = selling().await;
    let file = "ID,Type,SKU,Name,Published,Stock,Regular price\n2,simple,,Hood,1,1,2\n";
    send(&shop, file).await;
    let job = import(&shop, AFTER, &file.replace("Hood", "Lamp")).await;
    refuses(&job, "only the ID or only the name");
    assert!(!job["warnings"].to_string().contains("renames"), "{job:#}");
    assert_eq!(import(&shop, AFTER, file).await["progress"]["unchanged"], 1);
}

#[tokio::test]
async fn an_older_file_keeps_the_price_and_the_stock_of_a_newer_one() {
    let shop = selling().await;
    import(&shop, BEFORE, SHIRTS).await;
    import(&shop, AFTER, "SKU,Price\nS-S,149\n").await;
    refuses(&import(&shop, BEFORE, SHIRTS).await, "would undo the edit");
    assert_eq!(price(&shop).await, 14_900);
    let other_field = import(&shop, BEFORE, "SKU,Price\nS-M,130\n").await;
    assert_eq!(other_field["progress"]["updated"], 1, "{other_field:#}");

    import(&shop, AFTER, "SKU,Stock\nTEA-1,4\n").await;
    import(&shop, BEFORE, "SKU,Stock\nTEA-1,30\n").await;
    assert_eq!(get(&shop, "stock?sku=TEA-1").await["data"][0]["on_hand"], 4);
}

#[tokio::test]
async fn only_the_option_brings_back_a_deleted_product() {
    let shop = selling().await;
    import(&shop, BEFORE, SHIRTS).await;
    let archived = r#"{"status": "archived"}"#;
    shop.admin("PATCH /admin/v1/products/shirt", &["if-match: *"], archived).await.expect(200);
    let id = get(&shop, "products/shirt").await["id"].take();
    let delete = format!("DELETE /admin/v1/products/{}", id.as_str().unwrap());
    shop.admin(&delete, &["if-match: *"], "").await.expect(204);
    for made_at in [BEFORE, AFTER] {
        refuses(&import(&shop, made_at, SHIRTS).await, "was deleted in the shop");
    }
    let other = import(&shop, BEFORE, "Handle,Title,SKU,Price\ncap,Cap,CAP,9\n").await;
    assert_eq!(other["progress"]["created"], 1, "{other:#}");
    assert_eq!(send(&shop, SHIRTS).await["progress"]["created"], 1);
}

#[tokio::test]
async fn an_older_file_brings_back_no_erased_customer() {
    let shop = selling().await;
    let path = |made_at: &str| format!("/admin/v1/imports?kind=customers&made_at={made_at}");
    let file = "Email,Last Name\nada@example.com,King\n";
    upload(&shop, &path(BEFORE), file).await;
    shop.admin("POST /admin/v1/customers/ada@example.com/erase", &[], "").await.expect(204);
    refuses(&upload(&shop, &path(BEFORE), file).await, "the one who was erased");
    // A read model that is behind may lack the erasure.
    shop.core.read_model_limit.store(shop.core.applied_now(), Ordering::Relaxed);
    refuses(&upload(&shop, &path(BEFORE), file).await, "the one who was erased");
    shop.core.read_model_limit.store(u64::MAX, Ordering::Relaxed);
    assert_eq!(upload(&shop, &path(AFTER), file).await["progress"]["created"], 1);
}

#[tokio::test]
async fn a_file_that_was_saved_again_keeps_the_price_of_a_list() {
    let shop = selling().await;
    for file in [SHIRTS, SHIRTS.replace("119", "120").as_str(), SHIRTS] {
        assert_eq!(import(&shop, AFTER, file).await["errors"], json!([]), "a correction is no edit");
    }
    import(&shop, AFTER, "SKU,Price\nS-S,149\n").await;
    refuses(&import(&shop, AFTER, SHIRTS).await, "changes variants.S-S.prices");
    assert_eq!(price(&shop).await, 14_900);
}

#[tokio::test]
async fn units_that_have_gone_do_not_come_back_with_a_file() {
    let shop = selling().await;
    let on_hand = async || get(&shop, "stock?sku=CAP").await["data"][0]["on_hand"].take();
    let file = |units: i64| format!("Handle,Title,SKU,Price,Variant Inventory Qty\ncap,Cap,CAP,9,{units}\n");
    for units in [5, 7, 5] {
        import(&shop, AFTER, &file(units)).await;
        assert_eq!(on_hand().await, units);
    }
    let gone = r#"{"sku": "CAP", "by": -2}"#;
    shop.admin("POST /admin/v1/stock/adjust", &["idempotency-key: gone"], gone).await.expect(200);
    import(&shop, AFTER, &file(5)).await;
    assert_eq!(on_hand().await, 3);
    for _ in 0..2 {
        import(&shop, BEFORE, "SKU,Stock\nTEA-1,40\n").await;
    }
    assert_eq!(get(&shop, "stock?sku=TEA-1").await["data"][0]["on_hand"], 40);
    let gone = gone.replace("CAP", "TEA-1");
    shop.admin("POST /admin/v1/stock/adjust", &["idempotency-key: tea"], &gone).await.expect(200);
    import(&shop, BEFORE, "SKU,Stock\nTEA-1,50\n").await;
    assert_eq!(get(&shop, "stock?sku=TEA-1").await["data"][0]["on_hand"], 48);
}

#[tokio::test]
async fn a_long_file_of_customers_can_be_corrected_twice() {
    let shop = selling().await;
    for name in ["Milbanke", "Byron", "King"] {
        let rows = Vec::from_iter((0..15).map(|number| format!("c{number}@example.com,{name}\n")));
        let file = format!("Email,Last Name\n{}", rows.concat());
        assert_eq!(upload(&shop, "/admin/v1/imports?kind=customers", &file).await["errors"], json!([]));
    }
}

#[tokio::test]
async fn a_file_corrects_only_the_redirects_that_nobody_has_edited() {
    let shop = selling().await;
    let path = "/admin/v1/imports?kind=redirects";
    let file = "Path,Target\n/a,/old\n/b,/old\n/c,/old\n";
    upload(&shop, path, file).await;
    shop.admin("PATCH /admin/v1/redirects", &[], r#"{"/a": null, "/b": "/edited"}"#).await.expect(200);
    let job = upload(&shop, path, &file.replace("old", "new")).await;
    let counts = ["created", "updated", "failed"].map(|name| &job["progress"][name]);
    assert_eq!(json!(counts), json!([0, 1, 2]), "{job:#}");
}

#[tokio::test]
async fn a_list_sets_weights_whose_unit_is_certain() {
    let shop = selling().await;
    send(&shop, SHIRTS).await;
    for (file, grams) in [
        ("SKU,Variant Grams\nS-S,250\n", 250),
        ("SKU,Weight\nS-S,0.5 kg\n", 500),
        ("SKU,Weight\nS-S,2\n", 500),
        ("SKU,Price,Weight\nS-S,119,2 kg\n", 500),
    ] {
        import(&shop, AFTER, file).await;
        assert_eq!(
            get(&shop, "products/shirt").await["variants"][0]["details"]["weight_grams"],
            grams,
            "{file}"
        );
    }
}

#[tokio::test]
async fn only_the_option_lets_a_product_bring_back_a_deleted_collection() {
    let shop = selling().await;
    let file = |handle: &str, collection: &str| {
        format!("Handle,Title,Type,SKU,Price\n{handle},Cap,{collection},{handle},9\n")
    };
    for collection in ["Hats", "Caps"] {
        import(&shop, AFTER, &file("cap", collection)).await;
    }
    shop.admin("DELETE /admin/v1/categories/hats", &["if-match: *"], "").await.expect(204);
    for (handle, kept) in [("cap", json!("caps")), ("beret", Value::Null)] {
        let job = import(&shop, AFTER, &file(handle, "Hats")).await;
        assert!(job["warnings"].to_string().contains("hats was deleted"), "{job:#}");
        assert_eq!(get(&shop, &format!("products/{handle}")).await["category"], kept);
    }
    shop.admin("GET /admin/v1/categories/hats", &[], "").await.expect(404);
    send(&shop, &file("cap", "Hats")).await;
    assert_eq!(get(&shop, "products/cap").await["category"], "hats");
}

#[tokio::test]
async fn a_file_that_is_saved_again_undoes_no_part_of_a_bulk_edit() {
    let shop = selling().await;
    let handles = Vec::from_iter((0..14).map(|number| format!("cup-{number}")));
    let file = |title: &str, status: &str| {
        let rows = handles.iter().map(|handle| format!("{handle},{title},{status},{handle},9\n"));
        format!("Handle,Title,Status,SKU,Price\n{}", String::from_iter(rows))
    };
    import(&shop, AFTER, &file("Cup", "active")).await;
    let withdrawal = json!({"products": handles, "status": "draft"}).to_string();
    shop.admin("POST /admin/v1/product-changes", &["idempotency-key: bulk"], &withdrawal).await.expect(200);
    // Later changes must not hide the bulk edit.
    let prices = String::from_iter(handles.iter().map(|handle| format!("{handle},9,3\n")));
    let costs = import(&shop, AFTER, &format!("SKU,Price,Cost\n{prices}")).await;
    assert_eq!(costs["progress"]["updated"], 14, "{costs:#}");

    let again = import(&shop, AFTER, &file("Cup", "active")).await;
    assert_eq!(again["progress"]["failed"], 14, "{again:#}");
    let renamed = import(&shop, AFTER, &file("Mug", "draft")).await;
    assert_eq!(renamed["progress"]["updated"], 14, "{renamed:#}");
}

#[tokio::test]
async fn an_older_file_keeps_the_prices_of_an_import_that_has_expired() {
    let shop = selling().await;
    let first = import(&shop, BEFORE, &cups(9)).await;
    forget(&shop, &import(&shop, AFTER, &cups(12)).await);
    assert_eq!(import(&shop, BEFORE, &cups(9)).await["progress"]["failed"], 14);
    let renamed = import(&shop, BEFORE, &cups(12).replace("Cup", "Mug")).await;
    assert_eq!(renamed["progress"]["updated"], 14, "{renamed:#}");

    forget(&shop, &first);
    forget(&shop, &renamed);
    let job = import(&shop, BEFORE, &cups(9)).await;
    assert_eq!(job["progress"]["failed"], 14, "{job:#}");
    refuses(&job, "any field may be newer");
    assert_eq!(import(&shop, AFTER, &cups(15).replace("Cup", "Mug")).await["progress"]["updated"], 14);
}

#[tokio::test]
async fn a_long_file_can_be_undone_and_imported_again() {
    let shop = selling().await;
    import(&shop, BEFORE, &cups(9)).await;
    let job = import(&shop, BEFORE, &cups(12)).await;
    let line = format!("POST /admin/v1/imports/{}/undo", job["id"].as_str().unwrap());
    let accepted = shop.admin(&line, &["idempotency-key: undo"], "").await;
    end_of(&shop, accepted.header("location")).await;
    let again = import(&shop, BEFORE, &cups(12)).await;
    assert_eq!(again["progress"]["updated"], 14, "{again:#}");
}

#[tokio::test]
async fn an_edit_that_was_overwritten_blocks_no_later_file() {
    let shop = selling().await;
    send(&shop, SHIRTS).await;
    let dearer = r#"{"prices": [{"amount": 14900, "currency": "EUR"}]}"#;
    shop.admin("PATCH /admin/v1/products/shirt/variants/S-S", &["if-match: *"], dearer).await.expect(200);
    send(&shop, SHIRTS).await;
    for file in [SHIRTS.replace("119", "149").as_str(), SHIRTS] {
        assert_eq!(import(&shop, AFTER, file).await["errors"], json!([]));
    }
    assert_eq!(price(&shop).await, 11_900);
}

#[tokio::test]
async fn no_file_brings_back_the_redirects_of_a_large_deletion() {
    let shop = selling().await;
    let paths = Vec::from_iter((0..14).map(|number| format!("/old-{number}")));
    let rows = String::from_iter(paths.iter().map(|path| format!("{path},/new\n")));
    let file = format!("Path,Target\n{rows}");
    let path = format!("/admin/v1/imports?kind=redirects&made_at={AFTER}");
    upload(&shop, &path, &file).await;
    let deletion = Value::Object(paths.into_iter().map(|path| (path, Value::Null)).collect());
    shop.admin("PATCH /admin/v1/redirects", &[], &deletion.to_string()).await.expect(200);
    let job = upload(&shop, &path, &format!("{file}/other,/new\n")).await;
    let counts = ["created", "failed"].map(|name| &job["progress"][name]);
    assert_eq!(json!(counts), json!([1, 14]), "{job:#}");
}

#[tokio::test]
async fn rules_come_with_the_time_of_their_last_change() {
    let shop = selling().await;
    let changed_at = async |rules: &str| {
        let answer = shop.admin(&format!("GET /admin/v1/{rules}"), &[], "").await;
        answer.header("shopnode-rules-changed-at").parse::<Timestamp>().unwrap()
    };
    let others = [changed_at("tax").await, changed_at("shipping").await];
    let sale = r#"{"name": "sale", "kind": "free_shipping"}"#;
    for (method, body) in [("PUT", sale), ("DELETE", "")] {
        let before = changed_at("promotions").await;
        shop.core.ahead_ms.fetch_add(1, Ordering::Relaxed);
        let answer = shop.admin(&format!("{method} /admin/v1/promotions/sale"), &[], body).await;
        assert_eq!(answer.status, 204, "{}", answer.text);
        assert!(changed_at("promotions").await > before, "{method}");
    }
    assert_eq!([changed_at("tax").await, changed_at("shipping").await], others);

    // A node that finds the time only after new codes agrees with one that has kept it.
    let once = r#"{"name": "once", "kind": "free_shipping", "single_use_codes": true}"#;
    shop.admin("PUT /admin/v1/promotions/once", &[], once).await.expect(204);
    let kept = changed_at("promotions").await;
    shop.core.ahead_ms.fetch_add(1, Ordering::Relaxed);
    shop.admin("POST /admin/v1/promotions/once/codes", &["idempotency-key: codes"], r#"{"count": 1}"#)
        .await
        .expect(200);
    let tax = shop.admin("PUT /admin/v1/tax", &[], r#"{"home": "DE", "prices_include_tax": true}"#).await;
    assert!(changed_at("tax").await > kept, "{}", tax.text);
    assert_eq!(changed_at("promotions").await, kept);
}
