//! Chooses the timeline and the backups from which a point is restored.

use shop::Timestamp;

use super::Point;
use super::timeline::{Run, Timeline};
use crate::error::BackupError;
use crate::store::{BackupStore, Source};

/// The point to restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    End,
    /// The last command at or before this time.
    Time(Timestamp),
    /// The entry at this index is the last that is applied.
    Index(u64),
}

impl Until {
    pub(super) fn includes(self, point: Point) -> bool {
        match self {
            Until::End => true,
            Until::Time(at) => point.at <= at,
            Until::Index(index) => point.index <= index,
        }
    }
}

/// What a destination has for a restore.
#[derive(Debug)]
pub struct Plan {
    pub timeline: Timeline,
    /// The last point of the timeline.
    pub end: Point,
    /// The largest index in any timeline of the destination.
    pub largest_index: u64,
    /// The number of timelines in the destination.
    pub timelines: usize,
    pub(super) until: Until,
    /// All backups of the timeline, oldest first. Never empty.
    pub(super) backups: Vec<(Point, Source)>,
    pub(super) warnings: Vec<String>,
}

/// A timeline's content.
struct History {
    timeline: Timeline,
    backups: Vec<(Point, Source)>,
    log_end: Option<Point>,
}

impl History {
    fn of(timeline: Timeline) -> Result<History, BackupError> {
        let source = |point| (point, timeline.store.source(&timeline.backup_path(point)));
        let backups = timeline.backups()?.into_iter().map(source).collect();
        Ok(History { backups, log_end: timeline.runs()?.last().map(Run::end), timeline })
    }

    fn start(&self) -> Option<Point> {
        self.backups.first().map(|(point, _)| *point)
    }

    fn end(&self) -> Option<Point> {
        self.backups.last().map(|(point, _)| *point).max(self.log_end)
    }

    fn describe(&self) -> String {
        match self.start().zip(self.end()) {
            Some((start, end)) => format!("\n  timeline {}: from {start} to {end}", self.timeline.name),
            None => format!("\n  timeline {}: no backup", self.timeline.name),
        }
    }

    fn into_plan(self, until: Until) -> Result<Plan, BackupError> {
        let Some(end) = self.end().filter(|_| !self.backups.is_empty()) else {
            return Err(BackupError::NoSuchPoint(format!("timeline {} has no backup", self.timeline.name)));
        };
        let History { timeline, backups, .. } = self;
        Ok(Plan {
            timeline,
            end,
            largest_index: end.index,
            timelines: 1,
            until,
            backups,
            warnings: Vec::new(),
        })
    }
}

impl Plan {
    /// Finds the timeline that has the point. Backups from `shopctl backup create` count too.
    ///
    /// # Errors
    /// When the destination cannot be listed, or not exactly one timeline has the point.
    pub fn find(store: &BackupStore, wanted: Option<&str>, until: Until) -> Result<Plan, BackupError> {
        let (mut all, warnings) = histories(store)?;
        let listed: String = all.iter().map(History::describe).collect();
        let refused = |why: &str| BackupError::NoSuchPoint(format!("{why}{listed}"));
        if all.is_empty() {
            return Err(refused(&format!(
                "{} has no backups",
                store.source("").to_string().trim_end_matches('/')
            )));
        }
        let timelines = all.len();
        let largest_index = all.iter().filter_map(History::end).map(|end| end.index).max().unwrap_or(0);
        all.retain(|history| wanted.is_none_or(|wanted| history.timeline.name == wanted));
        if all.is_empty() {
            return Err(refused("--timeline names none of the timelines:"));
        }
        // A timeline whose backups are lost still shows that the older ones are not the end.
        let began = |history: &History| history.start().or(history.log_end);
        all.retain(|history| began(history).is_some_and(|start| until.includes(start)));
        if let Until::Index(index) = until {
            all.retain(|history| history.end().is_some_and(|end| index <= end.index));
        }
        all.sort_by_key(|history| began(history).map(|start| start.at));
        let newest = all.pop().ok_or_else(|| refused("no backup leads to this point:"))?;
        let competes = |other: &History| {
            matches!(until, Until::Index(_))
                || other.end().map(|end| end.at) > began(&newest).map(|start| start.at)
        };
        if all.iter().any(competes) {
            return Err(refused("several timelines have this point; choose one with --timeline:"));
        }
        Ok(Plan { largest_index, timelines, warnings, ..newest.into_plan(until)? })
    }

    pub(super) fn of_timeline(timeline: Timeline, until: Until) -> Result<Plan, BackupError> {
        History::of(timeline)?.into_plan(until)
    }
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
        let name = if manifest.cluster_id.is_empty() { "first".to_owned() } else { manifest.cluster_id };
        let is_own = |history: &History| history.timeline.is_of(&name);
        let began =
            |history: &History| is_own(history) && history.start().is_some_and(|start| start.at <= at);
        let own = all.iter().rposition(began).or(all.iter().position(is_own)).unwrap_or(all.len());
        if own == all.len() {
            let timeline = Timeline { store: store.clone(), name };
            all.push(History { timeline, backups: Vec::new(), log_end: None });
        }
        all[own].backups.push((Point { index: manifest.index, at }, source));
        all[own].backups.sort_by_key(|(point, _)| *point);
    }
    Ok((all, warnings))
}
