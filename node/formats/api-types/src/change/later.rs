//! Finds the edits in the shop that an import would undo. A record's [`History`] tells which fields were edited, and when. If it
//! cannot tell for all the time since the file was made, the import changes none of them.
//!
//! What a kept import has written is an edit only if it is from a newer file, or from a list of SKUs. Otherwise the files of one
//! move would block each other.

use shop::audit::Entry;
use shop::audit::queries::{self, Filter};
use shop::ids::CustomerId;
use shop::user::{self, Customers};
use shop::{Command, Timestamp};
use storage::{Fault, Read, ReadBytes};

use super::difference::{FieldChange, RecordChange};
use super::later_history::{Edit, History};
use super::later_imports::has_newer_file;
use super::later_trail::{import_of, job_start};
use super::later_writes::LaterWrites;
use super::preview::preview;
use super::subject::Subject;
use crate::audit::AuditAction;

/// How many entries are searched for the one that has changed a customer.
const MAX_ENTRIES: usize = 50;
/// How the names of the commands begin with which an import changes customers.
const CUSTOMER_COMMANDS: [&str; 2] = ["user.", "subscriber."];

/// What is known about the age of a file's values.
#[derive(Debug, Clone, Copy)]
pub struct FileAge {
    pub made_at: Timestamp,
    /// Whether the file may be an older export that was saved again, so that most of its values predate `made_at`.
    pub may_be_older: bool,
}

/// An edit that an import would undo.
#[derive(Debug)]
pub struct UndoneEdit {
    pub at: Timestamp,
    /// The field that the file changes, such as `variants.TEA-1.prices`. `None` if the shop cannot tell what was edited.
    pub field: Option<String>,
}

/// Returns an edit that the command would undo.
pub fn undone_edit(
    read: &dyn ReadBytes,
    command: &Command,
    age: FileAge,
    later: &mut LaterWrites,
) -> Result<Option<UndoneEdit>, Fault> {
    // A file may have 100,000 of them, and their previews would only say that they are new.
    if matches!(command, Command::User(user::Command::CreateCustomer(_))) {
        return Ok(None);
    }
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
    later: &mut LaterWrites,
) -> Result<Option<UndoneEdit>, Fault> {
    let Some(subject) = Subject::named(&planned.object) else { return Ok(None) };
    let History { edits, unexplained_at } = History::of(read, &subject, age, &mut later.imported)?;
    let mut newer = edits.iter().filter(|edit| edit.is_newer(age.made_at));
    if let Some(undone) = newer.find_map(|edit| edit.undone_by(planned)) {
        return Ok(Some(undone));
    }
    if let Some(at) = unexplained_at.filter(|at| *at > age.made_at) {
        return Ok(Some(UndoneEdit { at, field: None }));
    }
    if !age.may_be_older {
        return Ok(None);
    }
    for field in &planned.fields {
        if let Some(at) = replacing_edit(&edits, field) {
            return Ok(Some(UndoneEdit::of(at, field)));
        }
        if let Some(at) = unexplained_at
            && later.was_edited_in_bulk(read, at, field)?
        {
            return Ok(Some(UndoneEdit::of(at, field)));
        }
    }
    Ok(None)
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
        Self { at, field: Some(field.path.join(".")) }
    }

    /// For an edit whose fields are unknown.
    fn of_any(at: Timestamp, planned: &RecordChange) -> Self {
        match planned.fields.first() {
            Some(field) => Self::of(at, field),
            None => Self { at, field: Some(planned.object.clone()) },
        }
    }
}

impl Edit {
    fn is_newer(&self, made_at: Timestamp) -> bool {
        self.source.as_ref().map_or(self.at > made_at, |source| source.is_newer)
    }

    fn undone_by(&self, planned: &RecordChange) -> Option<UndoneEdit> {
        let is_edited = |field: &&FieldChange| {
            let mut paths = self.change.fields.iter().map(|edited| &edited.path);
            paths.any(|path| path.starts_with(&field.path) || field.path.starts_with(path))
        };
        if let Some(field) = planned.fields.iter().find(is_edited) {
            return Some(UndoneEdit::of(self.at, field));
        }
        (self.change.more_fields > 0 || planned.more_fields > 0).then(|| UndoneEdit::of_any(self.at, planned))
    }

    fn of_field(&self, path: &[String]) -> impl Iterator<Item = &FieldChange> {
        self.change.fields.iter().filter(move |edited| edited.path == path)
    }
}

/// Returns when an edit replaced the value that the file has, if the shop's value comes from an edit too. The edits before an
/// import that has overwritten the field no longer count.
fn replacing_edit(edits: &[Edit], planned: &FieldChange) -> Option<Timestamp> {
    let mut counted: Vec<(Timestamp, &FieldChange)> = Vec::new();
    for edit in edits.iter().filter(|edit| edit.of_field(&planned.path).next().is_some()) {
        if edit.source.as_ref().is_none_or(|source| source.is_list) {
            counted.extend(edit.of_field(&planned.path).map(|edited| (edit.at, edited)));
        }
        if edit.source.as_ref().is_some_and(|source| source.overwrites) {
            break;
        }
    }
    if counted.iter().all(|(_, edited)| edited.after != planned.before) {
        return None;
    }
    counted.iter().find(|(_, edited)| edited.before == planned.after).map(|(at, _)| *at)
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
