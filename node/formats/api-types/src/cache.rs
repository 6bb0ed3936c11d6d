//! A node's response cache in the HTTP API.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Size and hit statistics of a node's response cache.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CacheView {
    /// The node that served this request. Each node has its own cache.
    pub node: u64,
    pub entries: u64,
    /// The memory in use, in bytes.
    pub bytes: u64,
    /// The memory limit, in bytes: `cache.memory_mb`.
    pub limit_bytes: u64,
    /// Requests served from the cache since the node started.
    pub hits: u64,
    /// Requests whose response had to be generated.
    pub misses: u64,
    /// Requests that waited for the response to a concurrent request.
    pub collapsed: u64,
    /// The cache for the merchant's own storefront; null without `[edge.upstream]`.
    #[serde(default)]
    pub storefront: Option<StorefrontCacheView>,
}

/// The part of a node's cache that holds storefront responses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StorefrontCacheView {
    /// The number of URLs with cached responses.
    pub entries: u64,
    pub bytes: u64,
    /// `edge.upstream.cache_mb`.
    pub limit_bytes: u64,
    pub hits: u64,
    pub misses: u64,
}
