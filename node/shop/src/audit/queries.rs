//! Reads the trail.

use std::collections::BTreeSet;

use storage::{Fault, Read, ReadBytes, Span};

use crate::audit::{
    ADDRESS_MILLIS, Change, Changes, Entry, FurtherChanges, Retention, RetentionTable, Subject, Trail,
    TrailBySubject,
};
use crate::pagination::{Found, MAX_LIMIT};
use crate::time::Timestamp;

/// The maximum number of entries that one page reads. A page may end before it is full, and then names the
/// place to go on.
const MAX_EXAMINED: usize = 2_000;
/// The maximum number of entries that [`last_change`] compares.
const MAX_COMPARED: usize = 20_000;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// The entries that a reader wants: all that meet every condition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filter {
    /// The id of the actor.
    pub actor: Option<String>,
    pub object: Option<String>,
    pub command: Option<String>,
    pub since: Option<Timestamp>,
    /// Entries before this time.
    pub until: Option<Timestamp>,
}

impl Filter {
    fn has(&self, entry: &Entry) -> bool {
        self.command.as_ref().is_none_or(|command| *command == entry.command)
            && self.actor.as_ref().is_none_or(|actor| *actor == entry.actor.to_string())
    }
}

/// Returns entries, newest first. `before` is the index of the last one on the previous page.
pub fn list(
    read: &dyn ReadBytes,
    filter: Filter,
    before: Option<u64>,
    limit: usize,
) -> Result<Found<(u64, Entry), u64>, Fault> {
    let end = match filter.until {
        Some(until) => first_at(read, until)?.min(before.unwrap_or(u64::MAX)),
        None => before.unwrap_or(u64::MAX),
    };
    let subject = filter.object.clone().map(Subject::Object);
    let subject = subject.or_else(|| filter.actor.clone().map(Subject::Actor));
    let indexes: Box<dyn Iterator<Item = Result<u64, Fault>> + '_> = match subject.map(Subject::key) {
        Some((kind, name)) => {
            let span = Span::<TrailBySubject>::prefix(&(kind, name.clone())).reversed();
            let rows = read.scan(span.resume_after(&(kind, name, end)));
            Box::new(rows.map(|row| row.map(|((_, _, index), _)| index)))
        }
        None => {
            let rows = read.scan(Span::<Trail>::all().reversed().resume_after(&end));
            Box::new(rows.map(|row| row.map(|(index, _)| index)))
        }
    };
    let limit = limit.clamp(1, MAX_LIMIT);
    let mut found = Found { items: Vec::new(), next: None };
    let mut last = None;
    for (examined, index) in indexes.enumerate() {
        let index = index?;
        if found.items.len() == limit || examined == MAX_EXAMINED {
            found.next = last;
            break;
        }
        last = Some(index);
        let Some(entry) = read.get::<Trail>(&index)? else { continue };
        if filter.since.is_some_and(|since| entry.at < since) {
            break;
        }
        if filter.has(&entry) {
            found.items.push((index, entry));
        }
    }
    Ok(found)
}

/// Returns the index of the first entry at or after a time, or an index after all entries. Entries are in the order of
/// time, so it halves the trail until one is left.
fn first_at(read: &dyn ReadBytes, time: Timestamp) -> Result<u64, Fault> {
    let newest = read.scan::<Trail>(Span::all().reversed()).next().transpose()?;
    let mut low = 0;
    let mut high = newest.map_or(0, |(index, _)| index + 1);
    while low < high {
        let middle = low + (high - low) / 2;
        match read.scan::<Trail>(Span::from(&middle)).next().transpose()? {
            Some((index, entry)) if entry.at < time => low = index + 1,
            _ => high = middle,
        }
    }
    Ok(low)
}

/// Returns an entry with the records that it keeps.
pub fn entry(read: &dyn ReadBytes, index: u64) -> Result<Option<(Entry, Vec<Change>)>, Fault> {
    let Some(entry) = read.get::<Trail>(&index)? else { return Ok(None) };
    let rows = read.scan(Span::<Changes>::prefix(&index)).take(entry.kept().into());
    let changes = rows.map(|row| row.map(|(_, change)| change)).collect::<Result<_, _>>()?;
    Ok(Some((entry, changes)))
}

/// Returns all changes that an entry keeps, in their order. There may be many thousands.
pub fn kept_changes(read: &dyn ReadBytes, index: u64) -> impl Iterator<Item = Result<Change, Fault>> {
    let first = read.scan(Span::<Changes>::prefix(&index)).map(|row| row.map(|(_, change)| change));
    let further = read.scan(Span::<FurtherChanges>::prefix(&index)).map(|row| row.map(|(_, change)| change));
    first.chain(further)
}

/// Returns the entries that name an object whose name begins with `prefix`. It is `None` if they do so more than `most` times.
pub fn entries_naming(
    read: &dyn ReadBytes,
    prefix: &str,
    most: usize,
) -> Result<Option<BTreeSet<u64>>, Fault> {
    let (kind, first) = Subject::Object(prefix.to_owned()).key();
    let mut indexes = BTreeSet::new();
    for (count, row) in read.scan(Span::<TrailBySubject>::from(&(kind, first, 0))).enumerate() {
        let ((_, object, index), _) = row?;
        if !object.starts_with(prefix) {
            break;
        }
        if count == most {
            return Ok(None);
        }
        indexes.insert(index);
    }
    Ok(Some(indexes))
}

/// Returns a time after which no object has changed whose name begins with `prefix`. It is that of the last change, unless the
/// trail has lost that or has too many. The `ignored` commands do not count.
pub fn last_change(read: &dyn ReadBytes, prefix: &str, ignored: &[&str]) -> Result<Timestamp, Fault> {
    let entry = match entries_naming(read, prefix, MAX_COMPARED)? {
        Some(indexes) => newest_except(read, &indexes, ignored)?,
        None => read.scan::<Trail>(Span::all().reversed()).next().transpose()?.map(|(_, entry)| entry),
    };
    Ok(entry.map(|entry| entry.until).max(retention(read)?.trimmed_until).unwrap_or_default())
}

fn newest_except(
    read: &dyn ReadBytes,
    indexes: &BTreeSet<u64>,
    ignored: &[&str],
) -> Result<Option<Entry>, Fault> {
    for index in indexes.iter().rev() {
        if let Some(entry) = read.get::<Trail>(index)?
            && !ignored.contains(&entry.command.as_str())
        {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}

/// Returns how long the trail is kept.
pub fn retention(read: &dyn ReadBytes) -> Result<Retention, Fault> {
    Ok(read.get::<RetentionTable>(&())?.unwrap_or_default())
}

/// Returns the time since which entries are kept.
pub fn kept_since(retention: Retention, now: Timestamp) -> Timestamp {
    now.minus_millis(u64::from(retention.days) * DAY_MILLIS)
}

/// Returns whether [`TrimTrail`](crate::audit::TrimTrail) has something to do.
pub fn is_due(read: &dyn ReadBytes, now: Timestamp) -> Result<bool, Fault> {
    let retention = retention(read)?;
    let is_before = |span, time| {
        let first = read.scan::<Trail>(span).next().transpose()?;
        Ok::<_, Fault>(first.is_some_and(|(_, entry)| entry.at < time))
    };
    Ok(is_before(Span::all(), kept_since(retention, now))?
        || is_before(Span::after(&retention.cut_up_to), now.minus_millis(ADDRESS_MILLIS))?)
}
