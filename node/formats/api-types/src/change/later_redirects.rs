//! Finds the redirects that staff, a client or a newer file has written last.
//!
//! A redirect has no time, and the trail names only the first redirects of an import. So an edit counts for as long as the shop
//! has the value that it left.

use std::collections::BTreeMap;

use serde_json::Value;
use shop::Timestamp;
use shop::audit::{Entry, Kept, queries};
use storage::{Fault, ReadBytes};

use super::later_imports::has_newer_file;
use super::later_trail::{UNDO_IMPORT, import_of, job_start, visit_entries};
use super::subject::Subject;

/// The name of all redirects in the trail.
const OBJECT: &str = "redirects";

/// The edits of redirects in the trail. The default has none.
#[derive(Debug, Default)]
pub struct RedirectEdits {
    /// The target that the last edit left, by path. It is null after a deletion.
    targets: BTreeMap<String, Value>,
    /// Whether redirects whose paths are unknown may have been set since the file was made.
    has_unknown_changes: bool,
    /// Whether such redirects may have been deleted.
    has_unknown_deletions: bool,
}

impl RedirectEdits {
    pub fn read(read: &dyn ReadBytes, made_at: Timestamp) -> Result<Self, Fault> {
        let mut edits = Self::default();
        let unseen_until =
            visit_entries(read, OBJECT, &mut |index, entry| edits.add(read, index, entry, made_at))?;
        if unseen_until > Some(made_at) {
            edits.has_unknown_changes = true;
            edits.has_unknown_deletions = true;
        }
        Ok(edits)
    }

    /// Returns whether a change of the redirect may undo an edit or a deletion.
    pub fn may_have(&self, read: &dyn ReadBytes, path: &str) -> Result<bool, Fault> {
        let current = Subject::Redirect(path.to_owned()).current(read)?.document;
        let is_unknown =
            if current.is_null() { self.has_unknown_deletions } else { self.has_unknown_changes };
        Ok(is_unknown || self.targets.get(path) == Some(&current))
    }

    fn add(
        &mut self,
        read: &dyn ReadBytes,
        index: u64,
        entry: &Entry,
        made_at: Timestamp,
    ) -> Result<(), Fault> {
        if entry.command == UNDO_IMPORT || entry.objects.iter().all(|object| object != OBJECT) {
            return Ok(());
        }
        let is_later = entry.until > made_at;
        let start = job_start(read, entry.actor, entry.request, index)?;
        if let Some(start) = &start {
            // An import that has expired may have had a newer file.
            let is_edit = import_of(read, start)?
                .map_or(is_later, |import| import.left > 0 && has_newer_file(&import, made_at));
            if !is_edit {
                return Ok(());
            }
        }
        let mut targets = BTreeMap::new();
        let mut known = 0;
        for change in queries::kept_changes(read, index) {
            let change = change?;
            let after = match &change.after {
                Kept::Record(bytes) => Some(bytes.as_slice()),
                Kept::Absent => None,
                Kept::Omitted => continue,
            };
            known += 1;
            if let Some(Subject::Redirect(path)) = Subject::of(change.table, &change.key)? {
                targets.insert(path.clone(), Subject::Redirect(path).version(after)?.document);
            }
        }
        for (path, target) in targets {
            self.targets.entry(path).or_insert(target);
        }
        if is_later && known < entry.records {
            self.has_unknown_changes = true;
            // An import deletes nothing.
            self.has_unknown_deletions |= start.is_none();
        }
        Ok(())
    }
}
