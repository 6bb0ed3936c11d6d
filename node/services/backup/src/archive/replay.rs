//! Restores a backup, and replays the archived log on it.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft::{ArchivedEntry, Entry, Machine, NodeInfo, Position, Replay};
use shop::event::Batch;
use shop::version::FOUNDED_AT;
use shop::{EntryInfo, Envelope, Shop, Timestamp, VERSIONS};
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use storage::{BlobHash, BlobStore, Fault, Store, Txn};

use super::Point;
use super::piece::Keyring;
use super::plan::{Plan, Until};
use super::segment::Segment;
use super::timeline::{SegmentName, Timeline};
use crate::error::BackupError;
use crate::open::{BlobStores, OpenBackup};
use crate::passphrase::Passphrase;
use crate::store::Source;

/// The number of segments, and of images, that are in memory at once.
const MAX_SEGMENTS_IN_MEMORY: usize = 16;
const MAX_IMAGES_IN_MEMORY: usize = 4;

/// The progress of a restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Records { done: u64, total: u64 },
    Log(Point),
    Images { done: usize, total: usize },
}

/// Gets each step, and stops the restore by returning false.
type Progress<'a> = &'a mut dyn FnMut(Step) -> bool;

/// A state that was restored.
#[derive(Debug)]
pub struct Restored {
    /// The backup from which it started.
    pub backup: Point,
    pub point: Point,
    pub digest: u128,
    /// The last point at which its digest was compared with the one that the cluster had.
    pub verified: Point,
    pub seal: SealKey,
    pub keyring: Keyring,
    /// The node whose job made the backup, if the state is that of a backup from `shopctl backup create`.
    pub backed_up_by: Option<u64>,
    /// Pieces that are damaged or missing, and without which the state is still right.
    pub warnings: Vec<String>,
    /// The paths of the images and private files among them.
    pub(super) damaged_images: Vec<String>,
    /// The images that the backup and the replayed segments name.
    images: BTreeSet<BlobHash>,
}

/// Sees the commands after the restored point.
pub trait Witness: Send + 'static {
    /// Gets a command that took effect, with its events.
    fn applied(&mut self, command: &Envelope, at: Timestamp, events: &[Batch]);
}

impl Witness for () {
    fn applied(&mut self, _: &Envelope, _: Timestamp, _: &[Batch]) {}
}

/// What is known of the log after the restored point.
#[derive(Debug)]
pub struct Discarded {
    /// The last point that the witness saw.
    pub replayed: Point,
    /// Why the replay ended before the timeline does.
    pub obstacle: Option<String>,
}

impl Plan {
    /// Restores the point into an empty store. Images and private files go to `blobs`; without it, they are only checked.
    ///
    /// # Errors
    /// [`BackupError::Incomplete`] when the archive does not reach the point, or why no backup can be used.
    pub fn restore(
        &self,
        passphrase: &Passphrase,
        store: Arc<Store>,
        blobs: Option<&BlobStores>,
        progress: Progress<'_>,
    ) -> Result<Restored, BackupError> {
        let mut restored = self.restore_state(passphrase, store.clone(), blobs, progress)?;
        let key = restored.keyring.clone();
        let timeline = &self.timeline;
        let known = &std::mem::take(&mut restored.images) | &timeline.images()?;
        let deleted = shop::catalog::removed_images(&store.view().in_scope(STORE))?;
        let images = &known - &deleted;
        let pieces = shop::catalog::file_pieces(&store.view().in_scope(STORE))?;
        let into = blobs.map(|blobs| &blobs.images);
        let images = self.receive_blobs(&key, images, Timeline::image_path, into, progress)?;
        let into = blobs.map(|blobs| &blobs.files);
        let pieces = self.receive_blobs(&key, pieces, Timeline::file_piece_path, into, progress)?;
        for (damaged, what) in [(images, "this image"), (pieces, "a part of a private file")] {
            for (path, error) in damaged {
                restored.warnings.push(format!("{error}: the shop will lack {what}"));
                restored.damaged_images.push(path);
            }
        }
        Ok(restored)
    }

    /// As [`Plan::restore`], without the images that have files of their own. It replaces the store's content.
    ///
    /// # Errors
    /// As [`Plan::restore`].
    pub fn restore_state(
        &self,
        passphrase: &Passphrase,
        store: Arc<Store>,
        blobs: Option<&BlobStores>,
        progress: Progress<'_>,
    ) -> Result<Restored, BackupError> {
        let mut warnings = self.warnings.clone();
        let opened = self.receive_newest(passphrase, &store, blobs, progress, &mut warnings)?;
        let keyring = opened.keyring(passphrase)?;
        let seal = SealKey::from_bytes(opened.seal_key);
        let mut replayer = Replayer::open(self, &keyring, store, ())?;
        let backup = replayer.at;
        let job = opened.archived_images.is_none().then_some(opened.manifest.node);
        replayer.images.extend(opened.archived_images.unwrap_or_default());
        if let Some(cause) = replayer.run(self.until, progress)? {
            return Err(BackupError::Incomplete { cause, last: replayer.at });
        }
        let digest = replayer.store.digest().overall();
        let point = replayer.at;
        let verified = replayer.verified;
        let backed_up_by = job.filter(|_| point == backup);
        Ok(Restored {
            backup,
            point,
            digest,
            verified,
            seal,
            keyring,
            backed_up_by,
            warnings,
            damaged_images: Vec::new(),
            images: replayer.images,
        })
    }

    /// Replays the rest of the timeline on `copy`, which has the restored state.
    ///
    /// # Errors
    /// When the destination or the copy fails.
    pub fn replay_rest(
        &self,
        keyring: &Keyring,
        copy: Arc<Store>,
        witness: impl Witness,

        progress: Progress<'_>,
    ) -> Result<Discarded, BackupError> {
        let mut replayer = Replayer::open(self, keyring, copy, witness)?;
        let obstacle = replayer.run(Until::End, progress)?;
        Ok(Discarded { replayed: replayer.at, obstacle })
    }

    /// Reads the commands after the index `seen`, with their times. Without a replay, their outcomes are unknown.
    ///
    /// # Errors
    /// When the destination fails.
    pub fn read_commands(
        &self,
        keyring: &Keyring,
        mut seen: u64,
        mut each: impl FnMut(Envelope, Timestamp),
    ) -> Result<(), BackupError> {
        for names in
            self.timeline.segments(seen + 1, self.end.index.max(seen + 1))?.chunks(MAX_SEGMENTS_IN_MEMORY)
        {
            let segments = self.timeline.read_segments(keyring, names)?.into_iter().flatten();
            for entry in segments.flat_map(|segment| segment.entries) {
                if let Some(command) = entry.command().filter(|_| entry.index() > seen) {
                    seen = entry.index();
                    each(Envelope::decode(command)?, Timestamp::from_millis(entry.stamp_ms().unwrap_or(0)));
                }
            }
        }
        Ok(())
    }

    /// Installs the newest backup before the point that is intact.
    fn receive_newest(
        &self,
        passphrase: &Passphrase,
        store: &Store,
        blobs: Option<&BlobStores>,
        progress: Progress<'_>,
        warnings: &mut Vec<String>,
    ) -> Result<OpenBackup, BackupError> {
        let mut first_error = None;
        let backups = if self.file.is_some() { self.file.as_slice() } else { self.backups.as_slice() };
        for (point, source) in backups.iter().rev().filter(|(point, _)| self.until.includes(*point)) {
            match self.receive(*point, source, passphrase, store, blobs, progress) {
                Ok(opened) => return Ok(opened),
                Err(error) if error.is_damage() => {
                    warnings.push(error.to_string());
                    first_error.get_or_insert(error);
                }
                Err(error) => return Err(error),
            }
        }
        Err(first_error
            .unwrap_or_else(|| BackupError::NoSuchPoint("no backup leads to this point".to_owned())))
    }

    fn receive(
        &self,
        point: Point,
        source: &Source,
        passphrase: &Passphrase,
        store: &Store,
        blobs: Option<&BlobStores>,
        progress: Progress<'_>,
    ) -> Result<OpenBackup, BackupError> {
        let mut opened = OpenBackup::open(source, passphrase)?;
        let manifest = &opened.manifest;
        let total = opened.manifest.records;
        if manifest.index != point.index
            || !(manifest.cluster_id.is_empty() || self.timeline.is_of(&manifest.cluster_id))
        {
            return Err(BackupError::damaged(
                &source.to_string(),
                "it is not the backup that its path names",
            ));
        }
        let each = |done| progress(Step::Records { done, total });
        let received = opened.receive(store, blobs, storage::key::is_replicated, each)?;
        // The members are a placeholder: no host runs on this state yet.
        raft::restore_as_new_group(store, received, point.index, 1, NodeInfo::default())?;
        Ok(opened)
    }

    /// Reads blobs. Returns the path and the error of each that is damaged or missing.
    fn receive_blobs(
        &self,
        key: &Keyring,
        mut expected: BTreeSet<BlobHash>,
        path: fn(&Timeline, BlobHash) -> String,
        into: Option<&BlobStore>,
        progress: Progress<'_>,
    ) -> Result<Vec<(String, BackupError)>, BackupError> {
        expected.retain(|hash| !into.is_some_and(|images| images.contains(*hash)));
        let paths: Vec<String> = expected.iter().map(|hash| path(&self.timeline, *hash)).collect();
        let mut damaged = Vec::new();
        let mut done = 0;
        for some in paths.chunks(MAX_IMAGES_IN_MEMORY) {
            for (path, image) in some.iter().zip(self.timeline.read_pieces(key, some)?) {
                match (image, into) {
                    (Ok(bytes), Some(images)) => drop(images.put(&bytes)?),
                    (Ok(_), None) => {}
                    (Err(error), _) => damaged.push((path.clone(), error)),
                }
            }
            done += some.len();
            if !progress(Step::Images { done, total: paths.len() }) {
                return Err(BackupError::Stopped);
            }
        }
        Ok(damaged)
    }
}

struct Replayer<'a> {
    plan: &'a Plan,
    key: Keyring,
    store: Arc<Store>,
    replay: Replay,
    at: Point,
    verified: Point,
    /// The images that the backup and the replayed segments name.
    images: BTreeSet<BlobHash>,
}

/// The result of one segment.
enum Applied {
    All,
    Reached,
    WrongDigest,
}

impl Replayer<'_> {
    fn open<'a>(
        plan: &'a Plan,
        keyring: &Keyring,
        store: Arc<Store>,
        witness: impl Witness,
    ) -> Result<Replayer<'a>, BackupError> {
        let at = Point::from(Position::of(&store.view())?);
        let machine = ReplayMachine { shop: Shop::collecting_events(), witness };
        let replay = Replay::open(store.clone(), machine, VERSIONS.least..=VERSIONS.most, FOUNDED_AT)?;
        Ok(Replayer { plan, key: keyring.clone(), store, replay, at, verified: at, images: BTreeSet::new() })
    }

    /// Applies the log up to the point. If something prevents that, returns its description.
    fn run(&mut self, until: Until, progress: Progress<'_>) -> Result<Option<String>, BackupError> {
        let timeline = &self.plan.timeline;
        let end = self.plan.end.index;
        // A damaged segment matters only if no other one has its entries.
        let mut damage = None;
        let all = timeline.segments(self.at.index + 1, end.max(self.at.index + 1))?;
        // After the time was set back, entries with later times lie before the point.
        let whole_up_to = all.iter().filter(|name| until.includes(name.end)).map(|name| name.end.index).max();
        for names in all.chunks(MAX_SEGMENTS_IN_MEMORY) {
            for (name, segment) in names.iter().zip(timeline.read_segments(&self.key, names)?) {
                if until == Until::Index(self.at.index) {
                    return Ok(None);
                }
                if name.first > self.at.index + 1 {
                    return Ok(Some(
                        damage.unwrap_or_else(|| self.gap(name.first - 1, &timeline.locate(*name))),
                    ));
                }
                let limit = if Some(name.end.index) <= whole_up_to { Until::End } else { until };
                match segment {
                    _ if name.end.index <= self.at.index => {}
                    Err(error) => damage = damage.or(Some(error.to_string())),
                    Ok(segment) => match self.apply(segment, limit)? {
                        Applied::All => damage = None,
                        Applied::Reached => return Ok(None),
                        Applied::WrongDigest => return Ok(Some(self.mismatch(*name))),
                    },
                }
                if !progress(Step::Log(self.at)) {
                    return Err(BackupError::Stopped);
                }
            }
        }
        let is_reached = until == Until::Index(self.at.index) || self.at.index >= end;
        let next = self.plan.backups.iter().find(|(backup, _)| backup.index > self.at.index);
        let gap = || {
            next.map_or_else(|| self.gap(end, "the end"), |(to, next)| self.gap(to.index, &next.to_string()))
        };
        Ok((!is_reached).then(|| damage.unwrap_or_else(gap)))
    }

    fn apply(&mut self, segment: Segment, until: Until) -> Result<Applied, BackupError> {
        let Segment { digest, images, mut entries } = segment;
        entries.retain(|entry| entry.index() > self.at.index);
        let point = |entry: &ArchivedEntry| Point {
            index: entry.index(),
            at: entry.stamp_ms().map_or(self.at.at, Timestamp::from_millis),
        };
        let beyond = entries.iter().position(|entry| !until.includes(point(entry)));
        entries.truncate(beyond.unwrap_or(entries.len()));
        self.replay.apply(entries)?;
        self.images.extend(images);
        let position = Position::of(&self.store.view())?;
        self.at = position.into();
        match digest {
            _ if beyond.is_some() => return Ok(Applied::Reached),
            Some(digest) if digest != position.digest => return Ok(Applied::WrongDigest),
            Some(_) => self.verified = self.at,
            None => {}
        }
        Ok(Applied::All)
    }

    fn gap(&self, last: u64, next: &str) -> String {
        format!("the archive lacks the entries {} to {last}, before {next}", self.at.index + 1)
    }

    /// Describes a wrong digest. Only the last verified point can be trusted then.
    fn mismatch(&mut self, name: SegmentName) -> String {
        self.at = self.verified;
        format!("after {}, the replayed state differs from the cluster's", self.plan.timeline.locate(name))
    }
}

/// The shop, without the caches and metrics of a node.
struct ReplayMachine<W> {
    shop: Shop,
    witness: W,
}

impl<W: Witness> Machine for ReplayMachine<W> {
    fn apply(&mut self, tx: &mut Txn<'_>, entry: &Entry<'_>) -> Result<Vec<u8>, Fault> {
        let Entry { index, now_ms, seed, active_version, .. } = *entry;
        let envelope = Envelope::decode(entry.payload)?;
        let reply =
            self.shop.apply_envelope(tx, &EntryInfo { index, now_ms, seed, active_version }, &envelope)?;
        let events = self.shop.take_emitted();
        if reply.result.is_ok() && !reply.replayed {
            self.witness.applied(&envelope, reply.at, &events);
        }
        Ok(Vec::new())
    }

    fn new_active_version(&mut self) -> Option<u32> {
        self.shop.take_raised()
    }

    fn rewound_to_ms(&mut self) -> Option<u64> {
        self.shop.take_rewound().map(|to| to.millis())
    }

    fn committed(&mut self, _index: u64) {}

    fn restored(&mut self, _index: u64) {}
}
