//! Files as Shopify and spreadsheets really write them.

use serde_json::{Value, json};
use shop::ids::RequestId;
use shopnode_base::clock::random;

use super::commerce::{end_of, selling};
use crate::Harness;

const VARIANTS: &str = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n";
const SHIRTS: &str = "shirt,Shirt,Size,S,S-S,10\nshirt,,,M,S-M,10\nshirt,,,L,S-L,10\n";

async fn send(harness: &Harness, query: &str, media: &str, file: &[u8]) -> Value {
    let request = http::Request::post(format!("/admin/v1/imports{query}"))
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", harness.admin))
        .header("idempotency-key", RequestId(random().unwrap()).to_string())
        .header("content-type", media);
    let accepted = harness.send(request.body(file.to_vec().into()).unwrap()).await;
    assert_eq!(accepted.status, 202, "{}", accepted.text);
    end_of(harness, accepted.header("location")).await
}

/// Imports a file that has no errors.
async fn import(harness: &Harness, file: impl AsRef<[u8]>) -> Value {
    let job = send(harness, "", "text/csv", file.as_ref()).await;
    assert_eq!((&job["status"], &job["errors"]), (&json!("completed"), &json!([])), "{job:#}");
    job
}

async fn products(harness: &Harness) -> Vec<Value> {
    let listed = harness.admin("GET /admin/v1/products?limit=100", &[], "").await.expect(200);
    listed["data"].as_array().unwrap().clone()
}

async fn titled(harness: &Harness, title: &str) -> Value {
    products(harness).await.into_iter().find(|product| product["title"] == title).expect(title)
}

fn skus(product: &Value) -> Vec<&str> {
    product["variants"].as_array().unwrap().iter().map(|variant| variant["sku"].as_str().unwrap()).collect()
}

/// Returns the units on hand at each location.
async fn stock(harness: &Harness, sku: &str) -> Vec<i64> {
    let found = harness.admin(&format!("GET /admin/v1/stock?sku={sku}"), &[], "").await.expect(200);
    found["data"].as_array().unwrap().iter().map(|level| level["on_hand"].as_i64().unwrap()).collect()
}

#[track_caller]
fn warns(job: &Value, row: u32, words: &str) {
    let is_it = |note: &Value| note["row"] == row && note["detail"].as_str().unwrap().contains(words);
    assert!(job["warnings"].as_array().is_some_and(|all| all.iter().any(is_it)), "{words}: {job:#}");
}

#[tokio::test]
async fn different_handles_are_different_products() {
    let harness = selling().await;
    let long = "soft-".repeat(21);
    let rows = [
        format!("{long}red,Red scarf,Colour,Red,R,10\n"),
        format!("{long}blue,Blue scarf,Colour,Blue,B,20\n"),
        "ข้าว,Rice,Size,1kg,T1,10\n".into(),
        "ข่าว,News,Size,A4,T2,20\n".into(),
        "a--b,Two dashes,Size,S,D2,1\n".into(),
        "a-b,One dash,Size,M,D1,1\n".into(),
        "\u{1f375},Emoji,Size,S,E,1\n".into(),
    ];
    let job = import(&harness, format!("{VARIANTS}{}", rows.concat())).await;
    assert_eq!(job["progress"]["created"], 7, "{job:#}");
    warns(&job, 4, "slug");
    assert_eq!(titled(&harness, "One dash").await["slug"], "a-b");
    for row in rows {
        let job = import(&harness, format!("{VARIANTS}{row}")).await;
        assert_eq!(job["progress"]["unchanged"], 1, "a handle alone is the same product: {job:#}");
    }
}

#[tokio::test]
async fn a_product_keeps_the_slug_of_an_earlier_import() {
    let harness = selling().await;
    import(&harness, format!("{VARIANTS}ข-าว,Rice,Size,1kg,,10\n")).await;
    let job = import(&harness, format!("{VARIANTS}ข่าว,News,Size,A4,,20\nข้าว,Rice,Size,1kg,,10\n")).await;
    assert_eq!(
        (&job["progress"]["created"], &job["progress"]["unchanged"]),
        (&json!(1), &json!(1)),
        "{job:#}"
    );
}

#[tokio::test]
async fn an_inventory_export_sets_stock_and_nothing_else() {
    let harness = selling().await;
    import(&harness, format!("{VARIANTS}{SHIRTS}")).await;
    let before = titled(&harness, "Shirt").await;
    let start = "Handle,Title,Option1 Name,Option1 Value,SKU";
    let states = "Location,Committed (not editable),Available (not editable),On hand (current),On hand (new)";
    for (file, units) in [
        (format!("{start},Location,Committed,Available,On hand\nshirt,Shirt,Size,S,S-S,Shop,0,7,7\n"), 7),
        // Units that are committed to orders of the other shop are not for sale here.
        (format!("{start},{states}\nshirt,Shirt,Size,S,S-S,Shop,2,3,5,\n"), 3),
        (format!("{start},{states}\nshirt,Shirt,Size,S,,Shop,0,5,5,9\nshirt,,,S,,Attic,0,2,2,\n"), 11),
        (format!("{start},HS Code,COO,Shop,Attic\nshirt,Shirt,Size,S,S-S,,,4,not stocked\n"), 4),
    ] {
        let job = import(&harness, &file).await;
        assert_eq!(stock(&harness, "S-S").await, [units], "{job:#}");
        assert_eq!(
            (titled(&harness, "Shirt").await, &job["progress"]["updated"]),
            (before.clone(), &json!(1))
        );
    }

    harness.admin("POST /admin/v1/locations", &[], r#"{"name": "Attic"}"#).await.expect(201);
    let rows = "shirt,,,M,S-M,Main,1\nshirt,,,M,S-M,attic,2\nshirt,,,XL,S-XL,Main,3\nhat,Hat,,,HAT,Main,4\n";
    let job = send(&harness, "", "text/csv", format!("{start},Location,On hand\n{rows}").as_bytes()).await;
    let wrong: Vec<&Value> = job["errors"].as_array().unwrap().iter().map(|error| &error["row"]).collect();
    assert_eq!(wrong, [4, 5], "{job:#}");
    assert_eq!((stock(&harness, "S-M").await, products(&harness).await.len()), (vec![1, 2], 2));

    let misspelled = format!("{start},Location,On hand\nshirt,,,M,S-M,Atic,9\n");
    let job = send(&harness, "", "text/csv", misspelled.as_bytes()).await;
    assert!(job["errors"].to_string().contains("no such location"), "{job:#}");
    assert_eq!(stock(&harness, "S-M").await, [1, 2]);
}

#[tokio::test]
async fn a_repeated_sku_is_made_unique_the_same_way_each_time() {
    let harness = selling().await;
    let small = "top,Top,Size,S,TOP,10\n";
    let medium = "top,Top,Size,M,TOP,10\n";
    let cap = "cap,Cap,Size,S,TOP,5\n";
    let job = import(&harness, [VARIANTS, small, medium, cap].concat()).await;
    warns(&job, 3, "SKU TOP");
    warns(&job, 4, "SKU TOP");
    let top = titled(&harness, "Top").await;
    let other = titled(&harness, "Cap").await;
    let first = [skus(&top), skus(&other)].concat();
    assert!(first[0] == "TOP" && first[1].starts_with("TOP-") && first[2].starts_with("TOP-"), "{first:?}");

    // Neither another order, nor a new row above, nor a part of the file moves a SKU and its stock.
    import(&harness, [VARIANTS, "hat,Hat,Size,S,TOP,5\n", cap, medium, small].concat()).await;
    import(&harness, [VARIANTS, cap].concat()).await;
    let top = titled(&harness, "Top").await;
    let other = titled(&harness, "Cap").await;
    assert_eq!([skus(&top), skus(&other)].concat(), [first[1], first[0], first[2]]);
    import(&harness, "Handle,Option1 Value,SKU,On hand\ntop,M,TOP,6\ntop,S,TOP,5\n").await;
    assert_eq!((stock(&harness, first[0]).await, stock(&harness, first[1]).await), (vec![5], vec![6]));
}

#[tokio::test]
async fn what_shopify_accepts_arrives_and_what_is_cut_is_a_warning() {
    let harness = selling().await;
    let tags = |count| (0..count).map(|number| format!("t{number}")).collect::<Vec<_>>().join(", ");
    let sku = "X".repeat(70);
    let text = "<p>Grüner <b>Tee</b></p>".repeat(2_000);
    let file = format!(
        "Handle,Title,Tags,SKU,Price,Description,Type\n\
         a,Tags,\"{}\",A,1,,\nb,More tags,\"{}\",B,1,,\nc,Long SKU,,{sku}1,1,,\nd,Other SKU,,{sku}2,1,,\n\
         e,Control,,E,1,one\u{b}two,\nf,Long text,,F,1,{text},\ng,Two\twords,,G,1,,{}\n",
        tags(250),
        tags(251),
        "y".repeat(200),
    );
    let job = import(&harness, &file).await;
    assert_eq!(job["progress"]["created"], 7, "{job:#}");
    for (row, words) in [(3, "250"), (4, "64"), (6, "control"), (7, "32 KiB"), (8, "control"), (8, "100")] {
        warns(&job, row, words);
    }
    assert_eq!(titled(&harness, "Tags").await["tags"].as_array().unwrap().len(), 250);
    assert_eq!(titled(&harness, "Control").await["description"], "one two");
    let description = titled(&harness, "Long text").await["description"].as_str().unwrap().to_owned();
    assert!(description.len() > 25_000 && description.starts_with("<p>Grüner <b>Tee</b></p>"));
    titled(&harness, "Two words").await;
    assert_eq!(import(&harness, &file).await["progress"]["unchanged"], 7);
}

#[tokio::test]
async fn only_its_column_changes_whether_a_product_is_a_gift_card() {
    let harness = selling().await;
    for (column, value, expected) in
        [(",Gift Card", ",true", true), ("", "", true), (",Gift Card", ",false", false)]
    {
        import(
            &harness,
            format!(
                "Handle,Title,SKU,Price{column}
g,Voucher,G,50{value}
"
            ),
        )
        .await;
        let product = titled(&harness, "Voucher").await;
        assert_eq!(product["details"]["is_gift_card"] == true, expected, "{column}{value}");
        assert_eq!(product["status"], "published");
    }
}

#[tokio::test]
async fn tracked_variants_without_a_quantity_are_a_warning() {
    let harness = selling().await;
    let job = import(&harness, format!("{VARIANTS}{SHIRTS}")).await;
    warns(&job, 2, "out of stock");
    assert!(job["detail"].as_str().unwrap().contains("3 new variants have no stock"), "{job:#}");
}

#[tokio::test]
async fn the_encoding_is_detected_and_named() {
    let harness = selling().await;
    let file = b"Handle;Title;SKU;Price\r\nkanne;Kanne;K;9,90\r\ntee;Gr\xfcner Tee, gro\xdfe Dose;T;4,50\r\n";
    let job = import(&harness, file).await;
    titled(&harness, "Grüner Tee, große Dose").await;
    let detail = job["detail"].as_str().unwrap();
    assert!(detail.contains("windows-1252") && detail.contains("Grüner"), "{detail}");
    send(&harness, "?encoding=macintosh", "text/csv", b"Handle,Title\nk,K\x8ase\n").await;
    titled(&harness, "Käse").await;
}

#[tokio::test]
async fn a_file_that_cannot_be_read_to_its_end_changes_nothing() {
    let harness = selling().await;
    for (query, rows, words) in [
        ("", &b"a,K\xc3\xa4se\nb,Gr\xfcn\n"[..], "UTF-8"),
        ("?encoding=utf-8", b"a,Tea\nb,Gr\xfcn\n", "utf-8"),
        ("", b"a,Tea\nb,\"Pot\nc,Cup\n", "quote"),
    ] {
        let job = send(&harness, query, "text/csv", &[b"Handle,Title\n", rows].concat()).await;
        assert_eq!((&job["status"], &job["errors"][0]["row"]), (&json!("failed"), &json!(3)), "{job:#}");
        assert!(job["errors"][0]["detail"].as_str().unwrap().contains(words), "{job:#}");
        assert_eq!(products(&harness).await.len(), 1);
    }
}

#[tokio::test]
async fn a_workbook_is_read() {
    let harness = selling().await;
    let media = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
    let job = send(&harness, "", media, include_bytes!("products.xlsx")).await;
    let tea = titled(&harness, "Grüner Tee").await;
    assert_eq!((skus(&tea), &tea["description"]), (vec!["00042"], &json!("first\nflush")));
    assert_eq!(tea["variants"][0]["prices"][0]["amount"], 330, "1.1 * 3 is 3.30");
    assert_eq!(stock(&harness, "00042").await, [1_200]);
    assert_eq!(job["errors"][0]["row"], 5, "rows are those of the worksheet: {job:#}");
    assert!(job["detail"].as_str().unwrap().contains("worksheet \"Products\""), "{job:#}");
}
