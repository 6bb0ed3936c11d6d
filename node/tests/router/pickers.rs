//! How the console's forms choose among more collections and pages than they list.

use shop::catalog::CreateCategory;
use shop::storefront::{PageContent, PutPage};

use crate::Harness;
use crate::commerce::selling;
use crate::console_controls::has;
use crate::product_forms::{open, send, submit};

async fn large_shop() -> Harness {
    let harness = selling().await;
    for number in 1..=101 {
        let slug = format!("shelf-{number}").parse().unwrap();
        harness.run(CreateCategory { slug, title: format!("Rack {number}"), details: Box::default() });
        let slug = format!("guide-{number}").parse().unwrap();
        let content = PageContent { title: format!("Advice {number}"), ..PageContent::default() };
        harness.run(PutPage { slug, if_revision: None, content });
    }
    harness
}

#[tokio::test]
async fn forms_show_only_the_collections_that_are_chosen_or_found() {
    let harness = large_shop().await;
    for path in ["products", "products/new", "collections/~new", "discounts/-/new", "menus", "theme"] {
        let page = open(&harness, &format!("/console/{path}")).await;
        assert!(!page.contains("shelf-98") && !page.contains("guide-98"), "{path}: {page}");
    }

    let blank = open(&harness, "/console/products/new").await;
    let search = [("_action", "preview"), ("category", "shelf-7"), ("_find_details/categories", "rack 1")];
    let found = submit(&harness, &blank, "product", &search).await.text;
    has(&found, &["value=\"shelf-7\" checked", "Rack 7", "value=\"shelf-1\"", "More collections match"]);
    assert_eq!(found.matches("value=\"shelf-").count(), 1 + 20);
    has(&found, &["Rack 7 <small class=\"quiet\">/collections/shelf-7</small>"]);
    let typed = [("title", "Glass"), ("details/categories", "shelf-1")];
    let saved = open(&harness, &send(&harness, &found, "product", &typed).await).await;
    has(&saved, &["value=\"shelf-7\" checked", "value=\"shelf-1\" checked"]);
    assert_eq!(saved.matches("value=\"shelf-").count(), 2);
}

#[tokio::test]
async fn the_last_collection_and_the_last_page_are_found() {
    let harness = large_shop().await;
    for (path, wanted) in [
        ("collections?q=rack+99", "Rack 99"),
        ("suggestions?kind=collections&q=rack+99", "value=\"shelf-99\""),
        ("suggestions?kind=pages&q=advice+99", "value=\"guide-99\""),
        ("suggestions?kind=links&q=/pages/guide-99", "Advice 99"),
    ] {
        let page = open(&harness, &format!("/console/{path}")).await;
        assert!(
            page.contains(wanted) && !page.contains("Rack 98") && !page.contains("Advice 98"),
            "{path}: {page}"
        );
    }
}

#[tokio::test]
async fn the_filter_of_products_takes_the_title_of_a_collection() {
    let harness = large_shop().await;
    let page = open(&harness, "/console/products?category=rACK+99").await;
    has(&page, &["Collection: Rack 99", "category=shelf-99"]);
    let unknown = harness.admin("GET /console/products?category=Rack+999", &[], "").await;
    has(&unknown.text, &["No collection is called"]);
}
