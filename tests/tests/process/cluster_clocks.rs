//! A cluster that was off for hours, a month or two years sells again by itself. If its clocks disagree, an
//! operator confirms the right one.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, orders, wait};

pub const DAY: u64 = 24 * 3_600;
const WITHIN: Duration = Duration::from_secs(60);

/// Returns the environment that sets a program's wall clock ahead by `seconds` (Debian's faketime). The
/// loader replaces `$LIB` with the machine's own library directory.
fn ahead(seconds: u64) -> [(&'static str, String); 4] {
    [
        ("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1".to_owned()),
        ("FAKETIME", format!("+{seconds}")),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        // Without shared memory, which would outlive the test.
        ("FAKETIME_NO_CACHE", "1".to_owned()),
    ]
}

/// Stops all nodes and starts them again, each with its clock ahead by its entry in `seconds`.
pub async fn off(cluster: &mut Cluster, seconds: &[u64]) -> Result<()> {
    for place in cluster.running() {
        cluster.stop(place).await?;
    }
    for (place, seconds) in seconds.iter().enumerate() {
        let clock = ahead(*seconds);
        let clock: Vec<(&str, &str)> = clock.iter().map(|(key, value)| (*key, value.as_str())).collect();
        cluster.configure_one(place, &clock);
        cluster.start_again(place)?;
    }
    Ok(())
}

/// Waits until a node accepts an order.
async fn sells(cluster: &Cluster, place: usize) -> Result<Value> {
    let order = orders::order("TEA-1", 1, "manual", "invoice");
    wait::until("an order to be taken", WITHIN, || async {
        let answer = cluster.admin(place).post("/store/v1/orders", &order).await.ok()?;
        (answer.status == 201).then(|| answer.json())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

#[test]
fn a_cluster_that_was_off_sells_again() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        orders::sell(&cluster.admin(0), "TEA-1", 100).await?;
        let mut last = sells(&cluster, 1).await?;
        for seconds in [2 * 3_600, 30 * DAY, 730 * DAY] {
            off(&mut cluster, &[seconds, seconds + 60, seconds]).await?;
            let order = sells(&cluster, 1).await?;
            let before = &last["created_at"];
            let after = &order["created_at"];
            ensure!(before.as_str() < after.as_str(), "an order after {before} is of {after}");
            last = order;
        }
        // Two nodes are enough to sell; the third may still be starting.
        wait::until("three clocks that agree", WITHIN, || async {
            let shown = cluster.shopctl(2, &["clock", "list", "-o", "json"]).ok()?.json().ok()?;
            let clocks = shown["clocks"].as_array()?;
            (clocks.len() == 3 && clocks.iter().all(|clock| clock["agreed"] == true)).then_some(())
        })
        .await
        .map_err(|error| cluster.explain(&error))?;
        Ok(())
    })
}

#[test]
fn where_all_clocks_differ_an_operator_says_which_is_right() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        orders::sell(&cluster.admin(0), "TEA-1", 100).await?;
        // Certificates are still valid. Nodes whose clocks differ by more than a certificate's validity
        // cannot connect at all.
        off(&mut cluster, &[2 * DAY, 6 * DAY, 12 * DAY]).await?;
        let order = orders::order("TEA-1", 1, "manual", "invoice");
        wait::until("a refusal for the clock", WITHIN, || async {
            let answer = cluster.admin(2).post("/store/v1/orders", &order).await.ok()?;
            (answer.status == 503 && answer.code() == "clock_ahead").then_some(())
        })
        .await
        .map_err(|error| cluster.explain(&error))?;
        let shown = cluster.shopctl(0, &["clock", "list"])?.done()?;
        ensure!(shown.contains("12 days") && shown.contains("2 days"), "{shown}");
        let right = cluster.members[0].id.to_string();
        cluster.shopctl(1, &["clock", "confirm", &right])?.done()?;
        let order = sells(&cluster, 1).await?;
        let shown = cluster.shopctl(1, &["clock", "list", "-o", "json"])?.json()?;
        ensure!(shown["leader"] == cluster.members[0].id, "{shown:#}");
        ensure!(order["created_at"].as_str() <= shown["shop_time"].as_str(), "{order:#}");
        Ok(())
    })
}
