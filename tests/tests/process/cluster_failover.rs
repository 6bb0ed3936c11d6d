//! Clients order at three nodes, and the leader is killed with -9 again and again. No acknowledged order is
//! missing, and none exists twice. The test prints the longest time without a successful order for each kill.
//!
//! `SHOPNODE_TEST_KILLS=20` sets the number of kills. `SHOPNODE_TEST_BOUNDS=1` checks these times against the
//! promise of the profile. Use it only on a machine without other work.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use shopnode_tests::buyers::nothing_lost;
use shopnode_tests::network::with_network;
use shopnode_tests::{Buyers, Cluster, Shopping, orders, turn, wait};

const SKUS: [&str; 4] = ["TEA-1", "TEA-2", "TEA-3", "TEA-4"];
const STOCKED: u32 = 1_000_000;
const CLIENTS: usize = 64;
/// The longest time without an order that one kill may cost.
const LONGEST: Duration = Duration::from_secs(2);

/// Returns the bound for the median of all kills. The nodes get their profile from this process's
/// environment.
fn median_bound() -> Duration {
    let is_fast = std::env::var("SHOPNODE_RAFT__PROFILE").is_ok_and(|profile| profile == "fast");
    Duration::from_millis(if is_fast { 450 } else { 800 })
}

#[test]
fn the_leader_is_killed_again_and_again() -> Result<()> {
    turn::busy()?;
    let kills: usize = std::env::var("SHOPNODE_TEST_KILLS").map_or(Ok(4), |text| text.parse())?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        let nodes = (0..3).map(|place| cluster.admin(place)).collect();
        let buyers = Buyers::start(nodes, CLIENTS, Shopping::patient(&SKUS));
        let mut spans = Vec::new();
        for kill in 0..kills {
            let rush = buyers.rush();
            buyers.more(CLIENTS).await?;
            // Each kill comes at another moment of the log's life.
            tokio::time::sleep(Duration::from_millis(300 + 170 * (kill as u64 % 5))).await;
            let leader = cluster.leader().await?;
            let killed_at = Instant::now();
            cluster.kill(leader)?;
            // The two remaining nodes go on by themselves.
            buyers.more(CLIENTS).await?;
            spans.push((killed_at, Instant::now()));
            drop(rush);
            cluster.start_again(leader)?;
            cluster.ready(leader).await?;
        }
        buyers.more(CLIENTS).await?;
        let memory = buyers.stop().await?;
        let mut gaps: Vec<_> = spans.iter().map(|(from, until)| memory.longest_gap(*from, *until)).collect();
        println!("orders: {}, tried again for: {:?}", memory.acknowledged.len(), memory.hiccups);
        println!("longest time without an order, by kill: {gaps:.0?}");
        gaps.sort_unstable();
        let median = gaps[gaps.len() / 2];
        let longest = gaps[gaps.len() - 1];
        println!("median {median:.0?}, longest {longest:.0?}");
        for place in 0..3 {
            nothing_lost(&cluster.admin(place), &memory, &SKUS, i64::from(STOCKED)).await?;
        }
        cluster.converged().await?;
        if wait::bounds_are_wanted() {
            ensure!(median < median_bound(), "median {median:.0?}, not under {:.0?}", median_bound());
            ensure!(longest <= LONGEST, "a kill cost {longest:.0?}, more than {LONGEST:.0?}");
        }
        Ok(())
    })
}

#[test]
fn all_three_are_killed_at_once() -> Result<()> {
    turn::busy()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        let nodes = (0..3).map(|place| cluster.admin(place)).collect();
        let buyers = Buyers::start(nodes, 16, Shopping::patient(&SKUS));
        for _ in 0..2 {
            let rush = buyers.rush();
            buyers.more(200).await?;
            (0..3).try_for_each(|place| cluster.kill(place))?;
            drop(rush);
            (0..3).try_for_each(|place| cluster.start_again(place))?;
            for place in 0..3 {
                cluster.ready(place).await?;
            }
        }
        buyers.more(100).await?;
        let memory = buyers.stop().await?;
        nothing_lost(&cluster.admin(1), &memory, &SKUS, i64::from(STOCKED)).await?;
        cluster.converged().await
    })
}
