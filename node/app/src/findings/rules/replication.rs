//! The rules for stalls, elections, disks, crashes and zones. They need only the nodes' reports, and no commit.

use shop::cluster::Standing;
use shop::detail;
use shopnode_api_types::cluster::{ClusterView, FindingView, NodeHealth};
use shopnode_cluster::health::SLOW_WRITE_MS;
use shopnode_cluster::membership::tolerance::{critical_zone, failure_tolerance, voters};

use super::{finding, in_log};

/// This many elections or crashes are a pattern, not a single incident.
const REPEATED: u32 = 3;

pub fn apply(cluster: &ClusterView) -> Vec<FindingView> {
    let members = cluster.nodes.iter().filter(|node| node.standing != Standing::Removed);
    let mut findings = Vec::new();
    let mut elections: u32 = 0;
    for (id, health) in members.filter_map(|node| Some((node.id, node.health.as_ref()?))) {
        findings.extend(stuck(id, health, cluster));
        findings.extend(disk_slow(id, health));
        findings.extend(crash_loop(id, health));
        elections = elections.saturating_add(health.elections_won);
    }
    if elections >= REPEATED {
        let cause = detail!("the cluster has had at least {elections} elections in ten minutes", elections);
        findings.push(finding("elections_repeated", None, cause, "shopctl explain elections_repeated"));
    }
    findings.extend(majority_in_one_zone(cluster));
    findings.extend(empty_preferred_zones(cluster));
    findings
}

/// A node that is still joining knows no voters. One that knows no leader may be the only one that lacks it.
pub fn quorum_lost(cluster: &ClusterView) -> Option<FindingView> {
    voters(&cluster.nodes).next()?;
    let responding = || cluster.nodes.iter().filter(|node| node.levels.is_some());
    let has_leader = cluster.leader.is_some() || responding().any(|node| node.unready.is_empty());
    if has_leader && failure_tolerance(&cluster.nodes).is_some() {
        return None;
    }
    let nodes = Vec::from_iter(responding().map(|node| node.id.to_string())).join(", ");
    let cause =
        detail!("the responding nodes ({nodes}) have no working quorum, so they cannot accept orders", nodes);
    Some(finding("quorum_lost", None, cause, "shopctl status"))
}

/// The node's own reason is in `node_not_ready`.
fn stuck(id: u64, health: &NodeHealth, cluster: &ClusterView) -> Option<FindingView> {
    health.stuck.as_ref()?;
    let (code, cause) = match cluster.leader == Some(id) {
        true => ("commits_stalled", detail!("node {id} leads, but makes no progress with orders", id)),
        false => (
            "follower_stuck",
            detail!("node {id} is running, but makes no progress or cannot reach the leader", id),
        ),
    };
    Some(finding(code, Some(id), cause, in_log("stalled")))
}

fn disk_slow(id: u64, health: &NodeHealth) -> Option<FindingView> {
    let time = health.log_write_ms.filter(|time_ms| *time_ms >= SLOW_WRITE_MS)?;
    let cause = detail!("a write to the log of node {id} takes {time} ms", id, time);
    Some(finding("disk_slow", Some(id), cause, "shopctl explain disk_slow"))
}

fn crash_loop(id: u64, health: &NodeHealth) -> Option<FindingView> {
    let crashes = health.crashes;
    let cause = detail!(
        "node {id} has restarted {crashes} times in ten minutes without a clean shutdown",
        id,
        crashes
    );
    (crashes >= REPEATED).then(|| finding("crash_loop", Some(id), cause, "journalctl -u shopnode -n 100"))
}

/// Fewer than three voters survive no failure, wherever they are.
fn majority_in_one_zone(cluster: &ClusterView) -> Option<FindingView> {
    let (zone, count) = critical_zone(&cluster.nodes)?;
    let all = voters(&cluster.nodes).count();
    if all < 3 || cluster.nodes.iter().all(|node| node.zone == zone) {
        return None;
    }
    let cause = detail!(
        "{count} of {all} voters are in the zone {zone}: if it fails, the shop cannot accept orders",
        count,
        all,
        zone
    );
    Some(finding("majority_in_one_zone", None, cause, "shopctl explain majority_in_one_zone"))
}

fn empty_preferred_zones(cluster: &ClusterView) -> impl Iterator<Item = FindingView> {
    let empty =
        cluster.preferred_zones.iter().filter(|zone| voters(&cluster.nodes).all(|node| node.zone != **zone));
    empty.map(|name| {
        let zone = name.as_str();
        let cause = detail!("the preferred zone {zone} has no voter", zone);
        let found = finding("preferred_zone_empty", None, cause, "shopctl leader prefer ZONE");
        FindingView { subject: Some(name.clone()), ..found }
    })
}
