//! No node shows an old price from its cache. After the answer to a change, the node that took it shows the new price, and
//! so does every node that is asked for the index of that change. A node that is cut off shows what it knows.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, api, orders, soak, turn, wait};

const PATHS: [&str; 2] = ["/store/v1/products/tea-1", "/store/v1/products?limit=5"];

/// The last change that was answered: its price, and its index.
#[derive(Default)]
struct Latest {
    price: AtomicU64,
    index: AtomicU64,
    is_over: AtomicBool,
}

fn price(body: &Value) -> Option<u64> {
    let product = if body["data"].is_array() { &body["data"][0] } else { body };
    product["variants"][0]["prices"][0]["amount"].as_u64()
}

/// Reads one node until the end, and returns how many answers came from its cache. Only the first node is asked without an
/// index, because it has answered the changes.
async fn read(node: Api, is_writer: bool, number: usize, latest: Arc<Latest>) -> Result<usize> {
    let path = PATHS[number % PATHS.len()];
    let mut hits = 0;
    while !latest.is_over.load(Ordering::Acquire) {
        // The price is read first: the index is then of this change or of a later one.
        let least = latest.price.load(Ordering::Acquire);
        let index = latest.index.load(Ordering::Acquire);
        let mut request = node.request(Method::GET, path);
        if !is_writer {
            request = request.header("Shopnode-Min-Index", index);
        }
        let answer = api::answer(request).await?;
        let status = answer.header("Cache-Status").unwrap_or_default().to_owned();
        let body = answer.expect(200)?;
        let shown = price(&body).with_context(|| format!("no price in {body}"))?;
        ensure!(shown >= least, "{path} shows {shown} after {least} ({status}, index {index})");
        hits += usize::from(status == "shopnode; hit");
    }
    Ok(hits)
}

#[test]
fn an_old_price_is_shown_nowhere() -> Result<()> {
    turn::busy()?;
    with_network(|network| async move {
        // All readers share the address of this machine. No node may answer for another one here.
        let environment =
            [("SHOPNODE_RATE_LIMIT__ENABLED", "false"), ("SHOPNODE_BALANCE__SPILL_READS", "false")];
        let mut cluster = Cluster::start(network, 3, &environment).await?;
        let admin = cluster.admin(0);
        orders::sell(&admin, "TEA-1", 0).await?;
        let list = admin.get("/admin/v1/products").await?.expect(200)?;
        let path = format!("/admin/v1/products/{}", list["data"][0]["id"].as_str().context("an id")?);

        let latest = Arc::new(Latest::default());
        let change = async |amount: u64| -> Result<()> {
            let prices = json!([{"amount": amount, "currency": "EUR"}]);
            let body =
                json!({"variants": [{"sku": "TEA-1", "options": {"size": "100 g"}, "prices": prices}]});
            let request = admin.request(Method::PATCH, &path).header("If-Match", "*");
            let request =
                request.header("Content-Type", "application/merge-patch+json").body(body.to_string());
            let changed = api::answer(request).await?;
            let index: u64 =
                changed.header("Shopnode-Index").context("a change without its index")?.parse()?;
            changed.expect(200)?;
            latest.index.store(index, Ordering::Release);
            latest.price.store(amount, Ordering::Release);
            Ok(())
        };
        change(1_000).await?;
        // Two readers race for each path on each node. On a busy machine, a longer queue of reads makes a change miss its deadline.
        let readers: Vec<_> = (0..soak::size(12, 64))
            .map(|number| {
                let place = number / 2 % 3;
                let guest = cluster.admin(place).with_token(None);
                tokio::spawn(read(guest, place == 0, number, latest.clone()))
            })
            .collect();
        let changes: u64 = soak::size(50, 200);
        for number in 1..=changes {
            change(1_000 + number).await?;
        }
        latest.is_over.store(true, Ordering::Release);
        let mut hits = 0;
        for reader in readers {
            hits += reader.await.context("a reader")??;
        }
        ensure!(hits > 0, "no answer came from a cache");

        // Without a majority, the last node still has a shop to show, and says how old it may be.
        let guest = cluster.admin(2).with_token(None);
        let index = latest.index.load(Ordering::Acquire);
        let request = guest.request(Method::GET, PATHS[0]).header("Shopnode-Min-Index", index);
        api::answer(request).await?.expect(200)?;
        cluster.kill(0)?;
        cluster.kill(1)?;
        wait::until("an answer that says its age", Duration::from_secs(30), || async {
            let answer = guest.get(PATHS[0]).await.ok()?;
            let is_kept = answer.header("Cache-Status") == Some("shopnode; hit");
            let age: u64 = answer.header("Age")?.parse().ok()?;
            (is_kept && age > 0 && price(&answer.json()) == Some(1_000 + changes)).then_some(())
        })
        .await
    })
}
