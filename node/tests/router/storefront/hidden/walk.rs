//! Sends every method to every route of the router, and searches the responses for one product and its amounts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::{Value, json};
use shop::storefront::PublishTheme;
use shopnode_gateway::testing::TestResponse;
use shopnode_theme::files::BUILT_IN;

use super::{address, ask, customer_in, hide, open, sell_spice};
use crate::storefront::{Browser, Shop, between, euros};

/// The price, the compare-at price, the price per kilogram, a quantity break and a surcharge, without separators.
const PRICES: [&str; 5] = ["73193", "84617", "146386", "69871", "12971"];
/// The prices and the quantity rule of groups. Nobody else ever sees them.
const OF_GROUPS: [&str; 4] = ["59381", "47243", "31957", "8641"];
const WORDS: [&str; 5] = ["zanzibar", "islandblend", "spice9", "cloves", "rarities"];
const METHODS: [&str; 5] = ["GET", "POST", "PUT", "PATCH", "DELETE"];
/// These end the session, so they come last.
const LAST: [&str; 4] =
    ["POST /account/sign-out", "POST /account/erase", "DELETE /store/v1/me", "DELETE /store/v1/session"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Found {
    Nothing,
    Product,
    Price,
}

/// axum has no other way to list its routes.
fn routes(shop: &Shop) -> BTreeSet<String> {
    let router = format!("{:?}", shopnode::router(&shop.harness.app));
    let paths = router.split('"').filter(|text| text.starts_with('/'));
    paths.map(|path| if path.contains("__private__") { "/{*unmatched}" } else { path }.to_owned()).collect()
}

fn is_public(route: &str) -> bool {
    !route.starts_with("/admin/") && !route.starts_with("/console")
}

/// A visitor who has bought tea, and has put the product into two carts, before anything was hidden.
struct Walker<'a> {
    browser: Browser<'a>,
    product: Value,
    cart: Value,
    /// The path of the order's page.
    order: String,
}

impl<'a> Walker<'a> {
    async fn new(shop: &'a Shop, is_signed_in: bool) -> Walker<'a> {
        let product = sell_spice(shop).await;
        let link = json!({"title": "Zanzibar", "url": "/products/islandblend"});
        let settings = json!({
            "forms": {"newsletter": true, "back_in_stock": true, "contact": true},
            "menus": {"footer": [{"title": "New", "links": [link]}]},
            "home": [{"kind": "hero", "link": link}, {"kind": "collections"}, {"kind": "products", "collections": ["rarities"]}],
        });
        shop.admin("PATCH /admin/v1/storefront", settings).await;
        shop.admin("PATCH /admin/v1/redirects", json!({"/moved": "/products/islandblend"})).await;
        shop.write_article("harvest", json!({"title": "Harvest", "tags": ["x"]})).await;
        let mut browser = if is_signed_in { customer_in(shop, "retail").await } else { shop.browser() };
        browser.add_tea().await;
        let checkout = browser.page("/checkout").await;
        let placed = browser.check_out("/checkout", &checkout, &[]).await;
        let order = placed.header("location").trim_end_matches("/pay").to_owned();
        browser.post("/cart/add", &[("product", product["id"].as_str().unwrap())]).await;
        let cart = json!({"currency": "EUR", "items": [{"sku": "SPICE9", "quantity": 1}]});
        let cart = ask(&browser, "POST /store/v1/carts", &[], &cart.to_string()).await.expect(201);
        // It waits for the read model.
        browser.page("/search?q=cloves").await;
        Walker { browser, product, cart, order }
    }

    /// Returns the values of the parameter that follows `start`.
    fn values(&self, start: &str) -> Vec<&str> {
        let order = between(&self.order, "/orders/", "/");
        match start.rsplit('/').next().unwrap() {
            "" => vec!["nothing", "moved", "de", "de/products/islandblend", "de/cart", "collections/all/x"],
            "products" => vec!["islandblend", "former", "nothing", self.product["id"].as_str().unwrap()],
            "collections" => vec!["rarities", "all"],
            "pages" | "policies" => vec!["terms-of-service", "nothing"],
            "blogs" | "articles" => vec!["news"],
            "news" => vec!["harvest"],
            "cart" => vec!["SPICE9:1"],
            "carts" => vec![self.cart["id"].as_str().unwrap()],
            "items" => vec![self.cart["items"][0]["id"].as_str().unwrap()],
            "orders" => vec![order],
            last if last == order => vec![self.order.rsplit('/').next().unwrap(), "wrong"],
            _ => vec!["x"],
        }
    }

    fn targets(&self, route: &str) -> Vec<String> {
        let mut paths = vec![String::new()];
        for segment in route.split('/').skip(1) {
            let longer = |start: &String| {
                let values = if segment.starts_with('{') { self.values(start) } else { vec![segment] };
                Vec::from_iter(values.into_iter().map(|value| format!("{start}/{value}")))
            };
            paths = paths.iter().flat_map(longer).collect();
        }
        let from = format!("?from={}", self.product["id"].as_str().unwrap());
        let queries = match route {
            "/search" | "/search/suggest" => vec!["?q=cloves", "?q=qqqqqq"],
            "/collections/{slug}" => vec!["", "?sort=-price&price_min=700"],
            "/store/v1/products" => vec!["", "?q=cloves&facets=true", "?sort=-price"],
            "/store/v1/availability" => vec!["?sku=spice9"],
            "/sitemap-products.xml" => vec![from.as_str()],
            _ => vec![""],
        };
        paths.iter().flat_map(|path| queries.iter().map(move |query| format!("{path}{query}"))).collect()
    }

    /// A wrong `expected_total` makes the shop name the right one.
    fn body(&self, route: &str) -> String {
        let line = json!({"sku": "SPICE9", "quantity": 1});
        let email = "ada@example.com";
        let mut order = json!({"email": email, "shipping_address": address(), "expected_total": euros(1)});
        let body = match route.strip_prefix("/store/v1/") {
            Some("carts") => json!({"currency": "EUR", "items": [line]}),
            Some("carts/{id}") => json!({"items": [line]}),
            Some("carts/{id}/items") => json!({"sku": "TEA", "quantity": 1}),
            Some("carts/{id}/items/{item}") => json!({"quantity": 1}),
            Some("carts/{id}/place") => order,
            Some("orders" | "quotes") => {
                order["currency"] = json!("EUR");
                order["lines"] = json!([line]);
                order
            }
            Some("stock-notices") => json!({"email": email, "sku": "SPICE9"}),
            Some(_) => json!({}),
            None => {
                return format!("product={}&quantity=x&items=SPICE9+1", self.product["id"].as_str().unwrap());
            }
        };
        body.to_string()
    }

    /// Returns `None` if the route lacks the method.
    async fn send(&self, method: &str, route: &str, target: &str, number: usize) -> Option<Found> {
        let line = format!("{method} {target}");
        let tokens = &self.browser.shop.harness.app.keys.guests;
        let cart =
            format!("shopnode-cart-token: {}", tokens.for_cart(self.values("carts")[0].parse().unwrap()));
        let order =
            format!("shopnode-order-token: {}", tokens.for_order(self.values("orders")[0].parse().unwrap()));
        let key = format!("idempotency-key: 3f6c1d0e-8a52-4b7e-9c14-{number:012}");
        let mut fields = vec![cart.as_str(), &order];
        let body = if ["GET", "DELETE"].contains(&method) { String::new() } else { self.body(route) };
        if method != "GET" {
            let is_api = route.starts_with("/store/");
            fields.push(if is_api { &key } else { "content-type: application/x-www-form-urlencoded" });
        }
        let response = ask(&self.browser, &line, &fields, &body).await;
        assert_ne!(response.status, 500, "{line}: {}", response.text);
        (response.status != 405).then(|| search(&format!("{line} {body}"), &response))
    }

    /// Offers every public response to the caches.
    async fn browse(&self) {
        for route in routes(self.browser.shop).iter().filter(|route| is_public(route)) {
            for target in self.targets(route) {
                ask(&self.browser, &format!("GET {target}"), &[], "").await;
            }
        }
    }

    /// Returns the most that each route shows.
    async fn walk(&self) -> BTreeMap<String, Found> {
        let routes = routes(self.browser.shop);
        let mut found = BTreeMap::new();
        // A cart's longer paths come first, before its items are replaced.
        let all = METHODS.iter().flat_map(|method| routes.iter().rev().map(move |route| (*method, route)));
        let mut requests = Vec::from_iter(all.filter(|(method, route)| *method == "GET" || is_public(route)));
        let is_last = |method: &str, route: &str| LAST.contains(&format!("{method} {route}").as_str());
        requests.sort_by_key(|(method, route)| is_last(method, route));
        let session = ask(&self.browser, "GET /store/v1/me", &[], "").await.status;
        let first_of_last = requests.iter().position(|(method, route)| is_last(method, route));
        for (number, (method, route)) in requests.into_iter().enumerate() {
            if Some(number) == first_of_last {
                assert_eq!(ask(&self.browser, "GET /store/v1/me", &[], "").await.status, session);
            }
            for target in self.targets(route) {
                let most = found.entry(route.clone()).or_insert(Found::Nothing);
                let Some(shown) = self.send(method, route, &target, number).await else { break };
                *most = shown.max(*most);
            }
        }
        found
    }
}

/// A response may repeat the words of its request.
fn search(request: &str, response: &TestResponse) -> Found {
    let text = format!("{} {}", response.header("location"), response.text);
    let digits = text.replace(['.', ','], "");
    let numbers = BTreeSet::from_iter(digits.split(|c: char| !c.is_ascii_alphanumeric()));
    let has = |amounts: &[&str]| amounts.iter().any(|amount| numbers.contains(amount));
    // Any number can be among the node's measurements.
    let is_metrics = request.starts_with("GET /metrics");
    assert!(is_metrics || !has(&OF_GROUPS), "{request} shows the terms of a group: {text}");
    let lower = text.to_lowercase();
    let asked = request.to_lowercase();
    let corrects_sku = text.contains("SPICE9") && !request.contains("SPICE9");
    if has(&PRICES) && !is_metrics {
        Found::Price
    } else if corrects_sku || WORDS.iter().any(|word| lower.contains(word) && !asked.contains(word)) {
        Found::Product
    } else {
        Found::Nothing
    }
}

/// Fills the caches, hides something, and walks. With `dumps`, the theme prints every value that its templates get.
async fn walk(hidden: &str, is_signed_in: bool, dumps: bool) -> BTreeMap<String, Found> {
    let shop = open().await;
    let walker = Walker::new(&shop, is_signed_in).await;
    if dumps {
        let pages = BUILT_IN.iter().filter(|(path, _)| path.starts_with("pages/"));
        let number =
            shop.push(&Vec::from_iter(pages.map(|(path, _)| (*path, "{{ shop|json }} {{ page|json }}"))));
        shop.harness.run(PublishTheme { number: Some(number) });
    }
    let guest = Walker { browser: shop.browser(), ..walker };
    guest.browse().await;
    for line in
        ["GET /products/islandblend", "GET /store/v1/products/islandblend", "GET /store/v1/categories"]
    {
        assert_eq!(
            ask(&guest.browser, line, &[], "").await.header("cache-status"),
            "shopnode; hit",
            "{line}"
        );
    }
    hide(&shop, hidden).await;
    // What a member sees must not stay behind either.
    let member = Walker { browser: customer_in(&shop, "trade").await, ..guest };
    member.browse().await;
    Walker { browser: walker.browser, ..member }.walk().await
}

async fn check(hidden: &str, most: Found) {
    for (is_signed_in, dumps) in [(false, false), (true, false), (false, true)] {
        let mut found = walk(hidden, is_signed_in, dumps).await;
        assert_eq!((found["/products/{slug}"], found["/store/v1/products"]), (most, most));
        found.retain(|_, found| *found > most);
        assert!(found.is_empty(), "signed in: {is_signed_in}, all values: {dumps}: {found:?}");
    }
}

#[tokio::test]
async fn no_route_shows_a_hidden_price() {
    check("prices", Found::Product).await;
}

#[tokio::test]
async fn no_route_shows_a_hidden_product() {
    check("products", Found::Nothing).await;
}

#[tokio::test]
async fn the_walk_covers_every_route_and_finds_what_is_not_hidden() {
    let guest = walk("nothing", false, false).await;
    let customer = walk("nothing", true, false).await;
    let line = |(route, found): (&String, &Found)| {
        // The path of a built-in asset has the hash of its content.
        let name = if route.starts_with("/assets/") && !route.contains('{') {
            "/assets/{file}"
        } else {
            route.as_str()
        };
        format!("{} {name}", ["-", "product", "price"][customer[route].max(*found) as usize])
    };
    let found = guest.iter().filter(|(route, _)| is_public(route)).map(line);
    assert_listed("storefront/hidden/routes.txt", &found.collect());
    // The benchmarks read both lists.
    let in_console = guest.keys().filter(|route| route.starts_with("/console"));
    assert_listed("console_routes.txt", &in_console.cloned().collect());
}

fn assert_listed(name: &str, found: &BTreeSet<String>) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/router").join(name);
    let listed = std::fs::read_to_string(file).unwrap();
    let listed = BTreeSet::from_iter(listed.lines().filter(|line| !line.starts_with('#')).map(str::to_owned));
    let new = Vec::from_iter(found.difference(&listed));
    let gone = Vec::from_iter(listed.difference(found));
    assert!(new.is_empty() && gone.is_empty(), "{name} lacks {new:#?}, and has {gone:#?}");
}
