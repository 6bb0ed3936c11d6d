//! Archives the pieces of private files, and removes those that no kept point needs.
//!
//! Lists say which points need a piece. Each backup has a list of all its pieces, and further lists have the pieces that
//! were added between two backups. A list expires with the backup or the log at its index.

use std::collections::BTreeSet;
use std::sync::PoisonError;

use storage::BlobHash;

use super::{ArchiveWriter, Point};
use crate::error::BackupError;

/// Returns the bytes of a piece, or `None` if the cluster has lost it.
pub type ReadPiece<'a> = &'a dyn Fn(BlobHash) -> Result<Option<Vec<u8>>, BackupError>;

impl ArchiveWriter {
    /// Archives pieces that the state at `index` names. Returns those of them that the archive has then.
    pub fn add_files(
        &self,
        index: u64,
        pieces: &BTreeSet<BlobHash>,
        read: ReadPiece<'_>,
    ) -> Result<Vec<BlobHash>, BackupError> {
        let mut added = Vec::new();
        if pieces.is_empty() {
            return Ok(added);
        }
        let _turn = self.inventory.files_turn.lock().unwrap_or_else(PoisonError::into_inner);
        self.add_file_list(index, pieces)?;
        let archived = self.intact_file_pieces()?;
        for hash in pieces.iter().copied() {
            let path = self.timeline.file_piece_path(hash);
            if archived.contains(&hash) {
                self.inventory.add(path, index, None);
            } else {
                let Some(bytes) = read(hash)? else { continue };
                self.add_piece(path, bytes, index)?;
            }
            added.push(hash);
        }
        Ok(added)
    }

    pub(super) fn add_file_list(&self, index: u64, pieces: &BTreeSet<BlobHash>) -> Result<(), BackupError> {
        let list: Vec<u8> = pieces.iter().flat_map(|hash| hash.0).collect();
        let path = self.timeline.path(&format!("file-lists/{index:012}-{}", BlobHash::of(&list)));
        if !list.is_empty() && !self.timeline.store.has(&path)? {
            self.timeline.store.put(&path, self.service.seal_piece(&path, list)?)?;
        }
        Ok(())
    }

    /// Adds the pieces of a backup to the inventory. Returns the path of one that the archive lacks.
    pub(super) fn survey_files(&self, backup: Point) -> Result<Option<String>, BackupError> {
        for (_, list) in self.file_lists()?.into_iter().filter(|(index, _)| *index == backup.index) {
            let Ok(pieces) = self.read_file_list(&list)? else { return Ok(Some(list)) };
            let archived = self.intact_file_pieces()?;
            for hash in pieces {
                let path = self.timeline.file_piece_path(hash);
                if !archived.contains(&hash) {
                    return Ok(Some(path));
                }
                self.inventory.add(path, backup.index, None);
            }
        }
        Ok(None)
    }

    /// Removes the pieces that neither the kept `backups` need, nor the log from the index `log` on.
    pub(super) fn prune_files(
        &self,
        backups: &[Point],
        log: u64,
        go_on: &dyn Fn() -> bool,
    ) -> Result<(), BackupError> {
        let _turn = self.inventory.files_turn.lock().unwrap_or_else(PoisonError::into_inner);
        let is_kept =
            |(index, _): &(u64, String)| *index >= log || backups.iter().any(|backup| backup.index == *index);
        // Pieces are listed before the lists, which are written first.
        let mut unused = self.timeline.hashes_in("files")?;
        let (kept, expired): (Vec<_>, Vec<_>) = self.file_lists()?.into_iter().partition(is_kept);
        if expired.is_empty() {
            return Ok(());
        }
        for (_, list) in kept {
            for hash in self.read_file_list(&list)?? {
                unused.remove(&hash);
            }
        }
        let pieces = unused.into_iter().map(|hash| self.timeline.file_piece_path(hash));
        let paths: Vec<String> = pieces.chain(expired.into_iter().map(|(_, list)| list)).collect();
        paths.chunks(256).take_while(|_| go_on()).try_for_each(|paths| self.timeline.store.remove(paths))
    }

    fn intact_file_pieces(&self) -> Result<BTreeSet<BlobHash>, BackupError> {
        let mut pieces = self.timeline.hashes_in("files")?;
        pieces.retain(|hash| !self.inventory.is_damaged(&self.timeline.file_piece_path(*hash)));
        Ok(pieces)
    }

    /// Returns the index and the path of each list.
    fn file_lists(&self) -> Result<Vec<(u64, String)>, BackupError> {
        let folder = self.timeline.path("file-lists");
        let parse = |name: &str| {
            let (index, _) = name.split_once('-').filter(|(_, hash)| hash.parse::<BlobHash>().is_ok())?;
            Some((index.parse().ok()?, format!("{folder}/{name}")))
        };
        Ok(self.timeline.store.folder(&folder)?.files.iter().filter_map(|(name, _)| parse(name)).collect())
    }

    /// The outer error is one of the destination, the inner one is one of the list.
    pub(super) fn read_file_list(
        &self,
        path: &str,
    ) -> Result<Result<Vec<BlobHash>, BackupError>, BackupError> {
        let list = self
            .timeline
            .read_pieces(&self.service.keyring()?, &[path.to_owned()])?
            .pop()
            .ok_or_else(|| self.lost(path))?;
        Ok(list.map(|bytes| bytes.as_chunks().0.iter().copied().map(BlobHash).collect()))
    }
}
