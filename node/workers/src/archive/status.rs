//! The progress of the archive, as this node reports it and as it hears it from the holder of the lease.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use shop::Timestamp;
use shop::cluster::Room;
use shopnode_api_types::cluster::{ArchiveCondition, BackupCondition};
use shopnode_backup::BackupError;
use shopnode_backup::archive::{Point, Run};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Backup as Settings;
use shopnode_telemetry::Metrics;
use storage::BlobHash;

use super::Archiving;

/// How often a node asks for the progress of the archive.
const FOLLOW_EVERY: Duration = Duration::from_secs(2);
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
    Proof,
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
    proven_at: Option<Timestamp>,
    /// The time of the oldest command that waits to be archived.
    waiting_since: Option<Timestamp>,
    /// The time up to which the shop can be restored while no backup starts the run.
    restorable_until: Timestamp,
    /// The images that no segment names yet.
    new_images: Vec<BlobHash>,
    errors: BTreeMap<Part, String>,
}

impl Known {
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

    pub(super) fn found(&self, run: Option<Run>, backup: Option<Point>, proven_at: Option<Timestamp>) {
        let mut known = self.lock();
        known.cursor = run.map(|run| Cursor { run: run.name(), archived: run.end().index });
        (known.backup, known.proven_at) = (backup, proven_at);
        let followed = run.filter(|run| backup.is_some_and(|backup| backup.index + 1 >= run.name()));
        if let Some(end) = followed.map(|run| run.end()).max(backup) {
            known.restorable_until = end.at;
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
        (known.backup, known.restorable_until) = (Some(point), point.at);
    }

    pub(super) fn proven_at(&self) -> Option<Timestamp> {
        self.lock().proven_at
    }

    pub(super) fn proven(&self, at: Timestamp) {
        self.lock().proven_at = Some(at);
    }

    /// Returns whether the part worked before.
    pub(super) fn fail(&self, part: Part, error: &BackupError) -> bool {
        let text: String = error.to_string().chars().take(MAX_ERROR_CHARS).collect();
        self.lock().errors.insert(part, format!("{text} [{}]", error.code())).is_none()
    }

    /// Returns whether the part failed before.
    pub(super) fn succeed(&self, part: Part) -> bool {
        self.lock().errors.remove(&part).is_some()
    }

    fn condition(&self, settings: &Settings, now: Timestamp) -> ArchiveCondition {
        let known = self.lock();
        let has_start = known.backup.is_some() && !known.needs_backup(settings.continuous);
        let unsaved_since = if has_start { known.waiting_since } else { Some(known.restorable_until) };
        let allowed = match settings.continuous {
            true => MAX_LAG_MILLIS + settings.upload_every_s * 1_000,
            false => 2 * u64::from(settings.every_hours) * 3_600_000,
        };
        let mut failures = known.errors.iter().filter(|(part, _)| **part != Part::Proof);
        ArchiveCondition {
            archived_index: known.cursor.map_or(0, |cursor| cursor.archived),
            unsaved_since,
            is_behind: unsaved_since.is_some_and(|since| now.since(since) > allowed),
            backup_at: known.backup.map(|backup| backup.at),
            proven_at: known.proven_at,
            error: failures.next().map(|(_, error)| error.clone()),
            proof_error: known.errors.get(&Part::Proof).cloned(),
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
            waiting_since: None,
            restorable_until: self.clock.now(),
            new_images: Vec::new(),
            errors: BTreeMap::new(),
        })));
        self.lock().progress = Arc::downgrade(&progress);
        progress
    }

    /// Returns what this node reports to its peers.
    pub fn condition(&self, settings: &Settings) -> BackupCondition {
        let own = self.lock();
        let archive = own.progress.upgrade().map(|progress| progress.condition(settings, self.clock.now()));
        BackupCondition { destination: own.destination.clone(), archive }
    }
}

/// Follows the holder of the lease until dropped: releases the log that it has archived, and shows its progress in this
/// node's metrics.
pub async fn follow(node: Archiving, metrics: Metrics) {
    let Archiving { replica, status, service, .. } = node;
    let identifying = async {
        loop {
            let service = service.clone();
            // An error shows in the status of the node that archives.
            if let Ok(Ok(id)) = tokio::task::spawn_blocking(move || service.destination_id()).await {
                status.lock().destination = Some(id);
            }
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
            let (now, archive) = (status.clock.now(), archives.max_by_key(|archive| archive.archived_index));
            unsaved_since =
                archive.as_ref().map_or(unsaved_since.or(Some(now)), |archive| archive.unsaved_since);
            metrics.backup.unsaved(unsaved_since.map_or(0, |since| now.since(since)));
            if let Some(archive) = archive {
                replica.host.release_log(archive.archived_index);
                let millis = |at: Option<Timestamp>| at.map_or(0, Timestamp::millis);
                metrics.backup.succeeded(millis(archive.backup_at), millis(archive.proven_at));
            }
            // Orders come before the archive.
            if replica.peers.disk_reserve().space().is_some_and(|disk| disk.room == Room::Short) {
                replica.host.release_log(own.applied_index);
            }
            tokio::time::sleep(FOLLOW_EVERY).await;
        }
    };
    tokio::join!(identifying, following);
}
