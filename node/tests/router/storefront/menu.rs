//! The menu that is made from the collections.

use serde_json::json;

use super::{Shop, between, has};

#[tokio::test]
async fn every_collection_is_reachable_from_the_menu() {
    let shop = Shop::open().await;
    let mut links = vec!["\"/collections/goods\"".to_owned()];
    for (numbers, path, start) in [(2..=7, "/", "id=\"menu\""), (8..=101, "/collections", "<main")] {
        for number in numbers {
            shop.admin("POST /admin/v1/categories", json!({"title": format!("Shelf {number}")})).await;
            links.push(format!("\"/collections/shelf-{number}\""));
        }
        let page = shop.browser().page(path).await;
        has(between(&page, start, "</header>"), &Vec::from_iter(links.iter().map(String::as_str)));
        has(between(&page, "id=\"menu\"", "</nav>"), &["\"/collections\">All collections"]);
    }
}
