//! Answers the other members of the group.

use std::sync::Arc;

use bytes::Bytes;
use futures::{StreamExt, stream};
use net::{BoxFuture, Channel, Kind, NodeId, Service};
use openraft::{
    async_runtime::WatchReceiver,
    raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest},
};
use tokio::time::Instant;

use crate::{
    codec::Malformed,
    config::Timings,
    forwarders::Forwarders,
    leadership::LeaderContact,
    read_index::{Proof, read_index},
    refetch::CopyServer,
    rpc::{self, AppendResponse, Candidacy, Message},
    snapshot_transfer::Receiver,
    types::{Raft, TypeConfig},
};

/// The parts that answer requests for a group.
pub(crate) struct Group {
    pub raft: Raft,
    pub timings: Timings,
    pub forwarders: Forwarders,
    pub snapshots: Receiver,
    pub copies: CopyServer,
    /// This node votes for no candidate until then. Before it stopped, it may have promised a leader not to
    /// vote, and read leases depend on that promise.
    pub abstains_until: Instant,
    pub leader_contact: Arc<LeaderContact>,
}

/// Serves one group. This newtype lets calls share the group.
#[derive(Clone)]
pub(crate) struct GroupService(pub Arc<Group>);

impl Service for GroupService {
    fn call(&self, from: NodeId, kind: Kind, body: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(self.0.answer(from, kind, body))
    }

    fn channel(&self, from: NodeId, kind: Kind, channel: Channel) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            match kind {
                rpc::APPEND_STREAM => self.0.appends(channel).await,
                rpc::SNAPSHOT => {
                    if let Err(error) = self.0.snapshots.serve(from, channel).await {
                        tracing::warn!(from, error = %error, "snapshot not received");
                    }
                }
                rpc::COPY => {
                    if let Err(error) = self.0.copies.serve(from, channel).await {
                        tracing::warn!(from, error = %error, "copy not sent");
                    }
                }
                // Dropping the channel is the answer.
                Kind(other) => tracing::debug!(from, kind = other, "channel of an unknown kind"),
            }
        })
    }
}

impl Group {
    async fn answer(&self, from: NodeId, kind: Kind, body: Bytes) -> Result<Bytes, String> {
        match kind {
            rpc::APPEND => {
                let request = decode::<AppendEntriesRequest<TypeConfig>>(body)?;
                self.leader_contact.record(&request);
                encode(self.raft.append_entries(request).await.map(AppendResponse::from))
            }
            rpc::VOTE => {
                let request = self.decode_vote(body)?;
                encode(self.raft.vote(request).await)
            }
            rpc::PRE_VOTE => {
                let request = self.decode_vote(body)?;
                encode(self.raft.pre_vote(request).await)
            }
            rpc::TRANSFER_LEADER => {
                let request = decode::<TransferLeaderRequest<TypeConfig>>(body)?;
                self.leader_contact.record_transfer(request.from_leader().leader_id.term);
                encode(self.raft.handle_transfer_leader(request).await)
            }
            rpc::READ_INDEX => {
                let proof = decode::<Proof>(body)?;
                self.forwarders.record(from);
                Ok(read_index(&self.raft, proof, &self.timings).await.encode())
            }
            Kind(other) => Err(format!("this node does not support calls of kind {other}")),
        }
    }

    fn decode_vote(&self, body: Bytes) -> Result<VoteRequest<TypeConfig>, String> {
        if Instant::now() < self.abstains_until {
            return Err("this node has just started and does not vote yet".into());
        }
        let request = decode::<Candidacy>(body)?.into_request(self.raft.metrics().borrow_watched().vote);
        // A leader needs every committed entry. This node's own log may not show them: after its disk was
        // restored from an older copy, it lacks entries that it had acknowledged.
        let has = request.last_log_id.map_or(0, |id| id.index);
        let agreed = self.leader_contact.committed();
        if has < agreed {
            return Err(format!("the candidate's log ends at {has}, and index {agreed} is committed"));
        }
        Ok(request)
    }

    /// Receives appends from the channel, and sends the answers in the same order.
    async fn appends(&self, channel: Channel) {
        let Channel { mut sender, receiver } = channel;
        let leader_contact = self.leader_contact.clone();
        let requests =
            stream::unfold((receiver, leader_contact), |(mut receiver, leader_contact)| async move {
                let frame = receiver.receive().await.ok()??;
                let request = AppendEntriesRequest::<TypeConfig>::decode(frame).ok()?;
                leader_contact.record(&request);
                Some((request, (receiver, leader_contact)))
            });
        let mut answers = Box::pin(self.raft.stream_append(requests));
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(answer) => {
                    if sender.send(answer.encode()).await.is_err() {
                        return;
                    }
                }
                // The core stopped; dropping the channel tells the leader.
                Err(_) => return,
            }
        }
        // An error means that the leader is gone already.
        let _ = sender.finish().await;
    }
}

fn decode<M: Message>(body: Bytes) -> Result<M, String> {
    M::decode(body).map_err(|malformed: Malformed| malformed.to_string())
}

fn encode<M: Message, E: std::fmt::Display>(result: Result<M, E>) -> Result<Bytes, String> {
    result.map(|message| message.encode()).map_err(|error| error.to_string())
}
