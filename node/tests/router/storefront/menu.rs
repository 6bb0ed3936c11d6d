//! The menu that is made from the collections.

use std::ops::RangeInclusive;

use serde_json::json;
use shop::catalog::CreateCategory;
use shop::storefront::{ArticleContent, PublishTheme, PutArticle};

use super::{Shop, between, has};
use crate::product_forms::{open, send, submit};

#[tokio::test]
async fn every_collection_is_reachable_from_the_menu() {
    let shop = Shop::open().await;
    let mut links = vec!["\"/collections/goods\"".to_owned()];
    for number in 2..=7 {
        shop.admin("POST /admin/v1/categories", json!({"title": format!("Shelf {number}")})).await;
        links.push(format!("\"/collections/shelf-{number}\""));
    }
    links.push("\"/collections\">All collections".to_owned());
    let page = shop.browser().page("/").await;
    has(between(&page, "id=\"menu\"", "</nav>"), &Vec::from_iter(links.iter().map(String::as_str)));

    add_shelves(&shop, 8..=101);
    links.pop();
    links.extend((8..=101).map(|number| format!("\"/collections/shelf-{number}\"")));
    links.extend(["\"/collections?page=2\"".to_owned(), "\"/collections?page=3\"".to_owned()]);
    let mut listed = String::new();
    for path in ["/collections", "/collections?page=2", "/collections?page=3"] {
        listed += between(&shop.browser().page(path).await, "<main", "</main>");
    }
    has(&listed, &Vec::from_iter(links.iter().map(String::as_str)));
    assert_eq!(listed.matches("\"/collections/shelf-").count(), 100);
    assert_eq!(shop.browser().get("/collections?page=4").await.status, 404);
    let second = shop.browser().page("/collections?page=2").await;
    has(&second, &["<title>Collections, page 2", "href=\"/collections\" rel=\"prev\""]);
    assert!(!between(&second, "cards tiles", "</ul>").contains("?page="), "{second}");

    let own = "{% for tile in page.collections %}{{ tile.link.url }} {% endfor %}";
    let number = shop.push(&[("pages/collections.html", own)]);
    shop.harness.run(PublishTheme { number: Some(number) });
    has(&shop.browser().page("/collections").await, &["/collections?page=2"]);
}

fn add_shelves(shop: &Shop, numbers: RangeInclusive<u32>) {
    for number in numbers {
        let slug = format!("shelf-{number}").parse().unwrap();
        shop.harness.run(CreateCategory { slug, title: format!("Shelf {number}"), details: Box::default() });
    }
}

#[tokio::test]
async fn the_last_of_thousands_of_collections_is_shown_and_offered() {
    let shop = Shop::open().await;
    add_shelves(&shop, 1..=2_000);
    for (title, details) in [("Wine", json!({"position": -1})), ("Yarn", json!({"parent": "goods"}))] {
        shop.admin("POST /admin/v1/categories", json!({"title": title, "details": details})).await;
    }
    let page = shop.browser().page("/collections/goods").await;
    has(between(&page, "id=\"menu\"", "</nav>"), &["\"/collections/wine\""]);
    has(between(&page, "<main", "</main>"), &["\"/collections/yarn\""]);
    let page = shop.browser().page("/collections/all").await;
    assert!(page.matches("\"/collections/shelf-").count() < 200);
    has(&shop.browser().page("/sitemap.xml").await, &["sitemap-pages.xml?page=2"]);
    has(&shop.browser().page("/sitemap-pages.xml?page=2").await, &["collections/yarn"]);
    assert_eq!(shop.browser().get("/sitemap-pages.xml?page=3").await.status, 404);
    let form = open(&shop.harness, "/console/products/new").await;
    let search = [("_action", "preview"), ("_find_category", "yarn")];
    has(&submit(&shop.harness, &form, "product", &search).await.text, &["name=\"category\" value=\"yarn\""]);
}

#[tokio::test]
async fn a_collection_that_an_upgrade_made_for_promotions_is_not_listed() {
    let shop = Shop::open().await;
    for title in ["Goods assigned", "Other goods"] {
        let details = json!({"conditions": [{"category": "goods"}]});
        shop.admin("POST /admin/v1/categories", json!({"title": title, "details": details})).await;
    }
    for path in ["/", "/collections"] {
        let page = shop.browser().page(path).await;
        has(&page, &["/collections/other-goods"]);
        assert!(!page.contains("goods-assigned"), "{page}");
    }
}

#[tokio::test]
async fn the_menu_links_to_the_languages_and_to_blogs_with_a_visible_article() {
    let shop = Shop::open().await;
    let menu = async || {
        let page = shop.harness.call("GET /products/tea", &[], "").await.text;
        between(&page, "id=\"menu\"", "</nav>").to_owned()
    };
    shop.write_article("hidden", json!({"title": "A", "hidden": true})).await;
    shop.write_article("later", json!({"title": "B", "published_at": "2099-01-01T00:00:00Z"})).await;
    assert!(!menu().await.contains("/blogs/"));
    shop.write_article("first", json!({"title": "C"})).await;
    has(&menu().await, &["\"/collections/goods\"", "\"/blogs/news\">News", "\"/de/products/tea\""]);
}

#[tokio::test]
async fn a_busy_blog_does_not_push_another_out_of_the_menu() {
    let shop = Shop::open().await;
    let old = json!({"title": "Soup", "published_at": "2020-01-01T00:00:00Z"});
    shop.admin("PUT /admin/v1/articles/recipes/soup", old).await;
    for number in 0..200 {
        let key = ("news".parse().unwrap(), format!("day-{number}").parse().unwrap());
        let content = ArticleContent { title: "News".into(), ..ArticleContent::default() };
        shop.harness.run(PutArticle { key, if_revision: None, content });
    }
    let page = shop.browser().page("/").await;
    has(between(&page, "id=\"menu\"", "</nav>"), &["\"/blogs/news\"", "\"/blogs/recipes\""]);
}

#[tokio::test]
async fn every_kind_of_collection_shows_a_photo() {
    let shop = Shop::open().await;
    for (title, details) in [
        ("Picked", json!({"products": [shop.tea["id"]]})),
        ("Woven", json!({"conditions": [{"vendor": "Loom"}]})),
    ] {
        shop.admin("POST /admin/v1/categories", json!({"title": title, "details": details})).await;
    }
    let page = shop.browser().page("/collections").await;
    assert_eq!(between(&page, "cards tiles", "</ul>").matches("<img").count(), 3, "{page}");
}

#[tokio::test]
async fn the_console_names_a_link_that_leads_nowhere() {
    let shop = Shop::open().await;
    let main =
        json!([{"title": "A", "url": "/collections/goods"}, {"title": "B", "url": "/collections/gone"}]);
    shop.admin("PATCH /admin/v1/storefront", json!({"menus": {"main": main}})).await;
    let page = shop.harness.admin("GET /console/menus", &[], "").await.text;
    assert!(page.contains("gone does not exist") && !page.contains("goods does not exist"), "{page}");
}

#[tokio::test]
async fn the_storefront_and_the_console_show_a_third_level() {
    let shop = Shop::open().await;
    let tea =
        json!({"title": "Tea", "url": "/search", "links": [{"title": "Green", "url": "/collections/goods"}]});
    let menu = json!([{"title": "Shop", "links": [tea]}]);
    shop.admin("PATCH /admin/v1/storefront", json!({"menus": {"main": menu, "footer": menu}})).await;
    let page = shop.browser().page("/").await;
    let nested = ["Tea</a><ul><li><a href=\"/collections/goods\">Green</a></li></ul></li>"];
    has(between(&page, "id=\"menu\"", "</nav>"), &nested);
    has(between(&page, "<footer", "</footer>"), &nested);
    let form = shop.harness.admin("GET /console/menus", &[], "").await.text;
    has(&form, &["value=\"Green\"", "Add to the submenu of Shop", "Add to the submenu of Tea"]);
    let button = "value=\"more:menus/main/0/links/0/links\" aria-label=\"Add to the submenu of Tea\"";
    has(&form.replace("&#x2f;", "/"), &[button]);

    let renamed = json!({"title": "Teas", "url": "/search"});
    let emptied = json!({"title": "Tea", "url": "/search", "links": []});
    let [main, footer] = [renamed, emptied].map(|link| json!([{"title": "Shop", "links": [link]}]));
    shop.admin("PATCH /admin/v1/storefront", json!({"menus": {"main": main, "footer": footer}})).await;
    let page = shop.browser().page("/").await;
    has(between(&page, "id=\"menu\"", "</nav>"), &["Teas", "Green"]);
    assert!(!between(&page, "<footer", "</footer>").contains("Green"));
}

#[tokio::test]
async fn only_long_submenus_fold() {
    let shop = Shop::open().await;
    let links = |count: usize| vec![json!({"title": "Tea", "url": "/search"}); count];
    let main = json!([
        {"title": "Short", "links": links(8)},
        {"title": "Long", "links": links(9)},
        {"title": "Deep", "links": [{"title": "Inner", "url": "/search", "links": links(8)}]},
    ]);
    shop.admin("PATCH /admin/v1/storefront", json!({"menus": {"main": main}})).await;
    let page = shop.browser().page("/").await;
    let menu = between(&page, "id=\"menu\"", "</nav>");
    has(menu, &["<summary aria-label=\"Long\">", "<summary aria-label=\"Deep\">"]);
    assert_eq!(menu.matches("<details").count(), 2, "{menu}");
}

#[tokio::test]
async fn a_new_link_gets_its_submenu_before_it_is_saved() {
    let shop = Shop::open().await;
    let main = json!([{"title": "Shop", "url": "/collections/all"}]);
    shop.admin("PATCH /admin/v1/storefront", json!({"menus": {"main": main}})).await;
    let mut form = open(&shop.harness, "/console/menus").await;
    for action in ["more:menus/main/0/links", "more:menus/main/0/links/+0/links"] {
        form = submit(&shop.harness, &form, "menus", &[("_action", action)]).await.text;
        has(&form, &["Add to the submenu of the new link"]);
    }
    let typed = [
        ("menus/main/0/links/+0/title", "Tea"),
        ("menus/main/0/links/+0/url", "/search"),
        ("menus/main/0/links/+0/links/+0/title", "Green"),
        ("menus/main/0/links/+0/links/+0/url", "/collections/goods"),
    ];
    send(&shop.harness, &form, "menus", &typed).await;
    let page = shop.browser().page("/").await;
    has(
        between(&page, "id=\"menu\"", "</nav>"),
        &["Tea</a><ul><li><a href=\"/collections/goods\">Green</a>"],
    );
}
