//! A snapshot of the store, for readers.
//!
//! A view reads the engine, which later commits change. It then replaces what they have changed by the pre-images: the values
//! from before the first change. A commit enters the history before the engine, so this order never misses one.

use std::collections::BTreeMap;
use std::iter::Fuse;
use std::ops::{Bound, RangeInclusive};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::digest::Digests;
use crate::engine::{Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::history::Moment;
use crate::key::Scope;
use crate::read::ReadBytes;
use crate::shared_records::SharedRecords;
use crate::snapshot::{Export, ExportLimits};
use crate::store::{Current, Store};

/// The store at one commit. Commits and installs go on meanwhile.
///
/// The store keeps their changes in memory while the view is open, so keep it for one query, and never while waiting for a
/// client. After [`MAX_HISTORY_BYTES`](crate::MAX_HISTORY_BYTES) of changes, its reads fail with [`Fault::ViewExpired`].
pub struct View<'s> {
    store: &'s Store,
    pub(crate) engine: Arc<dyn Engine>,
    pub(crate) moment: Arc<Moment>,
    pre_images: Mutex<PreImages>,
    scope: Scope,
}

/// The values at the view's moment of the keys that have changed since, in the tables that the view has read.
#[derive(Default)]
struct PreImages {
    values: BTreeMap<Raw, Option<Raw>>,
    /// The number of the last commit that `values` has, by the first byte of the keys.
    known: BTreeMap<u8, u64>,
}

impl<'s> View<'s> {
    pub(crate) fn of(store: &'s Store, current: &Current) -> Self {
        View {
            store,
            engine: current.engine.clone(),
            moment: current.moment.clone(),
            pre_images: Mutex::default(),
            scope: Scope::NODE,
        }
    }

    /// Changes the scope; the moment stays the same.
    pub fn in_scope(mut self, scope: Scope) -> Self {
        self.scope = scope;
        self
    }

    /// Returns the digests at this moment.
    pub fn digests(&self) -> &Digests {
        &self.moment.digests
    }

    /// Opens an export of this moment, within the store's own limits.
    pub fn export(&self) -> Result<Export, Fault> {
        self.export_within(self.store.export_limits())
    }

    /// Opens an export of this moment, within the given limits.
    pub fn export_within(&self, limits: ExportLimits) -> Result<Export, Fault> {
        self.store.open_export(self, limits)
    }

    fn is_latest(&self) -> bool {
        self.moment.latest() == self.moment.number
    }

    /// Returns the pre-images, which are complete for the keys that begin with these bytes.
    fn pre_images(&self, prefixes: RangeInclusive<u8>) -> Result<MutexGuard<'_, PreImages>, Fault> {
        let latest = self.moment.latest();
        // A commit that is added a second time changes nothing.
        let mut images = self.pre_images.lock().unwrap_or_else(PoisonError::into_inner);
        let PreImages { values, known } = &mut *images;
        for prefix in prefixes {
            let known = known.entry(prefix).or_insert(self.moment.number);
            if *known >= latest {
                continue;
            }
            for written in self.moment.commits_after(*known)? {
                let changes = written.range::<[u8], _>((Bound::Included(&[prefix][..]), Bound::Unbounded));
                for (key, slot) in changes.take_while(|(key, _)| prefix_of(key) == prefix) {
                    values.entry(key.clone()).or_insert_with(|| slot.old.clone());
                }
                *known += 1;
            }
        }
        Ok(images)
    }
}

impl ReadBytes for View<'_> {
    fn scope(&self) -> Scope {
        self.scope
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        let stored = self.engine.get(key)?;
        if self.is_latest() {
            return Ok(stored);
        }
        let prefix = prefix_of(key);
        Ok(self.pre_images(prefix..=prefix)?.values.get(key).cloned().unwrap_or(stored))
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        // The filter forgets keys that later commits have removed.
        Ok(self.engine.may_contain_suffix(prefix, suffix)? || !self.is_latest())
    }

    fn shared_records(&self) -> Option<&SharedRecords> {
        self.engine.shared_records()
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        let stored = self.engine.scan(range.clone(), direction).fuse();
        Box::new(ViewScan { view: self, range, direction, stored, held: None, last: None, has_ended: false })
    }
}

struct ViewScan<'a> {
    view: &'a View<'a>,
    range: KeyRange,
    direction: Direction,
    stored: Fuse<Scan<'a>>,
    /// A record of the engine that waits for the pre-images before it.
    held: Option<(Raw, Raw)>,
    /// The last key that the scan has passed.
    last: Option<Raw>,
    has_ended: bool,
}

impl ViewScan<'_> {
    fn next_record(&mut self) -> Result<Option<(Raw, Raw)>, Fault> {
        loop {
            let stored = self.held.take().map(Ok).or_else(|| self.stored.next()).transpose()?;
            let comes_first = |key: &Raw| match (&stored, self.direction) {
                (None, _) => true,
                (Some((next, _)), Direction::Forward) => key <= next,
                (Some((next, _)), Direction::Reverse) => key >= next,
            };
            let Some((key, value)) = self.next_pre_image()?.filter(|(key, _)| comes_first(key)) else {
                self.last = stored.as_ref().map(|(key, _)| key.clone());
                return Ok(stored);
            };
            self.held = stored.filter(|(next, _)| *next != key);
            self.last = Some(key.clone());
            if let Some(value) = value {
                return Ok(Some((key, value)));
            }
        }
    }

    fn next_pre_image(&self) -> Result<Option<(Raw, Option<Raw>)>, Fault> {
        if self.view.is_latest() {
            return Ok(None);
        }
        let start = self.range.start.as_slice();
        let end = self.range.end.as_deref();
        let images = self.view.pre_images(prefix_of(start)..=end.map_or(u8::MAX, prefix_of))?;
        let last = self.last.as_deref();
        let found = match self.direction {
            Direction::Forward => {
                let from = last.map_or(Bound::Included(start), Bound::Excluded);
                images.values.range::<[u8], _>((from, Bound::Unbounded)).next()
            }
            Direction::Reverse => {
                let to = last.or(end).map_or(Bound::Unbounded, Bound::Excluded);
                images.values.range::<[u8], _>((Bound::Unbounded, to)).next_back()
            }
        };
        let is_inside = |key: &[u8]| start <= key && end.is_none_or(|end| key < end);
        Ok(found.filter(|(key, _)| is_inside(key)).map(|(key, value)| (key.clone(), value.clone())))
    }
}

impl Iterator for ViewScan<'_> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let record = self.next_record().transpose();
        self.has_ended = !matches!(record, Some(Ok(_)));
        record
    }
}

/// The empty key sorts before all others.
fn prefix_of(key: &[u8]) -> u8 {
    key.first().copied().unwrap_or_default()
}
