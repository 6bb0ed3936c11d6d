//! Caches public responses until the underlying data changes.
//!
//! Apply writes the index of each change to [`Changes`](shopnode_cluster::replica::changes::Changes) before the change is visible.
//! A hit compares these numbers with the index of its entry. So no response shows an older price than this node has
//! applied, on no node, and nobody has to send word of a change. Only scheduled prices and releases end by time. A node that is cut off
//! from the others answers what it knows, and says since when in `Shopnode-Lag` and `Age`.
//!
//! A list of products also shows a search of the read model, which follows the state with a delay. A hit asks the read model whether
//! its changes since then alter that search.
//!
//! - `entry.rs` has one answer, ready to be sent, also compressed.
//! - `memory.rs` bounds the memory.
//! - [`Builders`] lets one request build a response for all that wait for it.
//! - `outside.rs` says what the caches of others may do.
//! - `parts.rs` keeps what many pages show, also those that are not cached.
//!
//! The step [`cache`](crate::steps::cache) asks it.

mod entry;
mod memory;
mod outside;
mod parts;

use std::sync::Arc;

use http::HeaderMap;
use shopnode_api_types::cache::{CacheView, StorefrontCacheView};
use shopnode_proxy::Builders;
use tokio::sync::Semaphore;

pub use entry::{CACHE_STATUS, Entry, MadeAt, SURROGATE_KEY, Sources, ValidUntil};
pub(crate) use outside::CDN_CACHE_CONTROL;
pub use parts::{Part, Parts};
pub use shopnode_sql::search::SearchWatch;

use shopnode_base::config;
use shopnode_cluster::replica::changes::{PRODUCTS, STOCK, Slot};
use shopnode_cluster::services::{Core, Health};
use shopnode_sql::ReadModel;
use shopnode_telemetry::Metrics;

use self::memory::Memory;
use self::outside::Outside;
use crate::steps::closed_shop::KnownOpen;

/// The largest body that is kept. A page of products has at most some hundred kilobytes.
pub const MAX_BODY_BYTES: u64 = 1 << 20;
/// The most parts of each kind. Each language and currency has its own.
const MAX_FRAMES: usize = 32;
const MAX_CARDS: usize = 1_024;
const MAX_LINES: usize = 1_024;
const MAX_ADDRESS_FORMS: usize = 256;

/// The cached responses of this node.
#[derive(Debug)]
pub struct Cache {
    memory: Arc<Memory>,
    pub builders: Builders,
    pub outside: Outside,
    pub frames: Parts,
    pub cards: Parts,
    /// What the lines of carts and orders show of a variant.
    pub lines: Parts,
    /// The checkout's fields while they are empty.
    pub address_forms: Parts,
    pub(crate) known_open: KnownOpen,
    /// Lets one answer be compressed at a time, so that most of the CPU is left for requests.
    compressing: Arc<Semaphore>,
    /// The tags of the changes that searches see only once the read model has them.
    searched: [Slot; 2],
    memory_bytes: usize,
    metrics: Metrics,
}

/// An entry that is good now.
#[derive(Debug, Clone)]
pub struct Found {
    pub entry: Arc<Entry>,
    /// The index that the response reflects. The entry may be older: nothing that it shows has changed since.
    pub index: u64,
}

impl Cache {
    pub fn new(settings: &config::Cache, metrics: Metrics) -> Cache {
        let memory_bytes = settings.memory_mb as usize * 1024 * 1024;
        Cache {
            memory: Arc::new(Memory::new(memory_bytes, metrics.clone())),
            builders: Builders::default(),
            outside: Outside::new(settings),
            frames: Parts::new(MAX_FRAMES),
            cards: Parts::new(MAX_CARDS),
            lines: Parts::new(MAX_LINES),
            address_forms: Parts::new(MAX_ADDRESS_FORMS),
            known_open: KnownOpen::default(),
            compressing: Arc::new(Semaphore::new(1)),
            searched: [PRODUCTS, STOCK].map(Slot::of),
            memory_bytes,
            metrics,
        }
    }

    /// Returns the response for a path and query, if it is good.
    pub fn find(
        &self,
        core: &dyn Core,
        health: &dyn Health,
        read_model: &ReadModel,
        key: &str,
    ) -> Option<Found> {
        // The index is read first. A later change may be seen too early, and never too late.
        let mut index = core.applied();
        let entry = self.memory.get(key)?;
        let is_good = core.is_trusted()
            && entry.is_good(core.changes())
            && entry.made_at.until.is_none_or(|until| health.shop_time() < until.0);
        if !is_good {
            return None;
        }
        if !entry.searches().is_empty() {
            let followed = read_model.confirm(entry.searches(), health.shop_time())?;
            if self.searched.iter().any(|slot| core.changes().last(*slot) > followed) {
                index = index.min(followed);
            }
        }
        Some(Found { index: index.max(entry.made_at.index), entry })
    }

    pub fn has_memory(&self) -> bool {
        self.memory_bytes > 0
    }

    /// Keeps a response, if there is room for it. Returns whether it is kept.
    pub fn keep(&self, key: &str, entry: Arc<Entry>) -> bool {
        self.memory.keep(key, entry)
    }

    /// Counts a hit. From the second hit on, the response is also kept compressed for clients that take it so. Until then,
    /// the step [`compress`](crate::steps::compress) compresses it for each of them.
    pub fn hit(&self, key: &str, entry: &Arc<Entry>, request: &HeaderMap) {
        self.metrics.cache.hits.inc();
        let Some(encoding) = entry.missing_encoding(request) else { return };
        let Ok(turn) = self.compressing.clone().try_acquire_owned() else { return };
        let memory = self.memory.clone();
        let key = Box::<str>::from(key);
        let entry = entry.clone();
        tokio::task::spawn_blocking(move || {
            let compressed = Arc::new(entry.compressed(encoding));
            memory.replace(&key, &entry, compressed);
            drop(turn);
        });
    }

    /// Drops all responses and parts.
    pub fn empty(&self) {
        self.memory.empty();
        for parts in [&self.frames, &self.cards, &self.lines, &self.address_forms] {
            parts.empty();
        }
    }

    /// Returns what the cache of this node holds.
    pub fn view(&self, node: u64, storefront: Option<StorefrontCacheView>) -> CacheView {
        let metrics = &self.metrics.cache;
        CacheView {
            node,
            entries: metrics.entries.get().try_into().unwrap_or(0),
            bytes: metrics.bytes.get().try_into().unwrap_or(0),
            limit_bytes: self.memory_bytes as u64,
            hits: metrics.hits.get(),
            misses: metrics.misses.get(),
            collapsed: metrics.collapsed.get(),
            storefront,
        }
    }
}
