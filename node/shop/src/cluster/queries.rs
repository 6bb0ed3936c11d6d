//! Reads the cluster's records.

use storage::{Fault, Read, ReadBytes, Span};

use crate::cluster::{
    Authorities, Authority, Autopilot, ClusterSettingsTable, JoinToken, JoinTokens, NodeRecord, Nodes, Raise,
    Raises, SharedConfig, SharedConfigTable,
};
use crate::ids::JoinTokenId;
use crate::pagination::Found;

/// Returns one node, which may be removed.
pub fn node(read: &dyn ReadBytes, id: u64) -> Result<Option<NodeRecord>, Fault> {
    read.get::<Nodes>(&id)
}

/// Returns all nodes in the order of their ids, removed ones included.
pub fn nodes(read: &dyn ReadBytes) -> Result<Vec<(u64, NodeRecord)>, Fault> {
    read.scan::<Nodes>(Span::all()).collect()
}

/// Returns a join token.
pub fn join_token(read: &dyn ReadBytes, id: JoinTokenId) -> Result<Option<JoinToken>, Fault> {
    read.get::<JoinTokens>(&id)
}

/// Returns join tokens, oldest first, including those that can no longer be used.
pub fn join_tokens(
    read: &dyn ReadBytes,
    after: Option<JoinTokenId>,
    limit: usize,
) -> Result<Found<(JoinTokenId, JoinToken), JoinTokenId>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    Found::of(read.scan::<JoinTokens>(span), limit)
}

/// Returns all authorities with their fingerprints, oldest first, retired ones included.
pub fn authorities(read: &dyn ReadBytes) -> Result<Vec<([u8; 32], Authority)>, Fault> {
    let mut all: Vec<_> = read.scan::<Authorities>(Span::all()).collect::<Result<_, _>>()?;
    all.sort_by_key(|(fingerprint, authority)| (authority.added_at, *fingerprint));
    Ok(all)
}

/// Returns the one or two authorities whose certificates are trusted, oldest first. The last one signs.
pub fn trusted_authorities(read: &dyn ReadBytes) -> Result<Vec<([u8; 32], Authority)>, Fault> {
    let mut all = authorities(read)?;
    all.retain(|(_, authority)| authority.retired_at.is_none());
    Ok(all)
}

/// Returns the autopilot's settings.
pub fn autopilot(read: &dyn ReadBytes) -> Result<Autopilot, Fault> {
    Ok(read.get::<ClusterSettingsTable>(&())?.unwrap_or_default().autopilot)
}

/// Returns the zones in which the leader should be, the best first.
pub fn preferred_zones(read: &dyn ReadBytes) -> Result<Vec<String>, Fault> {
    Ok(read.get::<ClusterSettingsTable>(&())?.unwrap_or_default().preferred_zones)
}

/// Returns the configuration that the cluster stores for its nodes.
pub fn shared_config(read: &dyn ReadBytes) -> Result<SharedConfig, Fault> {
    Ok(read.get::<SharedConfigTable>(&())?.unwrap_or_default())
}

/// Returns the raise to `version`; `None` for the first version, which needed no raise.
pub fn raise(read: &dyn ReadBytes, version: u32) -> Result<Option<Raise>, Fault> {
    read.get::<Raises>(&version)
}
