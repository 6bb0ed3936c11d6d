use std::io::Cursor;

use serde_json::json;
use shop::catalog::{category, product_id};
use shop::money::Currency;
use shop::storefront::{page, redirect, storefront};
use shop::testing::Harness;
use shop::version::SERVED_FROM;
use shopnode_api_types::catalog::ProductInput;

use super::{ContentFile, ContentKind, Shop};
use crate::import::Hints;

fn shop() -> Harness {
    let mut shop = Harness::new();
    shop.active_version = SERVED_FROM;
    shop
}

/// Returns the number of items that were written, and the place of each error and warning.
fn import(harness: &mut Harness, kind: ContentKind, text: &str) -> (u32, Vec<String>) {
    let file = ContentFile::of(Cursor::new(text), kind, Hints::default(), Default::default()).unwrap();
    let shop = Shop {
        currency: Currency::EUR,
        base: "https://shop.example".to_owned(),
        active_version: harness.active_version,
        now: Default::default(),
        redirect_edits: Default::default(),
    };
    let mut written = 0;
    let mut notes = file.errors.clone();
    for first in (0..file.count()).step_by(file.batch_size()) {
        let plan = file.plan(&harness.view(), &shop, first).unwrap();
        notes.extend(plan.notes.errors.into_iter().chain(plan.notes.warnings));
        for step in plan.steps {
            written += step.created + step.updated;
            harness.ok(step.command);
        }
    }
    notes.sort_by_key(|note| note.row);
    (written, notes.iter().map(|note| format!("{} {}", note.row, note.column)).collect())
}

/// Imports a file twice. The second time changes nothing.
fn check(shop: &mut Harness, kind: ContentKind, text: &str, written: u32, notes: &[&str]) {
    for written in [written, 0] {
        let found = import(shop, kind, text);
        assert_eq!((found.0, found.1.join(", ")), (written, notes.join(", ")));
    }
}

#[test]
fn redirects_are_imported_except_for_loops_and_contradictions() {
    let mut shop = shop();
    let file =
        "Redirect from;Redirect to\n/Old/;/pages/new\n/a;/b\n/b;/a\n/c;/1\n/C;/2\n/;/x\n/d;javascript:x\n";
    let notes = ["3 Redirect to", "4 Redirect to", "6 Redirect from", "7 Redirect from", "8 Redirect to"];
    check(&mut shop, ContentKind::Redirects, file, 1, &notes);
    assert_eq!(redirect(&shop.view(), "/old").unwrap().unwrap().url, "/pages/new");
    check(&mut shop, ContentKind::Redirects, "Path,Target\n/old,/pages/other\n", 1, &[]);
    check(&mut shop, ContentKind::Redirects, "Path,URL\n/a,/b\n", 0, &["1 Redirect to"]);
}

#[test]
fn pages_keep_what_a_file_omits() {
    let mut shop = shop();
    let file = "Handle,Command,Title,Body HTML,Published,Metafield: title_tag [string]\n\
                about,MERGE,About,<p>Us<script>x</script></p>,false,About us\nold,DELETE,Old,,,\nempty,,,,,\n";
    check(&mut shop, ContentKind::Pages, file, 1, &["3 Command", "4 Title"]);
    check(&mut shop, ContentKind::Pages, "Handle,Title\nabout,Story\n", 1, &[]);
    let about = page(&shop.view(), &"about".parse().unwrap()).unwrap().unwrap().content;
    assert_eq!(
        json!([about.title, about.body, about.hidden, about.seo_title]),
        json!(["Story", "<p>Us</p>", true, "About us"])
    );
}

#[test]
fn collections_have_rules_or_products() {
    let mut shop = shop();
    let ids = ["tea", "pot"].map(|slug| {
        let product: ProductInput =
            serde_json::from_value(json!({"title": slug, "variants": [{"sku": slug}]})).unwrap();
        shop.ok(product.command().unwrap());
        product_id(&shop.view(), &slug.parse().unwrap()).unwrap()
    });
    let file = "Handle,Title,Published,Sort Order,Must Match,Rule: Product Column,Rule: Relation,Rule: Condition,Product: Handle,Product: Position\n\
                fine,Fine,,Price Descending,any condition,Tag,Equals,rare,tea,1\nfine,,,,,Variant Price,Greater Than,20.00,,\n\
                picks,Picks,true,Manual,,,,,tea,2\npicks,,,,,,,,pot,1\npicks,,,,,,,,gone,3\n\
                heavy,Heavy,,,,Variant Weight,Greater Than,1,,\nsecret,Secret,false,,,,,,,\n";
    check(
        &mut shop,
        ContentKind::Collections,
        file,
        2,
        &["6 Product: Handle", "7 Rule: Condition", "8 Published"],
    );
    let details =
        |slug: &str| json!(category(&shop.view(), &slug.parse().unwrap()).unwrap().unwrap().details);
    let fine = details("fine");
    let rules = json!([{"tag": "rare"}, {"price_from": {"amount": 2_001, "currency": "EUR"}}]);
    assert_eq!(
        json!([fine["conditions"], fine["match_any"], fine["sort"], fine["products"]]),
        json!([rules, true, "price_descending", []])
    );
    assert_eq!(details("picks")["products"], json!([ids[1], ids[0]]));
}

#[test]
fn menus_have_two_levels_below_version_12() {
    let mut shop = shop();
    let file = "Handle,Menu Item: Title,Menu Item: Resource Type,Menu Item: Resource Handle,Menu Item: URL,Menu Item: Parent Title\n\
                main-menu,Shop,HTTP,,#,\nmain-menu,Tea,COLLECTION,tea,,Shop\nmain-menu,Green,COLLECTION,green,,Tea\n\
                footer,About,PAGE,about,/pages/about,\nother,Home,FRONTPAGE,,,\n";
    check(&mut shop, ContentKind::Menus, file, 2, &["4 Menu Item: Parent Title", "6 Handle"]);
    let expected = json!({
        "main": [{"title": "Shop", "url": null, "links": [{"title": "Tea", "url": "/collections/tea"}]}],
        "footer": [{"title": "About", "url": "/pages/about", "links": []}],
    });
    assert_eq!(json!(storefront(&shop.view()).unwrap().settings.menus), expected);
}

#[test]
fn menus_have_three_levels() {
    let mut shop = shop();
    shop.active_version = 12;
    let file = "Handle,Menu Item: Title,Menu Item: URL,Menu Item: Parent Title\n\
                main-menu,Shop,#,\nmain-menu,Green,/green,Tea\nmain-menu,Tea,/tea,Shop\nmain-menu,Sencha,/sencha,Green\n";
    assert_eq!(
        import(&mut shop, ContentKind::Menus, file),
        (1, vec!["5 Menu Item: Parent Title".to_owned()])
    );
    let expected = json!([{"title": "Tea", "url": "/tea", "links": [{"title": "Green", "url": "/green"}]}]);
    assert_eq!(json!(storefront(&shop.view()).unwrap().settings.menus.main[0].links), expected);
}
