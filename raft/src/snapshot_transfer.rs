//! Transfers a snapshot from one node to another.
//!
//! ```text
//! leader    offer    1 | leader's vote | ?last log id | export u64 | members
//! follower  resume   1 | 0 from the beginning · 1 last key, to the end of the frame
//! leader    frames of the export, then the end of the channel
//! follower  answer   1 | vote
//! ```
//!
//! If the channel breaks, the follower keeps what it has received, and the leader keeps the export open for a
//! while. The next attempt names the same export and continues behind the last key.

use std::{sync::Arc, time::Duration};

use bytes::{BufMut, Bytes, BytesMut};
use net::{Channel, FrameReceiver, Lane, NetError, NodeId, Route, STALL_LIMIT, Transport};
use openraft::raft::SnapshotResponse;
use storage::{Incoming, Store};
use tokio::{
    sync::{Mutex, watch},
    time::{Instant, sleep, timeout},
};

use crate::{
    codec::{self, Malformed, Reader, put_optional_log_id, put_vote, read_optional_log_id, read_vote},
    error::Fault,
    observer::Observer,
    rpc::Message,
    snapshot::{Frames, OpenSnapshot, SnapshotHandle, run_blocking},
    types::{Raft, Snapshot, SnapshotMeta, TypeConfig, Vote},
};

/// A running peer answers within this time.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);

/// The longest pause after a frame. The receiver pauses for as long as the frame took, because its machine
/// may also run nodes that serve buyers. A snapshot is not urgent.
const MAX_PAUSE: Duration = Duration::from_millis(200);

/// The time limit for the peer's last answer. It checks, syncs and installs the copy first, which takes
/// longer than any frame.
const INSTALL_LIMIT: Duration = Duration::from_secs(600);

#[derive(Debug)]
struct Offer {
    vote: Vote,
    meta: SnapshotMeta,
    /// The id of the export, unique in the sender's process.
    export: u64,
}

impl Message for Offer {
    const WHAT: &'static str = "snapshot offer";

    fn put(&self, out: &mut BytesMut) {
        put_vote(out, &self.vote);
        put_optional_log_id(out, self.meta.last_log_id.as_ref());
        out.put_u64(self.export);
        out.put_slice(&codec::encode_stored_membership(&self.meta.last_membership));
    }

    fn read(reader: &mut Reader) -> Result<Self, Malformed> {
        let vote = read_vote(reader)?;
        let last_log_id = read_optional_log_id(reader)?;
        let export = reader.u64()?;
        let last_membership = codec::decode_stored_membership(reader.take_rest())?;
        Ok(Offer { vote, meta: SnapshotMeta { last_log_id, last_membership }, export })
    }
}

/// The follower's answer to an offer: where the leader should begin.
#[derive(Debug, PartialEq, Eq)]
struct Resume {
    after: Option<Bytes>,
}

impl Message for Resume {
    const WHAT: &'static str = "snapshot resume";

    fn put(&self, out: &mut BytesMut) {
        out.put_u8(self.after.is_some().into());
        out.put_slice(self.after.as_deref().unwrap_or_default());
    }

    fn read(reader: &mut Reader) -> Result<Self, Malformed> {
        Ok(Resume { after: if reader.flag()? { Some(reader.take_rest()) } else { None } })
    }
}

impl Message for SnapshotResponse<TypeConfig> {
    const WHAT: &'static str = "snapshot response";

    fn put(&self, out: &mut BytesMut) {
        put_vote(out, &self.vote);
    }

    fn read(reader: &mut Reader) -> Result<Self, Malformed> {
        read_vote(reader).map(SnapshotResponse::new)
    }
}

/// Why a transfer ended early.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TransferError {
    /// The network or the peer failed. Another attempt may succeed.
    #[error(transparent)]
    Net(#[from] NetError),
    #[error("the peer sent an invalid message: {0}")]
    Peer(#[from] Malformed),
    /// The export was closed, or the disk failed.
    #[error(transparent)]
    Fault(#[from] Fault),
}

impl From<storage::Fault> for TransferError {
    fn from(fault: storage::Fault) -> Self {
        TransferError::Fault(fault.into())
    }
}

/// Sends a snapshot and waits until it is installed.
pub(crate) async fn send(
    transport: &dyn Transport,
    route: Route,
    vote: Vote,
    open: &OpenSnapshot,
    off_thread: bool,
) -> Result<SnapshotResponse<TypeConfig>, TransferError> {
    let peer = route.peer;
    let channel = transport.open(route, Lane::Bulk, Instant::now() + CONNECT_LIMIT).await?;
    let Channel { mut sender, mut receiver } = channel;
    // The answer may take long, because the follower first installs what it has already received.
    let _reading = open.begin_reading();
    let offer = Offer { vote, meta: open.meta.clone(), export: open.export.id() };
    within(STALL_LIMIT, peer, sender.send(offer.encode())).await?;
    let resume = Resume::decode(receive(&mut receiver, STALL_LIMIT, peer).await?)?;
    let mut frames = Frames::new(open, resume.after.as_deref(), off_thread)?;
    while let Some(frame) = frames.next().await? {
        within(STALL_LIMIT, peer, sender.send(frame)).await?;
    }
    within(STALL_LIMIT, peer, sender.finish()).await?;
    Ok(SnapshotResponse::decode(receive(&mut receiver, INSTALL_LIMIT, peer).await?)?)
}

/// Receives snapshots, one at a time. The newest offer counts.
pub(crate) struct Receiver {
    raft: Raft,
    store: Arc<Store>,
    observer: Arc<dyn Observer>,
    off_thread: bool,
    /// The offer that counts now.
    active: watch::Sender<ActiveOffer>,
    /// What has arrived of the last incomplete snapshot.
    partial: Mutex<Option<Partial>>,
}

/// The offer that counts now. A leader offers again only after its last offer has failed, and a new leader
/// offers only after the old one has lost its place. So the rest of an earlier offer never arrives. The
/// follower may not notice that for long, for example if the sender has lost power.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct ActiveOffer {
    leader: Option<Vote>,
    number: u64,
}

struct Partial {
    from: NodeId,
    export: u64,
    meta: SnapshotMeta,
    incoming: Incoming,
}

impl Receiver {
    pub(crate) fn new(
        raft: Raft,
        store: Arc<Store>,
        observer: Arc<dyn Observer>,
        off_thread: bool,
    ) -> Receiver {
        Receiver {
            raft,
            store,
            observer,
            off_thread,
            active: watch::Sender::default(),
            partial: Mutex::new(None),
        }
    }

    /// Receives the snapshot that `from` offers on this channel, installs it, and confirms that.
    pub(crate) async fn serve(&self, from: NodeId, channel: Channel) -> Result<(), TransferError> {
        let Channel { mut sender, mut receiver } = channel;
        let offer = Offer::decode(receive(&mut receiver, STALL_LIMIT, from).await?)?;
        // Dropping the channel tells the sender to try again later.
        let Some(mut active) = self.start_offer(&offer.vote) else { return Ok(()) };
        let mut partial = tokio::select! {
            biased;
            () = active.ended() => return Ok(()),
            partial = self.partial.lock() => partial,
        };
        let mut arriving = self.resume(partial.take(), from, &offer).await?;
        let after = arriving.incoming.last_key().map(Bytes::copy_from_slice);
        if after.is_some() {
            self.observer.snapshot_resumed();
            tracing::info!(from, records = arriving.incoming.records(), "resuming an interrupted snapshot");
        }
        if let Err(error) = within(STALL_LIMIT, from, sender.send(Resume { after }.encode())).await {
            *partial = Some(arriving);
            return Err(error.into());
        }
        loop {
            let next = tokio::select! {
                biased;
                () = active.ended() => {
                    tracing::info!(from, "stopped receiving a snapshot, because a newer one is offered");
                    *partial = Some(arriving);
                    return Ok(());
                }
                next = timeout(STALL_LIMIT, receiver.receive()) => next,
            };
            let frame = match next {
                Ok(Ok(Some(frame))) => frame,
                Ok(Ok(None)) => break,
                Ok(Err(error)) => {
                    *partial = Some(arriving);
                    return Err(error.into());
                }
                Err(_) => {
                    *partial = Some(arriving);
                    return Err(NetError::Timeout { peer: from, waited: STALL_LIMIT }.into());
                }
            };
            self.observer.snapshot_frame(frame.len() as u64);
            let began = Instant::now();
            arriving = self.push(arriving, frame).await?;
            sleep(began.elapsed().min(MAX_PAUSE)).await;
        }
        let received = run_blocking(self.off_thread, move || arriving.incoming.finish()).await??;
        let handle = SnapshotHandle::Received(Box::new(received));
        let snapshot = Snapshot { meta: offer.meta, snapshot: handle };
        let answer = self
            .raft
            .install_full_snapshot(offer.vote, snapshot)
            .await
            .map_err(|fatal| Fault::Consensus(fatal.to_string()))?;
        within(STALL_LIMIT, from, sender.send(answer.encode())).await?;
        within(STALL_LIMIT, from, sender.finish()).await?;
        Ok(())
    }

    /// Makes this offer the one that counts, unless a later leader has made one.
    fn start_offer(&self, leader: &Vote) -> Option<ReceiveRight> {
        let mut own = None;
        self.active.send_if_modified(|active| {
            if Some(*leader) < active.leader {
                return false;
            }
            *active = ActiveOffer { leader: Some(*leader), number: active.number + 1 };
            own = Some(active.number);
            true
        });
        own.map(|number| ReceiveRight { number, offers: self.active.subscribe() })
    }

    /// Resumes a partial transfer of the same snapshot, or begins a new one. This closes and removes the
    /// parts of any other snapshot, which takes as long as the disk needs.
    async fn resume(
        &self,
        arrived: Option<Partial>,
        from: NodeId,
        offer: &Offer,
    ) -> Result<Partial, TransferError> {
        let store = self.store.clone();
        let export = offer.export;
        let meta = offer.meta.clone();
        let partial = run_blocking(self.off_thread, move || {
            if let Some(mut arrived) = arrived
                && (arrived.from, arrived.export) == (from, export)
                // Export ids start again when the sender restarts, so another export may have this id. With
                // the same index it has the same content up to any key, because all nodes have the same state
                // at an index.
                && arrived.meta == meta
            {
                arrived.incoming.restart_frame();
                return Ok(arrived);
            }
            let incoming = store.receive()?;
            Ok::<_, storage::Fault>(Partial { from, export, meta, incoming })
        });
        Ok(partial.await??)
    }

    async fn push(&self, mut arriving: Partial, frame: Bytes) -> Result<Partial, TransferError> {
        Ok(run_blocking(self.off_thread, move || arriving.incoming.push(&frame).map(|()| arriving)).await??)
    }
}

/// The right to receive a snapshot until a newer offer counts.
struct ReceiveRight {
    number: u64,
    offers: watch::Receiver<ActiveOffer>,
}

impl ReceiveRight {
    async fn ended(&mut self) {
        // An error means that the receiver itself is gone.
        let _ = self.offers.wait_for(|active| active.number != self.number).await;
    }
}

async fn receive(
    receiver: &mut Box<dyn FrameReceiver>,
    limit: Duration,
    peer: NodeId,
) -> Result<Bytes, NetError> {
    match within(limit, peer, receiver.receive()).await? {
        Some(frame) => Ok(frame),
        None => Err(NetError::Lost { peer, why: "the channel closed early".into() }),
    }
}

async fn within<T>(
    limit: Duration,
    peer: NodeId,
    work: impl Future<Output = Result<T, NetError>>,
) -> Result<T, NetError> {
    timeout(limit, work).await.unwrap_or(Err(NetError::Timeout { peer, waited: limit }))
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId;

    use super::*;
    use crate::types::{LeaderId, LogId, StoredMembership};

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    #[test]
    fn the_messages_are_pinned() {
        let last_log_id = Some(LogId::new(LeaderId::new(1, 2), 3));
        let meta = SnapshotMeta { last_log_id, last_membership: StoredMembership::default() };
        let bytes = Offer { vote: Vote::new(4, 5), meta: meta.clone(), export: 6 }.encode();
        assert_eq!(
            hex(&bytes),
            "010000000000000004000000000000000500\
             01000000000000000100000000000000020000000000000003\
             0000000000000006\
             0001000000"
        );
        let back = Offer::decode(bytes).unwrap();
        assert_eq!((back.vote, back.meta, back.export), (Vote::new(4, 5), meta, 6));
        assert_eq!(hex(&Resume { after: None }.encode()), "0100");
        let after = Resume { after: Some(Bytes::from_static(b"k")) };
        assert_eq!(hex(&after.encode()), "01016b");
        assert_eq!(Resume::decode(after.encode()).unwrap(), after);
    }
}
