//! Searches a random catalogue. Results are compared with a plain test of each variant, and kept ones with new ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use shop::catalog::{Status, UpdateProduct, product_by_slug};
use shop::inventory::SetStock;

use super::{collect, rebuild, shop, titles, try_find, try_search};
use crate::search::{Found, SearchWatch};
use crate::testing::Bench;

const PRODUCTS: usize = 30;
const QUERIES: usize = 120;
const CHANGES: usize = 30;
const LIMIT: usize = 4;
const PRICES: [i64; 4] = [900, 1_500, 1_900, 6_000];
/// The start of each facet's parameter, and its values.
const FACETS: [(&str, &[&str]); 4] = [
    ("category=", &["hats", "tops"]),
    ("vendor=", &["Acme", "Nord", "Loom"]),
    ("option=Size:", &["S", "M", "L"]),
    ("option=Colour:", &["Red", "Blue"]),
];

struct Variant {
    /// Its value of each of [`FACETS`].
    values: [&'static str; 4],
    price: i64,
    is_in_stock: bool,
}

#[derive(Clone, Default)]
struct Query {
    chosen: [Vec<&'static str>; 4],
    prices: Option<(i64, i64)>,
    in_stock: Option<bool>,
}

impl Query {
    fn random(random: &mut StdRng) -> Query {
        let mut query = Query::default();
        for (chosen, (_, values)) in query.chosen.iter_mut().zip(FACETS) {
            chosen.extend(values.iter().copied().filter(|_| random.random_bool(0.2)));
        }
        let min = *PRICES.choose(random).unwrap();
        query.prices = random.random_bool(0.3).then_some((min, min + 1_000));
        query.in_stock = *[None, None, Some(true), Some(false)].choose(random).unwrap();
        query
    }

    fn text(&self) -> String {
        let mut pairs = Vec::new();
        for (chosen, (start, _)) in self.chosen.iter().zip(FACETS) {
            pairs.extend(chosen.iter().map(|value| format!("{start}{value}")));
        }
        pairs.extend(self.prices.map(|(min, max)| format!("price[gte]={min}&price[lte]={max}")));
        pairs.extend(self.in_stock.map(|wanted| format!("in_stock={wanted}")));
        pairs.join("&")
    }

    fn passing<'a>(&self, product: &'a [Variant]) -> Vec<&'a Variant> {
        let is_sold_out = !product.iter().any(|variant| variant.is_in_stock);
        let passes = |variant: &&Variant| {
            let mut facets = self.chosen.iter().zip(variant.values);
            facets.all(|(chosen, value)| chosen.is_empty() || chosen.contains(&value))
                && self.prices.is_none_or(|(min, max)| (min..=max).contains(&variant.price))
                && self.in_stock.is_none_or(|wanted| if wanted { variant.is_in_stock } else { is_sold_out })
        };
        product.iter().filter(passes).collect()
    }

    fn count(&self, products: &[Vec<Variant>]) -> u64 {
        products.iter().filter(|product| !self.passing(product).is_empty()).count() as u64
    }

    fn titles(&self, products: &[Vec<Variant>], sort: &str) -> Vec<String> {
        let mut ranks = Vec::new();
        for (number, product) in (0_i64..).zip(products) {
            let passing = self.passing(product);
            let Some(price) = passing.iter().map(|variant| variant.price).min() else { continue };
            let value = match sort {
                "price" => price,
                "-price" => -price,
                "created_at" => number,
                _ => -number,
            };
            ranks.push((!passing.iter().any(|variant| variant.is_in_stock), value, number));
        }
        ranks.sort_unstable();
        ranks.iter().map(|(_, _, number)| format!("Item {number}")).collect()
    }
}

fn random_product(random: &mut StdRng) -> Vec<Variant> {
    let category = *FACETS[0].1.choose(random).unwrap();
    let vendor = *FACETS[1].1.choose(random).unwrap();
    let mut variants = Vec::new();
    for &size in FACETS[2].1 {
        for &colour in FACETS[3].1 {
            let price = *PRICES.choose(random).unwrap();
            let is_in_stock = random.random_bool(0.5);
            variants.push(Variant { values: [category, vendor, size, colour], price, is_in_stock });
        }
    }
    variants.shuffle(random);
    variants.truncate(random.random_range(1..=4));
    variants
}

fn input(number: usize, product: &[Variant]) -> Value {
    let variants = Vec::from_iter(product.iter().map(|variant| {
        let [_, _, size, colour] = variant.values;
        let sku = format!("{number}-{size}-{colour}");
        let stock = i64::from(variant.is_in_stock);
        json!({"sku": sku, "options": {"Size": size, "Colour": colour}, "price": variant.price, "stock": stock})
    }));
    let [category, vendor, ..] = product[0].values;
    json!({"title": format!("Item {number}"), "category": category, "vendor": vendor, "variants": variants})
}

#[tokio::test]
async fn pages_and_counts_are_those_of_a_test_of_each_variant() {
    let mut random = StdRng::seed_from_u64(1);
    let products = Vec::from_iter((0..PRODUCTS).map(|_| random_product(&mut random)));
    let bench = shop(products.iter().enumerate().map(|(number, product)| input(number, product)).collect());
    bench.catch_up().await;
    // Five blocks, in which the order of the `rowid`s is not that of the ids.
    let db = crate::testing::connect(&bench.model.shared.file());
    db.execute_batch("UPDATE catalog_listings SET product = 1024 + product * 97 % 640").unwrap();

    for _ in 0..QUERIES {
        let query = Query::random(&mut random);
        let sort = *["price", "-price", "created_at", "-created_at"].choose(&mut random).unwrap();
        let page: usize = random.random_range(1..=2);
        let text = format!("{}&sort={sort}&limit={LIMIT}&page={page}&facets=true", query.text());
        let found = try_find(&bench, &text).await.unwrap();
        let all = query.titles(&products, sort);
        let expected = Vec::from_iter(all.iter().skip((page - 1) * LIMIT).take(LIMIT).cloned());
        assert_eq!(titles(&bench, &found), expected, "{text}");
        assert_eq!(found.count, all.len() as u64, "{text}");
        assert_eq!(found.next_cursor.is_some(), all.len() > page * LIMIT, "{text}");

        let facets = found.facets.unwrap();
        let mut counts = BTreeMap::new();
        let options = facets.options.iter().flat_map(|option| &option.values);
        for value in facets.category.iter().chain(&facets.vendor).chain(options) {
            counts.insert(value.value.rsplit(':').next().unwrap(), value.count);
        }
        for (at, (_, values)) in FACETS.into_iter().enumerate() {
            for &value in values {
                let mut other = query.clone();
                other.chosen[at] = vec![value];
                assert_eq!(
                    counts.get(value).copied().unwrap_or(0),
                    other.count(&products),
                    "{value} of {text}"
                );
            }
        }
        for (wanted, count) in [(true, facets.in_stock), (false, facets.sold_out)] {
            assert_eq!(count, Query { in_stock: Some(wanted), ..query.clone() }.count(&products), "{text}");
        }
        for range in facets.price.iter().flat_map(|price| &price.ranges) {
            let other = Query { prices: Some((range.min, range.max)), ..query.clone() };
            assert_eq!(range.count, other.count(&products), "{text}");
        }
        let any_price = Query { prices: None, ..query };
        let passing = products.iter().flat_map(|product| any_price.passing(product));
        let prices = Vec::from_iter(passing.map(|variant| variant.price));
        let extremes = prices.iter().copied().min().zip(prices.iter().copied().max());
        assert_eq!(facets.price.as_ref().map(|price| (price.min, price.max)), extremes, "{text}");
    }
}

async fn watch(bench: &Bench, query: &str) -> (Found, [Arc<SearchWatch>; 1]) {
    let (found, selection) = try_search(bench, query).await.unwrap();
    (found, [Arc::new(SearchWatch::new(selection, bench.model.listings().journal.position()))])
}

fn change_something(bench: &mut Bench, random: &mut StdRng, products: usize) {
    let slug = format!("item-{}", random.random_range(0..products)).parse().unwrap();
    let (id, mut product) = product_by_slug(&bench.desk.harness.view(), &slug).unwrap().unwrap();
    let at = random.random_range(0..product.variants.len());
    match random.random_range(0..9_u8) {
        0..=3 => {
            let sku = product.variants[at].sku.clone();
            let on_hand = random.random_range(0..2);
            bench.desk.harness.ok(SetStock { sku, location: None, on_hand, if_on_hand: None });
            return;
        }
        4 | 5 => product.variants[at].prices[0].amount = *PRICES.choose(random).unwrap(),
        6 => product.vendor = FACETS[1].1.choose(random).map(|vendor| (*vendor).to_owned()),
        7 => product.title = "Warm item".to_owned(),
        _ => product.status = *[Status::Draft, Status::Published].choose(random).unwrap(),
    }
    bench.desk.harness.ok(UpdateProduct { id, if_revision: product.revision, content: product.content() });
}

#[tokio::test]
async fn a_confirmed_result_is_that_of_a_new_search() {
    let seed = std::env::var("SHOP_FIRST_SEED").map_or(1, |seed| seed.parse().unwrap());
    let mut random = StdRng::seed_from_u64(seed);
    let products = 8;
    let mut bench = shop((0..products).map(|number| input(number, &random_product(&mut random))).collect());
    let limit = json!({"amount": 1_600, "currency": "EUR"});
    collect(&mut bench, "cheap", json!({"conditions": [{"price_below": limit}, {"in_stock": true}]}));
    collect(&mut bench, "picked", json!({"products": ["item-2", "item-0"]}));
    let mut kept = Vec::new();
    for query in [
        "limit=3",
        "facets=true",
        "sort=-price&limit=2&page=2",
        "option=Size:M&facets=true",
        "option=Colour:Red&in_stock=true&sort=price",
        "vendor=Nord&price[lte]=1500&facets=true",
        "in_stock=false",
        "collection=cheap&facets=true",
        "collection=picked",
        "q=nord",
        "q=warm&facets=true",
    ] {
        kept.push((query, watch(&bench, query).await));
    }

    let now = bench.desk.harness.now();
    let mut confirmed = 0;
    for number in 0..CHANGES {
        change_something(&mut bench, &mut random, products);
        for (query, result) in &mut kept {
            let fresh = watch(&bench, query).await;
            if bench.model.confirm(&result.1, now).is_some() {
                assert_eq!(result.0, fresh.0, "{query} after change {number} of seed {seed}");
                confirmed += 1;
            } else {
                *result = fresh;
            }
        }
    }
    assert!(confirmed > CHANGES * kept.len() / 2, "{confirmed}");

    rebuild(&bench).await;
    bench.catch_up().await;
    assert!(kept.iter().all(|(_, (_, watches))| bench.model.confirm(watches, now).is_none()));
}

#[tokio::test]
async fn a_sale_that_began_after_a_search_alters_it() {
    let mut bench = shop(json!([{"title": "Lamp"}]));
    let (_, watches) = watch(&bench, "price[lte]=900").await;
    bench.desk.harness.pass_millis(1_000);
    let now = bench.desk.harness.now();
    let (id, mut product) =
        product_by_slug(&bench.desk.harness.view(), &"lamp".parse().unwrap()).unwrap().unwrap();
    let rule = json!({"list": "sale", "price": {"amount": 800, "currency": "EUR"}, "from": now});
    product.variants[0].details.price_rules.push(serde_json::from_value(rule).unwrap());
    bench.desk.harness.ok(UpdateProduct { id, if_revision: product.revision, content: product.content() });
    bench.catch_up().await;
    assert_eq!(bench.model.confirm(&watches, now), None);
}
