//! Clients read their own writes at any node. A client writes at one node and reads at another with
//! `Shopnode-Min-Index`, and the answer is never stale.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::json;
use shopnode_tests::network::with_network;
use shopnode_tests::{Api, Cluster, api, orders, soak, turn, wait};

const TASKS: usize = 10;

#[test]
fn what_was_written_here_is_read_there() -> Result<()> {
    turn::busy()?;
    with_network(|network| async move {
        let cluster = Cluster::start(network, 3, &[]).await?;
        let nodes: Vec<_> = (0..3).map(|place| cluster.admin(place)).collect();
        let tasks: Vec<_> =
            (0..TASKS).map(|number| tokio::spawn(write_and_read(nodes.clone(), number))).collect();
        for task in tasks {
            task.await.context("a client")??;
        }
        Ok(())
    })
}

async fn write_and_read(nodes: Vec<Api>, number: usize) -> Result<()> {
    let sku = format!("OWN-{number}");
    orders::sell(&nodes[0], &sku, 0).await?;
    for round in 1..=soak::size::<i64>(100, 1_000) {
        let turn = number + round as usize;
        let here = &nodes[turn % nodes.len()];
        let there = &nodes[(turn + 1 + turn % 2) % nodes.len()];
        let written = here.post("/admin/v1/stock/set", &json!({"sku": sku, "on_hand": round})).await?;
        let index = written.header("Shopnode-Index").context("a write without its index")?.to_owned();
        written.expect(200)?;
        let read = there
            .request(Method::GET, &format!("/admin/v1/stock?sku={sku}"))
            .header("Consistency", "local")
            .header("Shopnode-Min-Index", index);
        // A node on a busy machine may be late, and says so. It never returns a stale value.
        let read = wait::until("the node to reach the index", Duration::from_secs(30), || async {
            let answer = api::answer(read.try_clone()?).await;
            (!answer.as_ref().is_ok_and(|answer| answer.code() == "index_not_reached")).then_some(answer)
        });
        let read = read.await??.expect(200)?;
        ensure!(read["data"][0]["on_hand"] == round, "wrote {round}, read {read}");
    }
    Ok(())
}
