//! Fetches a copy of the leader's state before this node takes part again.
//!
//! A node whose state was outvoted or is damaged keeps its log and its vote, because the other nodes count on
//! both. It fetches a copy of the leader's current state and replaces its own. Then it starts as after any
//! restart, and applies the entries behind the copy once they are committed.
//!
//! ```text
//! asking    1
//! leader    offer: 1 | ?last log id | members, then frames of the export, then the end of the channel
//! ```

use std::{sync::Arc, time::Duration};

use bytes::{BufMut, Bytes, BytesMut};
use net::{Channel, FrameReceiver, GroupId, Lane, NetError, NodeId, Route, STALL_LIMIT, Transport};
use openraft::storage::RaftLogStorage;
use storage::{Received, Store};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    applier::write_position,
    codec::{self, Malformed, Reader, put_optional_log_id, read_optional_log_id},
    error::Fault,
    rpc::{self, Message},
    snapshot::{Frames, OpenSnapshot, run_blocking},
    snapshot_transfer::TransferError,
    types::{LogId, Raft, SnapshotMeta, TypeConfig},
};

/// A peer that is up answers within this time.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// The pause after all peers were asked.
const PAUSE: Duration = Duration::from_millis(500);

/// Where a node fetches a copy of the state, and for how long it tries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refetch {
    /// The peers that may lead, with their addresses.
    pub peers: Vec<(NodeId, String)>,
    /// How long to look for a leader that sends a copy.
    pub limit: Duration,
}

/// The index and the members of a copy.
#[derive(Debug, Clone, PartialEq)]
struct Offer(SnapshotMeta);

impl Message for Offer {
    const WHAT: &'static str = "copy";

    fn put(&self, out: &mut BytesMut) {
        put_optional_log_id(out, self.0.last_log_id.as_ref());
        out.put_slice(&codec::encode_stored_membership(&self.0.last_membership));
    }

    fn read(reader: &mut Reader) -> Result<Self, Malformed> {
        let last_log_id = read_optional_log_id(reader)?;
        let last_membership = codec::decode_stored_membership(reader.take_rest())?;
        Ok(Offer(SnapshotMeta { last_log_id, last_membership }))
    }
}

/// Sends copies of the state to nodes that ask for one, while this node leads.
pub(crate) struct CopyServer {
    pub raft: Raft,
    pub store: Arc<Store>,
    pub off_thread: bool,
}

impl CopyServer {
    /// Serves one channel until the copy is sent. A node that does not lead drops the channel.
    pub(crate) async fn serve(&self, from: NodeId, channel: Channel) -> Result<(), TransferError> {
        let Channel { mut sender, mut receiver } = channel;
        let question = receive(&mut receiver, from).await?;
        Reader::new("copy request", question).version()?;
        if !self.raft.is_leader() {
            return Ok(());
        }
        let Some(open) = OpenSnapshot::of(&self.store)? else { return Ok(()) };
        tracing::info!(
            to = from,
            index = open.meta.last_log_id.map(|id| id.index),
            "sending a copy of the state"
        );
        within(from, sender.send(Offer(open.meta.clone()).encode())).await?;
        let mut frames = Frames::new(&open, None, self.off_thread)?;
        while let Some(frame) = frames.next().await? {
            within(from, sender.send(frame)).await?;
        }
        within(from, sender.finish()).await?;
        Ok(())
    }
}

/// Fetches a copy of the state for this node.
pub(crate) struct StateFetcher<'a, L> {
    pub plan: &'a Refetch,
    pub group: GroupId,
    pub store: &'a Arc<Store>,
    pub transport: &'a dyn Transport,
    pub log: L,
    pub off_thread: bool,
}

impl<L: RaftLogStorage<TypeConfig>> StateFetcher<'_, L> {
    /// Returns when this store durably has a copy of the state, and the log fits it.
    pub(crate) async fn run(mut self) -> Result<(), Fault> {
        for (id, address) in &self.plan.peers {
            self.transport.add_peer_address(*id, address);
        }
        let failed = |source| Fault::Log { doing: "reading its bounds", source };
        let purged = self.log.get_log_state().await.map_err(failed)?.last_purged_log_id;
        let until = Instant::now() + self.plan.limit;
        let mut why = "no peer is known".to_owned();
        loop {
            for (peer, _) in &self.plan.peers {
                match self.fetch_from(*peer).await {
                    // The copy ends before the log begins, so entries between them would be missing.
                    Ok((meta, _)) if meta.last_log_id < purged => why = format!("node {peer} lags behind"),
                    Ok((meta, received)) => return self.install_copy(meta, received).await,
                    Err(TransferError::Fault(fault)) => return Err(fault),
                    Err(error) => why = format!("node {peer}: {error}"),
                }
            }
            if Instant::now() >= until {
                return Err(Fault::NoCopy { why });
            }
            sleep(PAUSE).await;
        }
    }

    async fn fetch_from(&self, peer: NodeId) -> Result<(SnapshotMeta, Received), TransferError> {
        let route = Route { peer, group: self.group, kind: rpc::COPY };
        let channel = self.transport.open(route, Lane::Bulk, Instant::now() + CONNECT_LIMIT).await?;
        let Channel { mut sender, mut receiver } = channel;
        within(peer, sender.send(Bytes::from_static(&[rpc::VERSION]))).await?;
        let Offer(meta) = Offer::decode(receive(&mut receiver, peer).await?)?;
        let mut incoming = self.store.receive()?;
        while let Some(frame) = within(peer, receiver.receive()).await? {
            let (arrived, pushed) = run_blocking(self.off_thread, move || {
                let pushed = incoming.push(&frame);
                (incoming, pushed)
            })
            .await?;
            incoming = arrived;
            as_network_error(peer, pushed)?;
        }
        let received = run_blocking(self.off_thread, move || incoming.finish()).await?;
        Ok((meta, as_network_error(peer, received)?))
    }

    /// Installs the copy durably, and changes the log after that. The log has entries that this node
    /// acknowledged, and they must not be removed before the copy that includes them is durable.
    async fn install_copy(&mut self, meta: SnapshotMeta, received: Received) -> Result<(), Fault> {
        let Some(at) = meta.last_log_id else {
            return Err(Fault::NoCopy { why: "the copy is empty".into() });
        };
        let store = self.store.clone();
        let members = meta.last_membership;
        run_blocking(self.off_thread, move || {
            store.install(received, |txn| write_position(txn, &at, &members))
        })
        .await??;
        let failed = |source| Fault::Log { doing: "adjusting it to a copy of the state", source };
        let there = self.log.get_log_reader().await;
        let found = entry_at(there, at.index).await.map_err(failed)?;
        if found != Some(at) {
            // The log ends before the copy, or has another entry at its index. The log's entries from there
            // on were never committed.
            if found.is_some() {
                let before = match at.index.checked_sub(1) {
                    Some(before) => {
                        let there = self.log.get_log_reader().await;
                        entry_at(there, before).await.map_err(failed)?
                    }
                    None => None,
                };
                let purged = self.log.get_log_state().await.map_err(failed)?.last_purged_log_id;
                self.log.truncate_after(before.or(purged)).await.map_err(failed)?;
            }
            // The copy includes all entries up to here. The log purges them and does not truncate them,
            // because committed entries are never truncated.
            self.log.purge(at).await.map_err(failed)?;
        }
        tracing::info!(index = at.index, "replaced this node's state with a copy of the leader's");
        Ok(())
    }
}

async fn entry_at(
    mut log: impl openraft::RaftLogReader<TypeConfig>,
    index: u64,
) -> Result<Option<LogId>, std::io::Error> {
    let found = log.try_get_log_entries(index..index + 1).await?;
    Ok(found.first().map(|entry| entry.log_id))
}

/// Turns damage of the copy into a network error, so that this node asks another peer. It is no fault of this
/// node.
fn as_network_error<T>(peer: NodeId, result: Result<T, storage::Fault>) -> Result<T, TransferError> {
    result.map_err(|fault| match fault {
        storage::Fault::BadCopy { .. } | storage::Fault::Incomplete { .. } => {
            NetError::Lost { peer, why: fault.to_string() }.into()
        }
        fault => fault.into(),
    })
}

async fn receive(receiver: &mut Box<dyn FrameReceiver>, peer: NodeId) -> Result<Bytes, NetError> {
    match within(peer, receiver.receive()).await? {
        Some(frame) => Ok(frame),
        None => Err(NetError::Lost { peer, why: "the channel closed early".into() }),
    }
}

async fn within<T>(peer: NodeId, work: impl Future<Output = Result<T, NetError>>) -> Result<T, NetError> {
    timeout(STALL_LIMIT, work).await.unwrap_or(Err(NetError::Timeout { peer, waited: STALL_LIMIT }))
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId;

    use super::*;
    use crate::types::{LeaderId, StoredMembership};

    #[test]
    fn the_messages_are_pinned() {
        let last_log_id = Some(LogId::new(LeaderId::new(1, 2), 3));
        let offer = Offer(SnapshotMeta { last_log_id, last_membership: StoredMembership::default() });
        let bytes = offer.encode();
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, "01010000000000000001000000000000000200000000000000030001000000");
        assert_eq!(Offer::decode(bytes).unwrap(), offer);
    }
}
