//! Recognizes orders that came with a backup. This cluster's log does not show what the earlier cluster did for
//! them after the backup, and the provider may have forgotten the keys of those calls. The worker therefore
//! asks the provider before it moves money for such an order.

use shop::order::Order;
use shop::{Timestamp, cluster};
use storage::{Fault, ReadBytes};

/// The first node of a cluster.
const FIRST: u64 = 1;

/// Returns when this cluster was created. A restored shop has none of the old cluster's nodes, and the record
/// of the first node is never deleted.
pub fn cluster_created_at(view: &dyn ReadBytes) -> Result<Option<Timestamp>, Fault> {
    Ok(cluster::node(view, FIRST)?.map(|first| first.joined_at))
}

/// Returns when this cluster was created if the order is older than that, and so came with a backup.
pub fn restore_time(view: &dyn ReadBytes, order: &Order) -> Result<Option<Timestamp>, Fault> {
    Ok(cluster_created_at(view)?.filter(|made| order.created_at <= *made))
}
