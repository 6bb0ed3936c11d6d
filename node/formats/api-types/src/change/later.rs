//! Finds the edits in the shop that an import would undo. The audit trail tells which fields were edited, and when.
//!
//! What jobs have written is an edit only if it is from a newer file. Otherwise the files of one move would block each other, and an undo the next try.

use shop::audit::queries::{self, Filter};
use shop::audit::{Entry, Kept};
use shop::catalog::{self, Sku};
use shop::ids::{CustomerId, JobId, LocationId, ProductId, RequestId};
use shop::import::{Import, Imports};
use shop::inventory::Stock;
use shop::inventory::queries::movements;
use shop::user::{self, Customers};
use shop::{Actor, Command, Timestamp};
use storage::{Fault, Read, ReadBytes};

use super::difference::{FieldChange, RecordChange};
use super::later_writes::{LaterWrites, has_newer_file};
use super::preview::preview;
use crate::audit::AuditAction;

/// How many of the latest entries about a record are compared.
const MAX_ENTRIES: usize = 50;
/// How many of an actor's earlier entries are searched for the start of a job.
const MAX_ENTRIES_OF_ACTOR: usize = 100;
const MAX_MOVEMENTS: usize = 1_000;

/// What is known about the age of a file's values.
#[derive(Debug, Clone, Copy)]
pub struct FileAge {
    pub made_at: Timestamp,
    /// Whether the file may be an older export that was saved again, so that most of its values predate `made_at`.
    pub may_be_older: bool,
}

/// An edit of one record.
struct Edit {
    at: Timestamp,
    change: RecordChange,
    /// Whether `change` has all fields that were edited.
    is_complete: bool,
}

/// Returns the time of an edit that the command would undo.
pub fn undone_edit(
    read: &dyn ReadBytes,
    command: &Command,
    age: FileAge,
    later: &LaterWrites,
) -> Result<Option<Timestamp>, Fault> {
    if let Command::User(user::Command::UpdateCustomer(update)) = command {
        return customer_edited_at(read, update.id, age.made_at);
    }
    for planned in preview(read, command)? {
        if planned.action != AuditAction::Changed {
            continue;
        }
        for (at, change) in later.imported(read, &planned.object)? {
            let edit = Edit { at, is_complete: change.more_fields == 0, change };
            if edit.touches(&planned) {
                return Ok(Some(at));
            }
        }
        let edits = edits_of(read, &planned.object)?;
        if let Some(edit) = edits.iter().find(|edit| edit.at > age.made_at && edit.touches(&planned)) {
            return Ok(Some(edit.at));
        }
        if age.may_be_older
            && let Some(at) = planned.fields.iter().find_map(|field| replaced_at(&edits, field))
        {
            return Ok(Some(at));
        }
        if let Ok(id) = planned.object.parse::<ProductId>()
            && let Some(product) = catalog::product(read, id)?
            && product.updated_at > age.made_at
            && was_edited_in_bulk(read, &planned.object, product.updated_at)?
        {
            return Ok(Some(product.updated_at));
        }
    }
    Ok(None)
}

/// The trail has no personal data, so any later change of a customer counts, unless the last one is from a file that is not newer.
fn customer_edited_at(
    read: &dyn ReadBytes,
    id: CustomerId,
    since: Timestamp,
) -> Result<Option<Timestamp>, Fault> {
    let changed = read.get::<Customers>(&id)?.filter(|customer| customer.revision > 1);
    let Some(at) = changed.map(|customer| customer.updated_at).filter(|at| *at > since) else {
        return Ok(None);
    };
    let filter = Filter { object: Some(id.to_string()), ..Filter::default() };
    let is_imported = match queries::list(read, filter, None, 1)?.items.pop() {
        Some((index, entry)) if entry.until >= at => {
            match job_start(read, entry.actor, entry.request, index)? {
                Some(start) => newer_import(read, &start, since)?.is_none(),
                None => false,
            }
        }
        _ => false,
    };
    Ok((!is_imported).then_some(at))
}

/// Returns whether units have come or gone since a time. The first count replaces nothing, so it is no change.
pub fn has_stock_changed(
    read: &dyn ReadBytes,
    sku: &Sku,
    location: LocationId,
    since: Timestamp,
) -> Result<bool, Fault> {
    let mut seq = read.get::<Stock>(&(sku.clone(), location))?.unwrap_or_default().last_movement;
    for _ in 0..MAX_MOVEMENTS {
        let Some((event, movement)) = movements(read, seq, 1)?.items.pop() else { return Ok(false) };
        if event.at <= since || movement.previous == 0 {
            return Ok(false);
        }
        if movement.change.on_hand != 0 {
            let Some(start) = job_start(read, event.actor, event.request, event.index)? else {
                return Ok(true);
            };
            // An import that was undone has no writes left.
            if newer_import(read, &start, since)?.is_some_and(|import| import.left > 0) {
                return Ok(true);
            }
        }
        seq = movement.previous;
    }
    Ok(true)
}

impl Edit {
    fn touches(&self, planned: &RecordChange) -> bool {
        let is_edited = |field: &FieldChange| {
            let mut paths = self.change.fields.iter().map(|edited| &edited.path);
            paths.any(|path| path.starts_with(&field.path) || field.path.starts_with(path))
        };
        !self.is_complete || planned.more_fields > 0 || planned.fields.iter().any(is_edited)
    }

    fn of_field(&self, path: &[String]) -> impl Iterator<Item = &FieldChange> {
        self.change.fields.iter().filter(move |edited| edited.path == path)
    }
}

/// Returns when an edit replaced the value that the file has, if the shop's value comes from an edit too.
fn replaced_at(edits: &[Edit], planned: &FieldChange) -> Option<Timestamp> {
    let mut of_field = edits.iter().flat_map(|edit| edit.of_field(&planned.path));
    if !of_field.any(|edited| edited.after == planned.before) {
        return None;
    }
    let replacing =
        edits.iter().find(|edit| edit.of_field(&planned.path).any(|edited| edited.before == planned.after));
    replacing.map(|edit| edit.at)
}

/// Returns the latest edits of an object, newest first.
fn edits_of(read: &dyn ReadBytes, object: &str) -> Result<Vec<Edit>, Fault> {
    let filter = Filter { object: Some(object.to_owned()), ..Filter::default() };
    let mut edits = Vec::new();
    for (index, entry) in queries::list(read, filter, None, MAX_ENTRIES)?.items {
        if is_of_job(read, entry.actor, entry.request, index)? {
            continue;
        }
        let Some((_, changes)) = queries::entry(read, index)? else { continue };
        for stored in changes.iter().filter(|stored| stored.before != Kept::Absent) {
            let change = RecordChange::of_audit(read, stored)?;
            if change.object == object {
                let is_omitted = [&stored.before, &stored.after].contains(&&Kept::Omitted);
                let is_complete = !is_omitted && change.more_fields == 0;
                edits.push(Edit { at: entry.until, change, is_complete });
            }
        }
    }
    Ok(edits)
}

/// An entry names only its first records. The time of a product's last change shows that it was one of the others.
fn was_edited_in_bulk(read: &dyn ReadBytes, object: &str, at: Timestamp) -> Result<bool, Fault> {
    let may_hide_it = |entry: &Entry| {
        entry.until >= at
            && entry.command.starts_with("catalog.")
            && entry.records > u32::from(entry.kept())
            && !entry.objects.iter().any(|named| named == object)
    };
    let filter = Filter { until: Some(at.plus_millis(1)), ..Filter::default() };
    for (index, entry) in queries::list(read, filter, None, MAX_ENTRIES)?.items {
        if may_hide_it(&entry) && !is_of_job(read, entry.actor, entry.request, index)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_of_job(read: &dyn ReadBytes, actor: Actor, request: RequestId, index: u64) -> Result<bool, Fault> {
    Ok(job_start(read, actor, request, index)?.is_some())
}

/// Returns the import that an entry has started, if its file was made after a time.
fn newer_import(read: &dyn ReadBytes, start: &Entry, than: Timestamp) -> Result<Option<Import>, Fault> {
    let Some(id) = start.objects.iter().find_map(|object| object.parse::<JobId>().ok()) else {
        return Ok(None);
    };
    Ok(read.get::<Imports>(&id)?.filter(|import| has_newer_file(import, than)))
}

/// Returns the entry that has started the job of a write. A job writes under the request that has created it.
fn job_start(
    read: &dyn ReadBytes,
    actor: Actor,
    request: RequestId,
    index: u64,
) -> Result<Option<Entry>, Fault> {
    let filter = Filter { actor: Some(actor.to_string()), ..Filter::default() };
    let earlier = queries::list(read, filter, Some(index), MAX_ENTRIES_OF_ACTOR)?.items;
    let mut entries = earlier.into_iter().map(|(_, entry)| entry);
    Ok(entries.find(|entry| entry.request == request && entry.command == "broker.create_job"))
}
