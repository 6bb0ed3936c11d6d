//! Adds to the timeline of a running cluster, and removes what has expired.

use std::sync::Arc;

use raft::{ArchivedEntry, Position};
use shop::Timestamp;
use shopnode_base::clock::random;
use shopnode_base::terms::STORE;
use storage::{BlobHash, BlobStore, Store};

use super::contents::History;
use super::files::ReadPiece;
use super::inventory::Inventory;
use super::plan::Until;
use super::replay::Step;
use super::segment::{MAX_SEGMENT_IMAGES, Segment};
use super::timeline::{ROOT, Run, SegmentName, Timeline};
use super::{FailedTest, Point, retention};
use crate::bucket::RetryPolicy;
use crate::create::{CapturedState, create};
use crate::error::BackupError;
use crate::passphrase::Strength;
use crate::service::BackupService;

/// A connection to the cluster's timeline. Every call blocks, and fails when the destination does.
#[derive(Debug)]
pub struct ArchiveWriter {
    pub(super) service: Arc<BackupService>,
    pub(super) inventory: Inventory,
    pub timeline: Timeline,
}

impl BackupService {
    /// Returns a text that is equal on all nodes with the same destination. A directory gets a random one, because
    /// equal paths on two machines may be different disks.
    ///
    /// # Errors
    /// When the directory cannot be read or written.
    pub fn destination_id(&self) -> Result<String, BackupError> {
        if let Some(url) = &self.settings.s3.url {
            return Ok(url.to_string());
        }
        let store = self.open_store()?;
        let path = format!("{ROOT}/id");
        if let Some(Some(id)) = store.read(std::slice::from_ref(&path), 64)?.pop() {
            return Ok(String::from_utf8_lossy(&id).into_owned());
        }
        let id = format!("{:016x}", u64::from_be_bytes(random()?));
        store.put(&path, id.clone().into_bytes())?;
        Ok(id)
    }

    /// Returns the name of this cluster's newest timeline, and the name of the one that would follow it.
    ///
    /// # Errors
    /// When the destination cannot be listed.
    pub fn timeline_names(&self) -> Result<(String, String), BackupError> {
        let mut own = Timeline::all(&self.open_store()?)?;
        own.retain(|timeline| timeline.is_of(&self.cluster_id));
        let numbers = own.iter().filter_map(|timeline| timeline.name.split_once('-')?.1.parse::<u32>().ok());
        let id = &self.cluster_id;
        let newest = numbers.max();
        let name = newest.map_or_else(|| id.clone(), |number| format!("{id}-{number}"));
        Ok((name, format!("{id}-{}", newest.unwrap_or(1).saturating_add(1))))
    }
}

impl ArchiveWriter {
    pub fn open(
        service: &Arc<BackupService>,
        timeline: &str,
        retry_policy: RetryPolicy,
        inventory: Inventory,
    ) -> Result<ArchiveWriter, BackupError> {
        let timeline = Timeline { store: service.open_store_with(retry_policy)?, name: timeline.to_owned() };
        Ok(ArchiveWriter { service: service.clone(), inventory, timeline })
    }

    /// Stores this node's settings. Returns whether the destination keeps versions of removed files.
    pub fn add_configuration(&self) -> Result<bool, BackupError> {
        let path = self.timeline.configuration_path(self.service.node);
        self.timeline
            .store
            .put(&path, self.service.seal_piece(&path, self.service.configuration.clone().into_bytes())?)
    }

    /// `needed_until` is the index of the first backup that makes the piece unnecessary.
    pub(super) fn add_piece(
        &self,
        path: String,
        content: Vec<u8>,
        needed_until: u64,
    ) -> Result<(), BackupError> {
        let piece = self.service.seal_piece(&path, content)?;
        let bytes = piece.len() as u64;
        self.timeline.store.put(&path, piece)?;
        self.inventory.add(path, needed_until, Some(bytes));
        Ok(())
    }

    /// Returns the last entry of a run; `None` if its segment is damaged.
    pub fn last_entry(&self, run: &Run) -> Result<Option<ArchivedEntry>, BackupError> {
        let segment = self.timeline.read_segments(&self.service.keyring()?, &[run.last])?.pop();
        Ok(segment.and_then(|segment| segment.ok()?.entries.pop()))
    }

    /// Adds consecutive entries to a run, and returns the point after them. `position` is that of the state when they
    /// were read. Returns also how many of the new `images` the segment names.
    pub fn add_segment(
        &self,
        run: u64,
        entries: Vec<ArchivedEntry>,
        position: Position,
        images: &[BlobHash],
    ) -> Result<(Point, usize), BackupError> {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else {
            return Ok((position.into(), 0));
        };
        let is_whole = last.index() == position.index;
        let stamp = entries.iter().filter_map(ArchivedEntry::stamp_ms).max().filter(|_| !is_whole);
        let end = Point { index: last.index(), at: Timestamp::from_millis(stamp.unwrap_or(position.now_ms)) };
        let path = self.timeline.segment_path(SegmentName { first: first.index(), end, run });
        let images = &images[..images.len().min(MAX_SEGMENT_IMAGES)];
        let segment =
            Segment { digest: is_whole.then_some(position.digest), images: images.to_vec(), entries };
        self.add_piece(path, segment.encode(), end.index)?;
        Ok((end, images.len()))
    }

    /// Backs up the state and its private files. `images` are those that the archive has. `go_on` stops by returning false.
    pub fn add_backup(
        &self,
        store: &Store,
        mut images: Vec<BlobHash>,
        (files, read): (&BlobStore, ReadPiece<'_>),
        now: Timestamp,
        go_on: impl Fn() -> bool,
    ) -> Result<Point, BackupError> {
        let service = &self.service;
        self.timeline.store.tidy(&self.timeline.path("backups"))?;
        let view = store.view();
        let mut point = Point::from(Position::of(&view)?);
        let version = raft::active_version(&view)?;
        let captured = CapturedState::of_view(&view, point.index)?;
        let view = view.in_scope(STORE);
        let deleted = shop::catalog::removed_images(&view)?;
        let pieces = files.hold(shop::catalog::file_pieces(&view)?);
        drop(view);
        images.retain(|hash| !deleted.contains(hash));
        let captured = captured.in_archive(images);
        let passphrase = service.passphrase_for_backup()?;
        // The list comes first, so that a survey notices if the copying below is interrupted.
        self.add_file_list(point.index, &pieces)?;
        // A backup of the same state may be the only one that opens with the right passphrase.
        while self.timeline.store.has(&self.timeline.backup_path(point))? {
            point.at = point.at.plus_millis(1);
        }
        let origin = service.origin(version, now);
        self.timeline.store.write(&self.timeline.backup_path(point), |out, what| {
            let strength = Strength::of_new_backups(&service.settings);
            create(&captured, &origin, &service.seal, &passphrase, strength, out, what, |_| go_on())
        })?;
        self.inventory.start_at(self.timeline.backup_path(point), point.index);
        drop(captured);
        self.add_files(point.index, &pieces, read)?;
        self.add_deleted_images(point, &deleted)?;
        Ok(point)
    }

    /// Returns the time to prune by. It is `now`, unless too few backups would be left.
    pub fn expiry_time(&self, now: Timestamp) -> Result<Timestamp, BackupError> {
        Ok(retention::expiry_time(&self.timeline.backups()?, &self.service.settings, now))
    }

    /// Removes what has expired, in this timeline and in the shop's earlier ones.
    pub fn prune(&self, now: Timestamp, go_on: impl Fn() -> bool) -> Result<(), BackupError> {
        self.prune_timeline(now, &go_on)?;
        self.prune_old_timelines(now, &go_on)
    }

    /// Removes the backups, the log and the private files that have expired.
    pub(super) fn prune_timeline(&self, now: Timestamp, go_on: &dyn Fn() -> bool) -> Result<(), BackupError> {
        let timeline = &self.timeline;
        let mut backups = timeline.backups()?;
        let expired = self.safely_expired(&backups, now, go_on)?;
        let segments = timeline.segments(0, expired.log)?.into_iter();
        let segments = segments.filter(|segment| segment.end.index < expired.log);
        let mut paths: Vec<String> =
            expired.backups.iter().map(|backup| timeline.backup_path(*backup)).collect();
        paths.extend(segments.map(|segment| timeline.segment_path(segment)));
        paths.extend(timeline.proofs()?.iter().rev().skip(1).map(|proof| timeline.proof_path(*proof)));
        paths.chunks(256).take_while(|_| go_on()).try_for_each(|paths| timeline.store.remove(paths))?;
        backups.retain(|backup| !expired.backups.contains(backup));
        self.prune_files(&backups, expired.log, go_on)
    }

    /// Restores the end of the timeline into `scratch`, which compares its digests with those that the cluster had.
    /// It reads all images and private files too, and marks the damaged ones in the inventory. Records the success, and returns the point
    /// that it reached.
    pub fn prove(
        &self,
        scratch: Arc<Store>,
        now: Timestamp,
        mut go_on: impl FnMut() -> bool,
    ) -> Result<Point, BackupError> {
        let plan = History::of(self.timeline.clone())?.plan(Until::End)?;
        let restored = plan.restore(&self.service.passphrase()?, scratch, None, &mut |_: Step| go_on())?;
        self.inventory.mark_damaged(restored.damaged_images);
        if let Some(first) = restored.warnings.first() {
            return Err(BackupError::Unproven(first.clone()));
        }
        let proof = self.timeline.proof_path(Point { index: restored.verified.index, at: now });
        self.timeline.store.put(&proof, format!("{}\n", restored.verified).into_bytes())?;
        Ok(restored.verified)
    }

    /// Stores a failure for the next holder of the lease. A later proof outdates it, which needs no right to delete.
    pub fn add_failed_test(&self, failed: &FailedTest) -> Result<(), BackupError> {
        let path = self.timeline.failed_test_path();
        let text = format!("{} {}", failed.ended_at.millis(), failed.cause);
        self.timeline.store.put(&path, self.service.seal_piece(&path, text.into_bytes())?).map(drop)
    }

    pub(super) fn failed_test(&self) -> Result<Option<FailedTest>, BackupError> {
        let piece =
            self.timeline.read_pieces(&self.service.keyring()?, &[self.timeline.failed_test_path()])?.pop();
        Ok(piece.and_then(|piece| {
            let text = String::from_utf8(piece.ok()?).ok()?;
            let (millis, cause) = text.split_once(' ')?;
            Some(FailedTest {
                ended_at: Timestamp::from_millis(millis.parse().ok()?),
                cause: cause.to_owned(),
            })
        }))
    }
}
