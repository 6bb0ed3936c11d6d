//! Chooses the timeline and the backups from which a point is restored.

use shop::Timestamp;

use super::Point;
use super::contents::{Contents, History, history_of, start_of};
use super::timeline::{Run, Timeline};
use crate::error::BackupError;
use crate::manifest::Manifest;
use crate::open::learn_keys;
use crate::passphrase::Passphrase;
use crate::store::Source;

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
#[derive(Debug, Clone)]
pub struct Plan {
    pub timeline: Timeline,
    /// The last point of the timeline.
    pub end: Point,
    /// The shop's other timelines, oldest first, each up to its end.
    pub others: Vec<Plan>,
    pub(super) until: Until,
    /// All backups of the timeline, oldest first.
    pub(super) backups: Vec<(Point, Source)>,
    /// The backup that the operator has named. No other may take its place.
    pub(super) file: Option<(Point, Source)>,
    pub(super) warnings: Vec<String>,
}

impl History {
    /// # Errors
    /// When the timeline is empty.
    pub fn plan(&self, until: Until) -> Result<Plan, BackupError> {
        let end = self.end().ok_or_else(|| self.has_no_backup())?;
        let History { timeline, backups, .. } = self.clone();
        Ok(Plan { timeline, end, others: Vec::new(), until, backups, file: None, warnings: Vec::new() })
    }
}

impl Contents {
    /// Finds the timeline that has the point.
    ///
    /// # Errors
    /// [`BackupError::SeveralShops`], or when not exactly one timeline has the point.
    pub fn plan(&self, wanted: Option<&str>, until: Until) -> Result<Plan, BackupError> {
        let listed: String = self.shops.iter().flatten().map(History::describe).collect();
        let refused = |why: &str| BackupError::NoSuchPoint(format!("{why}{listed}"));
        let is_wanted = |history: &History| wanted.is_none_or(|wanted| history.timeline.name == wanted);
        let shop = match Vec::from_iter(self.shops.iter().filter(|shop| shop.iter().any(is_wanted)))[..] {
            [] => return Err(refused("--timeline names none of the timelines:")),
            [shop] => shop,
            _ => return Err(BackupError::SeveralShops),
        };
        let mut all = Vec::from_iter(shop.iter().filter(|history| is_wanted(history)));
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
                || other.end().map(|end| end.at) > began(newest).map(|start| start.at)
        };
        if all.into_iter().any(competes) {
            return Err(refused("several timelines have this point; choose one with --timeline:"));
        }
        if newest.backups.is_empty() {
            return Err(newest.has_no_backup());
        }
        let others = plans_of_others(shop, newest)?;
        Ok(Plan { others, warnings: self.warnings.clone(), ..newest.plan(until)? })
    }
}

fn plans_of_others(shop: &[History], own: &History) -> Result<Vec<Plan>, BackupError> {
    let others = shop.iter().filter(|other| other.timeline.name != own.timeline.name);
    others.map(|other| other.plan(Until::End)).collect()
}

impl Plan {
    /// Returns the plan for one backup, if its directory or prefix has anything of its cluster.
    ///
    /// # Errors
    /// When the directory or prefix cannot be read.
    pub fn of_file(
        source: &Source,
        manifest: &Manifest,
        passphrase: &Passphrase,
    ) -> Result<Option<Plan>, BackupError> {
        let contents = match Contents::read(&source.parent(), passphrase) {
            Err(BackupError::NoSuchPoint(_)) => return Ok(None),
            contents => contents?,
        };
        let Ok(at) = manifest.created_at.parse::<Timestamp>() else { return Ok(None) };
        let found =
            contents.shops.iter().find_map(|shop| Some((shop, shop.get(history_of(shop, manifest, at)?)?)));
        let Some((shop, own)) = found else { return Ok(None) };
        let point = Point { index: manifest.index, at };
        Ok(Some(Plan {
            others: plans_of_others(shop, own)?,
            file: Some((point, source.clone())),
            ..own.plan(Until::Index(point.index))?
        }))
    }

    /// Returns whether this is the plan for one backup, after which the shop went on.
    pub fn goes_beyond_file(&self) -> bool {
        self.file.as_ref().is_some_and(|(point, _)| {
            self.end.index > point.index || self.others.iter().any(|other| other.end.at > point.at)
        })
    }

    /// Returns whether the timeline has more than backups from `shopctl backup create`.
    ///
    /// # Errors
    /// When the destination cannot be listed.
    pub fn has_archive(&self) -> Result<bool, BackupError> {
        Ok(!self.timeline.backups()?.is_empty() || !self.timeline.runs()?.is_empty())
    }

    /// Returns whether an archived timeline of the shop begins after the end of this one.
    ///
    /// # Errors
    /// As [`Plan::has_archive`].
    pub fn has_later_archive(&self) -> Result<bool, BackupError> {
        for other in &self.others {
            if other.start().is_some_and(|start| start.at > self.end.at) && other.has_archive()? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether the destination has an archive of any shop.
    ///
    /// # Errors
    /// As [`Plan::has_archive`].
    pub fn is_beside_archive(&self) -> Result<bool, BackupError> {
        Ok(!Timeline::all(&self.timeline.store)?.is_empty())
    }

    /// Returns the newest backup of this timeline or a later one, if it and the log after it need another passphrase.
    pub fn locked_backup(&self, passphrase: &Passphrase) -> Option<&Source> {
        let began_at = self.start().map(|start| start.at);
        let later = self.others.iter().filter(|other| Some(other.end.at) > began_at);
        let newest = later.chain([self]).filter_map(|plan| plan.backups.last());
        let is_locked =
            |source: &&Source| matches!(learn_keys(source, passphrase), Err(BackupError::Passphrase(_)));
        newest.map(|(_, source)| source).find(is_locked)
    }

    /// Returns a timeline of the shop that has grown since this plan was made, by a change after `since`. A last upload of a
    /// stopped shop may arrive late, but its changes are older. A timeline that cannot be listed shows nothing.
    pub fn running_timeline(&self, since: Timestamp) -> Option<&str> {
        let has_grown = |plan: &&Plan| {
            let end = plan.timeline.runs().ok().and_then(|runs| runs.last().map(Run::end));
            end.is_some_and(|end| end.index > plan.end.index && end.at > since)
        };
        self.others.iter().chain([self]).find(has_grown).map(|plan| plan.timeline.name.as_str())
    }

    /// Returns the largest index in any timeline of the shop.
    pub fn largest_index(&self) -> u64 {
        self.others.iter().map(|other| other.end.index).fold(self.end.index, u64::max)
    }

    /// Returns the point of the timeline's first backup.
    pub fn start(&self) -> Option<Point> {
        start_of(&self.backups, Some(self.end))
    }

    /// Returns the plan for another point of the timeline, or for its first backup if that is later.
    #[must_use]
    pub fn nearest(&self, until: Until) -> Plan {
        let later = self.start().filter(|first| !until.includes(*first));
        Plan { until: later.map_or(until, |first| Until::Index(first.index)), file: None, ..self.clone() }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{Contents, History, Point, Timeline, Timestamp, Until};
    use crate::store::BackupStore;

    fn day(number: u64) -> Timestamp {
        Timestamp::from_millis(number * 86_400_000)
    }

    /// Returns a timeline with a backup on each of these days.
    fn history(name: &str, first_index: u64, days: &[u64]) -> History {
        let store = BackupStore::existing_directory(Path::new("backups"));
        let points = (first_index..).zip(days).map(|(index, number)| Point { index, at: day(*number) });
        let backups = Vec::from_iter(points.map(|point| (point, store.source("backup"))));
        History { timeline: Timeline { store, name: name.to_owned() }, backups, log_end: None }
    }

    #[test]
    fn a_timeline_that_began_at_a_wrong_date_has_its_place_by_the_real_one() {
        let shop = vec![history("a", 10, &[1, 2]), history("b", 20, &[400, 3, 5]), history("c", 30, &[6, 7])];
        let contents = Contents { shops: vec![shop], warnings: Vec::new() };
        let chosen = |until| contents.plan(None, until).unwrap().timeline.name;
        assert_eq!(chosen(Until::Time(day(2))), "a");
        assert_eq!(chosen(Until::Time(day(4))), "b");
        assert_eq!(chosen(Until::End), "c");
    }
}
