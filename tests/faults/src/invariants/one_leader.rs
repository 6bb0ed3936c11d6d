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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_second_leader_of_a_term_is_found() {
        let mut leaders = BTreeMap::new();
        let mut see = |term, leader| check(&mut leaders, &json!({"term": term, "leader": leader})).is_ok();
        assert_eq!([see(1, 1), see(2, 2), see(1, 1), see(1, 2)], [true, true, true, false]);
    }
}
