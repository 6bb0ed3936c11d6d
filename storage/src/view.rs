//! A consistent view of the store, for readers.

use std::sync::RwLockReadGuard;

use crate::digest::Digests;
use crate::engine::{Direction, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::key::Scope;
use crate::read::ReadBytes;
use crate::snapshot::{Export, ExportLimits};
use crate::store::{Current, Store};
use crate::table::TableId;
use crate::watch::Watch;

/// The store at one commit. Commits and installs wait until every view is dropped. Keep a view for one
/// bounded query, and never across a wait. Never open a second view on the same thread while holding the
/// first: a waiting commit would block it.
pub struct View<'s> {
    pub(crate) store: &'s Store,
    pub(crate) current: RwLockReadGuard<'s, Current>,
    pub(crate) scope: Scope,
}

impl View<'_> {
    /// Changes the scope; the moment stays the same.
    pub fn in_scope(mut self, scope: Scope) -> Self {
        self.scope = scope;
        self
    }

    /// Returns the digests at this moment.
    pub fn digests(&self) -> &Digests {
        &self.current.digests
    }

    /// Starts to collect the keys that change after this moment, in these tables.
    pub fn watch(&self, tables: &[TableId], max_bytes: usize) -> Watch {
        let watch = Watch::new(tables, max_bytes);
        self.store.add_watch(&watch);
        watch
    }

    /// Opens an export of this moment, within the store's own limits.
    pub fn export(&self) -> Result<Export, Fault> {
        self.export_within(self.store.export_limits())
    }

    /// Opens an export of this moment, within the given limits.
    pub fn export_within(&self, limits: ExportLimits) -> Result<Export, Fault> {
        self.store.open_export(&self.current, limits)
    }
}

impl ReadBytes for View<'_> {
    fn scope(&self) -> Scope {
        self.scope
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        self.current.engine.get(key)
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        self.current.engine.may_contain_suffix(prefix, suffix)
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        self.current.engine.scan(range, direction)
    }
}
