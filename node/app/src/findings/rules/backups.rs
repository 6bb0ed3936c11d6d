//! The rules for backups and the archive.

use std::collections::{BTreeMap, BTreeSet};

use shop::Timestamp;
use shopnode_api_types::cluster::{ClusterView, FindingView, NodeView};
use shopnode_backup::archive::{LostBackup, Review};

use super::{DAY_MS, MINUTE_MS, finding, in_log};

/// Allows for nightly backups with one missed run.
pub const BACKUP_AGE_MS: u64 = 2 * DAY_MS;
/// The time that a new shop has to configure backups.
const GRACE_MS: u64 = 60 * MINUTE_MS;

/// The backups from `shopctl backup create`.
#[derive(Debug, Default)]
pub struct Backups {
    pub founded: Option<Timestamp>,
    /// When the last backup was completed.
    pub last: Option<Timestamp>,
    /// The newest backup that failed since.
    pub failed: Option<FailedBackup>,
}

#[derive(Debug)]
pub struct FailedBackup {
    pub node: u64,
    pub at: Option<Timestamp>,
    pub why: String,
}

pub fn apply(cluster: &ClusterView, backups: &Backups, now: Timestamp) -> Vec<FindingView> {
    let configured: Vec<&NodeView> = cluster.nodes.iter().filter(|node| node.backup.is_some()).collect();
    let found = match configured[..] {
        [] => [off(backups, now), old(backups, now), None],
        _ => [behind(cluster, &configured, now), unproven(cluster), directories_differ(&configured)],
    };
    let of_destination =
        [passphrases_differ(&configured), other_shop(cluster), other_cluster(cluster), rolled_back(cluster)];
    failed(backups).into_iter().chain(found.into_iter().chain(of_destination).flatten()).collect()
}

/// Returns whether one lost disk would take the shop and its backups. `shares_disk` is what the responding node knows of itself.
pub fn are_on_the_only_disk(cluster: &ClusterView, shares_disk: bool) -> bool {
    shares_disk && cluster.nodes.len() == 1
}

pub fn on_the_only_disk(
    cluster: &ClusterView,
    backups: &Backups,
    shares_disk: bool,
    now: Timestamp,
) -> Option<FindingView> {
    let is_settled = backups.founded.is_some_and(|founded| now.since(founded) > GRACE_MS);
    let cause = "the backups are on the same disk as the shop, and would be lost with it".to_owned();
    (is_settled && are_on_the_only_disk(cluster, shares_disk))
        .then(|| explained("backup_on_same_disk", cause))
}

/// `review` is what the responding node has last seen in the destination.
pub fn of_review(review: &Review) -> Vec<FindingView> {
    let lost = review.lost.first().map(|LostBackup { at, file, receipt }| {
        let more = match review.lost.len() - 1 {
            0 => String::new(),
            count => format!("; later backups that are lost too: {count}"),
        };
        let cause = format!(
            "the backup of {at} is missing or truncated: copy {file} back, or accept the loss and delete {receipt}{more}"
        );
        explained("backup_lost", cause)
    });
    let outlived = review.outlived.as_ref().map(|file| {
        let cause =
            format!("{file} is older than the archive's retention, and keeps all that was erased since");
        explained("backup_past_retention", cause)
    });
    lost.into_iter().chain(outlived).collect()
}

fn failed(backups: &Backups) -> Option<FindingView> {
    let failed = backups.failed.as_ref()?;
    let cause = format!("the last backup failed: {}", failed.why);
    let found = finding("backup_failed", Some(failed.node), cause, "shopctl backup create");
    Some(FindingView { since: failed.at, ..found })
}

fn off(backups: &Backups, now: Timestamp) -> Option<FindingView> {
    let since = backups.founded.filter(|founded| backups.last.is_none() && now.since(*founded) > GRACE_MS)?;
    let cause = "the shop has no backups: no responding node has a backup destination".to_owned();
    Some(FindingView {
        since: Some(since),
        ..finding("backup_off", None, cause, "shopctl explain backup_off")
    })
}

fn old(backups: &Backups, now: Timestamp) -> Option<FindingView> {
    let last = backups.last.or(backups.founded).filter(|last| now.since(*last) > BACKUP_AGE_MS)?;
    let cause = format!("no backup has completed in {} days", now.since(last) / DAY_MS);
    let found = finding("backup_old", None, cause, "shopctl backup create");
    Some(FindingView { since: Some(last), ..found })
}

fn behind(cluster: &ClusterView, configured: &[&NodeView], now: Timestamp) -> Option<FindingView> {
    let Some((node, archive)) = cluster.archive() else {
        // A node takes the lease a moment after its start.
        let is_settled = |node: &&NodeView| node.started_at.is_some_and(|at| now.since(at) > MINUTE_MS);
        let cause = "no node is archiving: those with a destination are draining or not ready".to_owned();
        return configured
            .iter()
            .all(is_settled)
            .then(|| finding("archive_behind", None, cause, "shopctl status"));
    };
    let loss = archive.unsaved_since.map(|since| format!("a restore would lose all changes since {since}"));
    let loss =
        if archive.backup_at.is_some() { loss } else { Some("the first backup is not finished".to_owned()) };
    let cause = archive.error.clone().or(loss).unwrap_or_default();
    let found = finding("archive_behind", Some(node), cause, in_log("archiv"));
    (archive.is_behind || archive.error.is_some())
        .then_some(FindingView { since: archive.unsaved_since, ..found })
}

fn unproven(cluster: &ClusterView) -> Option<FindingView> {
    let (node, archive) = cluster.archive()?;
    let cause = format!("the last test restore failed: {}", archive.proof_error.as_ref()?);
    Some(finding("restore_unproven", Some(node), cause, "shopctl explain restore_unproven"))
}

fn directories_differ(configured: &[&NodeView]) -> Option<FindingView> {
    let destination = |node: &&NodeView| Some((node.id, node.backup.as_ref()?.destination.clone()?));
    let known: Vec<(u64, String)> = configured.iter().filter_map(destination).collect();
    let count = known.iter().map(|(_, destination)| destination).collect::<BTreeSet<_>>().len();
    let nodes = known.iter().map(|(node, _)| node.to_string()).collect::<Vec<_>>().join(", ");
    let cause = format!("nodes {nodes} back up to {count} different places, so none has the whole archive");
    (count > 1).then(|| explained("backup_directories_differ", cause))
}

fn passphrases_differ(configured: &[&NodeView]) -> Option<FindingView> {
    let mut nodes = BTreeMap::<Option<&str>, Vec<String>>::new();
    // A node reads its passphrase before its destination.
    for node in
        configured.iter().filter(|node| node.backup.as_ref().is_some_and(|it| it.destination.is_some()))
    {
        if let Some(destination) = &node.backup_destination {
            nodes.entry(destination.passphrase_fingerprint.as_deref()).or_default().push(node.id.to_string());
        }
    }
    let groups = nodes.iter().map(|(fingerprint, ids)| {
        format!("{} on node {}", fingerprint.unwrap_or("unreadable"), ids.join(" and "))
    });
    let cause = format!(
        "the passphrases for backups have different fingerprints: {}",
        Vec::from_iter(groups).join(", ")
    );
    (nodes.len() > 1).then(|| explained("backup_passphrases_differ", cause))
}

fn other_shop(cluster: &ClusterView) -> Option<FindingView> {
    let timeline = cluster.backup_destination()?.other_shop.as_ref()?;
    Some(explained(
        "backup_destination_shared",
        format!("the destination also holds another shop, in archive/{timeline}"),
    ))
}

fn other_cluster(cluster: &ClusterView) -> Option<FindingView> {
    let timeline = cluster.backup_destination()?.other_cluster.as_ref()?;
    Some(explained(
        "shop_runs_twice",
        format!("another cluster of this shop has written to archive/{timeline} in the last hour"),
    ))
}

fn rolled_back(cluster: &ClusterView) -> Option<FindingView> {
    let timeline = cluster.backup_destination()?.abandoned_timeline.as_ref()?;
    Some(explained("shop_rolled_back", format!("archive/{timeline} has changes that this shop lacks")))
}

fn explained(code: &str, cause: String) -> FindingView {
    finding(code, None, cause, format!("shopctl explain {code}"))
}
