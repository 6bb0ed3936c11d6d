//! Names, lists and reads the files of one timeline.

use std::collections::{BTreeMap, BTreeSet};

use shopnode_base::secrets::SealKey;
use storage::BlobHash;

use super::Point;
use super::piece::{Keyring, MAX_PIECE_BYTES};
use super::segment::{MAX_SEGMENT_ENTRIES, Segment};
use crate::error::BackupError;
use crate::keys::Keys;
use crate::store::{BackupStore, FILES_PER_PAGE};

pub(super) const ROOT: &str = "archive";
pub(super) const BACKUP: &str = ".shopbackup";
pub(super) const SEGMENT: &str = ".shoplog";
/// Folders keep listings short. A segment is in the folder of its first index, and ends in the next at the latest.
const INDEXES_PER_FOLDER: u64 = MAX_SEGMENT_ENTRIES;

/// One history of a shop in an archive. Every call blocks.
#[derive(Debug, Clone)]
pub struct Timeline {
    pub(super) store: BackupStore,
    pub name: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SegmentName {
    pub first: u64,
    pub end: Point,
    pub run: u64,
}

/// A stretch of the log that was archived without a gap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Run {
    /// The oldest entry that is still kept.
    pub first: u64,
    pub(super) last: SegmentName,
}

impl Run {
    /// Returns the index with which the run began.
    pub fn name(&self) -> u64 {
        self.last.run
    }

    pub fn end(&self) -> Point {
        self.last.end
    }
}

/// The points from a backup to the end of the log that follows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    pub from: Point,
    pub to: Point,
    /// The number of backups in it.
    pub backups: u32,
}

/// Returns those of the sorted segments that continue from a backup without a gap.
pub(super) fn chain(backup: Point, segments: &[SegmentName]) -> Vec<SegmentName> {
    let mut chain = Vec::new();
    let mut reached = backup.index;
    for segment in segments {
        if (segment.first..=segment.end.index).contains(&(reached + 1)) {
            reached = segment.end.index;
            chain.push(*segment);
        }
    }
    chain
}

impl Timeline {
    /// Returns the timelines of a destination.
    ///
    /// # Errors
    /// When it cannot be listed. The same holds for the other calls.
    pub fn all(store: &BackupStore) -> Result<Vec<Timeline>, BackupError> {
        let names = store.folder(ROOT)?.folders;
        Ok(names.into_iter().map(|name| Timeline { store: store.clone(), name }).collect())
    }

    /// Returns whether this is a history of the cluster with this id.
    pub fn is_of(&self, cluster_id: &str) -> bool {
        self.cluster_id() == cluster_id
    }

    pub fn cluster_id(&self) -> &str {
        self.name.split('-').next().unwrap_or_default()
    }

    /// Returns whether this is a history of the shop with this seal key, as far as its pieces show. A restore keeps that key.
    pub(super) fn is_of_shop(&self, seal: &SealKey) -> Result<bool, BackupError> {
        let keyring = Keyring::new(seal, Keys::default())?;
        let is_own = |error: Option<&BackupError>| matches!(error, None | Some(BackupError::Passphrase(_)));
        let paths = Vec::from_iter(self.nodes()?.into_iter().map(|node| self.configuration_path(node)));
        if self.read_pieces(&keyring, &paths)?.iter().any(|piece| is_own(piece.as_ref().err())) {
            return Ok(true);
        }
        let last: Vec<SegmentName> = self.runs()?.last().map(|run| run.last).into_iter().collect();
        Ok(self.read_segments(&keyring, &last)?.iter().any(|segment| is_own(segment.as_ref().err())))
    }

    /// Returns the settings of each node that has archived them.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn configurations(&self, keyring: &Keyring) -> Result<BTreeMap<u64, String>, BackupError> {
        let nodes = self.nodes()?;
        let paths: Vec<String> = nodes.iter().map(|node| self.configuration_path(*node)).collect();
        let pieces = nodes.into_iter().zip(self.read_pieces(keyring, &paths)?);
        Ok(pieces.filter_map(|(node, text)| Some((node, String::from_utf8(text.ok()?).ok()?))).collect())
    }

    /// Returns the nodes that have archived their settings.
    pub(super) fn nodes(&self) -> Result<Vec<u64>, BackupError> {
        let node = |name: &str| name.strip_prefix(self.cluster_id())?.strip_prefix(".node-")?.parse().ok();
        Ok(self.store.folder(ROOT)?.files.iter().filter_map(|(name, _)| node(name)).collect())
    }

    /// Returns the scheduled backups, oldest first.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn backups(&self) -> Result<Vec<Point>, BackupError> {
        self.points("backups", BACKUP)
    }

    /// Returns the test restores that succeeded, oldest first: the index that each reached, and when it ran.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn proofs(&self) -> Result<Vec<Point>, BackupError> {
        self.points("proofs", "")
    }

    pub(super) fn points(&self, folder: &str, extension: &str) -> Result<Vec<Point>, BackupError> {
        let files = self.store.folder(&self.path(folder))?.files;
        let points = files.iter().filter_map(|(name, _)| Point::of_name(name.strip_suffix(extension)?));
        Ok(points.collect::<BTreeSet<_>>().into_iter().collect())
    }

    /// Returns the hashes of the archived images.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn images(&self) -> Result<BTreeSet<BlobHash>, BackupError> {
        self.hashes_in("images")
    }

    pub(super) fn hashes_in(&self, folder: &str) -> Result<BTreeSet<BlobHash>, BackupError> {
        let files = self.store.folder(&self.path(folder))?.files;
        Ok(files.iter().filter_map(|(name, _)| name.parse().ok()).collect())
    }

    /// Returns the runs, in the order of their ends. It lists only the first and the last segments of each.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn runs(&self) -> Result<Vec<Run>, BackupError> {
        let mut runs = Vec::new();
        for run in self.numbers("log")? {
            let folders = self.numbers(&format!("log/{run:012}"))?;
            let first = self.first_segments(run, folders.iter())?.first().map(|segment| segment.first);
            let last =
                self.first_segments(run, folders.iter().rev())?.into_iter().max_by_key(|last| last.end);
            runs.extend(first.zip(last).map(|(first, last)| Run { first, last }));
        }
        runs.sort_by_key(Run::end);
        Ok(runs)
    }

    /// Returns the spans that can be restored, oldest first. It trusts the names of files. It looks for missing ones from the
    /// newest back, with about `max_requests`.
    ///
    /// # Errors
    /// As [`Timeline::all`].
    pub fn spans(&self, mut max_requests: usize) -> Result<Vec<Span>, BackupError> {
        let mut segments = Vec::<SegmentName>::new();
        let mut spans = Vec::<Span>::new();
        for run in self.runs()?.into_iter().rev() {
            let mut oldest = run.last;
            for folder in self.numbers(&format!("log/{:012}", run.name()))?.into_iter().rev() {
                if max_requests == 0 {
                    segments.push(SegmentName { first: run.first, ..oldest });
                    break;
                }
                let listed = self.segments_in(run.name(), folder)?;
                max_requests = max_requests.saturating_sub(1 + listed.len() / FILES_PER_PAGE);
                oldest = listed.first().copied().unwrap_or(oldest);
                segments.extend(listed);
            }
        }
        segments.sort();
        for backup in self.backups()? {
            let to = chain(backup, &segments).last().map_or(backup, |last| last.end);
            match spans.last_mut() {
                Some(span) if backup.index <= span.to.index => {
                    span.to = span.to.max(to);
                    span.backups += 1;
                }
                _ => spans.push(Span { from: backup, to, backups: 1 }),
            }
        }
        Ok(spans)
    }

    /// Returns all segments that may have entries between these indexes, in the order of their first entries.
    pub(super) fn segments(&self, from: u64, to: u64) -> Result<Vec<SegmentName>, BackupError> {
        let wanted = (from / INDEXES_PER_FOLDER).saturating_sub(1)..=to / INDEXES_PER_FOLDER;
        let mut segments = Vec::new();
        for run in self.numbers("log")? {
            for folder in self.numbers(&format!("log/{run:012}"))?.range(wanted.clone()) {
                segments.extend(self.segments_in(run, *folder)?);
            }
        }
        segments.retain(|segment| segment.end.index >= from && segment.first <= to);
        segments.sort();
        Ok(segments)
    }

    /// Returns the segments of the first of these folders that has any.
    fn first_segments<'a>(
        &self,
        run: u64,
        folders: impl Iterator<Item = &'a u64>,
    ) -> Result<Vec<SegmentName>, BackupError> {
        let mut listed = folders.map(|folder| self.segments_in(run, *folder));
        listed.find(|segments| !segments.as_ref().is_ok_and(Vec::is_empty)).unwrap_or(Ok(Vec::new()))
    }

    fn segments_in(&self, run: u64, folder: u64) -> Result<Vec<SegmentName>, BackupError> {
        let files = self.store.folder(&self.path(&format!("log/{run:012}/{folder:08}")))?.files;
        let parse = |name: &str| {
            let (first, end) = name.strip_suffix(SEGMENT)?.split_once('-')?;
            Some(SegmentName { first: first.parse().ok()?, end: Point::of_name(end)?, run })
        };
        Ok(files.iter().filter_map(|(name, _)| parse(name)).collect())
    }

    fn numbers(&self, folder: &str) -> Result<BTreeSet<u64>, BackupError> {
        let folders = self.store.folder(&self.path(folder))?.folders;
        Ok(folders.iter().filter_map(|name| name.parse().ok()).collect())
    }

    /// Reads pieces. The outer error is one of the destination, an inner one is one of a piece.
    pub(super) fn read_pieces(
        &self,
        key: &Keyring,
        paths: &[String],
    ) -> Result<Vec<Result<Vec<u8>, BackupError>>, BackupError> {
        let open = |(path, piece): (&String, Option<Vec<u8>>)| {
            key.open(path, &piece.unwrap_or_default(), &self.store.source(path).to_string())
        };
        Ok(paths.iter().zip(self.store.read(paths, MAX_PIECE_BYTES)?).map(open).collect())
    }

    /// Reads segments, with errors as [`Timeline::read_pieces`].
    pub(super) fn read_segments(
        &self,
        key: &Keyring,
        names: &[SegmentName],
    ) -> Result<Vec<Result<Segment, BackupError>>, BackupError> {
        let paths: Vec<String> = names.iter().map(|name| self.segment_path(*name)).collect();
        let decode = |(name, piece): (&SegmentName, Result<Vec<u8>, BackupError>)| {
            let is_whole = |segment: &Segment| {
                segment.entries.iter().map(raft::ArchivedEntry::index).eq(name.first..=name.end.index)
            };
            Segment::decode(&piece?).filter(is_whole).ok_or_else(|| BackupError::Piece(self.locate(*name)))
        };
        Ok(names.iter().zip(self.read_pieces(key, &paths)?).map(decode).collect())
    }

    /// Returns the location of a segment, for messages.
    pub(super) fn locate(&self, name: SegmentName) -> String {
        self.store.source(&self.segment_path(name)).to_string()
    }

    pub(super) fn path(&self, rest: &str) -> String {
        format!("{ROOT}/{}/{rest}", self.name)
    }

    pub(super) fn configuration_path(&self, node: u64) -> String {
        format!("{ROOT}/{}.node-{node}", self.cluster_id())
    }

    pub(super) fn backup_path(&self, point: Point) -> String {
        self.path(&format!("backups/{}{BACKUP}", point.name()))
    }

    pub(super) fn proof_path(&self, point: Point) -> String {
        self.path(&format!("proofs/{}", point.name()))
    }

    pub(super) fn failed_test_path(&self) -> String {
        self.path("failed-test")
    }

    pub(super) fn file_piece_path(&self, hash: BlobHash) -> String {
        self.path(&format!("files/{hash}"))
    }

    pub(super) fn image_path(&self, hash: BlobHash) -> String {
        self.path(&format!("images/{hash}"))
    }

    pub(super) fn segment_path(&self, SegmentName { first, end, run }: SegmentName) -> String {
        let folder = first / INDEXES_PER_FOLDER;
        self.path(&format!("log/{run:012}/{folder:08}/{first:012}-{}{SEGMENT}", end.name()))
    }
}
