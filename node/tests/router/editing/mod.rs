//! Editing the shop by spreadsheet. The data in the files is invented.

mod round_trips;

use serde_json::{Value, json};

use super::woocommerce::upload;
use crate::Harness;

const BASE: &str = include_str!("qualifier-base.csv");

async fn empty_shop() -> Harness {
    let shop = Harness::new();
    shop.admin("POST /admin/v1/locations", &[], r#"{"name": "Main"}"#).await.expect(201);
    shop
}

/// `kind` is empty for products. The file overwrites, so that deleting a row deletes its variant.
async fn send(shop: &Harness, kind: &str, file: &str) -> Value {
    let kind = if kind.is_empty() { String::new() } else { format!("&kind={kind}") };
    upload(shop, &format!("/admin/v1/imports?copy_images=false&overwrite=true{kind}"), file).await
}

/// Imports a file that has no errors.
async fn import(shop: &Harness, kind: &str, file: &str) -> Value {
    let job = send(shop, kind, file).await;
    assert_eq!((&job["status"], &job["errors"]), (&json!("completed"), &json!([])), "{job:#}");
    job
}

async fn get(shop: &Harness, path: &str) -> Value {
    shop.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

async fn export(shop: &Harness, what: &str) -> String {
    let fresh = format!("shopnode-min-index: {}", shop.core.applied_now());
    let answer = shop.admin(&format!("GET /admin/v1/exports/{what}"), &[&fresh], "").await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    answer.text
}

/// Returns one member of each item in a list.
fn each<'a>(list: &'a Value, member: &str) -> Vec<&'a str> {
    list.as_array().into_iter().flatten().map(|item| item[member].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_column_that_changes_a_rows_meaning_is_refused() {
    let shop = empty_shop().await;
    import(&shop, "", BASE).await;
    let before = export(&shop, "products").await;
    for (kind, file) in [
        ("", include_str!("qualifier-group-price.csv")),
        ("", "SKU,Price,Min. quantity\nMUG,12,10"),
        ("", "SKU,Price,Gültig ab\nMUG,12,1.1.2099"),
        ("", "SKU,Price,Price\nMUG,12,13"),
        ("", "SKU,Price,Variant Price\nMUG,12,30"),
        ("", "SKU,Price,Company Name\nMUG,12,Acme"),
        ("", "SKU,Price,Sale Start\nMUG,12,2099-01-01"),
        ("", "SKU,Stock,Location Code\nMUG,5,N1"),
        ("", "Handle,Title,SKU,Price,Group\nmug,Mug,MUG,12,trade"),
        ("", "SKU,Price,B2B\nMUG,12,yes"),
        ("", "SKU,Price,Location\nMUG,12,Main"),
        ("", "SKU,Stock,Warehouse\nMUG,5,North"),
        ("", "SKU,Stock,Action\nMUG,5,add"),
        ("", "SKU,Stock,Unit\nMUG,5,box"),
        ("", "Handle,Title,SKU,Price,Price List\nmug,Mug,MUG,12,trade"),
        ("", "Handle,Title,SKU,Inventory quantity,Location\nmug,Mug,MUG,5,North"),
        ("", "Handle,Title,Locale\nmug,Becher,de"),
        ("", "Handle,Title,Tags,Tags Command\nmug,Mug,sale,DELETE"),
        ("", "Handle,Title,Command\nmug,Another mug,NEW"),
        ("", "Type,SKU,Name,Regular price,Currency\nsimple,MUG,Mug,12,USD"),
        ("pages", "Handle,Title,Status\nplans,Plans,draft"),
        ("collections", "Handle,Title,Product: Handle,Product: Command\nsale,Sale,mug,DELETE"),
        ("redirects", "Path,Target,Enabled\n/a,/b,no"),
        ("customers", "Email,Action\nada@example.com,delete"),
        ("unsubscribed", "email,unsubscribed\nada@example.com,no"),
        ("unsubscribed", "email,status\nada@example.com,subscribed"),
    ] {
        let job = send(&shop, kind, file).await;
        let last_column = file.lines().next().unwrap().rsplit(',').next().unwrap();
        assert_eq!(each(&job["errors"], "column"), [last_column], "{job:#}");
        assert_eq!([&job["progress"]["created"], &job["progress"]["updated"]], [0, 0], "{file}");
    }
    assert_eq!(export(&shop, "products").await, before);
    let job = import(&shop, "", "SKU,Name,Price,Customer Group,Unit,Season\nMUG,Mug,12,,each,May").await;
    assert_eq!(each(&job["warnings"], "column"), ["Season"]);
}

#[tokio::test]
async fn a_partial_file_changes_only_what_it_says() {
    let shop = empty_shop().await;
    for file in [
        BASE,
        include_str!("field-only.csv"),
        "Handle,Title,Option1 Name,Option1 Value,SKU,Price,Variant Command\nband,Band,Size,XL,R-XL,20,MERGE",
        "Handle,Title,SKU,Price,Currency,Tags,Tags Command\nmug,Mug,MUG,30,USD,new,MERGE",
    ] {
        import(&shop, "", file).await;
    }
    let band = get(&shop, "products/band").await;
    assert_eq!(band["details"]["fields"]["care"], "Polish gently");
    assert_eq!(each(&band["variants"], "sku"), ["R-S", "R-M", "R-L", "R-XL"]);
    let mug = get(&shop, "products/mug").await;
    assert_eq!(mug["tags"], json!(["sale", "blue", "kitchen", "new"]));
    assert_eq!(each(&mug["variants"][0]["prices"], "currency"), ["EUR", "USD"]);
}

#[tokio::test]
async fn a_product_does_not_depend_on_its_first_row() {
    let shop = empty_shop().await;
    import(&shop, "", include_str!("own-later-row.csv")).await;
    let before = get(&shop, "products/bar").await;
    assert_eq!(before["details"]["safety"]["warnings"], "Choking hazard");
    assert_eq!(before["details"]["fields"]["allergens"], "Peanuts");
    let job = import(&shop, "", include_str!("own-first-row-deleted.csv")).await;
    assert_eq!(each(&job["warnings"], "column"), ["Status"]);
    let after = get(&shop, "products/bar").await;
    assert_eq!(each(&after["variants"], "sku"), ["B-M", "B-L"]);
    for member in ["status", "description", "details"] {
        assert_eq!(after[member], before[member]);
    }
}

#[tokio::test]
async fn the_summary_begins_with_what_shoppers_notice() {
    let shop = empty_shop().await;
    import(&shop, "", BASE).await;
    let file = "Handle,Title,Status,Option1 Name,Option1 Value,SKU,Price\n\
        band,Band,active,Size,S,R-S,15\nmug,Mug,draft,,,MUG,25\ncap,Cap,active,,,CAP,5";
    let job = upload(&shop, "/admin/v1/imports?dry_run=true&overwrite=true", file).await;
    let start = "products that get published: 1 (cap); products that get hidden: 1 (mug); \
        products that get cheaper: 1 (band); products that lose variants or options: 1 (band); 2 variants not";
    assert!(job["detail"].as_str().unwrap().starts_with(start), "{job:#}");
}

#[tokio::test]
async fn cells_are_read_as_their_programs_mean_them() {
    let shop = empty_shop().await;
    import(&shop, "", "Handle,Title,Metafield: custom.since [date]\nold,Old,2020-01-01").await;
    import(&shop, "", include_str!("field-dates.csv")).await;
    assert_eq!(get(&shop, "products/da").await["details"]["fields"]["since"], "2027-02-23");
    assert_eq!(get(&shop, "products/db").await["details"]["fields"]["since"], "2027-06-07");

    let job = import(&shop, "", include_str!("shopify-linked-option.csv")).await;
    assert!(each(&job["warnings"], "column").contains(&"Option1 Linked To"), "{job:#}");

    import(&shop, "collections", include_str!("collection-seo-line-break.csv")).await;
    assert!(export(&shop, "collections").await.contains(",Warm boots. Free returns.,"));

    import(&shop, "", include_str!("woo-decomposed.csv")).await;
    assert_eq!(get(&shop, "products/creme-brulee").await["variants"][0]["sku"], "C-1");
    let alike = import(&shop, "", "Type,Name,Regular price\nsimple,Rosé,9\nsimple,Rose,3").await;
    assert_eq!(alike["progress"]["created"], 2);

    let job = send(&shop, "", include_str!("woo-no-parent-column.csv")).await;
    assert_eq!(each(&job["errors"], "column"), ["Parent"]);
}

#[tokio::test]
async fn a_download_from_woocommerce_waits_for_its_file() {
    let shop = empty_shop().await;
    let file = include_str!("woo-download-and-single.csv");
    for _ in 0..2 {
        import(&shop, "", file).await;
        assert_eq!(get(&shop, "products/book").await["status"], "draft");
        let one = get(&shop, "products/one").await;
        assert_eq!(one["variants"][0]["details"]["quantity_rules"][0]["max_quantity"], 1);
    }
    shop.admin("PUT /admin/v1/files/book?name=book.txt", &["content-length: 4"], "Once").await.expect(200);
    import(&shop, "", "Handle,Title,SKU,Shopnode Downloads\nbook,Book,BOOK,book").await;
    import(&shop, "", file).await;
    assert_eq!(get(&shop, "products/book").await["status"], "published");
    import(&shop, "", &file.replace("902,simple", "902,\"simple, downloadable\"")).await;
    assert_eq!(get(&shop, "products/one").await["status"], "draft");
}

#[tokio::test]
async fn an_export_brings_customers_with_their_refusals_but_no_erased_ones() {
    let shop = empty_shop().await;
    import(&shop, "customers", include_str!("own-customers.csv")).await;
    let file = export(&shop, "customers").await;
    for row in include_str!("own-customers.csv").lines().skip(1) {
        assert!(file.contains(row.trim_start_matches(',')), "{row}\n{file}");
    }
    shop.admin("POST /admin/v1/customers/bo@example.com/erase", &[], "").await.expect(204);
    import(&shop, "customers", &file).await;
    assert!(!export(&shop, "customers").await.contains("bo@"));
}

#[tokio::test]
async fn a_phone_number_and_a_postal_code_survive_being_saved_as_numbers() {
    let shop = empty_shop().await;
    import(&shop, "customers", include_str!("customers.csv")).await;
    let saved = export(&shop, "customers").await.replace("'+", "").replace("'0", "");
    assert!(saved.contains(",4930901820,") && saved.contains(",1067,"), "{saved}");
    assert_eq!(import(&shop, "customers", &saved).await["progress"]["unchanged"], 2);
    let elsewhere = import(&empty_shop().await, "customers", &saved).await;
    assert_eq!(each(&elsewhere["warnings"], "column"), ["postal_code"]);
}

#[tokio::test]
async fn no_import_subscribes_a_suppressed_address() {
    let shop = empty_shop().await;
    let file = include_str!("own-subscribers.csv");
    let job = send(&shop, "customers", file).await;
    assert_eq!(each(&job["errors"], "detail"), ["this is a list of subscribers: import it as subscribers"]);
    import(&shop, "subscribers", file).await;
    import(&shop, "unsubscribed", "email,unsubscribed_at\ncy@example.com,2020-01-01").await;
    assert!(export(&shop, "subscribers").await.contains("cy@"), "the consent is newer");

    import(&shop, "unsubscribed", "Email Address\nCY@example.com\ned@example.com").await;
    import(&shop, "subscribers", file).await;
    import(&shop, "customers", "Email,Accepts Email Marketing\ned@example.com,yes").await;
    assert_eq!(each(&get(&shop, "subscribers").await["data"], "status"), ["unsubscribed"; 3]);
    assert!(!export(&shop, "subscribers").await.contains('@'));
}

#[tokio::test]
async fn a_no_in_any_column_wins() {
    let shop = empty_shop().await;
    import(&shop, "subscribers", include_str!("own-subscribers.csv")).await;
    for (kind, file) in [
        ("subscribers", "Email,Status,Email Marketing Consent\na@example.com,active,UNSUBSCRIBED"),
        ("subscribers", "Email,Status,Bounced\nb@example.com,active,yes"),
        ("customers", "Email,Email Subscription Status\nc@example.com,unsubscribed"),
        ("unsubscribed", "Email,Status,Email Suppressions\nd@example.com,SUBSCRIBED,HARD_BOUNCE"),
        ("unsubscribed", "email,unsubscribed_at\ncy@example.com,2027-01-01"),
    ] {
        let job = import(&shop, kind, file).await;
        assert!(!job.to_string().contains("unused"), "{job:#}");
    }
    assert_eq!(export(&shop, "subscribers?status=unsubscribed").await.matches('@').count(), 6);
}

#[tokio::test]
async fn nothing_is_lost_unnoticed() {
    let shop = empty_shop().await;
    let products = include_str!("products.csv");
    let collections = include_str!("collections.csv");
    import(&shop, "", products).await;
    import(&shop, "collections", collections).await;
    for (kind, file) in [
        ("", products.replace("bar,,,,,,M", "baar,,,,,,M")),
        ("collections", collections.replace("gifts,,", ",,")),
    ] {
        let job = send(&shop, kind, &file).await;
        assert!(job["progress"]["failed"] != 0 && job["progress"]["updated"] == 0, "{job:#}");
    }
    for (kind, file, words) in [
        ("", "Handle,Title,Shopnode Max Per Customer\nnut,Nüsse,200", "limit changes: 1 (nut)"),
        ("", "Handle,Title,SKU,Price\nnut,Nüsse,N-S,", "lose a price: 1 (nut)"),
        ("", "Handle,Title,Body (HTML)\nnut,Nüsse,", "description or tags: 1 (nut)"),
        ("", "Handle,Title,Image Alt Text,Shopnode Warnings\nnut,Nüsse,Bowl,", "has no Image Src"),
        ("collections", "Handle,Product: Handle\ngifts,bar", "products or rules: 1 (gifts)"),
    ] {
        let job = import(&shop, kind, file).await;
        assert!(job.to_string().contains(words), "{job:#}");
        let page =
            shop.admin(&format!("GET /console/imports/{}", job["id"].as_str().unwrap()), &[], "").await;
        assert!(page.status == 200 && !page.text.contains("<bdi>prd_"), "{}", page.text);
    }
}
