//! Follows a record back through its versions, as far as the trail and the kept imports have them.
//!
//! Where versions are missing, as after a bulk edit, the known ones on both sides show which fields have changed.

use std::collections::BTreeMap;

use shop::audit::Kept;
use shop::audit::queries::{self, Filter};
use shop::{Halt, Timestamp};
use storage::{Fault, ReadBytes};

use super::difference::RecordChange;
use super::later::FileAge;
use super::later_imports::{ImportedWrites, Reach, Source};
use super::later_trail::UNDO_IMPORT;
use super::subject::Subject;
use super::undo::differs_by_copies;

/// How many of a record's latest writes are read from the trail, and from imports.
const MAX_WRITES: usize = 50;

#[derive(Default)]
pub(super) struct History {
    /// Newest first, without undone imports and copies of images. It has those before the file's time only if
    /// [`FileAge::may_be_older`] is set.
    pub edits: Vec<Edit>,
    /// The time of the version before these edits, unless an import has created the record with it. Any of its fields may be
    /// from that time.
    pub unexplained_at: Option<Timestamp>,
}

pub(super) struct Edit {
    pub at: Timestamp,
    pub change: RecordChange,
    /// `None` unless a kept import has made it.
    pub source: Option<Source>,
}

#[derive(Clone)]
struct State {
    at: Timestamp,
    revision: u64,
    /// Most states are never compared, so they have no document.
    bytes: Option<Vec<u8>>,
}

/// The revision alone starts again when a record is deleted and created again.
type StateKey = (Timestamp, u64);

struct Write {
    /// `None` for a creation, and if it is unknown.
    before: Option<State>,
    after: State,
    author: Author,
}

enum Author {
    /// Staff, a client, or an import that has expired.
    Anybody,
    Import(Source),
    Undo,
    ImageCopy,
}

impl History {
    pub fn of(
        read: &dyn ReadBytes,
        subject: &Subject,
        age: FileAge,
        imported: &mut ImportedWrites,
    ) -> Result<Self, Fault> {
        let mut history = Self::default();
        let current = State::of(subject, subject.stored(read)?.as_deref())?;
        let matters = |state: &State| age.may_be_older || state.at > age.made_at;
        let Some(mut state) = current.filter(matters) else { return Ok(history) };
        let mut writes = needed_writes(read, subject, &state, age, imported)?;
        let mut has_undo = false;
        // Each round uses up a write, or goes to the state of one.
        while matters(&state) {
            let Write { before, after, author } = match writes.remove(&state.key()) {
                Some(write) => write,
                None => missing_write(subject, state, &writes)?,
            };
            let Some(before) = before else {
                // Otherwise the files of one move would block each other.
                history.unexplained_at = (!matches!(author, Author::Import(_))).then_some(after.at);
                return Ok(history);
            };
            let edit = |source: Option<Source>| {
                RecordChange::of_bytes(read, subject, before.bytes.as_deref(), after.bytes.as_deref())
                    .map(|change| Edit { at: after.at, change, source })
            };
            match author {
                Author::Anybody => history.edits.push(edit(None)?),
                Author::Import(source) if has_undo && source.undo.is_some() => {}
                Author::Import(source) => history.edits.push(edit(Some(source))?),
                Author::Undo => has_undo = true,
                Author::ImageCopy => {}
            }
            state = before;
        }
        Ok(history)
    }
}

impl State {
    fn of(subject: &Subject, bytes: Option<&[u8]>) -> Result<Option<Self>, Fault> {
        let stamp = subject.stamp(bytes)?;
        Ok(stamp.map(|(at, revision)| Self { at, revision, bytes: bytes.map(<[u8]>::to_vec) }))
    }

    fn key(&self) -> StateKey {
        (self.at, self.revision)
    }
}

/// Returns the known writes. Those of earlier imports are read only if they can matter to the file.
fn needed_writes(
    read: &dyn ReadBytes,
    subject: &Subject,
    current: &State,
    age: FileAge,
    imported: &mut ImportedWrites,
) -> Result<BTreeMap<StateKey, Write>, Fault> {
    if !age.may_be_older {
        imported.catch_up(read, Reach::SinceFile, age.made_at)?;
        let writes = known_writes(read, subject, age, imported)?;
        if lead_back_to(&writes, current, age.made_at) {
            return Ok(writes);
        }
    }
    imported.catch_up(read, Reach::All, age.made_at)?;
    known_writes(read, subject, age, imported)
}

/// Returns whether no write is missing between a time and the current state.
fn lead_back_to(writes: &BTreeMap<StateKey, Write>, current: &State, time: Timestamp) -> bool {
    let mut state = current;
    for _ in 0..writes.len() {
        let Some(write) = writes.get(&state.key()) else { return false };
        match &write.before {
            Some(before) if before.at > time => state = before,
            _ => return true,
        }
    }
    false
}

/// Returns the writes by the state that they have left.
fn known_writes(
    read: &dyn ReadBytes,
    subject: &Subject,
    age: FileAge,
    imported: &ImportedWrites,
) -> Result<BTreeMap<StateKey, Write>, Fault> {
    let object = subject.object().1;
    let mut writes = BTreeMap::new();
    let mut add = |before: Option<&[u8]>, after: Option<&[u8]>, author: Author| -> Result<(), Fault> {
        if let Some(after) = State::of(subject, after)? {
            writes.entry(after.key()).or_insert(Write { before: State::of(subject, before)?, after, author });
        }
        Ok(())
    };
    // Imports come first, because the trail has some of their writes too.
    for (source, written) in imported.of(read, &object, age.made_at, MAX_WRITES)? {
        add(written.before.as_deref(), written.after.as_deref(), Author::Import(source))?;
    }
    let filter = Filter { object: Some(object.clone()), ..Filter::default() };
    for (index, _) in queries::list(read, filter, None, MAX_WRITES)?.items {
        let Some((entry, changes)) = queries::entry(read, index)? else { continue };
        for change in &changes {
            if Subject::of(change.table, &change.key)?.is_none_or(|changed| changed.object().1 != object) {
                continue;
            }
            let author = if entry.command == UNDO_IMPORT { Author::Undo } else { Author::Anybody };
            match (&change.before, &change.after) {
                (Kept::Record(before), Kept::Record(after)) => {
                    add(Some(before.as_slice()), Some(after.as_slice()), author)?;
                }
                (Kept::Absent, Kept::Record(after)) => add(None, Some(after.as_slice()), author)?,
                _ => {}
            }
        }
    }
    Ok(writes)
}

/// Returns one write in place of all that lie between a state and the last known one before it.
fn missing_write(subject: &Subject, after: State, known: &BTreeMap<StateKey, Write>) -> Result<Write, Fault> {
    let last = known.range(..after.key()).next_back().filter(|_| after.revision > 1);
    let Some((_, Write { after: before, .. })) = last else {
        return Ok(Write { before: None, after, author: Author::Anybody });
    };
    let is_undo = known.values().any(|write| match &write.author {
        Author::Import(source) => source.undo.as_ref().is_some_and(|undo| undo.contains(&after.at)),
        _ => false,
    });
    let version = |state: &State| subject.version(state.bytes.as_deref());
    let author = match differs_by_copies(subject, &version(before)?, &version(&after)?) {
        Err(Halt::Fault(fault)) => return Err(fault),
        _ if is_undo => Author::Undo,
        Ok(true) => Author::ImageCopy,
        _ => Author::Anybody,
    };
    Ok(Write { before: Some(before.clone()), after, author })
}
