//! `[storage]`, `[raft]` and `[workers]`: storage, replication and background work.

use serde::{Deserialize, Serialize};

use super::problems::Problems;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Storage {
    /// The size of the state's page cache. Without a limit, the storage engine would use as much memory as it can.
    pub cache_mb: u64,
    /// The size of the recent changes at which they move into segments. 0: never.
    pub recent_mb: u64,
    /// The state is rewritten once its files are this many times as large as their content. 0: never automatically.
    pub compact_ratio: u64,
    /// Files below this size are not rewritten.
    pub compact_min_mb: u64,
    /// How often a node checks the size of its files.
    pub compact_interval_s: u64,
    /// How often the node reads its whole state and compares it with the digests. 0: never.
    pub scrub_every_hours: u64,
    /// Below this free space, the shop rejects commands that add data. 0: never.
    pub disk_reserve_mb: u64,
    /// Below this free space, the node logs a warning. 0: never.
    pub disk_warning_mb: u64,
    /// The most space for images in the sizes that storefronts request. 0: each is made again for every request.
    pub scaled_images_mb: u64,
    /// Whether this node scales new images to the common sizes in the background.
    pub prepare_images: bool,
    /// The most space for private files, which buyers download. Every node holds all of them.
    pub private_files_gb: u64,
    /// Whether this node keeps a read model, for search, reports and SQL.
    pub read_model: bool,
}

impl Default for Storage {
    fn default() -> Storage {
        Storage {
            cache_mb: 64,
            recent_mb: 128,
            compact_ratio: 4,
            compact_min_mb: 256,
            compact_interval_s: 60,
            scrub_every_hours: 24,
            disk_reserve_mb: 512,
            disk_warning_mb: 4_096,
            scaled_images_mb: 512,
            prepare_images: true,
            private_files_gb: 20,
            read_model: true,
        }
    }
}

impl Storage {
    pub fn private_files_bytes(&self) -> u64 {
        self.private_files_gb * 1_000_000_000
    }

    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("storage.cache_mb", self.cache_mb, 8..=65_536);
        problems.range("storage.recent_mb", self.recent_mb, 0..=65_536);
        if self.compact_ratio != 0 {
            problems.range("storage.compact_ratio", self.compact_ratio, 2..=100);
        }
        problems.range("storage.compact_min_mb", self.compact_min_mb, 1..=1_048_576);
        problems.range("storage.compact_interval_s", self.compact_interval_s, 1..=86_400);
        if self.scrub_every_hours != 0 {
            problems.range("storage.scrub_every_hours", self.scrub_every_hours, 1..=8_760);
        }
        problems.range("storage.disk_reserve_mb", self.disk_reserve_mb, 0..=1_048_576);
        problems.range("storage.disk_warning_mb", self.disk_warning_mb, 0..=1_048_576);
        problems.range("storage.private_files_gb", self.private_files_gb, 0..=200);
        problems.range("storage.scaled_images_mb", self.scaled_images_mb, 0..=1_048_576);
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Raft {
    pub profile: RaftProfile,
}

/// How fast the cluster replaces a lost leader. A faster profile tolerates less network delay.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RaftProfile {
    /// Heartbeats every 60 ms, election after 200 to 400 ms.
    #[default]
    Lan,
    /// Heartbeats every 30 ms, election after 100 to 200 ms.
    Fast,
    /// Heartbeats every 100 ms, election after 1.5 to 3 s.
    Wan,
}

/// The background workers of this node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Workers {
    pub enabled: bool,
    /// The maximum number of concurrent calls to one provider. 0 leaves it to the provider's latency and rate limit.
    pub parallel: u32,
    /// A worker looks for work at least this often, even if no event has woken it.
    pub interval_ms: u64,
    /// The first delay before a failed task is retried. It doubles with each failure, up to `retry_max_ms`.
    pub retry_min_ms: u64,
    pub retry_max_ms: u64,
}

impl Default for Workers {
    fn default() -> Workers {
        Workers { enabled: true, parallel: 0, interval_ms: 1000, retry_min_ms: 500, retry_max_ms: 300_000 }
    }
}

impl Workers {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("workers.parallel", self.parallel, 0..=256);
        problems.range("workers.interval_ms", self.interval_ms, 50..=60_000);
        problems.range("workers.retry_min_ms", self.retry_min_ms, 10..=60_000);
        problems.range("workers.retry_max_ms", self.retry_max_ms, self.retry_min_ms..=3_600_000);
    }
}
