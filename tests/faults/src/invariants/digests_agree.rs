//! All nodes have the same state at the same index.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::each;
use crate::trade::text;

/// Compares the digests in a view of the cluster with all earlier ones.
pub fn check(digests: &mut BTreeMap<u64, String>, view: &Value) -> Result<()> {
    for node in each(view, "nodes") {
        let Some(index) = node["digest"]["index"].as_u64() else { continue };
        let own = text(&node["digest"], "value");
        let first = digests.entry(index).or_insert_with(|| own.to_owned());
        ensure!(
            first == own,
            "digests_agree: at index {index}, node {} has {own}, and another {first}",
            node["id"]
        );
    }
    Ok(())
}

/// Returns whether every node has reported a digest that includes this index.
pub fn covers(view: &Value, index: u64) -> bool {
    let first = &view["nodes"][0]["digest"]["index"];
    first.as_u64() >= Some(index) && each(view, "nodes").all(|node| node["digest"]["index"] == *first)
}
