//! A read is as fresh as it was asked to be, and never shows wrong data.

use anyhow::{Result, ensure};
use shopnode_tests::Answer;

use super::no_write_lost;
use crate::trade::{Acknowledged, index_of};

/// Checks the response for an order. It must show at least the index `floor`.
pub fn check(placed: &Acknowledged, floor: u64, response: &Answer) -> Result<()> {
    if response.status != 200 {
        let is_allowed = response.status == 404 && floor < placed.index;
        ensure!(is_allowed, "fresh_reads: the order of index {} gets {}", placed.index, response.text);
        return Ok(());
    }
    let index = index_of(response)?;
    ensure!(
        index >= floor.max(placed.index),
        "fresh_reads: a read shows index {index}, after {floor} was acknowledged"
    );
    no_write_lost::check(placed, &response.json())
}
