//! The progress of the archive, as this node reports it and as it hears it from the holder of the lease.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use shop::Timestamp;
use shop::cluster::Room;
use shopnode_api_types::cluster::{ArchiveCondition, BackupCondition, DestinationCondition};
use shopnode_backup::RetryPolicy;
use shopnode_backup::archive::{ArchiveWriter, FailedTest, Inventory, Point, Survey};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Backup as Settings;
use shopnode_telemetry::Metrics;
use storage::BlobHash;
use tokio::sync::watch;

use super::backlog::{Backlog, Change};
use super::{Archiving, replaced};

/// How often a node asks for the progress of the archive.
const FOLLOW_EVERY: Duration = Duration::from_secs(2);
/// How often a node reviews the earlier backups, and how long it waits after its start.
const REVIEW_EVERY: Duration = Duration::from_secs(3_600);
const FIRST_REVIEW_AFTER: Duration = Duration::from_secs(60);
/// The lag from which a continuous archive is behind.
const MAX_LAG_MILLIS: u64 = 60_000;
/// The length of an error in a status, which peers exchange several times a second.
const MAX_ERROR_CHARS: usize = 400;

/// The parts of the work that fail separately.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Log,
    Backup,
    Images,
    Check,
}

/// The run that is being written, and its last index.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cursor {
    pub run: u64,
    pub archived: u64,
}

/// The progress under one lease.
#[derive(Debug)]
pub(super) struct Progress(Mutex<Known>);

#[derive(Debug)]
struct Known {
    cursor: Option<Cursor>,
    backup: Option<Point>,
    /// When the newest test restore that succeeded began.
    proven_at: Option<Timestamp>,
    failed_test: Option<FailedTest>,
    /// The time of the oldest command that waits to be archived.
    waiting_since: Option<Timestamp>,
    /// The time up to which the shop can be restored while no backup starts the run.
    restorable_until: Timestamp,
    /// The images that no segment names yet.
    new_images: Vec<BlobHash>,
    backlog: Backlog,
    errors: BTreeMap<Part, String>,
    /// Whether the images were copied since the last survey.
    has_images: bool,
    /// What is wrong with the archive, and the index that it must reach again.
    loss: Option<(String, u64)>,
    /// When the destination last passed a check.
    checked_at: Timestamp,
    destination: DestinationCondition,
}

impl Known {
    /// Keeps the newest failure, unless a later test has succeeded. Results arrive in any order, and more than once.
    fn update_failed_test(&mut self, failed: Option<FailedTest>) {
        let newest = self.failed_test.take().max(failed);
        self.failed_test = newest.filter(|failed| Some(failed.ended_at) >= self.proven_at);
    }

    /// Returns the index that a restore reaches; `None` if no backup leads to the log that is being written.
    fn reach(&self, is_continuous: bool) -> Option<u64> {
        let backup = self.backup.filter(|_| !self.needs_backup(is_continuous))?;
        Some(self.cursor.map_or(backup.index, |cursor| cursor.archived.max(backup.index)))
    }

    fn needs_backup(&self, is_continuous: bool) -> bool {
        match (self.cursor, self.backup) {
            (Some(cursor), Some(backup)) => is_continuous && backup.index + 1 < cursor.run,
            // A backup before the run begins could be too old for it.
            (None, backup) => !is_continuous && backup.is_none(),
            (Some(_), None) => true,
        }
    }
}

impl Progress {
    fn lock(&self) -> MutexGuard<'_, Known> {
        // Each lock protects a few assignments.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn found(&self, survey: Survey, is_versioned: bool) {
        let Survey { backup, reach, run, proven_at, failed_test, fault } = survey;
        let mut known = self.lock();
        // After a gap, the log is archived again from there.
        known.cursor = run.map(|run| {
            let archived = reach.map_or(run.end(), |reach| reach.min(run.end())).index;
            Cursor { run: run.name().min(archived + 1), archived }
        });
        known.backup = backup;
        known.proven_at = proven_at;
        known.has_images = false;
        known.update_failed_test(failed_test);
        known.destination.is_versioned = is_versioned;
        known.errors.retain(|part, _| *part == Part::Log);
        if let Some(reach) = reach {
            known.restorable_until = reach.at;
            known.waiting_since = Some(reach.at);
        }
        known.loss = known.loss.take().or(fault.map(|fault| (fault, run.map_or(0, |run| run.end().index))));
    }

    /// Records that the destination lacks something that was written to it.
    pub(super) fn lose(&self, cause: String) {
        let mut known = self.lock();
        let written = known.cursor.map(|cursor| cursor.archived).max(known.backup.map(|backup| backup.index));
        known.loss = Some((cause, written.unwrap_or(0)));
    }

    /// Returns whether the archive reaches less far than before a loss.
    pub(super) fn has_shrunk(&self, is_continuous: bool) -> bool {
        let known = self.lock();
        known.loss.as_ref().is_some_and(|(_, index)| known.reach(is_continuous) < Some(*index))
    }

    /// Forgets a loss that is made up for, and returns whether there was one.
    pub(super) fn clear_repaired_loss(&self, is_continuous: bool) -> bool {
        let mut known = self.lock();
        let reach = known.reach(is_continuous).filter(|_| known.has_images || !is_continuous);
        // Entries without a command are not archived again.
        let is_current = reach.is_some() && known.waiting_since.is_none();
        known.loss.take_if(|(_, index)| is_current || reach >= Some(*index)).is_some()
    }

    pub(super) fn backlog<T>(&self, update: impl FnOnce(&mut Backlog) -> T) -> T {
        update(&mut self.lock().backlog)
    }

    pub(super) fn set_has_images(&self, has_images: bool) {
        self.lock().has_images = has_images;
    }

    pub(super) fn checked(
        &self,
        at: Timestamp,
        other_shop: Option<String>,
        other_cluster: Option<String>,
        abandoned_timeline: Option<String>,
    ) {
        let mut known = self.lock();
        known.destination.other_shop = other_shop;
        known.destination.other_cluster = other_cluster;
        known.destination.abandoned_timeline = abandoned_timeline;
        if known.loss.is_none() {
            known.checked_at = at;
        }
    }

    pub(super) fn place(&self) -> (Option<Cursor>, Option<Point>) {
        let known = self.lock();
        (known.cursor, known.backup)
    }

    /// Begins a run with the entry after `index`.
    pub(super) fn begin_run(&self, index: u64) {
        let mut known = self.lock();
        if let Some(since) = known.waiting_since.filter(|_| !known.needs_backup(true)) {
            known.restorable_until = since;
        }
        known.cursor = Some(Cursor { run: index + 1, archived: index });
    }

    /// Records a segment that ends at `index`, and names this many of the new images.
    pub(super) fn archived(&self, index: u64, images: usize) {
        let mut known = self.lock();
        known.cursor = known.cursor.map(|cursor| Cursor { archived: index, ..cursor });
        known.new_images.drain(..images);
    }

    pub(super) fn set_waiting(&self, since: Option<Timestamp>) {
        self.lock().waiting_since = since;
    }

    pub(super) fn add_image(&self, hash: BlobHash) {
        self.lock().new_images.push(hash);
    }

    pub(super) fn new_images(&self) -> Vec<BlobHash> {
        self.lock().new_images.clone()
    }

    pub(super) fn needs_backup(&self, is_continuous: bool) -> bool {
        self.lock().needs_backup(is_continuous)
    }

    pub(super) fn backed_up(&self, point: Point) {
        let mut known = self.lock();
        known.backup = Some(point);
        known.restorable_until = point.at;
    }

    pub(super) fn proven_at(&self) -> Option<Timestamp> {
        self.lock().proven_at
    }

    pub(super) fn forget_proof_after(&self, horizon: Timestamp) {
        self.lock().proven_at.take_if(|at| *at > horizon);
    }

    pub(super) fn proven(&self, began_at: Timestamp) {
        let mut known = self.lock();
        known.proven_at = known.proven_at.max(Some(began_at));
        known.update_failed_test(None);
    }

    pub(super) fn fail_test(&self, failed: FailedTest) {
        self.lock().update_failed_test(Some(failed));
    }

    pub(super) fn has_failed_test(&self) -> bool {
        self.lock().failed_test.is_some()
    }

    /// Returns `now`, or a time just after the known tests if they were timed by a clock that is ahead.
    pub(super) fn after_known_tests(&self, now: Timestamp) -> Timestamp {
        let known = self.lock();
        let last = known.proven_at.max(known.failed_test.as_ref().map(|failed| failed.ended_at));
        last.map_or(now, |last| now.max(last.plus_millis(1)))
    }

    /// Returns whether the part worked before.
    pub(super) fn fail(&self, part: Part, error: &str) -> bool {
        self.lock().errors.insert(part, error.chars().take(MAX_ERROR_CHARS).collect()).is_none()
    }

    /// Returns whether the part failed before.
    pub(super) fn succeed(&self, part: Part) -> bool {
        self.lock().errors.remove(&part).is_some()
    }

    fn condition(&self, settings: &Settings, now: Timestamp) -> ArchiveCondition {
        let known = self.lock();
        let has_start = known.reach(settings.continuous).is_some();
        let unsaved_since = if has_start { known.waiting_since } else { Some(known.restorable_until) };
        let is_in_doubt = known.loss.is_some() || known.errors.contains_key(&Part::Check);
        let unsaved_since = unsaved_since.into_iter().chain(is_in_doubt.then_some(known.checked_at)).min();
        let loss = known
            .loss
            .as_ref()
            .map(|(cause, _)| format!("the archive is being repaired: {cause:.MAX_ERROR_CHARS$}"));
        let allowed = match settings.continuous {
            true => MAX_LAG_MILLIS + settings.upload_every_s * 1_000,
            false => 2 * u64::from(settings.every_hours) * 3_600_000,
        };
        let files = known.backlog.oldest().filter(|_| !storage::planted!("claim-ignores-files"));
        let waits_since = unsaved_since.into_iter().chain(files.map(|change| change.noticed_at)).min();
        ArchiveCondition {
            archived_index: known.cursor.map_or(0, |cursor| cursor.archived),
            unsaved_since: unsaved_since.into_iter().chain(files.map(|change| change.since)).min(),
            is_behind: waits_since.is_some_and(|since| now.since(since) > allowed),
            backup_at: known.backup.map(|backup| backup.at),
            proven_at: known.proven_at,
            error: known.errors.values().next().cloned().or(loss),
            proof_error: known
                .failed_test
                .as_ref()
                .map(|failed| failed.cause.chars().take(MAX_ERROR_CHARS).collect()),
        }
    }
}

/// What this node knows of the archive. Clones share it.
#[derive(Debug, Clone)]
pub struct ArchiveStatus {
    clock: SystemClock,
    own: Arc<Mutex<Own>>,
}

#[derive(Debug, Default)]
struct Own {
    destination: Option<String>,
    passphrase: Option<String>,
    /// The progress while this node holds the lease. Only its threads keep it alive.
    progress: Weak<Progress>,
}

impl ArchiveStatus {
    pub fn new(clock: SystemClock) -> ArchiveStatus {
        ArchiveStatus { clock, own: Arc::default() }
    }

    fn lock(&self) -> MutexGuard<'_, Own> {
        self.own.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn begin(&self) -> Arc<Progress> {
        let progress = Arc::new(Progress(Mutex::new(Known {
            cursor: None,
            backup: None,
            proven_at: None,
            failed_test: None,
            waiting_since: None,
            restorable_until: self.clock.now(),
            new_images: Vec::new(),
            backlog: Backlog::default(),
            errors: BTreeMap::new(),
            has_images: false,
            loss: None,
            checked_at: self.clock.now(),
            destination: DestinationCondition::default(),
        })));
        self.lock().progress = Arc::downgrade(&progress);
        progress
    }

    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Has the files copied, if this node archives. One that comes and goes between two looks at the log changes no digest.
    pub(super) fn ask_for_copy(&self) {
        let Some(progress) = self.lock().progress.upgrade() else { return };
        let now = self.now();
        progress.backlog(|backlog| backlog.add(Change { since: now, noticed_at: now }));
    }

    /// Returns what this node reports to its peers.
    pub fn condition(&self, settings: &Settings) -> BackupCondition {
        let own = self.lock();
        let archive = own.progress.upgrade().map(|progress| progress.condition(settings, self.clock.now()));
        BackupCondition { destination: own.destination.clone(), archive }
    }

    /// Returns how many images and pieces of private files are known to wait, if this node archives.
    pub fn files_to_archive(&self) -> Option<u64> {
        let progress = self.lock().progress.upgrade()?;
        Some(progress.backlog(|backlog| backlog.images + backlog.pieces) as u64)
    }

    pub fn destination(&self) -> DestinationCondition {
        let own = self.lock();
        let found = own.progress.upgrade().map(|progress| progress.lock().destination.clone());
        DestinationCondition { passphrase_fingerprint: own.passphrase.clone(), ..found.unwrap_or_default() }
    }
}

/// Follows the holder of the lease until dropped: releases the log and the replaced files that it has archived, and shows
/// its progress in this node's metrics.
pub async fn follow(node: Archiving, metrics: Metrics) {
    let Archiving { replica, status, service, .. } = node.clone();
    let saved_until = watch::Sender::new(Timestamp::from_millis(0));
    let keeping = async {
        // Without the log, no moment between two backups can be restored.
        if service.settings.continuous {
            replaced::keep(&node, &saved_until).await;
        }
    };
    // The time of the newest backup, while another node writes the archive.
    let newest_backup = watch::Sender::new(None);
    let identifying = async {
        let mut described = None;
        loop {
            let service = service.clone();
            let status = status.clone();
            let newest = *newest_backup.borrow();
            let identify = move || {
                service.remember_key();
                let passphrase = service.passphrase_fingerprint();
                status.lock().passphrase = passphrase;
                let destination = service.destination_id().ok()?;
                status.lock().destination = Some(destination);
                // Again after each backup, because the destination may have been emptied.
                if newest.is_some() && newest != described {
                    let writer = ArchiveWriter::open(
                        &service,
                        &service.cluster_id,
                        RetryPolicy::Request,
                        Inventory::default(),
                    );
                    writer.ok()?.add_configuration().ok()?;
                }
                newest
            };
            // An error shows in the status of the node that archives.
            described = tokio::task::spawn_blocking(identify).await.ok().flatten().or(described);
            tokio::time::sleep(FOLLOW_EVERY * 5).await;
        }
    };
    let following = async {
        // While no node reports, all that is new counts as unsaved.
        let mut unsaved_since = None;
        loop {
            let own = replica.host.status();
            let reports = replica.peers.statuses(own.members.iter().map(|member| member.id)).await;
            let archives = reports.into_values().filter_map(|report| report.ok()?.condition.backup?.archive);
            let now = status.clock.now();
            let archive = archives.max_by_key(|archive| archive.archived_index);
            unsaved_since =
                archive.as_ref().map_or(unsaved_since.or(Some(now)), |archive| archive.unsaved_since);
            metrics.backup.unsaved(unsaved_since.map_or(0, |since| now.since(since)));
            if let Some(archive) = archive {
                replica.host.release_log(archive.archived_index);
                // A holder that has not found a backup yet knows nothing of the time before its lease.
                if archive.backup_at.is_some() {
                    saved_until.send_replace(archive.unsaved_since.unwrap_or(now));
                }
                newest_backup
                    .send_replace(archive.backup_at.filter(|_| status.lock().progress.strong_count() == 0));
                let millis = |at: Option<Timestamp>| at.map_or(0, Timestamp::millis);
                metrics.backup.succeeded(millis(archive.backup_at), millis(archive.proven_at));
            }
            // Orders come before the archive.
            if replica.peers.disk_reserve().space().is_some_and(|disk| disk.room == Room::Short) {
                replica.host.release_log(own.applied_index);
                saved_until.send_replace(now);
            }
            tokio::time::sleep(FOLLOW_EVERY).await;
        }
    };
    tokio::join!(keeping, identifying, following, keep_reviewing(&node));
}

/// Every node reviews the earlier backups, because any may be asked for the findings.
async fn keep_reviewing(node: &Archiving) {
    tokio::time::sleep(FIRST_REVIEW_AFTER).await;
    loop {
        let service = node.service.clone();
        let now = node.status.now();
        let _ = tokio::task::spawn_blocking(move || service.review_backups(now)).await;
        tokio::time::sleep(REVIEW_EVERY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::{ArchiveStatus, FailedTest, SystemClock, Timestamp};

    #[test]
    fn only_a_later_success_clears_a_failed_test() {
        let progress = ArchiveStatus::new(SystemClock::start()).begin();
        let at = Timestamp::from_millis;
        let fail = |millis| progress.fail_test(FailedTest { ended_at: at(millis), cause: "rot".to_owned() });
        fail(30);
        fail(10);
        progress.proven(at(20));
        assert!(progress.has_failed_test());
        progress.proven(progress.after_known_tests(at(25)));
        assert!(!progress.has_failed_test(), "a slow clock hides a success");
        progress.proven(at(20));
        fail(30);
        assert!(!progress.has_failed_test(), "an old failure is back");
        fail(progress.after_known_tests(at(26)).millis());
        assert!(progress.has_failed_test(), "a slow clock hides a failure");
    }
}
