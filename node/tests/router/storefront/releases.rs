//! Release times and pre-orders.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde_json::{Value, json};
use shop::Timestamp;
use shop::calendar::UtcOffsets;
use shopnode_api_types::invoice::utc_offsets;
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::testing::TestResponse;
use shopnode_workers::email::testing::emails;

use super::{Shop, between, has};
use crate::product_forms::{open, send, submit};

const FEED: &str = "/feeds/google.xml";

pub(super) async fn set_tea(shop: &Shop, details: Value) {
    let line = format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap());
    shop.admin(&line, json!({"details": details})).await;
}

pub(super) fn order_of(sku: &str) -> Value {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    json!({"currency": "EUR", "email": "ada@example.com", "shipping_address": address, "lines": [{"sku": sku, "quantity": 1}]})
}

async fn post(shop: &Shop, path: &str, body: &Value) -> TestResponse {
    let key = format!("idempotency-key: {}", shop.harness.core.applied_now());
    shop.harness.admin(&format!("POST {path}"), &[&key], &body.to_string()).await
}

/// Returns the path of a confirmed order.
async fn order(shop: &Shop, sku: &str) -> String {
    let mut body = order_of(sku);
    body["payment"] = json!({"provider": "manual"});
    format!("/admin/v1/orders/{}", shop.admin("POST /store/v1/orders", body).await["id"].as_str().unwrap())
}

#[tokio::test]
async fn the_time_in_the_log_decides_on_every_route() {
    let shop = Shop::open().await;
    let open = order(&shop, "Red-M").await;
    let shipped = order(&shop, "Red-M").await;
    shop.admin(&format!("POST {shipped}/mark-paid"), json!({})).await;
    shop.admin(&format!("POST {shipped}/fulfilments"), json!({})).await;
    let draft = shop.admin("POST /admin/v1/drafts", order_of("TEA")).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let checkout = browser.page("/checkout").await;

    // The node's clock has passed the release, so nothing but apply can refuse.
    shop.harness.core.behind_ms.store(3_600_000, Ordering::Relaxed);
    set_tea(&shop, json!({"available_from": shop.harness.app.clock.now().plus_millis(1)})).await;
    tokio::time::sleep(Duration::from_millis(2)).await;
    let lines = &order_of("TEA")["lines"];
    let exchange = json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": {"exchange": {"lines": lines}}});
    let routes = [
        ("/store/v1/orders".to_owned(), order_of("TEA")),
        ("/store/v1/carts".to_owned(), json!({"currency": "EUR", "items": lines})),
        (format!("/admin/v1/drafts/{}/place", draft["id"].as_str().unwrap()), json!({"payment": "paid"})),
        (format!("{open}/edits"), json!({"add": lines})),
        (format!("{shipped}/returns"), exchange),
    ];
    for (path, body) in &routes {
        has(
            &post(&shop, path, body).await.text,
            &["sku_not_sellable", "TEA cannot be ordered before its release time"],
        );
    }
    has(&browser.check_out("/checkout", &checkout, &[]).await.text, &["Nothing was ordered"]);
    assert_eq!(shop.browser().get("/cart/TEA:1").await.header("location"), "/cart?missing=1");
    assert_eq!(shop.orders().await.len(), 2);

    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    for (path, body) in routes {
        shop.admin(&format!("POST {path}"), body).await;
    }
    assert_eq!(browser.check_out("/checkout", &checkout, &[]).await.status, 303);
}

#[tokio::test]
async fn a_shopper_is_told_when_the_sale_begins() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    shop.admin("PATCH /admin/v1/settings", json!({"time_zone": "Europe/Berlin"})).await;
    set_tea(&shop, json!({"available_from": "2098-07-04T08:00:00Z"})).await;
    has(&browser.page("/products/tea").await, &["On sale from 4 July 2098, 10:00 CEST"]);
    has(&browser.page("/cart").await, &["This item is not on sale yet"]);
    assert_eq!(browser.get("/checkout").await.header("location"), "/cart");
    let added = shop.browser().post("/cart/add", &[("product", shop.tea["id"].as_str().unwrap())]).await;
    has(&added.text, &["This product is not on sale yet"]);
    assert_eq!(shop.browser().get("/cart/TEA:1,Red-M:1").await.header("location"), "/cart?missing=1");

    let room = json!({"admitted_per_minute": 1, "starts_at": "2098-07-04T08:00:00Z"});
    shop.admin("PUT /admin/v1/guard/waiting-room", room).await;
    has(&browser.page("/products/tea").await, &["The queue opens on this page on 4 July 2098, 09:45 CEST"]);
}

#[tokio::test]
async fn everything_that_is_cached_changes_at_the_release_without_a_commit() {
    let shop = Shop::with(|config| {
        config.cache.shared_max_age_s = 600;
        config.cache.cdn_max_age_s = 600;
        config.rate_limit.enabled = false;
    })
    .await;
    shop.stock("Red-S", 1);
    let signs = [
        ("/products/tea", "On sale from"),
        ("/products/tea", "schema.org/OutOfStock"),
        ("/products/shirt", "Coming soon"),
        ("/", "Coming soon"),
        ("/collections/goods", "Coming soon"),
        ("/search?q=tea", "Coming soon"),
        (FEED, "out_of_stock"),
        ("/store/v1/products/tea", "\"in_stock\":false"),
        ("/store/v1/products?q=tea", "\"in_stock\":false"),
        ("/store/v1/availability?sku=TEA", "\"orderable\":false"),
    ];
    let get = async |path: &str| shop.harness.call(&format!("GET {path}"), &[], "").await;
    // A busy machine gets more time to fill the caches.
    for lead_s in [1, 4, 16, 64] {
        let at = shop.harness.app.clock.now().plus_millis(lead_s * 1_000);
        set_tea(&shop, json!({"available_from": at})).await;
        shop.browser().page("/collections/all").await;
        let mut before = Vec::new();
        for (path, _) in signs {
            before.push(get(path).await);
        }
        let left_ms = at.since(shop.harness.app.clock.now());
        if left_ms == 0 {
            continue;
        }
        has(before[1].header("cache-status"), &["hit"]);
        tokio::time::sleep(Duration::from_millis(left_ms + 1)).await;
        for ((path, sign), before) in signs.into_iter().zip(before) {
            has(&before.text, &[sign]);
            for name in ["cache-control", "cdn-cache-control"] {
                let ages = before.header(name).split([',', '=']).filter_map(|age| age.parse::<u64>().ok());
                assert!(ages.sum::<u64>() <= lead_s, "{path}: {}", before.header(name));
            }
            let after = get(path).await;
            assert!(after.status == 200 && !after.text.contains(sign), "{path}: {}", after.text);
            assert!(
                before.header("etag").is_empty() || before.header("etag") != after.header("etag"),
                "{path}"
            );
        }
        return;
    }
    panic!("the pages took over a minute");
}

#[tokio::test]
async fn a_pre_order_shows_its_date_from_the_page_to_the_orders_to_ship() {
    const EXPECTED: &str = "Expected to be available on 4 July 2050.";
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    for path in ["/products/tea", "/checkout"] {
        has(&browser.page(path).await, &["3 days"]);
    }
    shop.admin("PATCH /admin/v1/settings", json!({"time_zone": "Asia/Tokyo"})).await;
    set_tea(&shop, json!({"ships_from": "2050-07-04"})).await;
    for path in ["/products/tea", "/cart", "/checkout"] {
        let page = browser.page(path).await;
        assert!(page.contains(EXPECTED) && !page.contains("3 days") && !page.contains("In stock"), "{page}");
    }
    has(
        &browser.page("/products/tea").await,
        &["schema.org/PreOrder\",\"availabilityStarts\":\"2050-07-04T00:00:00+09:00"],
    );
    has(&browser.page("/collections/goods").await, &["Pre-order"]);
    has(&browser.page(FEED).await, &["preorder</g:availability><g:availability_date>2050-07-04T00:00+0900<"]);

    let checkout = browser.page("/checkout").await;
    let placed = browser.check_out("/checkout", &checkout, &[]).await;
    let link = placed.header("location").trim_end_matches("/pay");
    has(&browser.page(link).await, &[EXPECTED]);
    let app = &shop.harness.app;
    let mail = app.read_now(|view| Ok(emails(view, app.clock.now()))).unwrap().value.remove(0);
    for body in [mail.text, mail.html] {
        has(&body, &["Tea is a pre-order. We expect it to be available on 4 July 2050."]);
    }

    set_tea(&shop, json!({"ships_from": "2050-08-01"})).await;
    has(&browser.page(link).await, &["available on 1 August 2050"]);
    let stored = shop.orders().await.remove(0);
    assert_eq!([&stored["ships_from"], &stored["lines"][0]["ships_from"]], ["2050-07-04"; 2]);
    for sheet in ["orders", "order-lines"] {
        has(
            &shop.harness.admin(&format!("GET /admin/v1/exports/{sheet}"), &[], "").await.text,
            &["2050-07-04"],
        );
    }
    let other = order(&shop, "Red-M").await;
    let edited = shop.admin(&format!("POST {other}/edits"), json!({"add": order_of("TEA")["lines"]})).await;
    assert_eq!(edited["ships_from"], "2050-08-01");
    assert!(shop.admin(&format!("POST {other}/fulfilments"), json!({})).await["ships_from"].is_null());
}

#[tokio::test]
async fn a_day_that_has_begun_in_the_shop_makes_no_pre_order() {
    let shop = Shop::open().await;
    let today = UtcOffsets(vec![(Timestamp::default(), 14 * 3_600)]).date(shop.harness.app.clock.now());
    set_tea(&shop, json!({"ships_from": today})).await;
    // These zones are 25 hours apart.
    for (zone, is_ahead) in [("Pacific/Pago_Pago", true), ("Pacific/Kiritimati", false)] {
        shop.admin("PATCH /admin/v1/settings", json!({"time_zone": zone})).await;
        let page = shop.browser().page("/products/tea").await;
        assert_eq!(between(&page, "data-stock=\"in_stock\">", "<") == "Pre-order", is_ahead);
        let placed = shop.admin("POST /store/v1/orders", order_of("TEA")).await;
        assert_eq!(placed["lines"][0]["ships_from"].is_string(), is_ahead);
    }
}

#[tokio::test]
async fn the_console_takes_times_in_the_shops_zone_and_shows_pre_orders() {
    let shop = Shop::open().await;
    let harness = &shop.harness;
    shop.admin("PATCH /admin/v1/settings", json!({"time_zone": "Europe/Berlin"})).await;
    set_tea(&shop, json!({"ships_from": "2050-07-04"})).await;
    let order = order(&shop, "TEA").await.replace("/admin/v1", "/console");
    let typed = [
        ("title", "Print"),
        ("details/available_from", "2050-07-01T10:00"),
        ("details/ships_from", "2050-08-01"),
    ];
    send(harness, &open(harness, "/console/products/new").await, "product", &typed).await;
    has(&open(harness, "/admin/v1/products/print").await, &["2050-07-01T08:00:00", "2050-08-01"]);
    set_tea(&shop, json!({"ships_from": "2050-08-01"})).await;
    has(&open(harness, "/console/orders").await, &["Pre-order: 4 Jul 2050"]);
    has(&open(harness, &order).await, &["Pre-order: 4 Jul 2050 · Now expected: 1 Aug 2050"]);
    let picks = order.replace("/orders/", "/orders/print?part=picks&orders=");
    has(&open(harness, &picks).await, &["Pre-order: 1 Aug 2050"]);
    set_tea(&shop, json!({"available_from": "2050-07-02T08:00:00Z"})).await;
    has(&open(harness, "/console/history").await, &["2 Jul 2050, 10:00"]);

    let path = "/console/settings/waiting-room";
    let start = ("starts_at", "2050-07-01T10:00");
    let page = open(harness, path).await;
    assert_eq!(submit(harness, &page, "room", &[start]).await.status, 422);
    send(harness, &page, "room", &[start, ("admitted_per_minute", "60"), ("random_order", "on")]).await;
    has(&open(harness, "/admin/v1/guard/rules").await, &["2050-07-01T08:00:00", "\"random_order\":true"]);
    send(harness, &open(harness, path).await, "room", &[start, ("admitted_per_minute", "")]).await;
    has(&open(harness, path).await, &["The waiting room is off."]);
}

#[test]
fn a_day_begins_once_although_the_clocks_change() {
    let check = |zone, day: &str, start: &str| {
        let offsets = utc_offsets(&time_zone(Some(zone)), "2024-01-01T00:00:00Z".parse().unwrap());
        assert_eq!(
            offsets.start_of(day.parse().unwrap()),
            start.parse::<Timestamp>().unwrap(),
            "{zone} {day}"
        );
    };
    check("Europe/Berlin", "2024-03-31", "2024-03-31T00:00:00+01:00");
    check("Europe/Berlin", "2024-04-01", "2024-04-01T00:00:00+02:00");
    check("America/Santiago", "2024-04-07", "2024-04-07T00:00:00-04:00");
    check("America/Santiago", "2024-09-08", "2024-09-08T01:00:00-03:00");
}
