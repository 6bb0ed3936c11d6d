//! The report of visits, carts, checkouts and orders.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::Timestamp;
use shop::ids::CartId;
use shop::payment::MarkPaid;
use shop::traffic::{RecordTraffic, TrafficDay};
use shopnode_app::traffic::commit;
use shopnode_gateway::testing::TestResponse;
use shopnode_telemetry::traffic::{Counters, Counts, Hit, Source, Sums, add_days};

use super::{AGENT, Shop, has};

const REPORT: &str = "GET /admin/v1/reports/traffic?date[gte]=2025-01-01";

impl Shop {
    async fn land(&self, agent: &str, target: &str, field: &str) -> TestResponse {
        self.harness.call(&format!("GET {target}"), &[agent, "accept: text/html", field], "").await
    }

    async fn traffic(&self) -> Value {
        let report = self.harness.admin(REPORT, &[], "").await.expect(200);
        let columns = ["source", "medium", "campaign", "visits", "carts", "checkouts", "orders"];
        report["data"].as_array().unwrap().iter().map(|row| json!(columns.map(|name| &row[name]))).collect()
    }
}

#[tokio::test]
async fn a_journey_counts_once_for_its_campaign_without_a_cookie_or_a_command() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.page("/products/tea").await;
    let index = shop.harness.core.applied_now();
    for _ in 0..2 {
        let link = "/products/tea?utm_source=News&utm_medium=email&utm_campaign=Spring+Sale&ttclid=1";
        let landed = shop.land(AGENT, link, "referer: https://mail.example/").await;
        assert_eq!([landed.header("cache-status"), landed.header("set-cookie")], ["shopnode; hit", ""]);
    }
    shop.land(AGENT, "/", "referer: https://bank.example/").await;
    browser.page("/products/shirt").await;
    assert_eq!(shop.traffic().await, json!([["news", "email", "spring sale", 1, 0, 0, 0]]));
    assert_eq!(shop.harness.core.applied_now(), index);

    browser.add_tea().await;
    browser.add_tea().await;
    browser.page("/checkout").await;
    let page = browser.page("/checkout").await;
    assert_eq!(shop.traffic().await, json!([["news", "email", "spring sale", 1, 1, 1, 0]]));
    for _ in 0..2 {
        has(browser.check_out("/checkout", &page, &[]).await.header("location"), &["/orders/"]);
    }
    shop.harness.run(MarkPaid { order: shop.orders().await[0]["id"].as_str().unwrap().parse().unwrap() });
    assert_eq!(shop.traffic().await, json!([["news", "email", "spring sale", 1, 1, 1, 1]]));
}

#[tokio::test]
async fn a_cart_link_has_its_source_and_an_unpaid_order_does_not_count() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    has(
        browser.check_out("/checkout", &page, &[("payment", "stripe:checkout")]).await.header("location"),
        &["/orders/"],
    );
    shop.land(AGENT, "/cart/TEA:1?utm_source=flyer", "sec-fetch-site: none").await;
    let expected = json!([["flyer", null, null, 1, 1, 0, 0], ["(unknown)", null, null, 0, 1, 1, 0]]);
    assert_eq!(shop.traffic().await, expected);
}

#[tokio::test]
async fn sources_come_from_links_and_referrers() {
    let shop = Shop::open().await;
    let cases = [
        ("/", "", "(direct),,"),
        ("/de?gclid=x&gad_campaignid=42", "https://www.google.de/", "google,cpc,42"),
        ("/?fbclid=x", "https://l.instagram.com/?u=secret", "instagram.com,referral,"),
        ("/?fbclid=x", "", "facebook.com,referral,"),
        ("/?UTM_Source=A%09b&amp;utm_campaign=Gr%C3%9Cn", "", "ab,,grün"),
        ("/?utm_source=mail&utm_campaign=ada%40example.com", "", "mail,,(hidden)"),
        ("/discount/WELCOME?utm_source=radio", "", "radio,,"),
        ("/?utm_source=%3D1%2B1", "", "'=1+1,,"),
    ];
    for (number, (target, referrer, _)) in cases.iter().enumerate() {
        shop.land(&format!("{AGENT} CUBOT {number}"), target, &format!("referer: {referrer}")).await;
    }
    let file = shop.harness.admin(&format!("{REPORT}&format=csv"), &[], "").await.text.replace('"', "");
    for (_, _, names) in cases {
        has(&file, &[&format!("\n{names},1,0,0,0,")]);
    }
    let first = shop.harness.admin(&format!("{REPORT}&by=source&limit=1"), &[], "").await.expect(200);
    assert_eq!(json!([first["has_more"], first["totals"]["visits"], first["missing"]]), json!([true, 8, []]));
}

#[tokio::test]
async fn only_people_who_enter_the_shop_are_visits() {
    let shop = Shop::open().await;
    let outside = "sec-fetch-site: cross-site";
    for agent in ["curl/8.0", "Mozilla/5.0 (compatible; Googlebot/2.1)", "Mozilla/5.0 HeadlessChrome/140"] {
        shop.land(&format!("user-agent: {agent}"), "/", outside).await;
    }
    for field in [
        "sec-purpose: prefetch",
        "sec-fetch-dest: iframe",
        "sec-fetch-site: same-origin",
        "referer: https://shop.example/cart",
        "referer: https://checkout.stripe.com/",
        "cookie: __Host-shop-preview=x",
    ] {
        shop.land(AGENT, "/", field).await;
    }
    for target in ["/?design_preview=x", "/de/checkout", "/console", "/account", "/robots.txt", "/nothing"] {
        shop.land(AGENT, target, outside).await;
    }
    assert_eq!(shop.traffic().await, json!([]));
    shop.harness.app.traffic.switch_off();
    has(&shop.harness.admin(REPORT, &[], "").await.text, &["node 1 counts no traffic"]);
}

#[tokio::test]
async fn committed_counts_outlive_their_node_and_count_once() {
    let shop = Shop::open().await;
    let (app, core) = (&shop.harness.app, &shop.harness.core);
    let commits = async || {
        let before = core.applied_now();
        commit(app).await.unwrap();
        core.applied_now() - before
    };
    let visits_after = async |visitor: u8| {
        shop.land(&format!("{AGENT} {visitor}"), "/", "sec-fetch-site: none").await;
        shop.traffic().await[0][3].clone()
    };
    assert_eq!(commits().await, 0);
    assert_eq!(visits_after(1).await, 1);
    let version = core.active_version.swap(11, Ordering::Relaxed);
    assert_eq!(commits().await, 0);
    core.active_version.store(version, Ordering::Relaxed);
    assert_eq!([commits().await, commits().await], [1, 0]);
    assert_eq!(visits_after(2).await, 2);
    assert_eq!(commits().await, 1);

    *app.traffic.counters() = Counters::fresh();
    assert_eq!(visits_after(3).await, 3);
    assert_eq!(commits().await, 1);
    assert_eq!(shop.traffic().await[0][3], 3);
}

#[tokio::test]
async fn a_report_adds_all_counters_of_its_days() {
    let shop = Shop::open().await;
    for counters in 0..30 {
        for day in ["2099-01-01", "2099-01-02", "2099-01-03", "2099-01-04"] {
            let totals = TrafficDay([("ad\t\t".to_owned(), [1, 0, 0, 0])].into());
            shop.harness.run(RecordTraffic { day: day.to_owned(), counters, totals });
        }
    }
    let line = "GET /admin/v1/reports/traffic?date[gte]=2099-01-02&date[lte]=2099-01-03";
    assert_eq!(shop.harness.admin(line, &[], "").await.expect(200)["totals"]["visits"], 60);
}

const DAY: &str = "2026-11-22";
const NOW: Timestamp = Timestamp::from_millis(1_795_359_600_500);

fn sum(counters: &Counters) -> Sums {
    let mut sums = Sums::new();
    add_days(&mut sums, counters.days().map(|(_, totals)| totals));
    sums
}

fn arrival(visitor: u64, name: &str) -> Hit {
    Hit::Arrival { visitor, source: Source::new(name, "", ""), is_tagged: true }
}

#[test]
fn each_step_counts_on_one_node_also_after_a_restart() {
    let mut nodes = <[Counters; 3]>::default();
    let cart = CartId::least_at(NOW);
    let landing = arrival(7, "ad");
    let checkout = Hit::Checkout { cart };
    let hits =
        [(0, &landing), (2, &landing), (1, &Hit::Cart { visitor: 7, cart }), (2, &checkout), (0, &checkout)];
    for (server, hit) in hits {
        nodes
            .iter_mut()
            .enumerate()
            .for_each(|(node, counters)| counters.count(hit, node == server, DAY, NOW));
    }
    let file = json!({"id": 0, "days": {DAY: {"ad\t\t": [0, 1, 1, 0]}}, "carts": {cart.to_string(): ["ad\t\t", true]}, "seq": 0});
    assert_eq!(json!(nodes[1]), file);
    nodes[1] = serde_json::from_value(file).unwrap();
    let sums = nodes.map(|mut counters| {
        counters.count_order(cart, DAY);
        counters.count_order(cart, DAY);
        sum(&counters)
    });
    assert_eq!(json!(sums), json!([{"ad\t\t": [1, 0, 0, 0]}, {"ad\t\t": [0, 1, 1, 1]}, {}]));
}

#[test]
fn counters_are_limited_in_number_and_age() {
    let mut counters = Counters::default();
    let later = NOW.plus_millis(4 * 3_600_000);
    for visitor in 0..1_000 {
        counters.count(&arrival(visitor, &visitor.to_string()), true, DAY, NOW);
    }
    for now in [NOW, later] {
        counters.count(&Hit::Cart { visitor: 999, cart: CartId::least_at(now) }, true, DAY, now);
    }
    let sums = sum(&counters);
    let counts = [Source::other(), Source::new("999", "", ""), Source::unknown()].map(|source| sums[&source]);
    assert_eq!((sums.len(), counts), (253, [[750, 0, 0, 0], [0, 1, 0, 0], [0, 1, 0, 0]].map(Counts)));
    counters.trim("2026-11-23", NOW.plus_millis(31 * 86_400_000));
    assert_eq!((sum(&counters), counters.has_carts()), (Sums::new(), false));
}
