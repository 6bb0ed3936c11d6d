//! Exports, and what importing them again does.

use std::collections::BTreeSet;
use std::io::Cursor;
use std::sync::Arc;

use serde_json::{Value, json};
use shop::catalog::{self, Content, CreateCategory, Filter, MAX_VARIANTS, UpsertProducts};
use shop::ids::ProductId;
use shop::inventory::{CreateLocation, SetStock, queries};
use shop::money::{Currency, Money};
use shop::order::testing::{Desk, lines, sku};
use shop::testing::Harness;
use shop::user::{Scope, Scopes};
use shop::version::SERVED_FROM;
use shopnode_api_types::catalog::{Copies, HasImages, ProductInput};

use super::{Cell, Context, Csv, ORDER_LINES, ORDERS, PRODUCTS, STOCK, Sheet};
use crate::import::{FieldSupport, Hints, Notes, Products, StockChange, Survey};

fn export<K>(shop: &Harness, sheet: &Sheet<K>, keys: &[K], scopes: Scopes) -> String {
    let context = Context {
        scopes,
        zone: jiff::tz::TimeZone::UTC,
        currency: Currency::EUR,
        fields: Default::default(),
    };
    let mut csv = Csv::new(Vec::new()).unwrap();
    csv.row(sheet.header(&context)).unwrap();
    for row in keys.iter().flat_map(|key| sheet.rows(&shop.view(), key, &context).unwrap()) {
        csv.row(row).unwrap();
    }
    String::from_utf8(csv.finish().unwrap()).unwrap()
}

fn products(shop: &Harness) -> (Vec<ProductId>, Vec<Content>) {
    let found = catalog::products(&shop.view(), &Filter::default(), None, 100).unwrap();
    found.items.into_iter().map(|(id, product)| (id, product.content())).unzip()
}

fn export_products(shop: &Harness) -> String {
    export(shop, &PRODUCTS, &products(shop).0, Scopes::EVERY)
}

fn export_stock(shop: &Harness) -> String {
    let levels = queries::list(&shop.view(), None, 100).unwrap().items;
    let keys: Vec<_> = levels.into_iter().map(|level| (level.sku, level.location)).collect();
    export(shop, &STOCK, &keys, Scopes::EVERY)
}

/// Imports a file in the steps of the import job. Returns the row and the column of each error.
fn import(shop: &mut Harness, file: &str) -> Vec<(u32, String)> {
    let survey = Arc::new(Survey::of(Cursor::new(file), Hints::default(), FieldSupport::Shown).unwrap());
    assert_eq!(survey.errors, []);
    let mut parts = Products::of(file.as_bytes(), survey.clone(), Currency::EUR, Default::default()).unwrap();
    let mut notes = Notes::default();
    let mut claimed = BTreeSet::new();
    while let Some(part) = parts.next_part().unwrap() {
        notes.add(part.notes);
        let edits = survey.edits(&shop.view(), part.listed.as_slice()).unwrap();
        notes.add(edits.notes);
        let mut contents: Vec<_> = edits.products.into_iter().map(|(content, _)| content).collect();
        let mut stock = edits.stock;
        if let Some(mut found) = part.product {
            let known = found.identify(&shop.view(), &mut claimed, &mut notes).unwrap();
            known.iter().for_each(|known| found.keep_unsaid(known));
            let missing = found.missing_categories(&shop.view()).unwrap();
            missing.into_iter().for_each(|category| drop(shop.ok(category)));
            stock.extend(
                found.stock.into_iter().map(|counted| (found.places.of_units(counted.variant), counted)),
            );
            contents.push(found.content);
        }
        UpsertProducts::chunks(contents).into_iter().for_each(|chunk| drop(shop.ok(chunk)));
        for ((row, column), counted) in stock {
            let change = counted.change(&shop.view(), false).unwrap();
            match change {
                StockChange::Set(command) => drop(shop.ok(command)),
                StockChange::Conflict(detail) => notes.fail(row, column, detail),
                StockChange::None | StockChange::Outdated => {}
            }
        }
    }
    notes.errors.into_iter().map(|error| (error.row, error.column)).collect()
}

fn records(file: &str) -> Vec<Vec<String>> {
    let reader = csv::ReaderBuilder::new().has_headers(false).from_reader(file.as_bytes());
    reader.into_records().map(|record| record.unwrap().iter().map(str::to_owned).collect()).collect()
}

fn written(records: Vec<Vec<String>>) -> String {
    let mut csv = Csv::new(Vec::new()).unwrap();
    records.into_iter().for_each(|record| csv.row(record.into_iter().map(Cell::plain)).unwrap());
    String::from_utf8(csv.finish().unwrap()).unwrap()
}

/// Changes one cell. Row 0 is the header.
fn edit(file: &str, row: usize, column: &str, text: &str) -> String {
    let mut records = records(file);
    let at = records[0].iter().position(|name| name == column).unwrap();
    records[row][at] = text.to_owned();
    written(records)
}

fn empty_shop() -> Harness {
    let mut shop = Harness::new();
    shop.active_version = SERVED_FROM;
    for name in ["Main", "007"] {
        shop.ok(CreateLocation { name: name.into() });
    }
    shop
}

fn create(shop: &mut Harness, product: Value) {
    shop.ok(serde_json::from_value::<ProductInput>(product).unwrap().command().unwrap());
}

fn set_stock(shop: &mut Harness, name: &str, location: usize, on_hand: i64) {
    let location = Some(queries::locations(&shop.view()).unwrap().locations[location].id);
    shop.ok(SetStock { sku: sku(name), location, on_hand, if_on_hand: None });
}

fn on_hand(shop: &Harness, name: &str) -> Vec<i64> {
    let levels = queries::stock_of(&shop.view(), &sku(name)).unwrap();
    levels.iter().map(|level| level.row.levels.on_hand).collect()
}

fn money(amount: i64, currency: &str) -> Value {
    json!({"amount": amount, "currency": currency})
}

/// A shop whose products use every field.
fn full_shop() -> Harness {
    let mut shop = empty_shop();
    for (slug, title) in [("tea", "Teas, loose"), ("sale", "=Sale | 50%")] {
        shop.ok(CreateCategory { slug: slug.parse().unwrap(), title: title.into(), details: Box::default() });
    }
    let options = |last: &str| json!({"a": "3-4", "b": "-", "c": "TRUE", "d": "1E5", "e": last});
    create(
        &mut shop,
        json!({
            "title": "=Tea", "slug": "a--b", "status": "published", "category": "tea", "vendor": "'t Winkeltje",
            "description": "<p>Fresh,\r\n\"first\" flush; <a href=\"https://x.example/?a&b\">more</a></p>",
            "tags": ["+new", "007"], "options": ["e", "d", "c", "b", "a"],
            "images": ["https://x.example/1.jpg", "https://x.example/2.jpg", "https://x.example/3.jpg"],
            "details": {
                "categories": ["sale"], "seo_title": "@tea", "seo_description": "Buy tea",
                "image_texts": {"https://x.example/3.jpg": "A pot"}, "metadata": {"erp": 7, "organic": true, "code": "07"},
                "image_variants": {"https://x.example/1.jpg": ["007"], "https://x.example/2.jpg": ["007", "1E+5"]},
                "swatches": {"S": "#7b8b6f"},
                "safety": {
                    "manufacturer": {"name": "=Cha", "address": "1 Uji, Kyoto", "contact": "https://cha.example"},
                    "responsible_person": {"name": "Tee GmbH", "address": "Weg 1, Berlin", "contact": "eu@cha.example"},
                    "warnings": "- Hot\n- Caffeine",
                },
                "translations": {"de": {"title": "Tee", "description": "<b>Frisch</b>\n", "texts": {"a": "Größe"}}},
            },
            "variants": [
                {"sku": "007", "options": options("S"), "prices": [money(999, "EUR"), money(1_234, "KWD"), money(1_200, "JPY")],
                 "details": {
                    "weight_grams": 100, "barcode": "0401234567890", "cost": money(450, "EUR"), "tax_category": "reduced",
                    "compare_at": [money(1_299, "EUR"), money(1_500, "JPY")], "origin": "JP", "hs_code": "0902.10",
                    "net_content": {"quantity": 1_000, "unit": "g"},
                    "price_rules": [{"price": money(899, "EUR"), "list": "trade", "group": "trade", "from": "2020-01-01T00:00:00.123Z"}],
                 }},
                {"sku": "1E+5", "options": options("M"), "prices": [money(5, "USD")],
                 "details": {"barcode": "4.01E+12", "cost": money(300, "USD"), "tax_category": "exempt", "tracks_stock": false,
                             "needs_shipping": false}},
            ],
        }),
    );
    create(
        &mut shop,
        json!({"title": "Old", "slug": "007", "status": "archived", "category": "Old Pots",
        "variants": [{"sku": "'quoted", "backorder": "allow"}]}),
    );
    create(
        &mut shop,
        json!({"title": "Titled", "variants": [
        {"sku": "=A1", "options": {"Title": "Default Title"}}, {"sku": "3-4", "options": {"Title": "Other"}}]}),
    );
    set_stock(&mut shop, "007", 0, 10);
    set_stock(&mut shop, "007", 1, 3);
    shop
}

#[test]
fn importing_an_export_changes_nothing() {
    let mut shop = full_shop();
    create(
        &mut shop,
        json!({
            "title": " Spaced ", "description": "\n<p>Text</p>\n", "vendor": " =x ", "tags": ["a,b", "c ", "c "],
            "images": ["https://x.example/1.jpg", "https://x.example/1.jpg"],
            "details": {"seo_title": " ", "image_texts": {"https://x.example/1.jpg": "", "https://x.example/gone.jpg": "Gone"}},
            "variants": [{"sku": "S", "options": {" Size": "L "}, "prices": [money(1, "USD"), money(2, "EUR")],
                          "details": {"barcode": " １２ ", "compare_at": [money(3, "USD"), money(4, "EUR")]}}],
        }),
    );
    let variants: Vec<_> =
        (0..MAX_VARIANTS).map(|n| json!({"sku": format!("V{n}"), "options": {"n": n.to_string()}})).collect();
    create(&mut shop, json!({"title": "Large", "variants": variants}));
    let before = products(&shop);
    let digest = shop.store.digest();
    let for_readers = export(&shop, &PRODUCTS, &before.0, Scopes::of(&[Scope::CatalogRead]));
    assert!(!["4.50", "trade", "Qty"].iter().any(|secret| for_readers.contains(secret)), "{for_readers}");
    for file in [export_products(&shop), for_readers, export_stock(&shop)] {
        assert_eq!(import(&mut shop, &file), []);
        assert_eq!((products(&shop), shop.store.digest()), (before.clone(), digest.clone()));
    }
}

#[test]
fn a_deleted_column_changes_nothing() {
    let mut shop = full_shop();
    let file = records(&export_products(&shop));
    let before = products(&shop);
    for (at, name) in file[0].iter().enumerate() {
        // These identify products and variants.
        if !["Handle", "Title", "Variant SKU"].contains(&name.as_str()) && !name.starts_with("Option") {
            let without = file.iter().map(|row| [&row[..at], &row[at + 1..]].concat()).collect();
            assert_eq!(import(&mut shop, &written(without)), [], "{name}");
            assert_eq!(products(&shop), before, "{name}");
        }
    }
}

#[test]
fn exports_restore_an_empty_shop() {
    let shop = full_shop();
    let mut copy = empty_shop();
    let files = [export_products(&shop), export_stock(&shop)];
    assert_eq!([import(&mut copy, &files[0]), import(&mut copy, &files[1])], [[], []]);
    assert_eq!(products(&copy).1, products(&shop).1);
    assert_eq!(
        Survey::of(Cursor::new(&files[0]), Hints::default(), FieldSupport::Shown).unwrap().unused(),
        [""; 0]
    );
    // A stamp names its shop.
    let without_stamps = |file: &str| {
        let mut rows = records(file);
        let at = rows[0].iter().position(|name| name == "Shopnode Export Stamp").unwrap();
        rows.iter_mut().for_each(|row| row[at].clear());
        rows
    };
    assert_eq!(without_stamps(&export_products(&copy)), without_stamps(&files[0]));
    assert_eq!(export_stock(&copy), files[1]);
}

#[test]
fn an_edit_of_one_cell_changes_just_that() {
    type Change = fn(&mut Content);
    let edits: [(usize, &str, &str, Change); 13] = [
        (1, "Variant Price", "8,50", |tea| tea.variants[0].prices[0].amount = 850),
        (1, "Variant Barcode", "", |tea| tea.variants[0].details.barcode = None),
        (1, "Cost per item", "", |tea| tea.variants[0].details.cost = None),
        (1, "Shopnode Other Prices", "1200 JPY", |tea| {
            tea.variants[0].prices.retain(|price| price.amount != 1_234)
        }),
        (1, "Shopnode Translations", "", |tea| tea.details.translations.clear()),
        (1, "Shopnode Warnings", "", |tea| tea.details.safety.warnings = None),
        (1, "Unit Price Total Measure", "", |tea| tea.variants[0].details.net_content = None),
        (1, "Variant Image", "", |tea| drop(tea.details.image_variants.remove("https://x.example/1.jpg"))),
        (1, "Status", "draft", |tea| tea.status = catalog::Status::Draft),
        (2, "Variant Taxable", "TRUE", |tea| tea.variants[1].details.tax_category = None),
        (2, "Variant Inventory Tracker", "shopify", |tea| tea.variants[1].details.tracks_stock = true),
        (2, "Option5 Value", "5", |tea| tea.variants[1].options[4] = "5".into()),
        (3, "Image Alt Text", "", |tea| tea.details.image_texts.clear()),
    ];
    for (row, column, text, change) in edits {
        let mut shop = full_shop();
        let file = edit(&export_products(&shop), row, column, text);
        let mut expected = products(&shop).1;
        change(&mut expected[0]);
        assert_eq!(import(&mut shop, &file), [], "{column}");
        assert_eq!(products(&shop).1, expected, "{column}");
    }
    let mut shop = full_shop();
    for (column, text) in [
        ("Shopnode Metadata", "{"),
        ("Variant Barcode", "4.01E+11"),
        ("Shopnode Origin", "Atlantis"),
        ("Shopnode Manufacturer Contact", ""),
        ("Unit Price Total Measure Unit", "oz"),
    ] {
        let file = edit(&export_products(&shop), 1, column, text);
        let before = products(&shop);
        assert_eq!(import(&mut shop, &file), [(2, column.to_owned())]);
        assert_eq!(products(&shop), before, "{column}");
    }
}

#[test]
fn shopify_columns_for_the_storefront_are_read_and_empty_cells_keep_them() {
    let header = "Handle,Title,Option1 Name,Option1 Value,SKU,Image Src,Image Alt Text,Variant image URL,SEO Title,Collection\n";
    let rows = "oil,Oil,Size,S,S,https://x.example/1.jpg,A bottle,https://x.example/2.jpg,Buy oil,Gifts & More\n\
                oil,,,L,L,,,https://x.example/1.jpg,,Sale\n";
    let mut shop = empty_shop();
    assert_eq!(import(&mut shop, &format!("{header}{rows}")), []);
    let before = products(&shop);
    let oil = &before.1[0];
    let details = json!(before.1[0].details);
    assert_eq!(oil.images, ["https://x.example/1.jpg", "https://x.example/2.jpg"]);
    assert_eq!(
        details["image_variants"],
        json!({"https://x.example/1.jpg": ["L"], "https://x.example/2.jpg": ["S"]})
    );
    assert_eq!(details["image_texts"], json!({"https://x.example/1.jpg": "A bottle"}));
    assert_eq!(
        (&details["seo_title"], &details["categories"]),
        (&json!("Buy oil"), &json!(["gifts-more", "sale"]))
    );
    let emptied = "oil,Oil,Size,S,S,https://x.example/1.jpg,,,,\noil,,,L,L,https://x.example/2.jpg,,,,\n";
    for file in
        [format!("{header}{rows}"), format!("{header}{emptied}"), "Handle,Title,SKU\noil,Oil,L\n".to_owned()]
    {
        assert_eq!((import(&mut shop, &file), products(&shop)), (vec![], before.clone()), "{file}");
    }
}

#[test]
fn copies_replace_every_url_and_survive_the_next_import() {
    let file = "Handle,Title,Body (HTML),SKU,Image Src,Image Alt Text,Variant Image\n\
        oil,Oil,\"<p><img alt='src' src='//x.example/3?a&b'> src=\"\"//x.example/4\"\"</p>\",S,https://x.example/1,Front,https://x.example/2\n\
        oil,,,,https://x.example/same,,\n";
    let mut shop = empty_shop();
    assert_eq!(import(&mut shop, file), []);
    let mut oil = products(&shop).1.remove(0);
    let own = |byte| catalog::image_url(storage::BlobHash([byte; 32]));
    let copies: Copies = oil.foreign_images().into_iter().zip([3, 1, 2, 1].map(own)).collect();
    assert_eq!(
        Vec::from_iter(copies.keys()),
        ["//x.example/3?a&b", "https://x.example/1", "https://x.example/2", "https://x.example/same"]
    );
    oil.use_copies(&copies);
    assert_eq!(oil.images, [own(1), own(2)]);
    assert_eq!(
        json!([oil.details.image_texts, oil.details.image_variants]),
        json!([{own(1): "Front"}, {own(2): ["S"]}])
    );
    assert_eq!(oil.description, format!("<p><img alt=\"src\" src=\"{}\"> src=\"//x.example/4\"</p>", own(3)));
    UpsertProducts::chunks(vec![oil.clone()]).into_iter().for_each(|chunk| drop(shop.ok(chunk)));

    for file in [file.to_owned(), export_products(&shop)] {
        assert_eq!((import(&mut shop, &file), products(&shop).1), (vec![], vec![oil.clone()]));
    }
    assert_eq!(import(&mut shop, &file.replace("example/2", "example/new")), []);
    assert_eq!(products(&shop).1[0].images, [own(1), "https://x.example/new".to_owned()]);
}

#[test]
fn an_old_export_brings_back_no_sold_units() {
    for (export, row, column) in [
        (export_products as fn(&Harness) -> String, 1, "Variant Inventory Qty"),
        (export_stock as fn(&Harness) -> String, 1, "On hand"),
    ] {
        let mut shop = full_shop();
        let old = export(&shop);
        let edited = edit(&old, row, column, "12");
        assert_eq!((import(&mut shop, &edited), on_hand(&shop, "007")), (vec![], vec![12, 3]));
        set_stock(&mut shop, "007", 0, 4);
        assert_eq!((import(&mut shop, &old), on_hand(&shop, "007")), (vec![], vec![4, 3]));
        assert_eq!(
            (import(&mut shop, &edited), on_hand(&shop, "007")),
            (vec![(2, column.into())], vec![4, 3])
        );
        let forced = edit(&edited, row, "Shopnode Exported Qty", "");
        assert_eq!((import(&mut shop, &forced), on_hand(&shop, "007")), (vec![], vec![12, 3]));
    }
}

#[test]
fn a_list_of_skus_changes_only_what_it_names() {
    let mut shop = full_shop();
    let mut expected = products(&shop).1;
    let prices = "SKU;Price;Cost\n007;1.234,5;\n7;1;\n3-4;1;\n3-4;2;\n'=A1;x;\n;1;\n'1E+5;;2,00\n";
    let wrong = [(3, "SKU"), (4, "SKU"), (5, "SKU"), (6, "Price"), (7, "SKU")];
    assert_eq!(import(&mut shop, prices), wrong.map(|(row, column)| (row, column.to_owned())));
    assert_eq!(import(&mut shop, "sku,currency,compare at price\n007,JPY,\n007,EUR,20\n"), []);
    expected[0].variants[0].prices[0].amount = 123_450;
    expected[0].variants[0].details.compare_at = vec![Money::new(2_000, Currency::EUR)];
    expected[0].variants[1].details.cost = Some(Money::new(200, Currency::EUR));
    assert_eq!((products(&shop).1, on_hand(&shop, "007")), (expected.clone(), vec![10, 3]));

    let stock = "SKU,Location,Stock\n007,,5\n007,007,0\n007,Attic,1\n3-4,main,-1\n";
    assert_eq!(import(&mut shop, stock), [(4, "Location".to_owned()), (5, "Stock".to_owned())]);
    assert_eq!((products(&shop).1, on_hand(&shop, "007")), (expected, vec![5, 0]));
}

#[test]
fn orders_show_people_only_with_their_scope() {
    let mut desk = Desk::new();
    let id = desk.place(lines(&[("TEA-1", 2), ("POT-1", 1)]));
    let email = desk.order(id).personal.unwrap().reveal().email.clone();
    for (sheet, totals) in [(&ORDERS, vec!["64.98"]), (&ORDER_LINES, vec!["19.98", "45.00"])] {
        assert!(export(&desk.harness, sheet, &[id], Scopes::EVERY).contains(&email));
        let file = export(&desk.harness, sheet, &[id], Scopes::of(&[Scope::OrdersRead]));
        assert!(!file.contains(&email) && !file.contains("email"), "{file}");
        let records = records(&file);
        let total = records[0].iter().position(|name| name == "total").unwrap();
        assert_eq!(records[1..].iter().map(|row| row[total].as_str()).collect::<Vec<_>>(), totals);
    }
}
