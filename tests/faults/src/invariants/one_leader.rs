//! Each term has at most one leader.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::Value;

/// Compares a node's view of the cluster with all earlier ones.
pub fn check(leaders: &mut BTreeMap<u64, u64>, view: &Value) -> Result<()> {
    let Some((term, leader)) = view["term"].as_u64().zip(view["leader"].as_u64()) else { return Ok(()) };
    let first = *leaders.entry(term).or_insert(leader);
    ensure!(first == leader, "one_leader: nodes {first} and {leader} lead in term {term}");
    Ok(())
}
