//! Removes the log from before a requested compaction or an erasure, because its commands can contain erased data.

use raft::Host;
use shop::Envelope;
use shopnode_api_types::cluster::ArchiveCondition;
use tracing::{info, warn};

use super::{Resources, is_out_of_service};

/// How much of the log is in memory while it is searched.
const READ_BYTES: usize = 1 << 20;

/// Closes the log's open file. Returns the last index of the old log, unless the log must stay.
///
/// Call this before the lease is released. That command takes the archive past the index, also in a quiet shop.
pub(super) async fn close(resources: &Resources) -> Option<u64> {
    let host = resources.replica.host.clone();
    let closed = tokio::task::spawn_blocking(move || if must_stay(&host) { None } else { host.roll_log() });
    closed.await.ok().flatten()
}

/// Returns whether the log is the only thing that could rebuild a damaged state, and has no erasure. The call blocks.
fn must_stay(host: &Host) -> bool {
    let status = host.status();
    if status.members.len() > 1 || host.has_archive() || status.purged_index > 0 {
        return false;
    }
    match has_erasure(host, status.applied_index) {
        Ok(has_erasure) => !has_erasure,
        Err(error) => {
            warn!(%error, "the log is kept, because it cannot be searched for erasures");
            true
        }
    }
}

/// Searches the log itself, because a node forgets its erasures when it restarts.
fn has_erasure(host: &Host, last: u64) -> anyhow::Result<bool> {
    let mut next = 1;
    while next <= last {
        let Some(entries) = host.read_log(next..=last, READ_BYTES)? else {
            anyhow::bail!("it lacks the entry {next}");
        };
        for command in entries.iter().filter_map(|entry| entry.command()) {
            if Envelope::decode(command)?.command.properties().erases {
                return Ok(true);
            }
        }
        next += entries.len() as u64;
    }
    Ok(false)
}

/// Removes the log up to `last`. `Err` has the reason why it must stay for now.
pub(super) async fn remove(resources: &Resources, last: u64) -> Result<(), &'static str> {
    if is_out_of_service(resources) {
        return Err("this node is out of service");
    }
    let host = &resources.replica.host;
    let status = host.status();
    let members: Vec<u64> = status.members.iter().map(|member| member.id).collect();
    let mut is_archived = false;
    let mut is_on_a_peer = false;
    for (node, report) in resources.replica.peers.statuses(members).await {
        // A node that is down must not keep erased data here. It gets a snapshot when it returns.
        let Ok(report) = report else { continue };
        if report.applied_index < last {
            return Err("a node has not applied it");
        }
        is_on_a_peer |= node != resources.node;
        let archive = report.condition.backup.and_then(|backup| backup.archive);
        is_archived |= archive.is_some_and(|archive| covers(&archive, last));
    }
    // `Host::release_log` proves nothing here, because a disk that is short of space releases the log too.
    if host.has_archive() && !is_archived {
        return Err("no node reports that the archive has it");
    }
    if status.members.len() > 1 && status.purged_index == 0 && !is_archived && !is_on_a_peer {
        return Err("no other node responds");
    }
    if !host.purge_log(last).await {
        return Err("the purge has not finished");
    }
    info!(last, "purged the log from before the compaction");
    Ok(())
}

/// The last archived entry must stay in the log, because the next archiver compares it with the archive.
fn covers(archive: &ArchiveCondition, last: u64) -> bool {
    archive.archived_index > last && archive.backup_at.is_some() && archive.error.is_none()
}
