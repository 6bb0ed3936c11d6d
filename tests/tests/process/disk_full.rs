//! A full disk ends the node on it and loses nothing. With some free space the node continues from its last
//! acknowledged entry. No message tells the operator to restore a backup.

use std::future::ready;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_tests::buyers::nothing_lost;
use shopnode_tests::disk::{SmallDisk, leave_the_machines_mounts};
use shopnode_tests::network::with_network;
use shopnode_tests::{Buyers, Cluster, Shopping, orders, turn};

const SKUS: [&str; 2] = ["TEA-1", "TEA-2"];
const STOCKED: u32 = 1_000_000;
const DISK_BYTES: u64 = 256 << 20;
/// The free space after another file has filled the disk: none, less than the log's next file, less than the
/// state's.
const LEFT_BYTES: [u64; 3] = [0, 1 << 20, 12 << 20];

#[test]
fn a_node_whose_disk_is_full_goes_on_once_there_is_room() -> Result<()> {
    turn::busy()?;
    leave_the_machines_mounts()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 1, &[("SHOPNODE_STORAGE__DISK_RESERVE_MB", "0")]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        cluster.stop(0).await?;
        let disk = SmallDisk::in_place_of(&cluster.members[0].data, DISK_BYTES)?;
        cluster.start_again(0)?;
        cluster.ready(0).await?;

        let shopping = Shopping { attempts: 4_000, ..Shopping::patient(&SKUS) };
        let buyers = Buyers::start(vec![admin.clone()], 8, shopping);
        for left in LEFT_BYTES {
            buyers.more(100).await?;
            disk.fill(left)?;
            let status = exit_under_load(&mut cluster, 0, &buyers).await?;
            ensure!(status.code() == Some(1), "with {left} bytes left it ended with {status}");
            says_what_to_do(&cluster)?;
            // A start without enough space ends with the same message, or the node serves until it needs
            // more.
            cluster.start_again(0)?;
            exit_under_load(&mut cluster, 0, &buyers).await?;
            says_what_to_do(&cluster)?;

            disk.free()?;
            cluster.start_again(0)?;
            cluster.ready(0).await?;
        }
        buyers.more(100).await?;
        let memory = buyers.stop().await?;
        println!("orders: {}, tried again for: {:?}", memory.acknowledged.len(), memory.hiccups);
        nothing_lost(&admin, &memory, &SKUS, i64::from(STOCKED)).await
    })
}

/// Places orders until a node exits, and returns its status.
async fn exit_under_load(cluster: &mut Cluster, place: usize, buyers: &Buyers) -> Result<ExitStatus> {
    let exited = buyers.until("the node to exit", || ready(cluster.has_exited(place).then_some(()))).await;
    exited.map_err(|error| cluster.explain(&error))?;
    cluster.ended(place).await
}

/// Checks the last line of the log, which `systemctl status` shows to an operator.
fn says_what_to_do(cluster: &Cluster) -> Result<()> {
    let log = cluster.members[0].log();
    let last = log.lines().last().context("it says nothing")?;
    for part in ["disk_full", "free some space and restart the node"] {
        ensure!(last.contains(part), "{part:?} is not in: {last}\n{}", cluster.logs());
    }
    for wrong in ["restore", "rejoin", "backup"] {
        ensure!(!last.contains(wrong), "it speaks of {wrong:?}: {last}");
    }
    Ok(())
}

/// The other nodes continue to sell, and the node catches up later.
#[test]
fn a_full_disk_on_one_machine_stops_nobody_else() -> Result<()> {
    leave_the_machines_mounts()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        let full = cluster.leader().await?;
        cluster.stop(full).await?;
        let disk = SmallDisk::in_place_of(&cluster.members[full].data, DISK_BYTES)?;
        cluster.start_again(full)?;
        cluster.ready(full).await?;
        let nodes = (0..3).map(|place| cluster.admin(place)).collect();
        let shopping = Shopping { think: Duration::from_millis(5), ..Shopping::patient(&SKUS) };
        let buyers = Buyers::start(nodes, 4, shopping);
        disk.fill(0)?;
        let status = exit_under_load(&mut cluster, full, &buyers).await?;
        ensure!(status.code() == Some(1), "it ended with {status}");
        buyers.more(200).await?;
        disk.free()?;
        cluster.start_again(full)?;
        cluster.ready(full).await?;
        buyers.more(50).await?;
        let memory = buyers.stop().await?;
        nothing_lost(&cluster.admin(full), &memory, &SKUS, i64::from(STOCKED)).await?;
        cluster.converged().await
    })
}
