//! How many failures the cluster survives.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use shopnode_api_types::cluster::{FailureTolerance, NodeRole, NodeState, NodeView};

/// Returns the failures that the working voters survive, or `None` if they are no majority.
pub fn failure_tolerance(nodes: &[NodeView]) -> Option<FailureTolerance> {
    let working = || voters(nodes).filter(|node| works(node));
    let machines = working().count().checked_sub(majority(nodes))?;
    let mut lost = 0;
    let zones = zones_by_size(working()).into_iter().take_while(|(_, size)| {
        lost += size;
        lost <= machines
    });
    Some(FailureTolerance { machines: machines as u32, zones: zones.count() as u32 })
}

/// Returns a zone without which the voters are no majority even if all others work, and its number of voters.
pub fn critical_zone(nodes: &[NodeView]) -> Option<(&str, usize)> {
    let largest = zones_by_size(voters(nodes)).into_iter().next();
    largest.filter(|(_, size)| voters(nodes).count() - size < majority(nodes))
}

pub fn voters(nodes: &[NodeView]) -> impl Iterator<Item = &NodeView> {
    nodes.iter().filter(|node| node.role == NodeRole::Voter)
}

fn majority(nodes: &[NodeView]) -> usize {
    voters(nodes).count() / 2 + 1
}

/// A draining node still votes.
fn works(node: &NodeView) -> bool {
    matches!(node.state, NodeState::Alive | NodeState::Draining)
        && node.health.as_ref().is_none_or(|health| health.stuck.is_none())
}

/// Returns the number of nodes in each zone, the largest first.
fn zones_by_size<'a>(nodes: impl Iterator<Item = &'a NodeView>) -> Vec<(&'a str, usize)> {
    let mut sizes: BTreeMap<&str, usize> = BTreeMap::new();
    for node in nodes {
        *sizes.entry(&node.zone).or_default() += 1;
    }
    let mut sizes = Vec::from_iter(sizes);
    sizes.sort_by_key(|(_, size)| Reverse(*size));
    sizes
}
