//! A change that one node takes is in the audit trail of every node, also when the leader dies right after it. The entry has
//! the address of the request, although a follower passed the command on.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, api, wait};

/// Reads at a node that has applied `index`. It waits for the next leader.
async fn read(node: &Api, path: &str, index: &str) -> Result<Value> {
    wait::until(path, Duration::from_secs(20), || async {
        let request = node.request(Method::GET, path).header("Shopnode-Min-Index", index);
        api::answer(request).await.ok()?.expect(200).ok()
    })
    .await
}

async fn rename(node: &Api, title: &str) -> Result<String> {
    let request = node.request(Method::PATCH, "/admin/v1/categories/tea").header("If-Match", "*");
    let answer = api::answer(request.json(&json!({"title": title}))).await?;
    ensure!(answer.status == 200, "{answer:?}");
    Ok(answer.header("Shopnode-Index").context("an index")?.to_owned())
}

#[test]
fn the_trail_survives_the_leader() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let leader = cluster.leader().await?;
        let [follower, other] = [(leader + 1) % 3, (leader + 2) % 3];
        let admin = cluster.admin(follower);
        admin.post("/admin/v1/categories", &json!({"slug": "tea", "title": "Tea"})).await?.expect(201)?;
        let customer = json!({"email": "ada@example.com", "name": "Ada"});
        admin.post("/store/v1/customers", &customer).await?.expect(201)?;
        let index = rename(&admin, "Green tea").await?;
        cluster.kill(leader)?;

        let reader = cluster.admin(other);
        let list = read(&reader, "/admin/v1/audit?object=categories/tea", &index).await?;
        let entry = &list["data"][0];
        ensure!(entry["command"] == "catalog.update_category" && entry["address"].is_string(), "{list:#}");
        let detail = read(&reader, &format!("/admin/v1/audit/{}", entry["index"]), &index).await?;
        let member = json!({"pointer": "/title", "before": "Tea", "after": "Green tea", "private": false});
        ensure!(detail["changes"][0]["members"] == json!([member]), "{detail:#}");
        let all = read(&reader, "/admin/v1/audit?limit=100", &index).await?;
        ensure!(!all.to_string().contains("ada@example.com"), "{all:#}");

        // The shop goes on without the leader, and so does the trail.
        rename(&reader, "Black tea").await?;
        let shown = cluster.shopctl(other, &["audit", "--object", "categories/tea", "-o", "json"])?.json()?;
        ensure!(shown["data"].as_array().map(Vec::len) == Some(3), "{shown:#}");
        let index = shown["data"][0]["index"].to_string();
        let shown = cluster.shopctl(other, &["audit", "show", &index])?.done()?;
        ensure!(shown.contains("/title") && shown.contains("Black tea"), "{shown}");

        cluster.start_again(leader)?;
        cluster.ready(leader).await?;
        cluster.converged().await
    })
}
