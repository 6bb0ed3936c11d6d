//! Finds the edits in the shop that an import would undo. The audit trail tells which fields were edited, and when.
//!
//! What jobs have written is an edit only if it is from a newer file, or from a list of SKUs. Otherwise the files of one move would block each other, and an undo the next try.

use std::collections::BTreeMap;

use shop::audit::queries::{self, Filter};
use shop::audit::{Entry, Kept};
use shop::catalog::{self, Product};
use shop::ids::{CustomerId, JobId, ProductId, RequestId};
use shop::import::{Import, Imports};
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
/// How the names of the commands begin with which an import changes customers.
const CUSTOMER_COMMANDS: [&str; 2] = ["user.", "subscriber."];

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
    /// The stored record before and after, if it is known.
    records: Option<(Vec<u8>, Vec<u8>)>,
}

/// An edit that an import would undo.
#[derive(Debug)]
pub struct UndoneEdit {
    pub at: Timestamp,
    /// The field that the file changes, such as `variants.TEA-1.prices`.
    pub field: String,
}

/// Returns an edit that the command would undo.
pub fn undone_edit(
    read: &dyn ReadBytes,
    command: &Command,
    age: FileAge,
    later: &LaterWrites,
) -> Result<Option<UndoneEdit>, Fault> {
    for planned in preview(read, command)? {
        if planned.action != AuditAction::Changed {
            continue;
        }
        let undone = match command {
            Command::User(user::Command::UpdateCustomer(update)) => {
                customer_edited_at(read, update.id, age.made_at)?.map(|at| UndoneEdit::of_any(at, &planned))
            }
            _ => undone_by(read, &planned, age, later)?,
        };
        if undone.is_some() {
            return Ok(undone);
        }
    }
    Ok(None)
}

fn undone_by(
    read: &dyn ReadBytes,
    planned: &RecordChange,
    age: FileAge,
    later: &LaterWrites,
) -> Result<Option<UndoneEdit>, Fault> {
    let mut edits = edits_of(read, &planned.object)?;
    let mut newer = edits.iter().filter(|edit| edit.at > age.made_at);
    if let Some(undone) = newer.find_map(|edit| edit.undone_by(planned)) {
        return Ok(Some(undone));
    }
    for (source, written) in later.imported(read, &planned.object)? {
        let Some(change) = RecordChange::of_written(read, &written)? else { continue };
        let records = written.before.zip(written.after);
        let edit = Edit { at: source.at, is_complete: change.more_fields == 0, change, records };
        if source.is_newer
            && let Some(undone) = edit.undone_by(planned)
        {
            return Ok(Some(undone));
        }
        if source.is_list {
            edits.push(edit);
        }
    }
    if age.may_be_older
        && let Some(undone) = planned.fields.iter().find_map(|field| replacing_edit(&edits, field))
    {
        return Ok(Some(undone));
    }
    undone_bulk_edit(read, planned, age, &edits)
}

/// An entry names only the first records of a bulk edit. The time of a product's version shows that it was one of the others.
fn undone_bulk_edit(
    read: &dyn ReadBytes,
    planned: &RecordChange,
    age: FileAge,
    edits: &[Edit],
) -> Result<Option<UndoneEdit>, Fault> {
    let Ok(id) = planned.object.parse::<ProductId>() else { return Ok(None) };
    let Some(product) = catalog::product(read, id)? else { return Ok(None) };
    let at = time_before(&product, edits)?;
    if at <= age.made_at && !age.may_be_older {
        return Ok(None);
    }
    for (index, entry) in bulk_entries(read, &planned.object, at)? {
        if !entry.command.starts_with("catalog.") || is_of_job(read, entry.actor, entry.request, index)? {
            continue;
        }
        if at > age.made_at {
            return Ok(Some(UndoneEdit::of_any(at, planned)));
        }
        // The named products show which parts the edit has changed.
        for stored in queries::entry(read, index)?.map(|(_, changes)| changes).unwrap_or_default() {
            let edited = RecordChange::of_audit(read, &stored)?.fields;
            let is_edited =
                |field: &&FieldChange| edited.iter().any(|it| it.path.first() == field.path.first());
            if let Some(field) = planned.fields.iter().find(is_edited) {
                return Ok(Some(UndoneEdit::of(at, field)));
            }
        }
    }
    Ok(None)
}

/// Returns the time of the product's newest version that none of these edits has written.
fn time_before(product: &Product, edits: &[Edit]) -> Result<Timestamp, Fault> {
    let mut replaced = BTreeMap::new();
    for (before, after) in edits.iter().filter_map(|edit| edit.records.as_ref()) {
        let before = <Product as storage::Value>::decode(before)?;
        let after = <Product as storage::Value>::decode(after)?;
        replaced.insert(after.revision, (before.revision, before.updated_at));
    }
    let mut revision = product.revision;
    let mut at = product.updated_at;
    while let Some(earlier) = replaced.remove(&revision) {
        (revision, at) = earlier;
    }
    Ok(at)
}

/// The trail has no personal data, so any change of a customer counts, unless the last one is from a file that is not newer.
fn customer_edited_at(
    read: &dyn ReadBytes,
    id: CustomerId,
    made_at: Timestamp,
) -> Result<Option<Timestamp>, Fault> {
    let changed = read.get::<Customers>(&id)?.filter(|customer| customer.revision > 1);
    let Some(at) = changed.map(|customer| customer.updated_at) else { return Ok(None) };
    let object = id.to_string();
    let filter = Filter { object: Some(object.clone()), ..Filter::default() };
    let mut writers = queries::list(read, filter, None, 1)?.items;
    writers.retain(|(_, entry)| entry.until >= at);
    if writers.is_empty() {
        writers = bulk_entries(read, &object, at)?;
        writers.retain(|(_, entry)| CUSTOMER_COMMANDS.iter().any(|area| entry.command.starts_with(area)));
    }
    for (index, entry) in writers {
        if let Some(start) = job_start(read, entry.actor, entry.request, index)? {
            let is_newer = import_of(read, &start)?.is_some_and(|import| has_newer_file(&import, made_at));
            return Ok(is_newer.then_some(at));
        }
    }
    Ok(Some(at))
}

impl UndoneEdit {
    fn of(at: Timestamp, field: &FieldChange) -> Self {
        Self { at, field: field.path.join(".") }
    }

    /// For an edit whose fields are unknown.
    fn of_any(at: Timestamp, planned: &RecordChange) -> Self {
        match planned.fields.first() {
            Some(field) => Self::of(at, field),
            None => Self { at, field: planned.object.clone() },
        }
    }
}

impl Edit {
    fn undone_by(&self, planned: &RecordChange) -> Option<UndoneEdit> {
        let is_edited = |field: &&FieldChange| {
            let mut paths = self.change.fields.iter().map(|edited| &edited.path);
            paths.any(|path| path.starts_with(&field.path) || field.path.starts_with(path))
        };
        if let Some(field) = planned.fields.iter().find(is_edited) {
            return Some(UndoneEdit::of(self.at, field));
        }
        (!self.is_complete || planned.more_fields > 0).then(|| UndoneEdit::of_any(self.at, planned))
    }

    fn of_field(&self, path: &[String]) -> impl Iterator<Item = &FieldChange> {
        self.change.fields.iter().filter(move |edited| edited.path == path)
    }
}

/// Returns the edit that replaced the value that the file has, if the shop's value comes from an edit too.
fn replacing_edit(edits: &[Edit], planned: &FieldChange) -> Option<UndoneEdit> {
    let mut of_field = edits.iter().flat_map(|edit| edit.of_field(&planned.path));
    if !of_field.any(|edited| edited.after == planned.before) {
        return None;
    }
    let replacing =
        edits.iter().find(|edit| edit.of_field(&planned.path).any(|edited| edited.before == planned.after));
    replacing.map(|edit| UndoneEdit::of(edit.at, planned))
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
                let records = match (&stored.before, &stored.after) {
                    (Kept::Record(before), Kept::Record(after)) => Some((before.clone(), after.clone())),
                    _ => None,
                };
                edits.push(Edit { at: entry.until, change, is_complete, records });
            }
        }
    }
    Ok(edits)
}

/// Returns the entries that may have changed an object at a time without naming it. An entry names only its first records.
fn bulk_entries(read: &dyn ReadBytes, object: &str, at: Timestamp) -> Result<Vec<(u64, Entry)>, Fault> {
    let filter = Filter { until: Some(at.plus_millis(1)), ..Filter::default() };
    let mut entries = queries::list(read, filter, None, MAX_ENTRIES)?.items;
    entries.retain(|(_, entry)| {
        entry.until >= at
            && entry.records > u32::from(entry.kept())
            && !entry.objects.iter().any(|named| named == object)
    });
    Ok(entries)
}

pub(super) fn is_of_job(
    read: &dyn ReadBytes,
    actor: Actor,
    request: RequestId,
    index: u64,
) -> Result<bool, Fault> {
    Ok(job_start(read, actor, request, index)?.is_some())
}

/// Returns the import that an entry has started.
pub(super) fn import_of(read: &dyn ReadBytes, start: &Entry) -> Result<Option<Import>, Fault> {
    match start.objects.iter().find_map(|object| object.parse::<JobId>().ok()) {
        Some(id) => read.get::<Imports>(&id),
        None => Ok(None),
    }
}

/// Returns the entry that has started the job of a write. A job writes under the request that has created it.
pub(super) fn job_start(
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
