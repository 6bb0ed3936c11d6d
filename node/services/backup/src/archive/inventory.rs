//! The files that a restore of the newest point needs: one backup, the log after it, the images and the private files.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use shop::Timestamp;

use super::timeline::{BACKUP, Run, SEGMENT, chain};
use super::{ArchiveWriter, FailedTest, Point};
use crate::error::BackupError;
use crate::open::OpenBackup;
use crate::store::{FILES_PER_PAGE, Stamp};
use crate::verify::verify;

/// What the writers of one node expect in the destination. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Inventory {
    files: Arc<Mutex<Files>>,
    /// Held while pieces of private files are added or removed.
    pub(super) files_turn: Arc<Mutex<()>>,
    /// Held while images are added or removed.
    pub(super) images_turn: Arc<Mutex<()>>,
}

#[derive(Debug, Default)]
struct Files {
    needed: BTreeMap<String, Needed>,
    /// These count as missing until they are written again.
    damaged: BTreeSet<String>,
}

#[derive(Debug, Clone, Copy)]
struct Needed {
    /// The index of the first backup that makes the file unnecessary.
    until: u64,
    /// Its size, if this node has written it.
    bytes: Option<u64>,
    seen: Option<Stamp>,
}

impl Inventory {
    fn lock(&self) -> MutexGuard<'_, Files> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn add(&self, path: String, until: u64, bytes: Option<u64>) {
        let mut files = self.lock();
        files.damaged.remove(&path);
        files.needed.insert(path, Needed { until, bytes, seen: None });
    }

    /// Adds a backup, and forgets the files that it replaces.
    pub(super) fn start_at(&self, backup: String, index: u64) {
        self.lock().needed.retain(|_, file| file.until > index);
        self.add(backup, index, None);
    }

    /// Expects a file no longer, and counts it as missing until it is written again.
    pub(super) fn give_up(&self, path: String) {
        let mut files = self.lock();
        files.needed.remove(&path);
        files.damaged.insert(path);
    }

    pub(super) fn mark_damaged(&self, paths: Vec<String>) {
        self.lock().damaged.extend(paths);
    }

    pub(super) fn is_damaged(&self, path: &str) -> bool {
        self.lock().damaged.contains(path)
    }

    /// Returns the first file that this node has written and not yet seen in a listing.
    pub(super) fn first_unseen(&self) -> Option<String> {
        let files = self.lock();
        files
            .needed
            .iter()
            .find(|(_, file)| file.bytes.is_some() && file.seen.is_none())
            .map(|(path, _)| path.clone())
    }
}

/// What a destination holds of a timeline.
#[derive(Debug)]
pub struct Survey {
    /// The newest backup, if it opens with this node's passphrase.
    pub backup: Option<Point>,
    /// The point to which the log leads from the newest backup without a gap.
    pub reach: Option<Point>,
    /// The run with the last entry.
    pub run: Option<Run>,
    pub proven_at: Option<Timestamp>,
    /// The last failure, which may be older than the last proof.
    pub failed_test: Option<FailedTest>,
    /// Why a restore would not reach the last entry.
    pub fault: Option<String>,
}

impl ArchiveWriter {
    /// Finds out what can be restored, and makes its files the inventory. No other writer with that inventory may be running.
    pub fn survey(&self) -> Result<Survey, BackupError> {
        let timeline = &self.timeline;
        let inventory = &self.inventory;
        let run = timeline.runs()?.pop();
        let images = self.images()?;
        // By index, because an earlier test has a later time if the shop's time was set back.
        let proven_at = timeline.proofs()?.pop().map(|proof| proof.at);
        let failed_test = self.failed_test()?;
        let mut survey = Survey { backup: None, reach: None, run, proven_at, failed_test, fault: None };
        inventory.lock().needed.clear();
        for hash in &images {
            inventory.add(timeline.image_path(*hash), u64::MAX, None);
        }
        let Some(backup) = timeline.backups()?.pop() else { return Ok(survey) };
        let mut segments = timeline.segments(backup.index + 1, u64::MAX)?;
        segments.retain(|segment| !inventory.is_damaged(&timeline.segment_path(*segment)));
        let mut reach = backup;
        for segment in chain(backup, &segments) {
            inventory.add(timeline.segment_path(segment), segment.end.index, None);
            reach = segment.end;
        }
        survey.reach = Some(reach);
        if run.is_some_and(|run| run.end().index > reach.index) {
            survey.fault = Some(format!("the archived log has a gap after {reach}"));
        }
        let path = timeline.backup_path(backup);
        let source = timeline.store.source(&path);
        let opened = self.service.passphrase().and_then(|passphrase| OpenBackup::open(&source, &passphrase));
        match &opened {
            Ok(opened) => self.service.learn_keys(&opened.keys),
            // Only a new test shows that the new passphrase opens the older images and files.
            Err(BackupError::Passphrase(_)) => survey.proven_at = None,
            Err(_) => {}
        }
        match opened {
            Err(error) => survey.fault = Some(error.to_string()),
            Ok(_) if inventory.is_damaged(&path) => survey.fault = Some(self.lost(&path).to_string()),
            Ok(opened) => match opened.archived_images.iter().flatten().find(|hash| !images.contains(hash)) {
                Some(hash) => survey.fault = Some(self.lost(&timeline.image_path(*hash)).to_string()),
                None => {
                    inventory.start_at(path, backup.index);
                    match self.survey_files(backup)? {
                        Some(lost) => survey.fault = Some(self.lost(&lost).to_string()),
                        None => survey.backup = Some(backup),
                    }
                }
            },
        }
        Ok(survey)
    }

    /// Compares the inventory from the path `from` on with one page of the destination. Returns the path with which to go on,
    /// which is empty after the last. Further requests are made only for a file that seems to be missing or changed.
    ///
    /// # Errors
    /// [`BackupError::Piece`] for a file that is missing or damaged.
    pub(super) fn check_files(&self, from: &str, go_on: &dyn Fn() -> bool) -> Result<String, BackupError> {
        let store = &self.timeline.store;
        let inventory = &self.inventory;
        // Taken before the listing, which then must have all of them.
        let expected: Vec<(String, Needed)> = {
            let needed = &inventory.lock().needed;
            let from = needed.range(from.to_owned()..).next().map_or("", |_| from);
            needed
                .range(from.to_owned()..)
                .take(FILES_PER_PAGE + 1)
                .map(|(path, file)| (path.clone(), *file))
                .collect()
        };
        let Some((first, _)) = expected.first() else { return Ok(String::new()) };
        let page = store.page(self.timeline.path("").trim_end_matches('/'), first)?;
        let mut has_asked = false;
        for (path, file) in &expected {
            let is_beyond = page.has_more && page.files.last_key_value().is_none_or(|(last, _)| last < path);
            if has_asked || (is_beyond && path != first) {
                return Ok(path.clone());
            }
            let Some(&stamp) = page.files.get(path) else {
                // Some servers list in another order, and a new backup may have replaced the file meanwhile.
                has_asked = true;
                if store.has(path)? || !inventory.lock().needed.contains_key(path) {
                    continue;
                }
                return Err(self.lost(path));
            };
            let is_in_doubt = match file.seen {
                Some(seen) => seen != stamp,
                None if store.is_bucket() => file.bytes.is_some_and(|bytes| bytes != stamp.bytes),
                None => file.bytes.is_some() || path.ends_with(SEGMENT),
            };
            if is_in_doubt && !self.is_intact(path, go_on)? {
                inventory.lock().damaged.insert(path.clone());
                return Err(self.lost(path));
            }
            inventory.lock().needed.entry(path.clone()).and_modify(|file| file.seen = Some(stamp));
        }
        Ok(String::new())
    }

    fn is_intact(&self, path: &str, go_on: &dyn Fn() -> bool) -> Result<bool, BackupError> {
        if !path.ends_with(BACKUP) {
            return Ok(self
                .timeline
                .read_pieces(&self.service.keyring()?, &[path.to_owned()])?
                .iter()
                .all(Result::is_ok));
        }
        match verify(&self.timeline.store.source(path), &self.service.passphrase()?, |_, _| go_on()) {
            Err(error) if !error.is_damage() => Err(error),
            verified => Ok(verified.is_ok()),
        }
    }

    pub(super) fn lost(&self, path: &str) -> BackupError {
        BackupError::Piece(self.timeline.store.source(path).to_string())
    }
}
