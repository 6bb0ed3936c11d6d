//! Two of three machines are lost for good. The remaining node reports that, serves reads and accepts no
//! changes. The shop comes back with the disk of a lost machine in another one, or else with the last backup.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_tests::api::Answer;
use shopnode_tests::backups::Destination;
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, orders, wait};

const SKU: &str = "TEA-1";
const WITHIN: Duration = Duration::from_secs(60);

/// Places an order, and repeats it while the nodes answer that they have no leader yet.
async fn ordered(cluster: &Cluster, place: usize) -> Result<String> {
    let api = cluster.admin(place);
    let order = orders::order(SKU, 1, "manual", "");
    let order = answered(|| api.post("/store/v1/orders", &order)).await?.expect(201)?;
    Ok(order["id"].as_str().context("an id")?.to_owned())
}

/// Returns the first answer that is not 503.
async fn answered<F: Future<Output = Result<Answer>>>(ask: impl Fn() -> F) -> Result<Answer> {
    wait::until("an answer", WITHIN, || async { ask().await.ok().filter(|answer| answer.status != 503) })
        .await
}

/// Checks that a node returns the order.
async fn is_kept(cluster: &Cluster, place: usize, order: &str) -> Result<()> {
    let api = cluster.admin(place);
    let path = format!("/admin/v1/orders/{order}");
    answered(|| api.get(&path)).await?.expect(200).map(drop)
}

/// Ends all nodes but one, and waits until that one reports what is missing.
async fn only_one_is_left(cluster: &mut Cluster, left: usize) -> Result<()> {
    for place in (0..3).filter(|place| *place != left) {
        cluster.kill(place)?;
    }
    let api = cluster.admin(left);
    let said = wait::until("the last one to say no", WITHIN, || async {
        let answer = api.get("/readyz").await.ok()?;
        answer.text.contains("of the voters (nodes 1, 2, 3), 2 must be running").then_some(answer)
    })
    .await?;
    ensure!(said.status == 503, "{said:?}");
    let refused = api.post("/store/v1/orders", &orders::order(SKU, 1, "manual", "")).await?;
    ensure!((refused.status, refused.code().as_str()) == (503, "no_quorum"), "{refused:?}");
    Ok(())
}

#[test]
fn the_disk_of_one_lost_machine_in_another_brings_the_majority_back() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        orders::sell(&admin, SKU, 100).await?;
        let order = ordered(&cluster, 1).await?;
        only_one_is_left(&mut cluster, 0).await?;

        cluster.transplant(1)?;
        cluster.start_again(1)?;
        cluster.ready(1).await?;
        cluster.ready(0).await?;
        for place in [0, 1] {
            is_kept(&cluster, place, &order).await?;
            ordered(&cluster, place).await?;
        }
        // The third machine is lost for good, and a new machine replaces it.
        let lost = cluster.members[2].id.to_string();
        cluster.shopctl(0, &["member", "remove", &lost])?.ended(0)?;
        cluster.join().await?;
        cluster.voters(3).await?;
        cluster.converged().await
    })
}

/// All machines have moved to another network, so each node is at an address that the others do not know.
#[test]
fn machines_that_all_have_new_addresses_find_each_other() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        orders::sell(&admin, SKU, 100).await?;
        let order = ordered(&cluster, 1).await?;
        for place in 0..3 {
            cluster.stop(place).await?;
        }
        for place in 0..3 {
            cluster.transplant(place)?;
        }
        cluster.start_again(1)?;
        cluster.start_again(2)?;
        cluster.start_again_telling(0, &[1, 2])?;
        for place in 0..3 {
            cluster.ready(place).await?;
            is_kept(&cluster, place, &order).await?;
            ordered(&cluster, place).await?;
        }
        cluster.converged().await?;
        // The nodes find each other without new addresses in their configuration.
        for place in 0..3 {
            cluster.stop(place).await?;
        }
        for place in 0..3 {
            cluster.transplant(place)?;
        }
        let seeds: Vec<String> =
            cluster.members.iter().map(|member| format!("{}:7080", member.machine.address)).collect();
        for place in 0..3 {
            let address = cluster.members[place].machine.address.to_string();
            cluster.configure_one(
                place,
                &[
                    ("SHOPNODE_HTTP__LISTEN", &format!("{address}:8080")),
                    ("SHOPNODE_CLUSTER__LISTEN", &seeds[place]),
                    ("SHOPNODE_CLUSTER__SEEDS", &seeds.join(",")),
                ],
            );
            cluster.start_again(place)?;
        }
        for place in 0..3 {
            cluster.ready(place).await?;
            ordered(&cluster, place).await?;
        }
        cluster.converged().await?;
        // The addresses were needed once: now all nodes know them.
        for place in 0..3 {
            cluster.stop(place).await?;
        }
        for place in 0..3 {
            cluster.start_again(place)?;
        }
        for place in 0..3 {
            cluster.ready(place).await?;
        }
        Ok(())
    })
}

/// There is no backup and no disk, so the data of the remaining node is all that is left.
#[test]
fn the_node_that_is_left_becomes_a_shop_of_its_own() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        orders::sell(&cluster.admin(0), SKU, 100).await?;
        let order = ordered(&cluster, 1).await?;
        cluster.converged().await?;
        let left = (cluster.leader().await? + 1) % 3;
        only_one_is_left(&mut cluster, left).await?;
        cluster.kill(left)?;
        let data = cluster.members[left].data.to_string_lossy().into_owned();
        let asked = cluster.shopnode(left, &["recover", "--data", &data])?.ended(1)?;
        ensure!(asked.stderr.contains("run the command again with --yes"), "{asked:?}");
        cluster.shopnode(left, &["recover", "--data", &data, "--yes"])?.ended(0)?;
        cluster.members[left].id = 1;
        cluster.start_again(left)?;
        cluster.ready(left).await?;
        is_kept(&cluster, left, &order).await?;
        let recorded = cluster.admin(left).get("/admin/v1/backups/last-restore").await?;
        ensure!(recorded.text.contains("surviving node"), "{recorded:?}");
        let order = ordered(&cluster, left).await?;
        // The lost machines may have given out the next numbers.
        let placed = cluster.admin(left).get(&format!("/admin/v1/orders/{order}")).await?.expect(200)?;
        ensure!(placed["number"].as_u64() > Some(11_000), "{placed}");

        let joined = cluster.join().await?;
        is_kept(&cluster, joined, &order).await?;
        // A lost machine starts again: it belongs to another cluster now.
        let lost = (left + 1) % 3;
        cluster.start_again(lost)?;
        let api = cluster.admin(lost);
        let unready =
            wait::until("the lost machine to answer", WITHIN, || async { api.get("/readyz").await.ok() });
        ensure!(unready.await?.status == 503, "a lost machine serves");
        ordered(&cluster, joined).await?;
        let listed = cluster.admin(left).get("/admin/v1/cluster").await?.expect(200)?;
        ensure!(listed["nodes"].as_array().is_some_and(|nodes| nodes.len() == 2), "{listed}");
        Ok(())
    })
}

#[test]
fn without_any_of_their_disks_the_last_backup_is_the_shop() -> Result<()> {
    with_network(|network| async move {
        let destination = Destination::new()?;
        let others = network.clone();
        let mut old = Cluster::start(network, 3, &destination.environment()).await?;
        let admin = old.admin(0);
        orders::enable_manual(&admin).await?;
        orders::sell(&admin, SKU, 100).await?;
        let kept = ordered(&old, 0).await?;
        old.shopctl(0, &["backup", "create"])?.ended(0)?;
        let later = ordered(&old, 0).await?;
        only_one_is_left(&mut old, 0).await?;
        for place in [1, 2] {
            old.wipe(place)?;
        }
        // The others may have revoked the key, so this node shows no order.
        let read = old.admin(0).request(reqwest::Method::GET, &format!("/admin/v1/orders/{later}"));
        let refused = shopnode_tests::api::answer(read.header("Consistency", "local")).await?;
        ensure!(refused.code() == "no_quorum", "{refused:?}");

        old.kill(0)?;
        let mut new = old.restored(others, &destination).await?;
        is_kept(&new, 0, &kept).await?;
        new.admin(0).get(&format!("/admin/v1/orders/{later}")).await?.expect(404)?;
        for _ in 0..2 {
            new.join().await?;
        }
        new.voters(3).await?;
        ordered(&new, 2).await?;
        new.converged().await
    })
}
