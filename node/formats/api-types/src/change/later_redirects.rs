//! Finds the redirects that somebody other than an import has written last.
//!
//! The trail names only the first redirects of an import. So an edit counts for as long as the shop has the value that it left.

use std::collections::BTreeMap;

use serde_json::Value;
use shop::audit::Kept;
use shop::audit::queries::{self, Filter};
use shop::pagination::MAX_LIMIT;
use storage::{Fault, ReadBytes};

use super::later::is_of_job;
use super::subject::Subject;

const MAX_TRAIL_PAGES: usize = 20;
const SET_REDIRECTS: &str = "storefront.set_redirects";

/// The edits of redirects in the trail. The default has none.
#[derive(Debug, Default)]
pub struct RedirectEdits {
    /// The target that the last edit left, by path. It is null after a deletion.
    targets: BTreeMap<String, Value>,
    /// Whether there are edits whose paths are unknown. Any stored redirect may come from one.
    is_incomplete: bool,
}

impl RedirectEdits {
    pub fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut edits = Self::default();
        let filter = Filter { object: Some("redirects".to_owned()), ..Filter::default() };
        let mut before = None;
        for _ in 0..MAX_TRAIL_PAGES {
            let found = queries::list(read, filter.clone(), before, MAX_LIMIT)?;
            for (index, entry) in found.items {
                if !is_of_job(read, entry.actor, entry.request, index)? {
                    edits.add(read, index)?;
                }
            }
            before = found.next;
            if before.is_none() {
                return Ok(edits);
            }
        }
        edits.is_incomplete = true;
        Ok(edits)
    }

    /// Returns whether a change of the redirect may undo an edit or a deletion.
    pub fn may_have(&self, read: &dyn ReadBytes, path: &str) -> Result<bool, Fault> {
        let current = Subject::Redirect(path.to_owned()).current(read)?.document;
        Ok(self.targets.get(path) == Some(&current) || (self.is_incomplete && !current.is_null()))
    }

    fn add(&mut self, read: &dyn ReadBytes, index: u64) -> Result<(), Fault> {
        let Some((entry, changes)) = queries::entry(read, index)? else { return Ok(()) };
        self.is_incomplete |= entry.command == SET_REDIRECTS && entry.records > u32::from(entry.kept());
        for change in changes.iter().rev() {
            let Some(Subject::Redirect(path)) = Subject::of(change.table, &change.key)? else { continue };
            let target = match &change.after {
                Kept::Record(bytes) => Subject::Redirect(path.clone()).version(Some(bytes))?.document,
                Kept::Absent => Value::Null,
                Kept::Omitted => {
                    self.is_incomplete = true;
                    continue;
                }
            };
            self.targets.entry(path).or_insert(target);
        }
        Ok(())
    }
}
