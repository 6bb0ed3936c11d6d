//! Restores a backup, made while the shop sells, as another shop. It has the same records, accepts new nodes,
//! and rejects those of the old cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::Value;
use shopnode_tests::backups::Destination;
use shopnode_tests::network::with_network;
use shopnode_tests::{Buyers, Cluster, Shopping, api, orders};

const SKUS: [&str; 2] = ["TEA-1", "TEA-2"];
const IMAGE: &str = "GIF89a\u{1}\0\u{1}\0\0\0\0;";
const STOCKED: u32 = 1_000_000;
/// Many times the duration of a connection attempt.
const STRANGERS: Duration = Duration::from_secs(5);

/// Returns the manifest at the head of a backup: JSON after a short prefix.
fn promised(backup: &[u8]) -> Result<Value> {
    let begin = backup.iter().position(|byte| *byte == b'{').context("no manifest")?;
    let mut texts = serde_json::Deserializer::from_slice(&backup[begin..]).into_iter();
    Ok(texts.next().context("no manifest")??)
}

/// Returns the digests of tables that do not change in a shop without traffic: users, catalogue, stock,
/// orders, payments.
fn settled(tables: &Value) -> Result<BTreeMap<String, String>> {
    let tables: BTreeMap<String, String> = serde_json::from_value(tables.clone())?;
    Ok(tables.into_iter().filter(|(prefix, _)| ("30".."73").contains(&prefix.as_str())).collect())
}

#[test]
fn a_backup_of_a_selling_shop_becomes_another_shop() -> Result<()> {
    with_network(|network| async move {
        let destination = Destination::new()?;
        let others = network.clone();
        let mut old = Cluster::start(network, 3, &destination.environment()).await?;
        let admin = old.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        let shopping = Shopping { think: Duration::from_millis(20), ..Shopping::patient(&SKUS) };
        let buyers = Buyers::start((0..3).map(|place| old.admin(place)).collect(), 4, shopping);
        buyers.more(50).await?;
        let before = buyers.acknowledged_orders();
        // Not every node has the image when one of them writes the backup.
        let image = admin.request(Method::POST, "/admin/v1/images").header("Content-Type", "image/gif");
        let image = api::answer(image.body(IMAGE)).await?.expect(201)?;
        let image = image["url"].as_str().context("a URL")?;
        old.shopctl(1, &["backup", "create"])?.ended(0)?;
        buyers.more(20).await?;
        let listed = old.shopctl(1, &["backup", "list", "-o", "json"])?.json()?;
        let shelved = listed["data"].get(0).or_else(|| listed.get(0)).cloned().unwrap_or(Value::Null);
        let manifest = &shelved["manifest"];
        let index = manifest["index"].as_u64().with_context(|| format!("no index: {listed:#}"))?;
        let memory = buyers.stop().await?;
        ensure!(memory.failed.is_empty(), "{:?}", memory.failed);

        let token_of_old = old.token().await?;
        let mut new = old.restored(others, &destination).await?;
        // The restored shop has every order that was acknowledged before the backup began.
        // It has no order that no client placed.
        let restored = new.admin(0);
        for id in &before {
            restored.get(&format!("/admin/v1/orders/{id}")).await?.expect(200)?;
        }
        let shown = restored.get(image).await?;
        ensure!((shown.status, shown.text.as_str()) == (200, IMAGE), "{shown:?}");
        let mut found = 0;
        let mut cursor = String::new();
        loop {
            let page = restored.get(&format!("/admin/v1/orders?limit=100{cursor}")).await?.expect(200)?;
            for order in page["data"].as_array().context("a list")? {
                found += 1;
                ensure!(
                    memory.acknowledged.values().any(|id| order["id"] == id.as_str()),
                    "nobody bought {order}"
                );
            }
            match page["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        ensure!(found >= before.len() && found < memory.acknowledged.len(), "{found} orders");
        let mut taken = 0;
        for sku in SKUS {
            let row = orders::stock(&restored, sku).await?;
            taken += i64::from(STOCKED) - row["available"].as_i64().context("available")?;
        }
        ensure!(taken == found as i64, "{taken} pieces are taken by {found} orders");
        let status = restored.get("/admin/v1/cluster").await?.expect(200)?;
        ensure!(
            status["commit_index"].as_u64() > Some(index),
            "its log does not go on behind {index}: {status:#}"
        );
        ensure!(status["nodes"].as_array().is_some_and(|nodes| nodes.len() == 1), "{status:#}");
        let wanted = settled(&promised(&std::fs::read(destination.only_backup()?)?)?["tables"])?;
        let has = settled(&status["nodes"][0]["digest"]["tables"])?;
        ensure!(wanted.len() > 10 && has == wanted, "backed up: {wanted:#?}, restored: {has:#?}");

        // The old nodes are rejected, their tokens are invalid, and their known addresses do not lead to the
        // new shop.
        let new_address = format!("{}:7080", new.members[0].machine.address);
        let refused = old.try_to_join(&new_address, &token_of_old)?.ended(1)?;
        ensure!(refused.stderr.contains("join_wrong_cluster"), "{refused:?}");
        let id = old.members[2].id.to_string();
        old.stop(2).await?;
        let peers = format!("[peers]\n1 = \"{new_address}\"\n");
        let data = old.members[2].data.clone();
        std::fs::write(data.join("peers.toml"), peers)?;
        let logged = old.members[2].log().len();
        old.start_again(2)?;
        tokio::time::sleep(STRANGERS).await;
        let status = restored.get("/admin/v1/cluster").await?.expect(200)?;
        ensure!(
            status["nodes"].as_array().is_some_and(|nodes| nodes.len() == 1),
            "node {id} got in: {status:#}"
        );
        let told = old.members[2].log().split_off(logged);
        let in_touch =
            |address: &str| format!("\"address\":\"{address}\",\"level\":\"INFO\",\"message\":\"connected\"");
        let old_address = format!("{}:7080", old.members[1].machine.address);
        ensure!(told.contains(&in_touch(&old_address)), "it does not tell of whom it knows:\n{}", old.logs());
        ensure!(
            !told.contains(&in_touch(&new_address)),
            "an old node talks to the new shop:\n{}",
            old.logs()
        );

        // The new cluster accepts further nodes.
        for _ in 0..2 {
            new.join().await?;
        }
        new.voters(3).await?;
        let order = orders::order("TEA-1", 1, "manual", "");
        new.admin(2).post("/store/v1/orders", &order).await?.expect(201)?;
        new.converged().await
    })
}
