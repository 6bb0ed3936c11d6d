//! `shopctl doctor` names a stopped node and the command that mends it, and has nothing to say about a healthy cluster.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, wait};

const WITHIN: Duration = Duration::from_secs(30);
/// The disk of the testing machine may be nearly full.
const ANY_DISK: &[(&str, &str)] =
    &[("SHOPNODE_STORAGE__DISK_WARNING_MB", "0"), ("SHOPNODE_STORAGE__DISK_RESERVE_MB", "0")];

/// Waits until `shopctl doctor` finds exactly these codes, and returns the findings.
async fn found(cluster: &Cluster, codes: &[&str]) -> Result<Value> {
    wait::until(&format!("the findings {codes:?}"), WITHIN, || async {
        let ran = cluster.shopctl(0, &["doctor", "-o", "json"]).ok()?;
        let told: Value = serde_json::from_str(&ran.stdout).ok()?;
        let seen: Vec<&Value> = told["data"].as_array()?.iter().map(|finding| &finding["code"]).collect();
        let exit = if codes.is_empty() { 0 } else { 5 };
        (seen == codes && ran.code == exit).then(|| told["data"].clone())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

#[test]
fn a_stopped_node_is_found_until_it_is_back() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, ANY_DISK).await?;
        found(&cluster, &[]).await?;
        let view = cluster.view().await?;
        for node in view["nodes"].as_array().into_iter().flatten() {
            ensure!(node["certificates"]["cluster"].is_string(), "a node hides its certificate: {view:#}");
        }

        cluster.stop(2).await?;
        let told = found(&cluster, &["node_unreachable"]).await?;
        ensure!(told[0]["node"] == cluster.members[2].id, "{told:#}");
        ensure!(told[0]["command"] == "systemctl start shopnode", "{told:#}");

        cluster.start_again(2)?;
        found(&cluster, &[]).await.map(drop)
    })
}
