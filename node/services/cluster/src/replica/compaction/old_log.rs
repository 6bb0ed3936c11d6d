//! Removes the log from before a requested compaction or an erasure, because its commands can contain erased data.

use shopnode_api_types::cluster::ArchiveCondition;
use tracing::{info, warn};

use super::{Resources, is_out_of_service};

/// Closes the log's open file. Returns the last index of the old log, unless the log must stay.
///
/// Call this before the lease is released. That command takes the archive past the index, also in a quiet shop.
pub(super) async fn close(resources: &Resources) -> Option<u64> {
    let host = resources.replica.host.clone();
    let status = host.status();
    if status.members.len() == 1 && !host.has_archive() && status.purged_index == 0 {
        warn!(
            "the log is kept, with any erased data in it, because only it can fully rebuild a damaged state: \
             configure continuous backup, and compact again"
        );
        return None;
    }
    tokio::task::spawn_blocking(move || host.roll_log()).await.ok().flatten()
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
    if status.purged_index == 0 && !is_archived && !is_on_a_peer {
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
