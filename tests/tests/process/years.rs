//! A shop lives through three years in leaps, and trades after each. Its reports and documents stay right, it
//! keeps and forgets the right things, and so does a restore.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::backups::Destination;
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, orders, soak, wait};

use crate::cluster_clocks::{DAY, off};

const SKU: &str = "TEA-1";
const PRICE: u64 = 999;
const LIFETIME: u64 = 3 * 365 * DAY;
/// No server listens there. The feed is trimmed only up to the last event that queued an email, or by the thousand.
const MAIL: [(&str, &str); 2] =
    [("SHOPNODE_MAIL__SMTP_URL", "smtp://127.0.0.1:1"), ("SHOPNODE_MAIL__FROM", "shop@example.com")];

/// A paid order's invoice, as it was on its day.
struct Sale {
    order: String,
    number: String,
    date: String,
    pdf: Vec<u8>,
}

#[test]
fn a_shop_lives_through_three_years() -> Result<()> {
    with_network(|network| async move {
        let leaps: u64 = soak::size(3, 36);
        let destination = Destination::new()?;
        let mut cluster = Cluster::start(network.clone(), 1, &MAIL).await?;
        let admin = cluster.admin(0);
        open(&admin).await?;
        let mut sales = vec![sell(&admin, 1).await?];
        let shipped = sales[0].order.clone();
        admin
            .served(&format!("/admin/v1/orders/{shipped}/fulfilments"), Some(&json!({})))
            .await?
            .expect(201)?;
        wait::until("an email about the first order", Duration::from_secs(60), || async {
            get(&admin, "notifications").await.ok()?["data"].get(0).map(drop)
        })
        .await?;
        let unpaid = give_up(&admin).await?;
        for leap in 1..=leaps {
            if leap == leaps {
                cluster.configure(&destination.environment());
            }
            off(&mut cluster, &[LIFETIME * leap / leaps]).await?;
            cluster.ready(0).await?;
            // No time service agrees with a faked clock.
            cluster.shopctl(0, &["clock", "confirm", "1"])?.done()?;
            sales.push(sell(&admin, leap + 1).await.map_err(|error| cluster.explain(&error))?);
        }
        ensure!(sales.is_sorted_by(|one, next| one.date < next.date), "the dates do not advance");
        check(&admin, &sales).await?;
        check_retention(&admin, &shipped, &unpaid).await.map_err(|error| cluster.explain(&error))?;

        cluster.shopctl(0, &["backup", "create"])?.done()?;
        cluster.stop(0).await?;
        let restored = cluster.restored(network, &destination).await?;
        check(&restored.admin(0), &sales).await.context("after the restore")?;
        check_retention(&restored.admin(0), &shipped, &unpaid).await.context("after the restore")
    })
}

async fn open(admin: &Api) -> Result<()> {
    orders::enable_manual(admin).await?;
    orders::sell(admin, SKU, 100).await?;
    let address = json!({"name": "Tea GmbH", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    orders::patch(admin, "/admin/v1/storefront", &json!({"identity": {"address": address}})).await?;
    let settings = json!({"issue_on": "payment", "tax_number": "1/2/3", "invoice_prefix": "I"});
    orders::patch(admin, "/admin/v1/invoice-settings", &settings).await
}

/// Places and pays the shop's order with this count.
async fn sell(admin: &Api, count: u64) -> Result<Sale> {
    let order = orders::order(SKU, 1, "manual", "invoice");
    let order = admin.served("/store/v1/orders", Some(&order)).await?.expect(201)?;
    let id = order["id"].as_str().context("an id")?;
    admin.served(&format!("/admin/v1/orders/{id}/mark-paid"), Some(&json!({}))).await?.expect(200)?;
    let number = format!("I{count:06}");
    let invoice = get(admin, &format!("invoices/{number}")).await?;
    ensure!(invoice["order_id"] == id, "{invoice:#}");
    let date = invoice["date"].as_str().context("a date")?.to_owned();
    let pdf = pdf(admin, &number).await?;
    Ok(Sale { order: id.to_owned(), number, date, pdf })
}

/// Places a guest's order that ends without a payment, and returns its id.
async fn give_up(admin: &Api) -> Result<String> {
    let mut order = orders::order(SKU, 1, "manual", "invoice");
    order.as_object_mut().context("an object")?.remove("payment");
    let order = admin.with_token(None).served("/store/v1/orders", Some(&order)).await?.expect(201)?;
    let id = order["id"].as_str().context("an id")?;
    admin.served(&format!("/admin/v1/orders/{id}/cancel"), Some(&json!({}))).await?.expect(200)?;
    let canceled = get(admin, &format!("orders/{id}")).await?;
    ensure!(canceled["shipping_address"].is_object(), "{canceled:#}");
    Ok(id.to_owned())
}

/// Checks that the unpaid order has lost its buyer, and that the shipped one has outlasted its events.
async fn check_retention(admin: &Api, shipped: &str, unpaid: &str) -> Result<()> {
    let limit = Duration::from_secs(60);
    wait::until("the unpaid order to lose its buyer", limit, || async {
        let order = get(admin, &format!("orders/{unpaid}")).await.ok()?;
        (order["email"].is_null() && order["shipping_address"].is_null()).then_some(())
    })
    .await?;
    // Reservations leave with the feed, so the history below no longer comes from there.
    wait::until("only the shipment to remain of the first order's movements", limit, || async {
        let page = get(admin, &format!("stock/movements?sku={SKU}&limit=100")).await.ok()?;
        let of_order = page["data"].as_array()?.iter().filter(|movement| movement["order_id"] == shipped);
        let changes = Vec::from_iter(of_order.map(|movement| movement["change"]["on_hand"].as_i64()));
        (changes == [Some(-1)]).then_some(())
    })
    .await?;
    let timeline = get(admin, &format!("orders/{shipped}/timeline")).await?.to_string();
    for kind in ["order.placed", "payment.captured", "fulfilment.shipped"] {
        ensure!(timeline.contains(kind), "{kind} is missing: {timeline}");
    }
    let order = get(admin, &format!("orders/{shipped}")).await?;
    ensure!(order["shipping_address"].is_object(), "a paid order has lost its buyer: {order:#}");
    Ok(())
}

/// Checks that each invoice is unchanged, and that the report has each sale on its day.
async fn check(admin: &Api, sales: &[Sale]) -> Result<()> {
    let first = &sales.first().context("a sale")?.date;
    for (count, Sale { number, date, pdf: issued, .. }) in (1u64..).zip(sales) {
        ensure!(pdf(admin, number).await? == *issued, "invoice {number} has changed");
        let report = get(admin, &format!("reports/sales?date[gte]={first}&date[lte]={date}")).await?;
        let total = &report["totals"][0];
        ensure!(total["orders"] == count && total["sales"] == count * PRICE, "until {date}: {total:#}");
    }
    Ok(())
}

async fn get(admin: &Api, path: &str) -> Result<Value> {
    admin.served(&format!("/admin/v1/{path}"), None).await?.expect(200)
}

async fn pdf(admin: &Api, number: &str) -> Result<Vec<u8>> {
    let response = admin.request(Method::GET, &format!("/admin/v1/invoices/{number}/pdf")).send().await?;
    Ok(response.error_for_status()?.bytes().await?.to_vec())
}
