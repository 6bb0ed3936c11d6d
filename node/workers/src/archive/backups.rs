//! Makes the scheduled backups, removes those that have expired, and tests a restore.

use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use shop::Timestamp;
use shopnode_backup::archive::{ArchiveWriter, FailedTest, Inventory, Point};
use shopnode_backup::{BackupError, BackupService, RetryPolicy};
use shopnode_base::backoff;
use shopnode_base::config::Storage;
use shopnode_base::throttle::rest_after;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_cluster::replica::compaction::space::has_room;
use storage::Store;
use tracing::{info, warn};

use super::status::Part;
use super::{EVERY, Holder, files, images};

const HOUR: Duration = Duration::from_secs(3_600);
/// The cache of a test restore, which runs beside the shop.
const SCRATCH_CACHE_MB: u64 = 16;

/// Spaces the attempts of a long task after failures.
struct Attempts {
    failures: u32,
    next: Instant,
}

impl Attempts {
    fn note(&mut self, has_succeeded: bool, shortest: Duration) {
        self.failures = if has_succeeded { 0 } else { self.failures.saturating_add(1) };
        let delay = (!has_succeeded).then(|| backoff::delay(self.failures, shortest, shortest * 60));
        self.next = Instant::now() + delay.unwrap_or_default();
    }
}

pub(super) fn run(holder: &Holder, timeline: &str) {
    let settings = &holder.node.service.settings;
    let [mut backups, mut proofs] = [(); 2].map(|()| Attempts { failures: 0, next: Instant::now() });
    let open = || holder.open(timeline, RetryPolicy::Job);
    // A crash may have left one.
    if let Ok(scratch) = holder.node.service.scratch.try_lock() {
        let _ = std::fs::remove_dir_all(&scratch.0);
    }
    let mut is_damaged = false;
    let mut replacement = None;
    while holder.pause(EVERY / 4) {
        let (Ok(position), now) = (holder.position(), holder.context.now()) else { continue };
        let is_older =
            |at: Timestamp, hours: u32| hours > 0 && now.since(at) >= (HOUR * hours).as_millis() as u64;
        // What lies beyond this is from before the shop's time was set back. It must not postpone the next backup or test.
        let horizon = now.plus_millis(HOUR.as_millis() as u64);
        holder.progress.forget_proof_after(horizon);
        let newest = holder.progress.place().1;
        let changed = newest.filter(|backup| backup.at.millis() < position.now_ms);
        if !settings.continuous {
            holder.progress.set_waiting(changed.map(|backup| backup.at));
        }
        let is_due = is_damaged
            || newest.is_some_and(|backup| backup.at > horizon)
            || holder.progress.needs_backup(settings.continuous)
            || (!settings.continuous && holder.progress.has_shrunk(false))
            || changed.is_some_and(|backup| is_older(backup.at, settings.every_hours));
        if is_due && Instant::now() >= backups.next {
            let done = holder.note(Part::Backup, open().and_then(|writer| back_up(holder, &writer)));
            backups.note(done.is_some(), EVERY * 2);
            if is_damaged && done.is_some() {
                is_damaged = false;
                replacement = holder.progress.place().1;
                proofs.next = Instant::now();
            }
        } else if !is_due
            && newest.is_some()
            && Instant::now() >= proofs.next
            && (holder.progress.has_failed_test()
                || is_older(
                    holder.progress.proven_at().unwrap_or(Timestamp::from_millis(0)),
                    settings.prove_every_hours,
                ))
        {
            let mut proven = run_test(holder, timeline);
            if matches!(proven, Err(BackupError::Unproven(_))) {
                match open().and_then(|writer| images::repair(holder, &writer)) {
                    Ok(true) => proven = run_test(holder, timeline),
                    Ok(false) | Err(BackupError::Stopped) => {}
                    Err(error) => {
                        warn!(code = error.code(), %error, "damaged images were not archived again")
                    }
                }
            }
            // If the test fails again after a new backup, further ones would not help.
            is_damaged = replacement != newest && proven.as_ref().is_err_and(BackupError::is_damage);
            replacement = replacement.filter(|_| proven.is_err());
            proofs.note(proven.is_ok(), HOUR / 12);
        }
    }
}

fn back_up(holder: &Holder, writer: &ArchiveWriter) -> Result<(), BackupError> {
    let now = holder.context.now();
    let goes_on = || holder.goes_on();
    let mut archived = writer.images()?;
    if !holder.node.service.settings.continuous {
        images::gather(holder);
        archived = images::copy_missing(holder, writer, archived)?;
    }
    let point = writer.add_backup(
        &holder.node.replica.store,
        archived.iter().copied().collect(),
        (&holder.node.files.store, &|hash| files::read(holder, hash)),
        now,
        goes_on,
    )?;
    if !holder.node.service.settings.continuous {
        // The backup may name images that were uploaded during the first copy.
        if !images::gather(holder) {
            let source = std::io::Error::other("too few nodes respond, or a transfer failed");
            return Err(BackupError::Io {
                action: "fetch",
                what: "the images of other nodes".to_owned(),
                source,
            });
        }
        images::copy_missing(holder, writer, archived)?;
    }
    holder.progress.backed_up(point);
    info!(index = point.index, "scheduled backup created");
    // Only logged, because credentials without the right to delete are a good idea.
    if !holder.context.doubts_time()
        && let Err(error) = writer.expiry_time(now).and_then(|time| writer.prune(time, goes_on))
    {
        warn!(code = error.code(), %error, "expired backups were not removed");
    }
    if let Err(error) = writer.update_receipts(point, now) {
        warn!(code = error.code(), %error, "the receipts of the backups were not updated");
    }
    if let Err(error) = writer.prune_images(&holder.node.replica.store, &goes_on) {
        warn!(code = error.code(), %error, "deleted images were not removed from the archive");
    }
    Ok(())
}

/// Tests a restore, and records the result.
fn run_test(holder: &Holder, timeline: &str) -> Result<Point, BackupError> {
    let now = || holder.progress.after_known_tests(holder.context.now());
    let node = &holder.node;
    let began_at = now();
    let proven = prove(&node.service, holder.inventory.clone(), &node.replica.store, began_at, |rest| {
        holder.pause(rest)
    });
    match &proven {
        Ok(_) => holder.progress.proven(began_at),
        Err(BackupError::Stopped) => {}
        Err(error) => {
            warn!(code = error.code(), %error, "a test restore of the archive failed");
            let failed = FailedTest { ended_at: now(), cause: format!("{error} [{}]", error.code()) };
            holder.progress.fail_test(failed.clone());
            let writer = holder.open(timeline, RetryPolicy::Request);
            // Only logged, because without a new proof the test is still due for the next holder.
            if let Err(error) = writer.and_then(|writer| writer.add_failed_test(&failed)) {
                warn!(code = error.code(), %error, "the failure of a test restore was not archived");
            }
        }
    }
    proven
}

/// Restores the end of the cluster's archive beside the node's `state`, and returns the point whose digest was the cluster's.
/// It also reviews the earlier backups. `pause` waits, and stops the test by returning false. The call blocks.
///
/// # Errors
/// Why the archive cannot be restored, or not here.
pub fn test_restore(
    service: &Arc<BackupService>,
    state: &Store,
    now: Timestamp,
    pause: impl Fn(Duration) -> bool,
) -> Result<Point, BackupError> {
    service.review_backups(now);
    prove(service, Inventory::default(), state, now, pause)
}

/// As [`test_restore`], without the review. It marks damaged images in the `inventory`.
fn prove(
    service: &Arc<BackupService>,
    inventory: Inventory,
    state: &Store,
    now: Timestamp,
    pause: impl Fn(Duration) -> bool,
) -> Result<Point, BackupError> {
    let (directory, storage) = &*service.scratch.lock().unwrap_or_else(PoisonError::into_inner);
    let writer = ArchiveWriter::open(service, &service.timeline_names()?.0, RetryPolicy::Job, inventory)?;
    let _ = std::fs::remove_dir_all(directory);
    if !has_room(directory.parent().unwrap_or(directory), state.size_bytes()?) {
        let source = std::io::Error::other("the disk needs free space for twice the size of the state");
        return Err(BackupError::Io {
            action: "test a restore in",
            what: directory.display().to_string(),
            source,
        });
    }
    let settings = Storage { cache_mb: storage.cache_mb.min(SCRATCH_CACHE_MB), ..storage.clone() };
    let mut began = Instant::now();
    let rests = || {
        let goes_on = pause(rest_after(began.elapsed()));
        began = Instant::now();
        goes_on
    };
    let scratch = open_state(directory, &settings).map_err(BackupError::from);
    let proven = scratch.and_then(|scratch| writer.prove(Arc::new(scratch), now, rests));
    if let Err(error) = std::fs::remove_dir_all(directory) {
        warn!(%error, directory = %directory.display(), "the files of a test restore were not removed");
    }
    proven.inspect(|point| info!(index = point.index, "a test restore has the cluster's digest"))
}
