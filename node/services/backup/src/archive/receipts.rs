//! Notices when a scheduled backup is lost or cut, without reading it.
//!
//! Each backup gets a receipt, whose name has its size. Two listings then show what is wrong. The shop cannot make an
//! earlier backup again, so the operator either copies it back, or accepts the loss by removing the receipt.

use std::collections::{BTreeMap, BTreeSet};

use shop::Timestamp;
use shopnode_base::config::Backup as Settings;

use super::timeline::{BACKUP, Timeline};
use super::{ArchiveWriter, Point, retention};
use crate::error::BackupError;

pub(super) const FOLDER: &str = "receipts";

/// A scheduled backup that should still be there, and is missing or shorter than it was.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostBackup {
    pub at: Timestamp,
    /// The locations of the backup and of its receipt.
    pub file: String,
    pub receipt: String,
}

#[derive(Debug, Clone, Copy)]
struct Receipt {
    backup: Point,
    bytes: u64,
}

impl ArchiveWriter {
    /// Writes the receipts of a `new` backup and of those without one, and removes those of backups that have expired.
    pub fn update_receipts(&self, new: Point, now: Timestamp) -> Result<(), BackupError> {
        let timeline = &self.timeline;
        let receipts = timeline.receipts()?;
        let sizes = timeline.backup_sizes()?;
        let known = BTreeSet::from_iter(receipts.iter().map(|receipt| receipt.backup));
        for (&backup, &bytes) in &sizes {
            if backup == new || !known.contains(&backup) {
                let path = timeline.receipt_path(Receipt { backup, bytes });
                timeline.store.put(&path, format!("{backup}: {bytes} bytes\n").into_bytes())?;
            }
        }
        let expired = expired(&receipts, &sizes, &self.service.settings, now);
        let is_outdated = |receipt: &Receipt| match sizes.get(&receipt.backup) {
            // The new backup may have the name of a lost one.
            Some(bytes) => receipt.backup == new && receipt.bytes != *bytes,
            None => expired.contains(&receipt.backup),
        };
        let outdated = receipts.into_iter().filter(is_outdated);
        timeline.store.remove(&Vec::from_iter(outdated.map(|receipt| timeline.receipt_path(receipt))))
    }
}

impl Timeline {
    /// Returns the lost backups, oldest first.
    pub(super) fn lost_backups(
        &self,
        settings: &Settings,
        now: Timestamp,
    ) -> Result<Vec<LostBackup>, BackupError> {
        // Listed first, because a receipt is written after its backup.
        let receipts = self.receipts()?;
        let sizes = self.backup_sizes()?;
        let expired = expired(&receipts, &sizes, settings, now);
        let is_lost = |receipt: &Receipt| {
            !expired.contains(&receipt.backup)
                && sizes.get(&receipt.backup).is_none_or(|bytes| *bytes < receipt.bytes)
        };
        let describe = |receipt: Receipt| LostBackup {
            at: receipt.backup.at,
            file: self.store.source(&self.backup_path(receipt.backup)).to_string(),
            receipt: self.store.source(&self.receipt_path(receipt)).to_string(),
        };
        Ok(receipts.into_iter().filter(is_lost).map(describe).collect())
    }

    /// Removes the receipts of backups that have expired and are gone. A longer retention would report them as lost.
    pub(super) fn prune_receipts(&self, settings: &Settings, now: Timestamp) -> Result<(), BackupError> {
        let mut receipts = self.receipts()?;
        let sizes = self.backup_sizes()?;
        let expired = expired(&receipts, &sizes, settings, now);
        receipts.retain(|receipt| expired.contains(&receipt.backup) && !sizes.contains_key(&receipt.backup));
        self.store.remove(&Vec::from_iter(receipts.into_iter().map(|receipt| self.receipt_path(receipt))))
    }

    fn receipts(&self) -> Result<Vec<Receipt>, BackupError> {
        let parse = |name: &str| {
            let (backup, bytes) = name.rsplit_once('-')?;
            Some(Receipt { backup: Point::of_name(backup)?, bytes: bytes.parse().ok()? })
        };
        let files = self.store.folder(&self.path(FOLDER))?.files;
        Ok(files.iter().filter_map(|(name, _)| parse(name)).collect())
    }

    fn backup_sizes(&self) -> Result<BTreeMap<Point, u64>, BackupError> {
        let parse = |name: &str| Point::of_name(name.strip_suffix(BACKUP)?);
        let files = self.store.folder(&self.path("backups"))?.files;
        Ok(files.iter().filter_map(|(name, bytes)| Some((parse(name)?, *bytes))).collect())
    }

    fn receipt_path(&self, Receipt { backup, bytes }: Receipt) -> String {
        self.path(&format!("{FOLDER}/{}-{bytes}", backup.name()))
    }
}

/// Returns the backups that would have expired if none were lost.
fn expired(
    receipts: &[Receipt],
    sizes: &BTreeMap<Point, u64>,
    settings: &Settings,
    now: Timestamp,
) -> BTreeSet<Point> {
    let mut all = BTreeSet::from_iter(sizes.keys().copied());
    all.extend(receipts.iter().map(|receipt| receipt.backup));
    BTreeSet::from_iter(retention::expired(&Vec::from_iter(all), settings, now).backups)
}
