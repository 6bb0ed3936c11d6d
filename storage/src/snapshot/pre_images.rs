//! The pre-images of an export: the old values of keys that changed since. They are in memory up to a limit,
//! and beyond it in sorted files.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use crate::engine::Raw;
use crate::fault::Fault;
use crate::snapshot::export::ExportLimits;
use crate::snapshot::run::{PreImage, Run};

/// The approximate overhead of a map entry, in bytes.
const ENTRY_BYTES: usize = 64;

/// A key that a commit is about to change, and its current value.
pub(crate) type Changed<'a> = (&'a Raw, &'a Option<Raw>);

/// The pre-images of one export.
pub(super) struct PreImages {
    limits: ExportLimits,
    newest: BTreeMap<Raw, Option<Raw>>,
    newest_bytes: usize,
    /// Oldest first. A key may be in several: the oldest one counts.
    runs: Vec<Arc<Run>>,
    spilled_bytes: u64,
    lost: Option<String>,
}

impl PreImages {
    pub(super) fn new(limits: ExportLimits) -> PreImages {
        PreImages {
            limits,
            newest: BTreeMap::new(),
            newest_bytes: 0,
            runs: Vec::new(),
            spilled_bytes: 0,
            lost: None,
        }
    }

    /// Stores the pre-images of a commit. A failure ends the export, never the commit.
    pub(super) fn publish<'a>(&mut self, changed: impl Iterator<Item = Changed<'a>>) {
        if self.lost.is_some() {
            return;
        }
        for (key, old) in changed {
            if self.newest.contains_key(key) {
                continue;
            }
            self.newest_bytes += ENTRY_BYTES + key.len() + old.as_ref().map_or(0, |old| old.len());
            self.newest.insert(key.clone(), old.clone());
            if self.newest_bytes > self.limits.memory_bytes
                && let Err(detail) = self.spill()
            {
                tracing::warn!(%detail, "export lost");
                *self = PreImages { lost: Some(detail), ..PreImages::new(self.limits.clone()) };
                return;
            }
        }
    }

    /// Returns the runs after the first `known` ones, and at most `limit` pre-images in memory from `from` to
    /// `to`. Both bounds are included; `None` means the end.
    pub(super) fn range(
        &self,
        known: usize,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<(Vec<Arc<Run>>, Vec<PreImage>), Fault> {
        if let Some(detail) = &self.lost {
            return Err(Fault::ExportLost { detail: detail.clone() });
        }
        let to = to.map_or(Bound::Unbounded, Bound::Included);
        let newest = self.newest.range::<[u8], _>((Bound::Included(from), to)).take(limit);
        Ok((self.runs[known..].to_vec(), newest.map(|(key, old)| (key.clone(), old.clone())).collect()))
    }

    /// Returns the changed keys: the spilled ones as runs, and those in memory.
    pub(super) fn changed(&self) -> Result<(Vec<Arc<Run>>, Vec<Raw>), Fault> {
        match &self.lost {
            Some(detail) => Err(Fault::ExportLost { detail: detail.clone() }),
            None => Ok((self.runs.clone(), self.newest.keys().cloned().collect())),
        }
    }

    /// Returns whether the pre-images use half of their limits.
    pub(super) fn is_near_limit(&self) -> bool {
        self.runs.len() * 2 > self.limits.spill_files || self.spilled_bytes > self.limits.spill_bytes / 2
    }

    #[cfg(test)]
    pub(super) fn runs(&self) -> usize {
        self.runs.len()
    }

    fn spill(&mut self) -> Result<(), String> {
        let directory = &self.limits.spill_dir;
        let run = Run::write(directory, self.newest.iter()).map_err(|error| {
            format!("its pre-images could not be written to {}: {error}", directory.display())
        })?;
        self.spilled_bytes += run.bytes();
        self.runs.push(Arc::new(run));
        self.newest.clear();
        self.newest_bytes = 0;
        let files = self.runs.len();
        let bytes = self.spilled_bytes;
        if files > self.limits.spill_files || bytes > self.limits.spill_bytes {
            return Err(format!("its pre-images exceeded their limit, with {bytes} bytes in {files} files"));
        }
        Ok(())
    }
}
