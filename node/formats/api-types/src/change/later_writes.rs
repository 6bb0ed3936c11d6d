//! Finds what cannot be looked up for a single record: deletions, bulk edits, and the writes of other files.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use shop::audit::{Change, Entry, Kept, queries};
use shop::catalog::{self, Product, Slug};
use shop::ids::ProductId;
use shop::{Command, Timestamp};
use storage::{Fault, ReadBytes};

use super::difference::{FieldChange, RecordChange};
use super::later_imports::ImportedWrites;
use super::later_trail::{is_of_job, visit_entries};
use super::preview::preview;
use super::subject::Subject;
use crate::audit::AuditAction;

/// What has happened in the shop that a file may not know of. The caller adds what its file could undo.
#[derive(Debug, Default)]
pub struct LaterWrites {
    pub(super) imported: ImportedWrites,
    bulk_edits: Vec<BulkEdit>,
    /// When records were deleted, by the path under which a preview would create them.
    deleted: BTreeMap<String, Timestamp>,
    /// Up to when, after the file was made, records may have been deleted that the trail does not name. Any new record may be one.
    unknown_until: Option<Timestamp>,
    /// When a customer was erased. The shop keeps nothing of the address, so any new customer may be that one.
    erased_at: Option<Timestamp>,
}

/// An edit of more products than its entry names. The named ones stand for the others.
#[derive(Debug)]
struct BulkEdit {
    /// The entry's place in the trail.
    index: u64,
    time: RangeInclusive<Timestamp>,
    /// The first parts of the paths of the changed fields. Finding them is slow, so it waits for a product of that time.
    parts: Option<BTreeSet<String>>,
}

/// A deletion that an import may undo.
#[derive(Debug, Clone, Copy)]
pub enum Deletion {
    /// Of the very record that the file has.
    Record(Timestamp),
    /// Of records that the trail does not name, up to this time.
    Unknown(Timestamp),
    /// Of a customer, who may be anybody.
    Erasure(Timestamp),
}

impl LaterWrites {
    /// Call it before each batch, which may follow writes of this import or of another.
    pub fn begin_batch(&mut self) {
        self.imported.begin_batch();
    }

    /// Adds the deletions and the bulk edits of products.
    pub fn add_products(&mut self, read: &dyn ReadBytes, made_at: Timestamp) -> Result<(), Fault> {
        self.add_trail(read, made_at, ProductId::PREFIX, |later, index, entry| {
            if entry.command == "catalog.delete_product" {
                later.add_deletions(read, index, entry)
            } else {
                later.add_bulk_edit(index, entry);
                Ok(())
            }
        })
    }

    pub fn add_deleted_categories(&mut self, read: &dyn ReadBytes, made_at: Timestamp) -> Result<(), Fault> {
        self.add_deleted(read, made_at, "categories/", "catalog.delete_category")
    }

    /// Returns the categories that were deleted and not created again.
    pub fn deleted_categories(read: &dyn ReadBytes, made_at: Timestamp) -> Result<BTreeSet<Slug>, Fault> {
        let mut later = Self::default();
        later.add_deleted_categories(read, made_at)?;
        let mut deleted = BTreeSet::new();
        for slug in
            later.deleted.keys().filter_map(|path| path.strip_prefix("categories/")?.parse::<Slug>().ok())
        {
            if catalog::category(read, &slug)?.is_none() {
                deleted.insert(slug);
            }
        }
        Ok(deleted)
    }

    pub fn add_deleted_pages(&mut self, read: &dyn ReadBytes, made_at: Timestamp) -> Result<(), Fault> {
        self.add_deleted(read, made_at, "pages/", "storefront.delete_page")
    }

    /// `last` is when a customer was last erased whom an import could create again.
    pub fn add_erasure(&mut self, last: Option<Timestamp>, made_at: Timestamp) {
        self.erased_at = last.filter(|at| *at > made_at);
    }

    pub fn has_deletions(&self) -> bool {
        !self.deleted.is_empty() || self.unknown_until.is_some() || self.erased_at.is_some()
    }

    /// Returns a deletion that the command may undo.
    pub fn undone_deletion(
        &self,
        read: &dyn ReadBytes,
        command: &Command,
    ) -> Result<Option<Deletion>, Fault> {
        if !self.has_deletions() {
            return Ok(None);
        }
        let planned = preview(read, command)?;
        let mut created = planned.iter().filter(|change| change.action == AuditAction::Created);
        Ok(created.find_map(|change| {
            let of_any = match change.kind.as_str() {
                "customer" => self.erased_at.map(Deletion::Erasure),
                _ => self.unknown_until.map(Deletion::Unknown),
            };
            self.deleted.get(&change.object).copied().map(Deletion::Record).or(of_any)
        }))
    }

    /// Returns whether a product's version of this time is from a bulk edit of the field.
    pub(super) fn was_edited_in_bulk(
        &mut self,
        read: &dyn ReadBytes,
        at: Timestamp,
        field: &FieldChange,
    ) -> Result<bool, Fault> {
        let Some(part) = field.path.first() else { return Ok(false) };
        for edit in self.bulk_edits.iter_mut().filter(|edit| edit.time.contains(&at)) {
            if edit.parts.is_none() {
                edit.parts = Some(edited_parts(read, edit.index)?);
            }
            if edit.parts.as_ref().is_some_and(|parts| parts.contains(part)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn add_deleted(
        &mut self,
        read: &dyn ReadBytes,
        made_at: Timestamp,
        prefix: &str,
        command: &str,
    ) -> Result<(), Fault> {
        self.add_trail(read, made_at, prefix, |later, index, entry| {
            if entry.command == command { later.add_deletions(read, index, entry) } else { Ok(()) }
        })
    }

    /// `prefix` is how the names of the records begin in the trail.
    fn add_trail(
        &mut self,
        read: &dyn ReadBytes,
        made_at: Timestamp,
        prefix: &str,
        add: impl Fn(&mut Self, u64, &Entry) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let unseen_until = visit_entries(read, prefix, &mut |index, entry| add(self, index, entry))?;
        // Otherwise no file could ever create a record again.
        self.unknown_until = self.unknown_until.max(unseen_until).filter(|until| *until > made_at);
        Ok(())
    }

    /// Each command of the entry has deleted one record.
    fn add_deletions(&mut self, read: &dyn ReadBytes, index: u64, entry: &Entry) -> Result<(), Fault> {
        let mut named = 0;
        for change in queries::kept_changes(read, index) {
            if let Some(path) = deleted_path(&change?)? {
                self.deleted.entry(path).or_insert(entry.until);
                named += 1;
            }
        }
        if named < entry.commands {
            self.unknown_until = self.unknown_until.max(Some(entry.until));
        }
        Ok(())
    }

    fn add_bulk_edit(&mut self, index: u64, entry: &Entry) {
        if entry.command.starts_with("catalog.") && entry.records > u32::from(entry.kept()) {
            self.bulk_edits.push(BulkEdit { index, time: entry.at..=entry.until, parts: None });
        }
    }
}

/// The writes of a job are no edit, so they have no parts.
fn edited_parts(read: &dyn ReadBytes, index: u64) -> Result<BTreeSet<String>, Fault> {
    let mut parts = BTreeSet::new();
    if let Some((entry, changes)) = queries::entry(read, index)?
        && !is_of_job(read, entry.actor, entry.request, index)?
    {
        for change in changes {
            let fields = RecordChange::of_audit(read, &change)?.fields;
            parts.extend(fields.into_iter().filter_map(|field| field.path.into_iter().next()));
        }
    }
    Ok(parts)
}

fn deleted_path(change: &Change) -> Result<Option<String>, Fault> {
    if change.after != Kept::Absent {
        return Ok(None);
    }
    Ok(match (Subject::of(change.table, &change.key)?, &change.before) {
        (Some(Subject::Product(_)), Kept::Record(bytes)) => {
            let product = <Product as storage::Value>::decode(bytes)?;
            Some(format!("products/{}", product.slug))
        }
        (Some(subject @ (Subject::Category(_) | Subject::Page(_))), _) => Some(subject.object().1),
        _ => None,
    })
}
