//! The product exports of WooCommerce and Matrixify. The data in the files is invented.

mod fields;

use serde_json::{Value, json};
use shop::ids::RequestId;
use shopnode_base::clock::random;

use super::commerce::{end_of, selling};
use crate::Harness;

/// Imports a file that may overwrite products.
pub(super) async fn send(shop: &Harness, file: &str) -> Value {
    upload(shop, "/admin/v1/imports?overwrite=true", file).await
}

pub(super) async fn upload(shop: &Harness, path: &str, file: &str) -> Value {
    let request = http::Request::post(path)
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", shop.admin))
        .header("idempotency-key", RequestId(random().unwrap()).to_string())
        .header("content-type", "text/csv");
    let accepted = shop.send(request.body(file.as_bytes().to_vec().into()).unwrap()).await;
    assert_eq!(accepted.status, 202, "{}", accepted.text);
    end_of(shop, accepted.header("location")).await
}

/// Imports a file that has no errors, and checks that a second import changes no product.
async fn import(shop: &Harness, file: &str) -> Value {
    let job = send(shop, file).await;
    assert_eq!((&job["status"], &job["errors"]), (&json!("completed"), &json!([])), "{job:#}");
    let again = send(shop, file).await;
    assert!(["created", "updated", "failed"].iter().all(|count| again["progress"][*count] == 0), "{again:#}");
    job
}

async fn shop_with(file: &str) -> (Harness, Value) {
    let shop = selling().await;
    let job = import(&shop, file).await;
    (shop, job)
}

async fn get(shop: &Harness, path: &str) -> Value {
    shop.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

async fn all_titled(shop: &Harness, title: &str) -> Vec<Value> {
    let listed = get(shop, "products?limit=100").await;
    listed["data"].as_array().unwrap().iter().filter(|product| product["title"] == title).cloned().collect()
}

async fn titled(shop: &Harness, title: &str) -> Value {
    all_titled(shop, title).await.pop().expect(title)
}

async fn variant(shop: &Harness, title: &str) -> Value {
    titled(shop, title).await["variants"][0].take()
}

async fn prices(shop: &Harness, title: &str) -> Vec<i64> {
    let products = all_titled(shop, title).await;
    let variants = products.iter().flat_map(|product| product["variants"].as_array().unwrap());
    let mut prices = Vec::from_iter(variants.map(|variant| variant["prices"][0]["amount"].as_i64().unwrap()));
    prices.sort_unstable();
    prices
}

async fn stock(shop: &Harness, sku: &str) -> Value {
    get(shop, &format!("stock?sku={sku}")).await["data"][0]["on_hand"].clone()
}

#[track_caller]
fn says(value: &Value, words: &str) {
    assert!(value.to_string().contains(words), "{words}: {value:#}");
}

#[tokio::test]
async fn the_stock_of_a_parent_limits_its_variants() {
    let (shop, job) = shop_with(include_str!("woo-parent-stock.csv")).await;
    assert_eq!([stock(&shop, "CANDLE-F").await, stock(&shop, "CANDLE-C").await], [2, 1]);
    let fig = variant(&shop, "Beeswax candle").await;
    assert_ne!(fig["details"]["tracks_stock"], false);
    assert_eq!(fig["backorder"], json!(shop::catalog::Backorder::Refuse));
    says(&job["warnings"], "divided");
}

#[tokio::test]
async fn parents_with_one_sku_keep_their_own_variations() {
    let file = include_str!("woo-parents-share-sku.csv");
    let (shop, _) = shop_with(file).await;
    assert_eq!(prices(&shop, "Olive tree").await, [30_000, 45_000]);
    assert_eq!(prices(&shop, "Lemon tree").await, [2_500, 4_000]);
    let unclear = send(&shop, &file.replace("Lemon", "Olive")).await;
    says(&unclear["errors"][0], "TREE");
    says(&unclear["errors"][1], "TREE");
    says(&unclear["detail"], "every product has an error");
}

#[tokio::test]
async fn categories_keep_their_tree() {
    let (shop, _) = shop_with(include_str!("woo-category-tree.csv")).await;
    assert_eq!(get(&shop, "categories").await["data"].as_array().unwrap().len(), 4);
    for (title, parent) in [("Oxford shirt", "men"), ("Silk blouse", "women")] {
        let product = titled(&shop, title).await;
        let category = get(&shop, &format!("categories/{}", product["category"].as_str().unwrap())).await;
        assert_eq!([&category["title"], &category["details"]["parent"]], ["Shirts", parent]);
    }
}

#[tokio::test]
async fn texts_arrive_as_wordpress_shows_them() {
    let (shop, job) = shop_with(include_str!("woo-description.csv")).await;
    assert_eq!(titled(&shop, "Plum jam – 250 g").await["description"], "<p>Cooked in copper pans.</p>");
    says(&job["warnings"], "shortcodes");
    assert_eq!(job["warnings"][1]["column"], "Stock");
    says(&titled(&shop, "Fig jam").await, "</h3><p>Figs 60%<br>Sugar 39%<br>Lemon 1%</p>");
    says(&titled(&shop, "Gift box").await, "Large</strong></p><p>Holds six jars and contains walnuts.");
}

#[tokio::test]
async fn products_with_one_name_stay_apart() {
    let men = include_str!("woo-same-name-1.csv");
    let kids = include_str!("woo-same-name-2.csv");
    // With both IDs and SKUs, and with only one of them.
    for (column, renamed) in [("ID,", "ID,"), ("ID,", "Other,"), ("SKU,", "Other,")] {
        let (shop, _) = shop_with(&men.replace(column, renamed)).await;
        import(&shop, &kids.replace(column, renamed)).await;
        assert_eq!(prices(&shop, "Classic hoodie").await, [2_900, 5_900]);
    }
}

#[tokio::test]
async fn a_renamed_product_stays_one_product() {
    let (shop, _) = shop_with(include_str!("woo-same-name-1.csv")).await;
    import(&shop, include_str!("woo-renamed.csv")).await;
    assert!(all_titled(&shop, "Classic hoodie").await.is_empty());
    assert_eq!(stock(&shop, "HOOD-MEN").await, 5);
    // Another shop's product with the same ID does not replace it.
    import(&shop, "ID,Type,SKU,Name,Regular price\n101,simple,PAN,Pan,20\n").await;
    assert_eq!(prices(&shop, "Classic hoodie in grey").await, [5_500]);
}

#[tokio::test]
async fn matrixify_products_have_their_description_weight_and_cost() {
    let file = include_str!("matrixify-products.csv");
    let (shop, _) = shop_with(file).await;
    assert_eq!(titled(&shop, "Wool socks").await["description"], "<p>Knitted from merino.</p>");
    let socks = variant(&shop, "Wool socks").await;
    assert_eq!([&socks["details"]["weight_grams"], &socks["details"]["cost"]["amount"]], [200, 500]);
    says(&send(&shop, &file.replace("MERGE", "DELETE")).await["errors"], "DELETE");
}

async fn check_translated(file: &str) {
    let (shop, _) = shop_with(file).await;
    assert_eq!(titled(&shop, "Mug").await["vendor"], "Nordlicht");
    assert_eq!(variant(&shop, "Mug").await["details"]["weight_grams"], 350);
    assert_eq!(prices(&shop, "Mug").await, [990]);
    assert_eq!(prices(&shop, "Cap").await, [1_990, 1_990]);
    for (sku, units) in [("MUG-1", 5), ("CAP-S", 2), ("CAP-M", 3)] {
        assert_eq!(stock(&shop, sku).await, units);
    }
}

#[tokio::test]
async fn a_german_export_arrives() {
    check_translated(include_str!("woo-german.csv")).await;
}

#[tokio::test]
async fn a_turkish_export_arrives() {
    check_translated(include_str!("woo-turkish.csv")).await;
}

#[tokio::test]
async fn some_translated_columns_are_enough() {
    let (shop, _) = shop_with(include_str!("woo-german-some-columns.csv")).await;
    assert_eq!(prices(&shop, "Mug").await, [990]);
}

#[tokio::test]
async fn in_stock_without_a_quantity_is_for_sale() {
    let file = include_str!("woo-no-stock-column.csv");
    let (shop, _) = shop_with(file).await;
    assert_eq!(variant(&shop, "Field guide").await["details"]["tracks_stock"], false);
    import(&shop, &file.replace(",1,15", ",0,15")).await;
    assert_eq!(variant(&shop, "Field guide").await["backorder"], json!(shop::catalog::Backorder::Refuse));
    // Stock that the shop counts stays limited.
    let before = variant(&shop, "Tea").await;
    import(&shop, &file.replace("1,simple,BOOK-1,Field guide", "2,simple,TEA-1,Tea")).await;
    let after = variant(&shop, "Tea").await;
    assert_eq!((&after["details"], &after["backorder"]), (&before["details"], &before["backorder"]));
}

#[tokio::test]
async fn a_sale_keeps_its_dates() {
    let shop = selling().await;
    let file = include_str!("woo-sale-dates.csv");
    shop.admin("PATCH /admin/v1/settings", &["if-match: *"], r#"{"time_zone": "Asia/Tokyo"}"#)
        .await
        .expect(200);
    import(&shop, file).await;
    let lamp = variant(&shop, "Desk lamp").await;
    let rule = &lamp["details"]["price_rules"][0];
    assert_eq!([&lamp["prices"][0]["amount"], &rule["price"]["amount"]], [5_000, 3_000]);
    assert_eq!([&rule["from"], &rule["until"]], ["2019-12-31T15:00:00.000Z", "2099-12-31T15:00:00.000Z"]);
    import(&shop, &file.replace(",30,", ",,")).await;
    assert!(variant(&shop, "Desk lamp").await["details"]["price_rules"][0].is_null());
}

#[tokio::test]
async fn every_dropped_value_is_named() {
    let rows = Vec::from_iter((1..=40).map(|id| format!("\"simple, downloadable\",Book {id},5,1,,,\n")));
    let file = format!(
        "Type,Name,Regular price,In stock?,Brands,Upsells,Purchase note\n{}external,Pen,2,1,\"A, B\",,Thanks\n",
        rows.concat()
    );
    let (shop, job) = shop_with(&file).await;
    for words in
        ["without its files", "to its variants (rows 2 to 41)", "only the first brand", "external product"]
    {
        says(&job["warnings"], words);
    }
    says(&job, "unused columns: Purchase note");
    assert_eq!(titled(&shop, "Pen").await["status"], "draft");
}

#[tokio::test]
async fn a_known_column_does_not_stand_in_for_a_missing_one() {
    let file = include_str!("woo-german.csv").replacen(",Name,", ",", 1);
    says(&send(&selling().await, &file).await["errors"], "the column Name was not found");
}

#[tokio::test]
async fn frequent_warnings_do_not_hide_a_rare_one() {
    let unpriced = Vec::from_iter((1..=60).map(|id| format!("simple,Book {id},,\n")));
    let file = format!("Type,Name,Stock,Regular price\n{}simple,Pen,-2,3\n", unpriced.concat());
    says(&send(&selling().await, &file).await["warnings"], "oversold");
}

#[tokio::test]
async fn repeated_warnings_name_all_their_rows() {
    let rows = Vec::from_iter((2..=121).map(|row| format!("{row},simple,S{row},Mug {row},1,1,")));
    let file = format!("ID,Type,SKU,Name,Published,Stock,Regular price\n{}\n", rows.join("\n"));
    let job = send(&selling().await, &file).await;
    assert_eq!(job["warnings"][30]["row"], 32, "{job:#}");
    says(&job["warnings"][30], "cannot be ordered; similar warnings follow (rows 33 to 121)");
}

#[tokio::test]
async fn flags_ids_and_parents_may_have_zero_decimals() {
    let file = "ID,Type,SKU,Name,Published,In stock?,Stock,Backorders allowed?,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)\n\
        6.0,variable,700,Hood,1.0,1.0,,0.0,,,Size,\"S, M\"\n\
        7.0,variation,H-S,Hood - S,1.0,1.0,4.0,0.0,45,id:6,Size,S\n\
        8.0,variation,H-M,Hood - M,1.0,1.0,2.0,0.0,46,700.0,Size,M\n";
    let (shop, _) = shop_with(file).await;
    assert_eq!(titled(&shop, "Hood").await["status"], "published");
    assert_eq!(prices(&shop, "Hood").await, [4500, 4600]);
    assert_eq!(stock(&shop, "H-S").await, 4);
}

#[tokio::test]
async fn a_match_by_name_alone_gets_a_warning() {
    let shop = selling().await;
    let file = "ID,Type,SKU,Name,Published,Stock,Regular price\n2,simple,,Hood,1,1,2\n";
    let hood = r#"{"title": "Hood", "variants": [{"sku": "HOOD"}]}"#;
    shop.admin("POST /admin/v1/products", &[], hood).await.expect(201);
    says(&send(&shop, file).await["warnings"], "overwrites the product hood");
}
