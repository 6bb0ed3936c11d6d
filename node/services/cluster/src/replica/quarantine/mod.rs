//! Compares this node's digests with those of the others, and takes the node out of service if its state is wrong.
//! That is so if a majority of the voters has another digest. It is also so if a scrub finds damaged records; then a
//! majority of the voters must respond without this node.
//!
//! A node in quarantine serves no requests and transfers leadership. It records that it needs a fresh copy, and
//! restarts to fetch it (`fresh_copy.rs`). Without a majority it only raises an alarm: a repair could copy the wrong
//! state.

mod digest_comparison;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use raft::{Member, Role, Status};
use shopnode_base::data_dir::DataDir;
use shopnode_base::peers_file::PeersFile;
use shopnode_base::quarantine::{REASON_PREFIX, Reason, named};
use shopnode_telemetry::Metrics;

use crate::peers::{DigestAt, Report};
use crate::replica::{Replica, fresh_copy};

pub use digest_comparison::{DigestComparison, compare_digests};

/// How often digests are compared.
const EVERY: Duration = Duration::from_secs(5);
/// How long a leader may take to hand over the lead. After that the node stops without it.
const HAND_OVER: Duration = Duration::from_secs(5);

/// Compares the digests at intervals. Returns when this node was outvoted, has recorded that, and no longer
/// leads.
pub async fn watch(replica: &Replica, directory: &DataDir, metrics: &Metrics) -> Reason {
    loop {
        tokio::time::sleep(EVERY).await;
        if let Some(reason) = check(replica, directory, metrics).await {
            return reason;
        }
    }
}

/// Compares the digests once.
pub async fn check(replica: &Replica, directory: &DataDir, metrics: &Metrics) -> Option<Reason> {
    let status = replica.host.status();
    let others = others(&status);
    if others.is_empty() {
        return None;
    }
    let statuses = replica.peers.statuses(others.iter().map(|member| member.id)).await;
    let reported: BTreeMap<u64, Vec<DigestAt>> =
        statuses.into_iter().filter_map(|(id, reported)| Some((id, reported.ok()?.digests))).collect();
    let mine = replica.peers.status(status.node).await.map(|report| report.digests).unwrap_or_default();
    let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
    let comparison = compare_digests(&mine, &voters, &reported);
    metrics.storage.digests_differ(matches!(
        comparison,
        DigestComparison::Outvoted { .. } | DigestComparison::Split { .. }
    ));
    match comparison {
        DigestComparison::Unknown | DigestComparison::Same { .. } => None,
        DigestComparison::Split { index, tables, with } => {
            tracing::error!(
                index,
                tables = named(&tables),
                ?with,
                "digests differ, and no majority has the same one"
            );
            None
        }
        DigestComparison::Outvoted { index, tables, majority } => {
            tracing::error!(
                index,
                tables = named(&tables),
                ?majority,
                "this node's state is inconsistent: the node stops serving"
            );
            let majority: Vec<u64> = majority.into_iter().collect();
            let reason = Reason::Outvoted { index, tables };
            Some(close(reason, replica, directory.root(), metrics, &majority).await)
        }
    }
}

/// Takes this node out of service because its records are damaged. More than half of the voters must answer
/// without it: they can continue, and one of them provides a copy. Otherwise the node stays in service, and the
/// result is `None`.
pub async fn close_damaged(
    tables: &[u8],
    replica: &Replica,
    root: &Path,
    metrics: &Metrics,
) -> Option<Reason> {
    let status = replica.host.status();
    let voters = status.members.iter().filter(|member| member.voter).count();
    let asked: Vec<u64> =
        others(&status).into_iter().filter(|member| member.voter).map(|member| member.id).collect();
    let statuses = replica.peers.statuses(asked).await;
    let is_right = |told: &Report| !told.condition.unready.iter().any(|why| why.starts_with(REASON_PREFIX));
    let there: Vec<u64> = statuses
        .into_iter()
        .filter(|(_, told)| told.as_ref().is_ok_and(is_right))
        .map(|(id, _)| id)
        .collect();
    if there.len() * 2 <= voters {
        return None;
    }
    let reason = Reason::Damaged { tables: tables.to_vec() };
    Some(close(reason, replica, root, metrics, &there).await)
}

/// Takes the node out of service, records that for the next start, and hands over the lead.
async fn close(
    reason: Reason,
    replica: &Replica,
    root: &Path,
    metrics: &Metrics,
    successors: &[u64],
) -> Reason {
    let reason = replica.quarantine.enter(reason).clone();
    metrics.storage.fenced();
    let status = replica.host.status();
    let addresses =
        others(&status).into_iter().map(|member| (member.id, member.info.cluster.clone())).collect();
    if let Err(error) = PeersFile::within(root).write(&addresses) {
        tracing::warn!(%error, "the addresses of the other nodes cannot be saved");
    }
    if let Err(error) = fresh_copy::request(root, &reason.to_string()) {
        tracing::error!(%error, "the request for a fresh copy cannot be saved");
    }
    hand_over(replica, successors).await;
    reason
}

fn others(status: &Status) -> Vec<&Member> {
    status.members.iter().filter(|member| member.id != status.node).collect()
}

/// Asks the nodes of `to` in turn to take the lead, if this node leads.
async fn hand_over(replica: &Replica, to: &[u64]) {
    let until = Instant::now() + HAND_OVER;
    for id in to {
        if replica.host.status().role != Role::Leader || Instant::now() >= until {
            return;
        }
        if let Err(error) = replica.host.transfer_leader(*id, until.into()).await {
            tracing::warn!(to = id, %error, "leadership transfer failed");
        }
    }
}
