//! Finds what the trail does not tell about a single record: the writes of other files, and deletions. An import reads them
//! once, before its first row.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use shop::audit::queries::{self, Filter};
use shop::audit::{Change, Kept};
use shop::catalog::{self, Product, Slug};
use shop::ids::JobId;
use shop::import::{self, IMPORT_KEPT_MILLIS, Import, Imports, Item, Items, Part, Written};
use shop::pagination::MAX_LIMIT;
use shop::user::Customers;
use shop::{Command, Timestamp};
use storage::{Fault, Read, ReadBytes, Span};

use super::later::{FileAge, is_of_job};
use super::preview::preview;
use super::subject::Subject;
use crate::audit::AuditAction;

const MAX_IMPORTS: usize = 10_000;
const MAX_WRITES: usize = 500_000;
const MAX_TRAIL_PAGES: usize = 200;
const MAX_CUSTOMERS: usize = 2_000_000;

const DELETE_PRODUCT: &str = "catalog.delete_product";

/// What has happened in the shop that a file may not know of.
#[derive(Debug, Default)]
pub struct LaterWrites {
    /// The changes that newer files and lists of SKUs have made, by object.
    imported: BTreeMap<String, Vec<ImportedChange>>,
    /// When records were deleted, by the path under which a preview would create them.
    deleted: BTreeMap<String, Timestamp>,
    /// When, after the file was made, a product was deleted whose slug the trail has not kept. Any new product may be that one.
    unknown_product_at: Option<Timestamp>,
    /// When a customer was erased. The shop keeps nothing of the address, so any new customer may be that one.
    erased_at: Option<Timestamp>,
}

#[derive(Debug)]
struct ImportedChange {
    job: JobId,
    number: u32,
    source: Source,
}

/// The import that has made a change.
#[derive(Debug, Clone, Copy)]
pub(super) struct Source {
    pub at: Timestamp,
    pub is_newer: bool,
    pub is_list: bool,
}

/// A deletion that an import may undo.
#[derive(Debug, Clone, Copy)]
pub enum Deletion {
    /// Of the very record that the file has.
    Record(Timestamp),
    /// Of products that the trail does not name.
    UnknownProduct(Timestamp),
    /// Of a customer, who may be anybody.
    Erasure(Timestamp),
}

/// What the options of an import say about its file.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Options {
    made_at: Option<Timestamp>,
    is_list: bool,
}

impl LaterWrites {
    /// Reads the writes of other files. The caller adds the deletions that its file could undo.
    pub fn read(read: &dyn ReadBytes, age: FileAge) -> Result<Self, Fault> {
        let mut later = Self::default();
        later.add_imports(read, age)?;
        Ok(later)
    }

    pub fn add_deleted_products(&mut self, read: &dyn ReadBytes, made_at: Timestamp) -> Result<(), Fault> {
        self.add_deletions(read, DELETE_PRODUCT)?;
        // Otherwise no file could ever create a product again.
        self.unknown_product_at.take_if(|at| *at <= made_at);
        Ok(())
    }

    pub fn add_deleted_categories(&mut self, read: &dyn ReadBytes) -> Result<(), Fault> {
        self.add_deletions(read, "catalog.delete_category")
    }

    /// Returns the categories that were deleted and not created again.
    pub fn deleted_categories(read: &dyn ReadBytes) -> Result<BTreeSet<Slug>, Fault> {
        let mut later = Self::default();
        later.add_deleted_categories(read)?;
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

    pub fn add_deleted_pages(&mut self, read: &dyn ReadBytes) -> Result<(), Fault> {
        self.add_deletions(read, "storefront.delete_page")
    }

    /// Looks for an erased customer. The trail lacks those who have closed their own account, so this reads all customers.
    pub fn add_erasures(&mut self, read: &dyn ReadBytes, made_at: Timestamp) -> Result<(), Fault> {
        for row in read.scan::<Customers>(Span::all()).take(MAX_CUSTOMERS) {
            let (_, customer) = row?;
            // Imports never create a client's customers.
            if customer.owner.is_none() && customer.erased_at > Some(made_at) {
                self.erased_at = self.erased_at.max(customer.erased_at);
            }
        }
        Ok(())
    }

    pub fn has_deletions(&self) -> bool {
        !self.deleted.is_empty() || self.unknown_product_at.is_some() || self.erased_at.is_some()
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
                "product" => self.unknown_product_at.map(Deletion::UnknownProduct),
                "customer" => self.erased_at.map(Deletion::Erasure),
                _ => None,
            };
            self.deleted.get(&change.object).copied().map(Deletion::Record).or(of_any)
        }))
    }

    /// Returns what other files have changed in an object.
    pub(super) fn imported(
        &self,
        read: &dyn ReadBytes,
        object: &str,
    ) -> Result<Vec<(Source, Written)>, Fault> {
        let mut changes = Vec::new();
        for found in self.imported.get(object).into_iter().flatten() {
            if let Some(Item::Written(written)) =
                import::queries::item(read, found.job, Part::Changes, found.number)?
            {
                changes.push((found.source, written));
            }
        }
        Ok(changes)
    }

    fn add_imports(&mut self, read: &dyn ReadBytes, age: FileAge) -> Result<(), Fault> {
        let mut room = MAX_WRITES;
        for row in read.scan::<Imports>(Span::all().reversed()).take(MAX_IMPORTS) {
            let (job, import) = row?;
            let source = Source {
                at: started_at(&import),
                is_newer: has_newer_file(&import, age.made_at),
                is_list: is_of_list(&import),
            };
            let is_edit = source.is_newer || (source.is_list && age.may_be_older);
            // A dry run has no writes left, nor has an import that was undone.
            if import.left == 0 || !is_edit {
                continue;
            }
            let count = room.min(import.left as usize);
            room -= count;
            for row in read.scan(Span::<Items>::prefix(&(job, Part::Changes as u8))).take(count) {
                if let ((_, _, number), Item::Written(written)) = row?
                    && let Some(object) = changed_object(&written)?
                {
                    let change = ImportedChange { job, number, source };
                    self.imported.entry(object).or_default().push(change);
                }
            }
        }
        Ok(())
    }

    fn add_deletions(&mut self, read: &dyn ReadBytes, command: &str) -> Result<(), Fault> {
        let filter = Filter { command: Some(command.to_owned()), ..Filter::default() };
        let mut before = None;
        for _ in 0..MAX_TRAIL_PAGES {
            let found = queries::list(read, filter.clone(), before, MAX_LIMIT)?;
            for (index, entry) in found.items {
                if !is_of_job(read, entry.actor, entry.request, index)? {
                    self.add_deletion(read, index)?;
                }
            }
            before = found.next;
            if before.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn add_deletion(&mut self, read: &dyn ReadBytes, index: u64) -> Result<(), Fault> {
        let Some((entry, changes)) = queries::entry(read, index)? else { return Ok(()) };
        let mut named = 0;
        for change in &changes {
            if let Some(path) = deleted_path(change)? {
                self.deleted.entry(path).or_insert(entry.until);
                named += 1;
            }
        }
        if entry.command == DELETE_PRODUCT && named < entry.commands {
            self.unknown_product_at.get_or_insert(entry.until);
        }
        Ok(())
    }
}

/// Returns whether an import's file was made after a time. One that has overwritten the shop counts as made at its start.
pub(super) fn has_newer_file(import: &Import, than: Timestamp) -> bool {
    started_at(import) > than && options(import).made_at.is_none_or(|made_at| made_at > than)
}

pub(super) fn is_of_list(import: &Import) -> bool {
    options(import).is_list
}

fn options(import: &Import) -> Options {
    serde_json::from_str(&import.options).unwrap_or_default()
}

fn started_at(import: &Import) -> Timestamp {
    import.expires_at.minus_millis(IMPORT_KEPT_MILLIS)
}

/// A creation does not count. Otherwise the files of one move would block each other.
fn changed_object(written: &Written) -> Result<Option<String>, Fault> {
    let subject = Subject::of(written.table, &written.key)?.filter(|subject| {
        matches!(subject, Subject::Product(_) | Subject::Category(_) | Subject::Page(_) | Subject::Storefront)
    });
    Ok(subject.filter(|_| written.before.is_some()).map(|subject| subject.object().1))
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
