//! The storefront's pages, as a browser without JavaScript uses them. `tests/counterparts/storefront_check.py` has a real one.

mod access;
mod added_order;
mod advice;
mod aliases;
mod amounts;
mod applications;
mod bill;
mod blog;
mod browsers;
mod budgets;
mod cache;
mod cached_lists;
mod checkout;
mod closed;
mod compression;
mod console_host;
mod continuity;
mod delivery;
mod design;
mod downloads;
mod drafts;
mod examples;
mod fields;
mod filtered;
mod found;
mod guarantee;
mod hidden;
mod kept_cart;
mod languages;
mod large_order;
mod limits;
mod line_fields;
mod menu;
mod meta;
mod names;
mod paypal;
mod pickup_address;
mod pickup_points;
mod postal_codes;
mod quick_order;
mod releases;
mod reuse;
mod round_trips;
mod rush;
mod subscribers;
mod tags;
mod text_filters;
mod traffic;
mod typed_by_buyers;
mod waiting_room;
mod withdrawal;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::inventory::{CreateLocation, SetStock};
use shopnode_base::config::Config;
use shopnode_gateway::testing::TestResponse;
use shopnode_theme::format::encoded;

use crate::Harness;

const AGENT: &str = "user-agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

/// A shop that is open. It sells a shirt in two colours and two sizes, and a tea.
struct Shop {
    harness: Harness,
    shirt: Value,
    tea: Value,
}

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

impl Shop {
    async fn open() -> Shop {
        Shop::with(|_| {}).await
    }

    async fn with(change: impl FnOnce(&mut Config)) -> Shop {
        let harness = Harness::with(|config| {
            config.http.public_url = "https://shop.example".parse().ok();
            change(config);
        });
        harness.run(CreateLocation { name: "Main".into() });
        let mut shop = Shop { harness, shirt: Value::Null, tea: Value::Null };
        let image = shop.image(1).await;
        let seller = json!({"name": "Tea GmbH", "line1": "Weg 1", "city": "Berlin", "postal_code": "10115", "country": "DE"});
        let identity = json!({"logo": image, "address": seller, "email": "shop@example.com", "description": "Tea and more."});
        let settings =
            json!({"access": "open", "languages": ["en", "de"], "currencies": ["CHF"], "identity": identity});
        shop.admin("PATCH /admin/v1/storefront", settings).await;
        let account = json!({"holder": "Tea GmbH", "iban": "DE89370400440532013000"});
        let transfer = json!({"id": "transfer", "kind": "prepayment", "title": "Bank transfer", "account": account, "days": 7});
        shop.admin(
            "PATCH /admin/v1/settings",
            json!({"manual_payments": true, "manual_payments_for": "everyone", "offline_methods": [transfer]}),
        )
        .await;
        shop.admin("PUT /admin/v1/tax", json!({"home": "DE", "prices_include_tax": true})).await;
        let post = json!({"name": "post", "zone": ["DE", "AT"], "price": euros(490), "free_from": euros(9_000), "max_days": 3});
        let abroad = json!({"name": "abroad", "zone": ["US"], "price": euros(1_900)});
        let express =
            json!({"name": "express", "title": "Express", "zone": ["DE", "AT"], "price": euros(990)});
        shop.admin("PUT /admin/v1/shipping", json!({"methods": [post, express, abroad]})).await;
        shop.admin(
            "PUT /admin/v1/promotions/welcome",
            json!({"name": "welcome", "code": "WELCOME", "kind": "product_percentage", "percent": "10"}),
        )
        .await;
        shop.admin("PUT /admin/v1/pages/terms-of-service", json!({"title": "Terms", "body": "Be nice."}))
            .await;
        shop.admin("POST /admin/v1/categories", json!({"title": "Goods"})).await;
        let variant = |colour: &str, size: &str, price| json!({"sku": format!("{colour}-{size}"), "options": {"Colour": colour, "Size": size}, "prices": [euros(price)]});
        let blue = shop.image(2).await;
        let shirt = json!({
            "title": "Shirt", "category": "goods", "vendor": "Loom", "options": ["Colour", "Size"], "images": [image, blue],
            "description": "<p>Soft.</p>",
            "variants": [variant("Red", "S", 2_000), variant("Red", "M", 2_000), variant("Blue", "M", 2_500)],
            "details": {
                "swatches": {"Red": "#aa3322", "Blue": "#2233aa"},
                "image_variants": {blue.as_str().unwrap(): ["Blue-M"]},
                "translations": {"de": {"title": "Hemd", "texts": {"Size": "Größe"}}},
                "safety": {"manufacturer": {"name": "Loom", "address": "Weg 2, Berlin", "contact": "loom@example.com"}},
            },
        });
        shop.shirt = shop.sell(shirt).await;
        let details = json!({"net_content": {"quantity": 250, "unit": "g"}, "compare_at": [euros(1_000)], "barcode": "4006381333931"});
        let variant = json!({"sku": "TEA", "prices": [euros(800), {"amount": 900, "currency": "CHF"}], "details": details});
        shop.tea = shop
            .sell(json!({"title": "Tea", "category": "goods", "images": [image], "variants": [variant]}))
            .await;
        for (sku, units) in [("Red-S", 0), ("Red-M", 5), ("Blue-M", 5), ("TEA", 5)] {
            shop.stock(sku, units);
        }
        shop
    }

    async fn admin(&self, line: &str, body: Value) -> Value {
        let key = format!("idempotency-key: {}", self.harness.core.applied_now());
        let condition = if line.starts_with("PATCH") { "if-match: *" } else { "accept: application/json" };
        let response = self.harness.admin(line, &[condition, &key], &body.to_string()).await;
        assert!(response.status.is_success(), "{line}: {}", response.text);
        response.json()
    }

    async fn image(&self, width: u8) -> Value {
        let file = format!("GIF89a{}\0\u{2}\0\0\0\0;", char::from(width));
        self.harness.admin("POST /admin/v1/images", &["content-type: image/gif"], &file).await.expect(201)["url"].clone()
    }

    async fn sell(&self, mut product: Value) -> Value {
        product["status"] = "published".into();
        self.admin("POST /admin/v1/products", product).await
    }

    fn stock(&self, sku: &str, on_hand: i64) {
        self.harness.run(SetStock { sku: sku.parse().unwrap(), location: None, on_hand, if_on_hand: None });
    }

    async fn orders(&self) -> Vec<Value> {
        self.harness.admin("GET /admin/v1/orders", &[], "").await.expect(200)["data"]
            .as_array()
            .unwrap()
            .clone()
    }

    fn browser(&self) -> Browser<'_> {
        Browser { shop: self, cookies: BTreeMap::new() }
    }
}

#[derive(Clone)]
struct Browser<'a> {
    shop: &'a Shop,
    cookies: BTreeMap<String, String>,
}

impl Browser<'_> {
    async fn send(&mut self, line: &str, body: &str) -> TestResponse {
        let cookies: Vec<_> = self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let cookies = format!("cookie: {}", cookies.join("; "));
        // Lists then have the last change.
        let fresh = format!("shopnode-min-index: {}", self.shop.harness.core.applied_now());
        let form = "content-type: application/x-www-form-urlencoded";
        let fields =
            [cookies.as_str(), &fresh, form, "sec-fetch-site: same-origin", "accept: text/html", AGENT];
        let response = self.shop.harness.call(line, &fields, body).await;
        for cookie in response.headers.get_all("set-cookie").iter().map(|cookie| cookie.to_str().unwrap()) {
            let (name, value) = cookie.split(';').next().unwrap().split_once('=').unwrap();
            match cookie.contains("Max-Age=0;") {
                true => self.cookies.remove(name),
                false => self.cookies.insert(name.to_owned(), value.to_owned()),
            };
        }
        response
    }

    async fn get(&mut self, path: &str) -> TestResponse {
        self.send(&format!("GET {path}"), "").await
    }

    /// Returns the text of a page that exists.
    async fn page(&mut self, path: &str) -> String {
        let response = self.get(path).await;
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        response.text
    }

    async fn post(&mut self, path: &str, fields: &[(&str, &str)]) -> TestResponse {
        let pairs: Vec<_> = fields.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        self.send(&format!("POST {path}"), &pairs.join("&")).await
    }

    async fn add_tea(&mut self) {
        let added = self.post("/cart/add", &[("product", self.shop.tea["id"].as_str().unwrap())]).await;
        assert_eq!(added.header("location"), "/cart", "{}", added.text);
    }

    /// Sends the checkout's form as `page` has it, filled in, and then with these changes.
    async fn check_out(&mut self, path: &str, page: &str, changes: &[(&str, &str)]) -> TestResponse {
        let hidden = ["cart", "totals", "codes"]
            .map(|name| (name, between(page, &format!("name=\"{name}\" value=\""), "\"")));
        let typed = [
            ("email", "ada@example.com"),
            ("country", "DE"),
            ("name", "Ada"),
            ("line1", "Weg 3"),
            ("postal_code", "10115"),
            ("city", "Berlin"),
            ("shipping_method", "post"),
            ("payment", "manual:transfer"),
        ];
        self.post(path, &[&hidden[..], &typed, changes].concat()).await
    }
}

#[track_caller]
fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("no {start} in {text}"));
    rest.split(end).next().unwrap()
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part} in {text}");
    }
}
