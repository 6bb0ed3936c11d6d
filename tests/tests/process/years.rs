//! A shop lives through three years in leaps, and trades after each. Its reports and documents stay right, and a
//! restore has them too.

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::backups::Destination;
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, orders, soak};

use crate::cluster_clocks::{DAY, off};

const SKU: &str = "TEA-1";
const PRICE: u64 = 999;
const LIFETIME: u64 = 3 * 365 * DAY;

/// A paid order's invoice, as it was on its day.
struct Sale {
    number: String,
    date: String,
    pdf: Vec<u8>,
}

#[test]
fn a_shop_lives_through_three_years() -> Result<()> {
    with_network(|network| async move {
        let leaps: u64 = soak::size(3, 36);
        let destination = Destination::new()?;
        let mut cluster = Cluster::start(network.clone(), 1, &[]).await?;
        let admin = cluster.admin(0);
        open(&admin).await?;
        let mut sales = vec![sell(&admin, 1).await?];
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

        cluster.shopctl(0, &["backup", "create"])?.done()?;
        cluster.stop(0).await?;
        let restored = cluster.restored(network, &destination).await?;
        check(&restored.admin(0), &sales).await.context("after the restore")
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
    Ok(Sale { number, date, pdf })
}

/// Checks that each invoice is unchanged, and that the report has each sale on its day.
async fn check(admin: &Api, sales: &[Sale]) -> Result<()> {
    let first = &sales.first().context("a sale")?.date;
    for (count, Sale { number, date, pdf: issued }) in (1u64..).zip(sales) {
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
