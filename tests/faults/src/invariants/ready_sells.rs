//! A node that says it is ready can sell.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::trade::Observation;

/// A follower needs up to 5.5 seconds to learn that its leader is stuck.
const ADMITS_WITHIN: Duration = Duration::from_secs(8);

pub fn check(machine: usize, seen: &Observation) -> Result<()> {
    let gap = seen.longest_gap(&[&seen.sales[..], &seen.unready].concat());
    ensure!(gap <= ADMITS_WITHIN, "ready_sells: machine {machine} was ready, but sold nothing for {gap:.1?}");
    Ok(())
}
