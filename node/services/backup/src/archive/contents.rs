//! The shops that a destination holds, each with its timelines.

use shop::Timestamp;
use shopnode_base::secrets::SealKey;

use super::Point;
use super::piece::Keyring;
use super::timeline::{Run, Timeline};
use crate::error::BackupError;
use crate::manifest::Manifest;
use crate::open::{OpenBackup, learn_keys};
use crate::passphrase::Passphrase;
use crate::store::{BackupStore, Source};

#[derive(Debug)]
pub struct Contents {
    /// The timelines of each shop, oldest first. Never empty.
    pub shops: Vec<Vec<History>>,
    pub(super) warnings: Vec<String>,
}

/// A timeline's content.
#[derive(Debug, Clone)]
pub struct History {
    pub timeline: Timeline,
    /// Oldest first. Backups from `shopctl backup create` count too.
    pub backups: Vec<(Point, Source)>,
    pub(super) log_end: Option<Point>,
}

impl Contents {
    /// Lets the passphrase learn the keys of earlier ones from the backups.
    ///
    /// Timelines are of one shop if they have the same seal key. One that the passphrase does not open counts as another shop.
    ///
    /// # Errors
    /// When the destination cannot be read, or has no backups.
    pub fn read(store: &BackupStore, passphrase: &Passphrase) -> Result<Contents, BackupError> {
        let (mut all, warnings) = histories(store)?;
        all.retain(|history| history.end().is_some());
        if all.is_empty() {
            let place = store.source("").to_string();
            return Err(BackupError::NoSuchPoint(format!("{} has no backups", place.trim_end_matches('/'))));
        }
        // Newest first, because a backup has the keys of older ones. A restore reports those that it needs and cannot open.
        for (_, source) in all.iter().flat_map(|history| &history.backups).rev() {
            let _ = learn_keys(source, passphrase);
        }
        if all.len() == 1 {
            return Ok(Contents { shops: vec![all], warnings });
        }
        let mut seals = Vec::<SealKey>::new();
        let mut owners = Vec::new();
        for history in &all {
            let mut owner = history.owner(&seals)?;
            if owner.is_none()
                && let Ok(seal) = history.seal(passphrase)
            {
                owner = seals.iter().position(|known| known.bytes() == seal.bytes()).or(Some(seals.len()));
                seals.extend((owner == Some(seals.len())).then_some(seal));
            }
            owners.push(owner);
        }
        if let Some(newest) = all.last().filter(|_| seals.is_empty()) {
            // No backup has opened, and this says why.
            newest.seal(passphrase)?;
        }
        let mut shops = vec![Vec::new(); seals.len()];
        for (history, owner) in all.into_iter().zip(owners) {
            match owner.map_or_else(|| history.owner(&seals), |owner| Ok(Some(owner)))? {
                Some(owner) => shops[owner].push(history),
                None => shops.push(vec![history]),
            }
        }
        Ok(Contents { shops, warnings })
    }
}

impl History {
    pub(super) fn of(timeline: Timeline) -> Result<History, BackupError> {
        let source = |point| (point, timeline.store.source(&timeline.backup_path(point)));
        let backups = timeline.backups()?.into_iter().map(source).collect();
        Ok(History { backups, log_end: timeline.runs()?.last().map(Run::end), timeline })
    }

    pub(super) fn start(&self) -> Option<Point> {
        start_of(&self.backups, self.end())
    }

    pub(super) fn end(&self) -> Option<Point> {
        self.backups.last().map(|(point, _)| *point).max(self.log_end)
    }

    pub(super) fn describe(&self) -> String {
        match self.start().zip(self.end()) {
            Some((start, end)) => format!("\n  timeline {}: from {start} to {end}", self.timeline.name),
            None => format!("\n  timeline {}: no backup", self.timeline.name),
        }
    }

    /// Returns what the passphrase can open its pieces with.
    ///
    /// # Errors
    /// Why no backup opens.
    pub fn keyring(&self, passphrase: &Passphrase) -> Result<Keyring, BackupError> {
        self.open_newest(passphrase)?.keyring(passphrase)
    }

    fn seal(&self, passphrase: &Passphrase) -> Result<SealKey, BackupError> {
        Ok(SealKey::from_bytes(self.open_newest(passphrase)?.seal_key))
    }

    /// Returns the newest backup that opens.
    fn open_newest(&self, passphrase: &Passphrase) -> Result<OpenBackup, BackupError> {
        let mut opened = Err(self.has_no_backup());
        for (_, source) in self.backups.iter().rev() {
            opened = opened.or_else(|_| OpenBackup::open(source, passphrase));
        }
        opened
    }

    pub(super) fn has_no_backup(&self) -> BackupError {
        BackupError::NoSuchPoint(format!(
            "timeline {} has no backup: see `shopnode archive list`, and choose another with --timeline",
            self.timeline.name
        ))
    }

    /// Returns the position of the key that opens its pieces.
    fn owner(&self, seals: &[SealKey]) -> Result<Option<usize>, BackupError> {
        for (position, seal) in seals.iter().enumerate() {
            if self.timeline.is_of_shop(seal)? {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }
}

/// Returns the point of a timeline's first backup. If the shop's time was set back after it, its own time is wrong, and
/// it gets the earliest one that follows. Otherwise it would count as newer than the timelines that replace it.
pub(super) fn start_of(backups: &[(Point, Source)], end: Option<Point>) -> Option<Point> {
    let first = backups.first()?.0;
    let later = backups.iter().map(|(point, _)| *point).chain(end).filter(|point| point.index > first.index);
    Some(Point { index: first.index, at: later.map(|point| point.at).fold(first.at, Timestamp::min) })
}

/// Returns the content of a destination, and warnings about files that cannot be used.
fn histories(store: &BackupStore) -> Result<(Vec<History>, Vec<String>), BackupError> {
    let mut all = Timeline::all(store)?.into_iter().map(History::of).collect::<Result<Vec<_>, _>>()?;
    all.sort_by_key(|history| history.start().map(|start| start.at));
    let mut warnings = Vec::new();
    for stored in store.list(None, usize::MAX)? {
        let source = store.source(&stored.name.file());
        let known = stored.manifest.and_then(|manifest| Some((manifest.created_at.parse().ok()?, manifest)));
        let Some((at, manifest)) = known else {
            warnings.push(format!("{source} cannot be read"));
            continue;
        };
        let own = history_of(&all, &manifest, at).unwrap_or(all.len());
        if own == all.len() {
            let timeline = Timeline { store: store.clone(), name: cluster_of(&manifest).to_owned() };
            all.push(History { timeline, backups: Vec::new(), log_end: None });
        }
        all[own].backups.push((Point { index: manifest.index, at }, source));
        all[own].backups.sort_by_key(|(point, _)| *point);
    }
    Ok((all, warnings))
}

/// Returns the position of the timeline to which a backup from the time `at` belongs.
pub(super) fn history_of(all: &[History], manifest: &Manifest, at: Timestamp) -> Option<usize> {
    let is_own = |history: &History| history.timeline.is_of(cluster_of(manifest));
    let began = |history: &History| is_own(history) && history.start().is_some_and(|start| start.at <= at);
    all.iter().rposition(began).or(all.iter().position(is_own))
}

fn cluster_of(manifest: &Manifest) -> &str {
    if manifest.cluster_id.is_empty() { "first" } else { &manifest.cluster_id }
}
