//! Creates a new group from a copy of an old state.

use std::collections::BTreeMap;

use net::NodeId;
use openraft::vote::RaftLeaderId;
use storage::{Received, Store};

use crate::{
    applier::write_position,
    error::Fault,
    host::check_node,
    types::{LeaderId, LogId, Membership, NodeInfo, StoredMembership},
};

/// Installs a received copy, taken at `index`, as the state of a new group with `node` as its only voter.
///
/// The log of the new group is empty and continues behind `index`. So an index that a client remembers never
/// returns with another meaning. The terms begin anew, so no entry of the old log can be mistaken for a new
/// one. Call this before the first [`crate::Host::start`] on this store, with an empty log directory.
///
/// # Errors
/// A fault of the store, or a text of `info` longer than 1 KiB.
pub fn restore_as_new_group(
    store: &Store,
    received: Received,
    index: u64,
    node: NodeId,
    info: NodeInfo,
) -> Result<(), Fault> {
    let (at, members) = first_position(index, node, info)?;
    store.install(received, |txn| write_position(txn, &at, &members))?;
    Ok(())
}

/// As [`restore_as_new_group`], for the state that `store` has after a [`crate::Replay`]. `index` may be
/// larger than the state's.
///
/// # Errors
/// As [`restore_as_new_group`].
pub fn continue_as_new_group(store: &Store, index: u64, node: NodeId, info: NodeInfo) -> Result<(), Fault> {
    let (at, members) = first_position(index, node, info)?;
    let mut txn = store.begin();
    write_position(&mut txn, &at, &members)?;
    store.commit(txn)?;
    Ok(store.flush()?)
}

fn first_position(index: u64, node: NodeId, info: NodeInfo) -> Result<(LogId, StoredMembership), Fault> {
    check_node(&info)?;
    // This term is below that of every leader.
    let at = LogId::new(LeaderId::new(0, node), index);
    let members = Membership::new(vec![[node].into()], BTreeMap::from([(node, info)]))
        .map_err(|error| Fault::Settings(error.to_string()))?;
    Ok((at, StoredMembership::new(Some(at), members)))
}
