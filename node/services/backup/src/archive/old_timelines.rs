//! Lets the timelines expire that the shop has left through a restore or a recovery. Nobody else prunes them.

use shop::Timestamp;

use super::contents::History;
use super::inventory::Inventory;
use super::timeline::Timeline;
use super::{ArchiveWriter, images, receipts, retention};
use crate::error::BackupError;

/// The folders of a timeline that do not show when it ended.
const UNDATED: [&str; 6] = [images::LISTS, "file-lists", "files", "images", "proofs", receipts::FOLDER];

impl ArchiveWriter {
    /// Prunes the shop's earlier timelines like its own, and removes one whose end has expired too.
    ///
    /// A timeline that this cluster has abandoned stays: it has changes that the shop has lost unasked, and is a finding.
    pub(super) fn prune_old_timelines(
        &self,
        now: Timestamp,
        go_on: &dyn Fn() -> bool,
    ) -> Result<(), BackupError> {
        let service = &self.service;
        let settings = &service.settings;
        let has_aged = |at: Timestamp| retention::is_beyond_days(at, settings, now);
        // The operator may yet find that the restore was a mistake, however old its archive was.
        if !self.timeline.backups()?.first().is_some_and(|first| has_aged(first.at)) {
            return Ok(());
        }
        for timeline in Timeline::all(&self.timeline.store)? {
            if timeline.is_of(&service.cluster_id) {
                continue;
            }
            let History { timeline, backups, log_end } = History::of(timeline)?;
            let times = backups.iter().map(|(point, _)| point.at).chain(log_end.map(|end| end.at));
            // A cluster that still runs prunes its timeline itself.
            let Some(ended_at) = times.max().filter(|at| has_aged(*at)) else { continue };
            let is_same_shop = timeline.is_of_shop(&service.seal)?
                || backups.last().is_some_and(|(_, source)| service.is_own(source));
            if !is_same_shop {
                continue;
            }
            if retention::has_expired(ended_at, settings, now) {
                timeline.remove(go_on)?;
            } else {
                let old =
                    ArchiveWriter { service: service.clone(), inventory: Inventory::default(), timeline };
                old.prune_timeline(now, go_on)?;
                old.timeline.prune_receipts(settings, now)?;
            }
        }
        Ok(())
    }
}

impl Timeline {
    /// Removes all files. The log and the backups go late, so that an interrupted removal can be told from a new timeline.
    fn remove(&self, go_on: &dyn Fn() -> bool) -> Result<(), BackupError> {
        self.store.tidy(&self.path("backups"))?;
        let mut paths = Vec::new();
        for folder in UNDATED.map(|name| self.path(name)) {
            let files = self.store.folder(&folder)?.files;
            paths.extend(files.iter().map(|(name, _)| format!("{folder}/{name}")));
        }
        if self.store.has(&self.failed_test_path())? {
            paths.push(self.failed_test_path());
        }
        paths.extend(self.segments(0, u64::MAX)?.into_iter().map(|segment| self.segment_path(segment)));
        paths.extend(self.backups()?.into_iter().map(|backup| self.backup_path(backup)));
        // The timelines of one cluster share the settings of its nodes.
        let all = Timeline::all(&self.store)?;
        if !all.iter().any(|other| other.is_of(self.cluster_id()) && other.name != self.name) {
            paths.extend(self.nodes()?.into_iter().map(|node| self.configuration_path(node)));
        }
        paths.chunks(256).take_while(|_| go_on()).try_for_each(|paths| self.store.remove(paths))
    }
}
