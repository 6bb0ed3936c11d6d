//! `[cache]`: the responses that this node caches, and its headers for shared caches.

use serde::{Deserialize, Serialize};

use super::problems::Problems;

/// The settings of the cache for public answers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cache {
    /// The memory for kept answers. 0: the node keeps none.
    pub memory_mb: u64,
    /// For how long a shared cache may use an answer without asking (`s-maxage`). 0: it asks each time.
    pub shared_max_age_s: u32,
    /// The same for content delivery networks alone (`CDN-Cache-Control`). 0: they do as other shared caches.
    pub cdn_max_age_s: u32,
}

impl Default for Cache {
    fn default() -> Cache {
        Cache { memory_mb: 64, shared_max_age_s: 0, cdn_max_age_s: 0 }
    }
}

impl Cache {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("cache.memory_mb", self.memory_mb, 0..=65_536);
        problems.range("cache.shared_max_age_s", self.shared_max_age_s, 0..=86_400);
        problems.range("cache.cdn_max_age_s", self.cdn_max_age_s, 0..=86_400);
    }
}
