//! What a node remembers of carriers' pickup points and requirements.

use shop::order::PickupPoint;

use crate::carrier::NearbyPoint;
use crate::tax::cache::Cache;

/// Each key names the connection with its revision, the service and the country.
#[derive(Default)]
pub struct PointCache {
    pub searches: Cache<String, Vec<NearbyPoint>>,
    /// The points of recent searches, by id.
    pub listed: Cache<String, PickupPoint>,
    /// Whether a point takes parcels, by id.
    pub checked: Cache<String, Option<PickupPoint>>,
    pub needs_phone: Cache<String, bool>,
    /// The kinds of calls that have just failed.
    pub paused: Cache<String, ()>,
}
