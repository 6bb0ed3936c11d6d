//! A node that cannot sell says so, and leadership goes where it works best.

use std::time::Duration;

use anyhow::{Result, ensure};
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, orders, wait};

const WITHIN: Duration = Duration::from_secs(30);

/// Places orders at `seller` until it sells, while `stuck` is not ready and is found.
async fn sells_without(cluster: &Cluster, seller: usize, stuck: usize) -> Result<()> {
    let admin = cluster.admin(seller);
    let order = orders::order("TEA-1", 1, "manual", "invoice");
    wait::until("orders beside a node that is found stuck", WITHIN, || async {
        // A follower applies from memory until the leader stops sending to it.
        for _ in 0..10 {
            admin.post("/store/v1/orders", &order).await.ok()?.expect(201).ok()?;
        }
        admin.get("/readyz").await.ok()?.expect(200).ok()?;
        cluster.admin(stuck).get("/readyz").await.ok()?.expect(503).ok()?;
        let found = admin.get("/admin/v1/cluster/findings").await.ok()?.expect(200).ok()?;
        let mut of_node =
            found["data"].as_array()?.iter().filter(|found| found["node"] == cluster.members[stuck].id);
        of_node.any(|found| found["code"] == "follower_stuck").then_some(())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

#[test]
fn a_node_whose_log_or_apply_hangs_is_not_ready_and_the_others_sell() -> Result<()> {
    with_network(|network| async move {
        let cluster = Cluster::start(network, 3, &[]).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        orders::sell(&cluster.admin(0), "TEA-1", 10_000).await?;
        let leader = cluster.leader().await?;
        let follower = (leader + 1) % 3;
        for (stuck, thread, seller) in [(follower, "wal", leader), (leader, "apply", follower)] {
            cluster.converged().await?;
            let hung = cluster.hang(stuck, thread)?;
            sells_without(&cluster, seller, stuck).await?;
            drop(hung);
            cluster.ready(stuck).await?;
        }
        Ok(())
    })
}

#[test]
fn leadership_moves_to_the_preferred_zone() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[("SHOPNODE_STORAGE__DISK_RESERVE_MB", "0")]).await?;
        let preferred = cluster.shopctl(cluster.leader().await?, &["leader", "prefer", "near"])?;
        ensure!(preferred.stderr.contains("the preferred zone near has no voter"), "{preferred:#?}");
        preferred.done()?;
        // This writes the settings as a client of 0.4.0 does.
        cluster.shopctl(0, &["autopilot", "set", "--max-lag", "900"])?.done()?;
        cluster.stop(2).await?;
        cluster.configure_one(2, &[("SHOPNODE_NODE__ZONE", "near")]);
        cluster.start_again(2)?;
        wait::until("the preferred leader, its round trips and the tolerance", WITHIN, || async {
            let view = cluster.view().await.ok()?;
            let round_trips = view["nodes"][2]["health"]["round_trips"].as_array()?.len();
            (view["leader"] == 3 && round_trips == 2 && view["failure_tolerance"]["machines"] == 1)
                .then_some(())
        })
        .await
        .map_err(|error| cluster.explain(&error))?;
        let moved = cluster.shopctl(0, &["leader", "transfer", "--to", "1", "-o", "json"])?.json()?;
        ensure!(moved["returns_to_zone"] == "near", "{moved:#}");
        Ok(())
    })
}
