//! A purchase whose steps go to different nodes counts for its campaign, and reaches Meta once the token is right.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use reqwest::{Method, redirect};
use serde_json::{Value, json};
use shopnode_tests::dev::signal;
use shopnode_tests::{Api, Dev, api, orders, wait};

const WITHIN: Duration = Duration::from_secs(60);
const REPORT: &str = "/admin/v1/reports/traffic?date[gte]=2025-01-01";
const META: &str = "/admin/v1/providers/meta";
const SECRET: &str = "0123456789abcdefghijklmnopqrstuvwxyz";

async fn until(api: &Api, path: &str, pointer: &str, expected: Value) -> Result<Value> {
    let is_expected = |found: &Value| found.pointer(pointer) == Some(&expected);
    let asked = || async { Some(api.get(path).await.ok()?.json()).filter(is_expected) };
    match wait::until(path, WITHIN, asked).await {
        Err(error) => bail!("{error}: {:#}", api.get(path).await?.json()),
        found => found,
    }
}

fn quoted_after<'a>(text: &'a str, start: &str) -> Result<&'a str> {
    text.split(start)
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .with_context(|| format!("no {start} in {text}"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_purchase_across_nodes_is_counted_and_reported_once() -> Result<()> {
    let mut dev = Dev::cluster(
        3,
        &[
            ("SHOPNODE_HTTP__PUBLIC_URL", "http://shop.localhost"),
            ("SHOPNODE_HTTP__CONSOLE_URL", "http://admin.shop.localhost"),
        ],
    )
    .await?;
    let admin = dev.admin();
    let change = async |method, path: &str, body: Value| {
        api::answer(admin.request(method, path).header("If-Match", "*").json(&body)).await?.expect(200)
    };
    orders::sell(&admin, "TEA-1", 10).await?;
    let methods = json!({"offline_methods": [{"id": "cash", "kind": "cash_on_delivery", "title": "Cash"}]});
    change(Method::PATCH, "/admin/v1/settings", methods).await?;
    change(Method::PATCH, "/admin/v1/storefront", json!({"access": "open"})).await?;
    let services = json!({"services": [{"kind": "meta", "id": "1234567890123456"}]});
    change(Method::PUT, "/admin/v1/storefront/services", services).await?;
    change(Method::PUT, META, json!({"access_token": SECRET})).await?;

    let browser = reqwest::Client::builder().tls_certs_only([]).no_proxy().timeout(WITHIN);
    let browser =
        browser.user_agent("Mozilla/5.0 Firefox/140.0").redirect(redirect::Policy::none()).build()?;
    let url = |place: usize, path: &str| format!("{}{path}", dev.file.nodes[place].http);
    let link = url(0, "/products/tea-1?utm_source=ad");
    let landed = api::answer(browser.get(link).header("accept", "text/html")).await?;
    until(&admin, REPORT, "/totals/visits", json!(1)).await?;
    // The cart's node takes in the arrival, which was shared for that report.
    dev.admin_at(1).get(REPORT).await?.expect(200)?;
    let filled = api::answer(browser.get(url(1, "/cart/TEA-1:1"))).await?;
    let mut cookies = format!(
        "__Host-shop-consent={}.marketing",
        quoted_after(&landed.text.replace("&quot;", "\""), "\"version\":\"")?
    );
    for cookie in filled.headers.get_all("set-cookie") {
        cookies += &format!("; {}", cookie.to_str()?.split(';').next().unwrap_or_default());
    }
    let checkout = |method| browser.request(method, url(2, "/checkout")).header("cookie", &cookies);
    let page = api::answer(checkout(Method::GET)).await?.text;
    until(&dev.admin_at(1), REPORT, "/totals/checkouts", json!(1)).await?;
    let mut form =
        vec![("email", "ada@example.com"), ("name", "Ada"), ("line1", "Weg 3"), ("city", "Berlin")];
    form.extend([("postal_code", "10115"), ("country", "DE"), ("payment", "manual:cash")]);
    for name in ["cart", "totals"] {
        form.push((name, quoted_after(&page, &format!("name=\"{name}\" value=\""))?));
    }
    api::answer(checkout(Method::POST).header("sec-fetch-site", "same-origin").form(&form))
        .await?
        .expect(303)?;

    until(&admin, META, "/failure/is_token_refused", json!(true)).await?;
    let findings = admin.get("/admin/v1/cluster/findings").await?.text;
    assert!(findings.contains("meta_failing") && !findings.contains(SECRET), "{findings}");
    change(Method::PUT, META, json!({"access_token": format!("EAA{SECRET}")})).await?;
    assert_eq!(until(&admin, META, "/sent", json!(1)).await?["failure"], Value::Null);
    let events = admin.to(&dev.file.meta, None).get("/events").await?.json();
    assert_eq!(events.as_array().map(Vec::len), Some(1));
    assert!(!dev.log().contains(SECRET));

    let row = json!({"source": "ad", "medium": null, "campaign": null, "visits": 1, "carts": 1, "checkouts": 1, "orders": 1});
    until(&dev.admin_at(1), REPORT, "/totals/orders", json!(1)).await?;
    let pid = dev.file.nodes[1].pid;
    signal(pid, libc::SIGTERM)?;
    wait::until("the node to stop", WITHIN, || async { signal(pid, 0).err() }).await?;
    assert_eq!(until(&admin, REPORT, "/data", json!([row])).await?["missing"], json!([]));
    dev.run(1).await?;
    until(&dev.admin_at(1), REPORT, "/totals/orders", json!(1)).await?;
    until(&admin, REPORT, "/data", json!([row])).await?;
    Ok(())
}
