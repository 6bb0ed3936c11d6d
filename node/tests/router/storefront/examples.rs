//! Keeps the examples with which a pushed theme is tried in line with what the pages really get. `THEME_EXAMPLES=write`
//! records them again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::{Value, json};
use shop::storefront::{AddTheme, AddThemeFile, PublishTheme};
use shopnode_gateway::testing::TestResponse;
use shopnode_theme::files::BUILT_IN;
use storage::BlobHash;

use super::{Shop, between, euros};

impl Shop {
    /// Adds a theme without checking it, and returns its number.
    pub(super) fn push(&self, files: &[(&str, &str)]) -> u32 {
        let add = |(path, text): &(&str, &str)| {
            let hash = BlobHash::of(text.as_bytes()).0;
            self.harness.run(AddThemeFile { hash, bytes: text.as_bytes().to_vec() });
            ((*path).to_owned(), hash)
        };
        match self.harness.run(AddTheme { files: files.iter().map(add).collect() }) {
            shop::Outcome::Storefront(shop::storefront::Outcome::Theme { number }) => number,
            other => panic!("{other:?}"),
        }
    }
}

/// Adds the path of every member, such as `.lines.image.url`.
fn members(value: &Value, path: &str, found: &mut BTreeSet<String>) {
    found.insert(path.to_owned());
    for (name, member) in value.as_object().into_iter().flatten() {
        members(member, &format!("{path}.{name}"), found);
    }
    value.as_array().into_iter().flatten().for_each(|item| members(item, path, found));
}

async fn visit_all(shop: &Shop) -> Vec<TestResponse> {
    let mut browser = shop.browser();
    let mut seen = Vec::new();
    let paths = "/ /de /collections /collections/goods /collections/all?option=Size:M&price_max=x /search?q=tea /search?q=zzzzzz \
        /search/suggest?q=tea /products/shirt /products/tea /products/bare /policies/terms-of-service /nothing /cart";
    for path in paths.split(' ') {
        seen.push(browser.get(path).await);
    }
    seen.push(browser.post("/cart/quick-order", &[("items", "NONE 1")]).await);
    let article = json!({"title": "Harvest", "body": "Text.", "image": shop.tea["images"][0], "author": "Ada", "tags": ["Tea"]});
    shop.write_article("bare", json!({"title": "Bare"})).await;
    shop.write_article("harvest", article).await;
    for path in ["", "/tagged/tea", "/harvest", "/bare"] {
        seen.push(browser.get(&format!("/blogs/news{path}")).await);
    }
    for payment in ["manual:transfer", "none"] {
        browser.add_tea().await;
        let checkout = browser.get("/checkout").await;
        let hidden = checkout.json()["page"]["hidden"].as_array().unwrap().clone();
        let form: String = hidden.iter().map(|pair| format!("name={} value={}", pair[0], pair[1])).collect();
        let mut placed = browser.check_out("/checkout", &form, &[("payment", payment)]).await;
        if payment == "none" {
            seen.extend([browser.get("/cart").await, checkout]);
            seen.push(
                browser.check_out("/checkout/update", &form, &[("country", "US"), ("code", "WELCOME")]).await,
            );
        } else {
            let path = placed.header("location").trim_end_matches("/pay").to_owned();
            let order = format!("/admin/v1/orders/{}", between(&path, "/orders/", "/"));
            seen.push(browser.get(&path).await);
            shop.admin(&format!("POST {order}/mark-paid"), json!({})).await;
            let tracking = json!({"carrier": "DHL", "number": "0034", "url": "https://carrier.example/0034"});
            shop.admin(&format!("POST {order}/fulfilments"), json!({"tracking": tracking})).await;
            placed = browser.get(&path).await;
            let request = format!("{path}/return");
            let withdraw = format!("{path}/withdrawal");
            seen.extend([browser.post(&request, &[]).await, browser.get(&withdraw).await]);
            let declared =
                [("name", "Ada"), ("email", "ada@example.com"), ("extent", "part"), ("units-0", "1")];
            seen.extend([browser.post("/withdrawal", &[]).await, browser.post(&withdraw, &declared).await]);
            seen.push(browser.get(&path).await);
        }
        seen.push(placed);
    }
    let mut reader = shop.browser();
    reader.post("/cart/add", &[("product", &shop.sell_e_book().await)]).await;
    let checkout = reader.get("/checkout").await;
    let hidden = checkout.json()["page"]["hidden"].as_array().unwrap().clone();
    let form: String = hidden.iter().map(|pair| format!("name={} value={}", pair[0], pair[1])).collect();
    let placed = reader.check_out("/checkout", &form, &[("waive_withdrawal", "true")]).await;
    let path = placed.header("location").trim_end_matches("/pay");
    shop.receive_transfer(path).await;
    seen.extend([reader.get("/products/guide").await, checkout, reader.get(path).await]);
    let link = json!({"title": "Read more", "url": "/policies/terms-of-service"});
    let home = ["hero", "collections", "products", "text", "promise"]
        .map(|kind| json!({"kind": kind, "title": "Title", "text": "Text.", "image": shop.tea["images"][0], "link": link}));
    let menus =
        json!({"main": [{"title": "Help", "links": [link]}], "footer": [{"title": "Help", "links": [link]}]});
    shop.admin(
        "PATCH /admin/v1/storefront",
        json!({"home": home, "menus": menus, "announcement": "News", "guarantee_notice": "on", "identity": {"logo": null}}),
    )
    .await;
    seen.push(browser.get("/").await);
    let forms = json!({"newsletter": true, "back_in_stock": true, "contact": true});
    shop.admin("PATCH /admin/v1/storefront", json!({"forms": forms})).await;
    let [product, variant] = [&shop.shirt, &shop.shirt["variants"][0]].map(|it| it["id"].as_str().unwrap());
    seen.extend([
        browser.get("/products/shirt").await,
        browser.get("/forms/subscribe").await,
        browser.post("/forms/subscribe", &[("email", "ada@example.com")]).await,
        browser.post("/forms/contact", &[]).await,
        browser.post("/forms/back-in-stock", &[("product", product), ("variant", variant)]).await,
    ]);
    super::releases::set_tea(shop, json!({"ships_from": "2098-07-04"})).await;
    seen.extend([browser.get("/products/tea").await, browser.get("/cart").await]);
    super::releases::set_tea(shop, json!({"available_from": "2098-06-01T10:00:00Z"})).await;
    seen.extend([browser.get("/products/tea").await, browser.get("/collections/goods").await]);
    super::releases::set_tea(shop, json!({"available_from": null})).await;
    super::line_fields::label_tea(shop, 5).await;
    let gate = json!({"key": "gate", "label": "Gate", "type": "textarea"});
    shop.admin("PATCH /admin/v1/settings", json!({"checkout_fields": [gate]})).await;
    let mut other = shop.browser();
    seen.push(super::line_fields::add(&mut other, "Augusta", &[]).await);
    super::line_fields::add(&mut other, "Ada", &[("check-wrap", "on")]).await;
    seen.extend([other.get("/cart").await, other.get("/checkout").await]);
    super::pickup_points::offer_points(shop).await;
    seen.push(
        other.post("/checkout/update", &[("shipping_method", "point"), ("postal_code", "10115")]).await,
    );
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password"})).await;
    seen.push(browser.post("/password", &[("password", "wrong")]).await);
    seen
}

#[tokio::test]
async fn the_examples_have_what_the_pages_get() {
    let carrier = super::pickup_points::fake().await;
    let shop = Shop::with(|config| {
        config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        config.shipping.sendcloud_base_url = carrier.server.base_url().parse().ok();
    })
    .await;
    shop.sell(json!({"title": "Bare", "variants": [{"sku": "BARE", "prices": [euros(100)]}]})).await;
    super::fields::add_fields(&shop).await;
    let templates = BUILT_IN.iter().map(|(path, _)| *path).filter(|path| path.starts_with("pages/"));
    let dumps: Vec<_> = templates
        .map(|path| {
            (
                path,
                format!(
                    r#"{{"template": "{path}", "box": "waive_withdrawal", "shop": {{{{ shop|json }}}}, "page": {{{{ page|json }}}} }}{{# pickup_points #}}"#
                ),
            )
        })
        .collect();
    let number = shop.push(&Vec::from_iter(dumps.iter().map(|(path, text)| (*path, text.as_str()))));
    shop.harness.run(PublishTheme { number: Some(number) });

    let mut examples = BTreeMap::<String, Vec<Value>>::new();
    for response in visit_all(&shop).await {
        let shown = response.json();
        let template = shown["template"].as_str().unwrap_or_else(|| panic!("{response:?}"));
        for (name, value) in [(template, &shown["page"]), ("shop", &shown["shop"])] {
            let known = examples.entry(format!("{name}.json")).or_default();
            if !known.contains(value) {
                known.push(value.clone());
            }
        }
    }
    // Only a payment provider leads to this page.
    let head = examples["pages/cart.html.json"][0]["head"].clone();
    examples.insert(
        "pages/pay.html.json".into(),
        vec![json!({"head": head, "url": "https://provider.example/pay"})],
    );
    // Only a shop with third-party services has this one.
    examples.insert("pages/thank_you.html.json".into(), vec![json!({"head": head, "number": 1001})]);
    assert_eq!(examples.len(), dumps.len() + 1, "a template has no example");

    for (name, values) in examples {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("rendering/theme/examples").join(&name);
        if std::env::var_os("THEME_EXAMPLES").is_some_and(|value| value == "write") {
            let lines: Vec<_> = values.iter().map(Value::to_string).collect();
            std::fs::write(&file, format!("[\n{}\n]\n", lines.join(",\n"))).unwrap();
        }
        let [mut real, mut stored] = [BTreeSet::new(), BTreeSet::new()];
        members(&values.into(), "", &mut real);
        members(&serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap(), "", &mut stored);
        assert_eq!(real, stored, "{name}: record it again with THEME_EXAMPLES=write");
    }
}
