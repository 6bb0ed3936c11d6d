//! A change ends the cached lists that it alters, and leaves the others.

use std::time::Duration;

use serde_json::{Value, json};
use shop::catalog::CreateCategory;

use super::{Shop, euros, has};

const HIT: &str = "shopnode; hit";
const ITEMS: usize = 6;
const ROUNDS: usize = 10;

/// A shop that also sells three hats and then three tops. Each has one unit in S, and five in M.
struct Clothes {
    shop: Shop,
    /// The path of each item for staff.
    items: Vec<String>,
}

/// A linear congruential generator.
struct Dice(u64);

impl Dice {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())]
    }
}

impl Clothes {
    async fn open() -> Clothes {
        let mut clothes = Clothes { shop: Shop::open().await, items: Vec::new() };
        for number in 0..ITEMS {
            clothes.add(if number < ITEMS / 2 { "Hat" } else { "Top" }).await;
        }
        clothes
    }

    async fn add(&mut self, kind: &str) {
        let number = self.items.len();
        let variant = |size: &str| json!({"sku": format!("{number}-{size}"), "options": {"Size": size}, "prices": [euros(1_500)]});
        let product = json!({
            "title": format!("{kind} {number}"), "slug": format!("item-{number}"), "category": format!("{kind}s"),
            "images": [self.shop.image(10 + number as u8).await], "variants": [variant("S"), variant("M")],
        });
        let made = self.shop.sell(product).await;
        self.items.push(format!("/admin/v1/products/{}", made["id"].as_str().unwrap()));
        self.shop.stock(&format!("{number}-S"), 1);
        self.shop.stock(&format!("{number}-M"), 5);
    }

    fn collect(&self, slug: &str, details: Value) {
        let details = serde_json::from_value(details).unwrap();
        self.shop.harness.run(CreateCategory { slug: slug.parse().unwrap(), title: slug.into(), details });
    }

    async fn set_price(&self, item: usize, size: &str, amount: i64) {
        let line = format!("PATCH {}/variants/{item}-{size}", self.items[item]);
        self.shop.admin(&line, json!({"prices": [euros(amount)]})).await;
    }

    async fn change_something(&self, dice: &mut Dice) {
        let item = dice.below(ITEMS);
        let size = dice.pick(&["S", "M"]);
        let patch = match dice.below(9) {
            0..=3 => return self.shop.stock(&format!("{item}-{size}"), dice.pick(&[0, 0, 3])),
            4 | 5 => return self.set_price(item, size, dice.pick(&[500, 1_500, 3_000])).await,
            6 => json!({"status": dice.pick(&["draft", "published"])}),
            7 => json!({"category": dice.pick(&["hats", "tops"])}),
            _ => json!({"title": dice.pick(&["Warm hat", "Warm top"])}),
        };
        self.shop.admin(&format!("PATCH {}", self.items[item]), patch).await;
    }

    /// Requests pages, and returns those that were not cached.
    async fn misses<'a>(&self, paths: &[&'a str]) -> Vec<&'a str> {
        let mut misses = Vec::new();
        for path in paths {
            if self.shop.browser().get(path).await.header("cache-status") != HIT {
                misses.push(*path);
            }
        }
        misses
    }
}

#[tokio::test]
async fn lists_that_a_change_does_not_alter_stay_cached() {
    let clothes = Clothes::open().await;
    let of_hats = [
        "/products/item-0",
        "/products/item-1",
        "/collections/hats",
        "/collections/hats?option=Size:S",
        "/search?q=hat",
    ];
    let of_tops = [
        "/products/item-4",
        "/collections/tops",
        "/collections/tops?option=Size:S&in_stock=true",
        "/search?q=top",
        "/store/v1/products?category=tops",
    ];
    let of_all = ["/", "/collections/all"];
    let paths = [&of_hats[..], &of_tops, &of_all].concat();
    let showing_hats = [&of_hats[..], &of_all].concat();
    assert_eq!(clothes.misses(&paths).await, paths);

    clothes.shop.stock("0-S", 0);
    assert_eq!(clothes.misses(&paths).await, ["/products/item-0", "/collections/hats?option=Size:S"]);
    clothes.shop.stock("0-M", 0);
    assert_eq!(clothes.misses(&paths).await, showing_hats);
    clothes.set_price(0, "S", 900).await;
    assert_eq!(clothes.misses(&paths).await, showing_hats);

    let list = clothes.shop.browser().get("/collections/tops").await;
    has(list.header("surrogate-key"), &["products", "stock"]);
}

#[tokio::test]
async fn a_new_product_appears_among_the_related_ones() {
    let mut clothes = Clothes::open().await;
    let paths = ["/products/item-0", "/products/item-3"];
    clothes.misses(&paths).await;
    clothes.add("Hat").await;
    assert_eq!(clothes.misses(&paths).await, ["/products/item-0"]);
    has(&clothes.shop.browser().page(paths[0]).await, &["/products/item-6"]);
}

#[tokio::test]
async fn a_list_is_current_and_cached_while_the_read_model_is_behind() {
    let clothes = Clothes::open().await;
    let harness = &clothes.shop.harness;
    clothes.misses(&["/collections/hats", "/collections/tops"]).await;
    harness.app.read_model.stop(Duration::ZERO);
    let followed = harness.core.applied_now().to_string();
    clothes.set_price(0, "S", 777).await;

    for status in ["shopnode; fwd=miss; stored", HIT] {
        let hats = harness.call("GET /collections/hats", &[], "").await;
        has(&hats.text, &["€7.77"]);
        assert_eq!(hats.header("cache-status"), status);
    }
    // The change might still bring the product into this list, so the response does not claim to reflect it.
    let tops = harness.call("GET /collections/tops", &[], "").await;
    assert_eq!([tops.header("cache-status"), tops.header("shopnode-index")], [HIT, followed.as_str()]);
}

#[tokio::test]
async fn after_random_changes_each_cached_page_equals_a_fresh_one() {
    let seed = std::env::var("SHOP_FIRST_SEED").map_or(1, |seed| seed.parse().unwrap());
    let mut dice = Dice(seed);
    let clothes = Clothes::open().await;
    clothes
        .collect("cheap", json!({"conditions": [{"price_below": euros(1_000)}], "sort": "price_ascending"}));
    clothes.collect("gone", json!({"conditions": [{"in_stock": false}]}));
    let paths = [
        "/",
        "/collections",
        "/collections/hats",
        "/collections/tops?option=Size:S&in_stock=true",
        "/collections/all?sort=price&price_max=20",
        "/collections/cheap",
        "/collections/gone",
        "/products/item-1",
        "/search?q=hat",
        "/search/suggest?q=war",
        "/store/v1/products?category=tops",
    ];
    let harness = &clothes.shop.harness;
    let mut hits = 0;
    for round in 0..ROUNDS {
        clothes.change_something(&mut dice).await;
        // The second change commits while the pages that the first has ended are being rendered.
        let changing = async {
            tokio::time::sleep(Duration::from_millis(dice.below(40) as u64)).await;
            clothes.change_something(&mut dice).await;
        };
        tokio::join!(clothes.misses(&paths), changing);
        for path in paths {
            let cached = clothes.shop.browser().get(path).await;
            if cached.header("cache-status") == HIT {
                let fresh = harness.call(&format!("GET {path}"), &["consistency: linearizable"], "").await;
                assert_eq!(cached.text, fresh.text, "{path} in round {round} of seed {seed}");
                hits += 1;
            }
        }
    }
    assert!(hits > ROUNDS, "{hits}");

    // The fresh pages above had cached cards.
    let mut pages = Vec::new();
    for path in paths {
        pages.push((path, clothes.shop.browser().get(path).await));
    }
    harness.app.response_cache.empty();
    for (path, page) in pages.into_iter().filter(|(_, page)| page.status == 200) {
        assert_eq!(page.text, clothes.shop.browser().get(path).await.text, "{path} of seed {seed}");
    }
}
