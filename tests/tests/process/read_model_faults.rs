//! The read model on three nodes: it recovers from damage, forgets erased customers, survives runaway queries, and shows
//! writes at once.

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, api, orders, wait};

const WITHIN: Duration = Duration::from_secs(60);
/// The disk of the testing machine may be nearly full.
const ANY_DISK: &[(&str, &str)] =
    &[("SHOPNODE_STORAGE__DISK_WARNING_MB", "0"), ("SHOPNODE_STORAGE__DISK_RESERVE_MB", "0")];
/// A word from each of the customer's name, email address and street, in lower case.
const PERSONAL: [&str; 3] = ["quixotewald", "marmaladefox", "wombatgasse"];

#[test]
fn the_read_model_survives_damage_erasure_and_runaway_queries() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, ANY_DISK).await?;
        orders::sell(&cluster.admin(0), "TEA-1", 10_000).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        let ran = async {
            a_write_is_found_on_another_node(&cluster).await?;
            runaway_queries_end_while_orders_go_on(&cluster).await?;
            an_erased_customer_is_in_no_file(&cluster).await?;
            only_a_damaged_file_is_rebuilt(&mut cluster).await?;
            a_node_without_a_read_model_asks_a_peer(&mut cluster).await
        };
        let ran = ran.await;
        ran.map_err(|error| cluster.explain(&error))
    })
}

async fn a_write_is_found_on_another_node(cluster: &Cluster) -> Result<()> {
    for round in 0..6 {
        let placed = place(&cluster.admin(round % 3), &order()).await?;
        let path = format!("/admin/v1/orders?q={}", placed["number"]);
        let found = cluster.admin((round + 1) % 3).served(&path, None).await?.expect(200)?;
        let mut listed = found["data"].as_array().into_iter().flatten();
        ensure!(listed.any(|order| order["id"] == placed["id"]), "{path} is stale: {found}");
    }
    Ok(())
}

async fn runaway_queries_end_while_orders_go_on(cluster: &Cluster) -> Result<()> {
    let endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
    let huge = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) \
                SELECT sum(a.i + b.i + c.i + d.i) FROM orders, n a, n b, n c, n d";
    let beside_orders = async |node: Api, query: &str| {
        let asked = node.clone();
        let body = json!({"query": query});
        let running = tokio::spawn(async move { asked.served("/admin/v1/sql", Some(&body)).await });
        loop {
            tokio::time::sleep(Duration::from_millis(500)).await;
            place(&node, &order()).await?;
            if running.is_finished() {
                break;
            }
        }
        let answer = running.await??;
        ensure!(answer.status == 422 && answer.code() == "query_limit_exceeded", "{query}: {}", answer.text);
        Ok(())
    };
    tokio::try_join!(beside_orders(cluster.admin(0), endless), beside_orders(cluster.admin(1), huge))
        .map(drop)
}

async fn an_erased_customer_is_in_no_file(cluster: &Cluster) -> Result<()> {
    let admin = cluster.admin(0);
    let mut order = order();
    order["email"] = json!("marmaladefox@example.com");
    order["shipping_address"]["name"] = json!("Zebulon Quixotewald");
    order["shipping_address"]["line1"] = json!("Wombatgasse 17");
    let customer = json!({"email": order["email"], "name": "Zebulon Quixotewald", "addresses": [order["shipping_address"]]});
    let customer = admin.served("/store/v1/customers", Some(&customer)).await?.expect(201)?;
    order["customer_id"] = customer["id"].clone();
    for _ in 0..3 {
        place(&admin, &order).await?;
    }
    files_have(cluster, &PERSONAL).await?;
    let erase = format!("/admin/v1/customers/{}/erase", customer["id"].as_str().context("an id")?);
    admin.served(&erase, Some(&json!({}))).await?.expect(204)?;
    files_have(cluster, &[]).await
}

/// Waits until the files of every node's read model have exactly these of the [`PERSONAL`] words.
async fn files_have(cluster: &Cluster, expected: &[&str]) -> Result<()> {
    for member in &cluster.members {
        let what = format!("exactly {expected:?} in the read model of node {}", member.id);
        wait::until(&what, WITHIN, || async {
            let mut bytes = Vec::new();
            for file in fs::read_dir(member.data.join("sql")).ok()? {
                bytes.extend(fs::read(file.ok()?.path()).ok()?.to_ascii_lowercase());
            }
            let has = |word: &str| memchr::memmem::find(&bytes, word.as_bytes()).is_some();
            let found: Vec<&str> = PERSONAL.into_iter().filter(|word| has(word)).collect();
            // A read model that is missing would have none of the words either.
            (found == expected && has("tea-1")).then_some(())
        })
        .await?;
    }
    Ok(())
}

async fn only_a_damaged_file_is_rebuilt(cluster: &mut Cluster) -> Result<()> {
    let file = cluster.members[2].data.join("sql/shop.db");
    for is_damaged in [true, false] {
        cluster.stop(2).await?;
        if is_damaged {
            fs::write(&file, vec![b'x'; fs::read(&file)?.len()])?;
        }
        cluster.start_again(2)?;
        cluster.ready(2).await?;
        let node = cluster.admin(2);
        let metrics = wait::until("the read model to be ready", WITHIN, || async {
            let metrics = node.get("/metrics").await.ok()?.text;
            metrics.lines().any(|line| line == "shopnode_read_model_ready 1").then_some(metrics)
        });
        let metrics = metrics.await?;
        let rebuilds =
            metrics.lines().find_map(|line| line.strip_prefix("shopnode_read_model_rebuilds_total "));
        ensure!(
            rebuilds == Some(if is_damaged { "1" } else { "0" }),
            "damaged: {is_damaged}, rebuilds: {rebuilds:?}"
        );
        let said = cluster.shopctl(2, &["sql", "check"])?.done()?;
        ensure!(said.starts_with(&format!("node {}: all rows match", cluster.members[2].id)), "{said}");
    }
    Ok(())
}

/// A node that is rebuilding does the same, but not for long enough to test it.
async fn a_node_without_a_read_model_asks_a_peer(cluster: &mut Cluster) -> Result<()> {
    cluster.stop(2).await?;
    cluster.configure_one(2, &[("SHOPNODE_STORAGE__READ_MODEL", "false")]);
    cluster.start_again(2)?;
    cluster.ready(2).await?;
    ensure!(!cluster.members[2].data.join("sql").exists(), "the personal data is still there");
    let node = cluster.admin(2);
    let placed = place(&node, &order()).await?;
    let found = node.served(&format!("/admin/v1/orders?q=%23{}", placed["number"]), None).await?;
    ensure!(found.header("Shopnode-Node").is_some(), "no peer has responded: {}", found.text);
    ensure!(found.expect(200)?["data"][0]["id"] == placed["id"], "the peer lacks the order");
    let plain = node.served("/admin/v1/orders", None).await?;
    ensure!(plain.status == 200 && plain.header("Shopnode-Node").is_none(), "{}", plain.text);
    let query = json!({"query": "SELECT 1"});
    let refused = node.post_with_key("/admin/v1/sql", &query, &api::fresh_key()).await?;
    ensure!(refused.code() == "read_model_unavailable", "{}", refused.text);
    Ok(())
}

fn order() -> Value {
    orders::order("TEA-1", 1, "manual", "")
}

async fn place(node: &Api, order: &Value) -> Result<Value> {
    node.served("/store/v1/orders", Some(order)).await?.expect(201)
}
