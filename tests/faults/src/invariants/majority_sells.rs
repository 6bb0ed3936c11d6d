//! While a majority of the voters is connected, each of its nodes sells. That includes the time of a fail-over.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::trade::Observation;

const SELLS_WITHIN: Duration = Duration::from_secs(8);

pub fn check(machine: usize, seen: &Observation) -> Result<()> {
    let gap = seen.longest_gap(&seen.sales);
    ensure!(gap <= SELLS_WITHIN, "majority_sells: machine {machine} sold nothing for {gap:.1?}: {seen:.1?}");
    Ok(())
}
