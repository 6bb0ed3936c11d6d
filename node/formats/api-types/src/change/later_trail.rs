//! Reads the entries of a kind of record. An import does that before its first row.

use shop::audit::{Entry, Subject, Trail, TrailBySubject, queries};
use shop::ids::{JobId, RequestId};
use shop::import::{Import, Imports};
use shop::{Actor, Timestamp};
use storage::{Fault, Read, ReadBytes, Span};

/// Beyond this many changes of a kind of record, the index is no faster than the trail itself.
const MAX_INDEXED: usize = 100_000;
const MAX_ENTRIES: usize = 400_000;
/// How many of an actor's earlier entries are searched for the start of a job.
const MAX_ENTRIES_OF_ACTOR: usize = 100;

/// The command of the entries that undo an import.
pub(super) const UNDO_IMPORT: &str = "import.undo";

/// Visits the entries that name an object whose name begins with `prefix`, newest first, and possibly others. Returns the time up to
/// which anything may have happened unseen, because the trail was trimmed or is too long.
pub(super) fn visit_entries(
    read: &dyn ReadBytes,
    prefix: &str,
    visit: &mut dyn FnMut(u64, &Entry) -> Result<(), Fault>,
) -> Result<Option<Timestamp>, Fault> {
    let Some(indexes) = queries::entries_naming(read, prefix, MAX_INDEXED)? else {
        return visit_latest_entries(read, visit);
    };
    for index in indexes.into_iter().rev() {
        if let Some(entry) = read.get::<Trail>(&index)? {
            visit(index, &entry)?;
        }
    }
    Ok(queries::retention(read)?.trimmed_until)
}

fn visit_latest_entries(
    read: &dyn ReadBytes,
    visit: &mut dyn FnMut(u64, &Entry) -> Result<(), Fault>,
) -> Result<Option<Timestamp>, Fault> {
    for (count, row) in read.scan::<Trail>(Span::all().reversed()).enumerate() {
        let (index, entry) = row?;
        if count == MAX_ENTRIES {
            return Ok(Some(entry.until));
        }
        visit(index, &entry)?;
    }
    Ok(queries::retention(read)?.trimmed_until)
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
    let (kind, name) = Subject::Actor(actor.to_string()).key();
    let of_actor = Span::<TrailBySubject>::prefix(&(kind, name.clone())).reversed();
    for row in read.scan(of_actor.resume_after(&(kind, name, index))).take(MAX_ENTRIES_OF_ACTOR) {
        let ((_, _, earlier), _) = row?;
        if let Some(entry) = read.get::<Trail>(&earlier)?
            && entry.request == request
            && entry.command == "broker.create_job"
        {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}
