//! Checks that the destination still holds what the shop has written, and who else writes to it.
//!
//! A bucket gets one listing a minute. Every other one has a page of the inventory, and the rest look at other timelines. Each
//! listing must contain a known file, so any of them shows that the bucket was emptied or swapped.

use std::collections::BTreeMap;
use std::time::Duration;

use shop::Timestamp;

use super::timeline::{BACKUP, ROOT, SEGMENT};
use super::{ArchiveWriter, Timeline};
use crate::error::BackupError;

/// A timeline of another cluster in the same destination.
#[derive(Debug, Clone)]
pub struct OtherTimeline {
    /// Whether one of the two clusters was restored from the other, or both from a third.
    pub is_same_shop: bool,
    /// The path of its newest segment or backup that was seen.
    last: Option<String>,
}

impl OtherTimeline {
    /// Returns the time of the newest change that was seen in it.
    pub fn changed_at(&self) -> Option<Timestamp> {
        let (stem, _) = self.last.as_ref()?.rsplit_once('.')?;
        stem.rsplit_once('-')?.1.parse().ok().map(Timestamp::from_millis)
    }
}

#[derive(Debug, Default)]
pub struct Checker {
    /// By their names.
    pub others: BTreeMap<String, OtherTimeline>,
    /// Another timeline of this cluster, which it left when its data went back in time.
    pub abandoned: Option<String>,
    turn: usize,
    /// The path at which the next page of the inventory begins.
    next: String,
}

impl Checker {
    /// Returns the time between two checks.
    pub fn interval(is_bucket: bool) -> Duration {
        Duration::from_secs(if is_bucket { 60 } else { 5 })
    }

    /// Makes the next check. `go_on` stops a long one by returning false.
    ///
    /// # Errors
    /// [`BackupError::Piece`] for a file that is missing or damaged, or why the destination cannot be read.
    pub fn check(&mut self, writer: &ArchiveWriter, go_on: &dyn Fn() -> bool) -> Result<(), BackupError> {
        let turn = self.turn;
        let is_free = !writer.timeline.store.is_bucket();
        self.turn += 1;
        if is_free || turn.is_multiple_of(2) {
            let same_shop = self.others.iter().filter(|(_, other)| other.is_same_shop);
            let names = Vec::from_iter(same_shop.map(|(name, _)| name.clone()));
            let name = names.get(if is_free { turn } else { turn / 2 } % (names.len() + 1));
            let has_known_file = name.map(|name| self.follow(writer, name)).transpose()?.unwrap_or(false);
            if is_free || !has_known_file {
                self.list_timelines(writer)?;
            }
        }
        if is_free || !turn.is_multiple_of(2) {
            self.next = writer.check_files(&self.next, go_on)?;
        }
        if let Some(unseen) = writer.inventory.first_unseen().filter(|_| is_free) {
            writer.check_files(&unseen, go_on)?;
        }
        Ok(())
    }

    fn list_timelines(&mut self, writer: &ArchiveWriter) -> Result<(), BackupError> {
        let store = &writer.timeline.store;
        let service = &writer.service;
        let listing = store.folder(ROOT)?;
        let own = writer.timeline.configuration_path(service.node);
        if !listing.files.iter().any(|(name, _)| own == format!("{ROOT}/{name}")) && !store.has(&own)? {
            return Err(writer.lost(&own));
        }
        self.others.retain(|name, _| listing.folders.contains(name));
        let timelines =
            Vec::from_iter(listing.folders.into_iter().map(|name| Timeline { store: store.clone(), name }));
        self.abandoned = timelines
            .iter()
            .filter(|timeline| timeline.is_of(&service.cluster_id) && timeline.name != writer.timeline.name)
            .map(|timeline| timeline.name.clone())
            .max();
        for timeline in timelines {
            // File servers add folders of their own, such as `@eaDir`.
            let is_timeline = timeline.cluster_id().bytes().all(|byte| byte.is_ascii_hexdigit());
            if !is_timeline || timeline.is_of(&service.cluster_id) || self.others.contains_key(&timeline.name)
            {
                continue;
            }
            let backup = timeline.backups()?.pop().map(|point| timeline.backup_path(point));
            let is_same_shop = timeline.is_of_shop(&service.seal)?
                || backup.as_ref().is_some_and(|path| service.is_own(&store.source(path)));
            let last = timeline.runs()?.pop().map(|run| timeline.segment_path(run.last)).or(backup);
            self.others.insert(timeline.name, OtherTimeline { is_same_shop, last });
        }
        Ok(())
    }

    /// Looks for new files in another timeline. Returns whether it still has the one that was seen last.
    fn follow(&mut self, writer: &ArchiveWriter, name: &str) -> Result<bool, BackupError> {
        let (folder, Some(other)) = (format!("{ROOT}/{name}"), self.others.get_mut(name)) else {
            return Ok(false);
        };
        let from = other.last.clone().unwrap_or_else(|| format!("{folder}/backups"));
        let page = writer.timeline.store.page(&folder, &from)?;
        let has_last = page.files.contains_key(&from);
        let newest = page.files.into_keys().rfind(|path| path.ends_with(SEGMENT) || path.ends_with(BACKUP));
        other.last = newest.max(other.last.take());
        Ok(has_last)
    }
}
