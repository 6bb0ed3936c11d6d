//! The sources of recent visitors, in memory only.

use std::collections::HashMap;

use shop::Timestamp;

use super::Source;

/// An arrival so soon after the last one continues its visit.
const VISIT_MILLIS: u64 = 30 * 60 * 1_000;
/// How long after an arrival a new cart gets its source.
const KEPT_MILLIS: u64 = 4 * 60 * 60 * 1_000;
const MAX_PER_GENERATION: usize = 50_000;

/// Two generations, so that forgetting needs no scan.
#[derive(Debug, Default)]
pub struct Visitors {
    newer: HashMap<u64, (Source, Timestamp)>,
    older: HashMap<u64, (Source, Timestamp)>,
    rotated_at: Timestamp,
}

impl Visitors {
    /// Returns whether the arrival begins a visit. Only a link to another campaign ends a visit early: a mere referrer
    /// also comes with a redirect that has dropped the parameters, and with a return from another site.
    pub fn arrive(&mut self, visitor: u64, source: &Source, is_tagged: bool, now: Timestamp) -> bool {
        let current = self.within(visitor, VISIT_MILLIS, now).filter(|known| !is_tagged || *known == source);
        let is_new = current.is_none();
        let source = current.unwrap_or(source).clone();
        self.forget_old(now);
        self.newer.insert(visitor, (source, now));
        is_new
    }

    pub fn source(&self, visitor: u64, now: Timestamp) -> Source {
        self.within(visitor, KEPT_MILLIS, now).cloned().unwrap_or_else(Source::unknown)
    }

    pub fn forget_old(&mut self, now: Timestamp) {
        if self.newer.len() >= MAX_PER_GENERATION || now.since(self.rotated_at) >= KEPT_MILLIS {
            self.older = std::mem::take(&mut self.newer);
            self.rotated_at = now;
        }
    }

    fn within(&self, visitor: u64, millis: u64, now: Timestamp) -> Option<&Source> {
        let (source, at) = self.newer.get(&visitor).or_else(|| self.older.get(&visitor))?;
        (now.since(*at) < millis).then_some(source)
    }
}
