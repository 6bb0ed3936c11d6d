//! A disk is copied to another machine, and both machines run. One of the nodes ends, and its message says
//! what to do.

use std::time::Duration;

use anyhow::{Result, ensure};
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, orders, wait};

#[test]
fn the_copy_of_a_disk_does_not_run_beside_the_original() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        let original = format!("{}:7080", cluster.members[1].machine.address);
        cluster.stop(1).await?;
        // One copy announces its own address, the other still that of the original.
        let copies = [cluster.copied(1, None)?, cluster.copied(1, Some(&original))?];
        cluster.start_again(1)?;
        cluster.ready(1).await?;
        for copy in &copies {
            let (code, log) = cluster.ends(copy, cluster.begin(copy)?).await?;
            ensure!(code == Some(1) && log.contains("[node_runs_elsewhere]"), "{code:?}: {log}");
            ensure!(log.contains(&format!("is already running on another machine, at {original}")), "{log}");
            ensure!(log.contains("shopnode join") && log.contains("stop the other process first"), "{log}");
        }
        orders::sell(&cluster.admin(1), "TEA-1", 1).await?;
        cluster.converged().await
    })
}

#[test]
fn a_copy_that_came_first_makes_way_for_the_node_that_the_cluster_finds() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let original = format!("{}:7080", cluster.members[1].machine.address);
        cluster.stop(1).await?;
        // The copy announces the original's address, where no node answers yet.
        let copy = cluster.copied(1, Some(&original))?;
        let process = cluster.begin(&copy)?;
        let serves = async || copy.log().contains("\"serving\"").then_some(());
        wait::until("the copy to serve", Duration::from_secs(60), serves).await?;
        cluster.start_again(1)?;
        let (code, log) = cluster.ends(&copy, process).await?;
        ensure!(code == Some(1) && log.contains("[node_runs_elsewhere]"), "{code:?}: {log}");
        cluster.ready(1).await?;
        cluster.converged().await
    })
}
