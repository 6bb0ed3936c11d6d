//! Transfers blobs between nodes: find their holders, give one away, fetch one.
//!
//! Nodes of different versions rely on these bytes; the tests below pin them. A node that does not know them rejects
//! the request or drops the channel. It then counts as a node without blobs.
//!
//! ```text
//! has       question  version u8 = 1 | hash 32 ...            answer  version u8 = 1 | 0 or 1 for each
//! give      frames    version u8 = 1 | hash 32 | length u32 BE, then pieces, then the end
//!           answer    version u8 = 1: it is durable
//! take      frame     version u8 = 1 | hash 32, then the end
//!           answer    version u8 = 1 | length u32 BE, then pieces, then the end; without any frame: it is not here
//! ```
//!
//! Blobs travel in pieces on their own connection, so that they do not delay the messages of the log. A receiver holds
//! one blob in memory for each transfer, and accepts only a few transfers at once. Further senders wait.
//!
//! Only the receiver sees progress, because a sender's bytes wait in buffers. So the receiver drops a channel that stands
//! still, and the transport ends the connection to a receiver that is gone.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use net::{Channel, FrameReceiver, FrameSender, GroupId, Kind, Lane, NetError, NodeId, Route, STALL_LIMIT};
use shopnode_base::terms::STORE;
use storage::{BlobHash, BlobStore, Fault, MAX_BLOB_BYTES, Store, View};
use tokio::sync::{Mutex as AsyncMutex, Notify, Semaphore, watch};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
/// The largest number of hashes in a request or an answer.
pub const MAX_HASHES: usize = 1_000;
/// Each piece that arrives is progress, so pieces are small.
const PIECE_BYTES: usize = 32 * 1024;
/// The bytes that are read from a file at once.
const READ_BYTES: usize = 256 * 1024;
/// How long a channel may take to open.
const OPEN_LIMIT: Duration = Duration::from_secs(5);
/// Ends a transfer whose peer never does. The largest blob takes this long at 70 kbit/s.
const TRANSFER_LIMIT: Duration = Duration::from_secs(600);
/// The number of blobs that this node receives from peers at once.
const MAX_INCOMING_BLOBS: usize = 4;

/// A node has one store for each class, so that no request for an image can find a private file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlobClass {
    Images,
    PrivateFiles,
}

impl BlobClass {
    pub(super) fn choose(self, for_images: Kind, for_files: Kind) -> Kind {
        if self == Self::Images { for_images } else { for_files }
    }
}

impl Shared {
    /// Returns the server for requests of this kind, once the node has opened its store.
    pub(super) fn blob_server(&self, kind: Kind) -> Option<Arc<BlobServer>> {
        let class = match kind {
            kind::HAS_PIECES | kind::GIVE_PIECE | kind::TAKE_PIECE | kind::COMPARE_PIECES => {
                BlobClass::PrivateFiles
            }
            _ => BlobClass::Images,
        };
        self.blob_servers[class as usize].get().cloned()
    }
}

/// This node's own blobs, as it serves them to peers.
pub(crate) struct BlobServer {
    pub class: BlobClass,
    pub store: Arc<BlobStore>,
    pub state: Arc<Store>,
    /// Signals that a change of membership waits for copies.
    pub hurry: Notify,
    /// How many blobs each node lacked at the last inventory.
    pub lacking: watch::Sender<BTreeMap<NodeId, usize>>,
    places: Semaphore,
    arriving: Mutex<BTreeMap<BlobHash, Weak<AsyncMutex<()>>>>,
}

/// Returns the pieces of all private files and unfinished uploads.
pub fn named_pieces(view: &View<'_>) -> Result<BTreeSet<BlobHash>, Fault> {
    shop::tables::pieces(view, |_| true)
}

impl Peers {
    /// Sets the store from which peers fetch blobs, and to which they give blobs. Only the first call has an effect.
    pub(crate) fn share_blobs(
        &self,
        class: BlobClass,
        store: Arc<BlobStore>,
        state: Arc<Store>,
    ) -> Arc<BlobServer> {
        let server = BlobServer {
            class,
            store,
            state,
            hurry: Notify::new(),
            lacking: watch::Sender::default(),
            places: Semaphore::new(MAX_INCOMING_BLOBS),
            arriving: Mutex::default(),
        };
        self.0.blob_servers[class as usize].get_or_init(|| Arc::new(server)).clone()
    }

    pub(crate) fn blob_servers(&self) -> impl Iterator<Item = &Arc<BlobServer>> {
        self.0.blob_servers.iter().filter_map(std::sync::OnceLock::get)
    }

    /// Returns which of these blobs `node` has, or `None` if it does not answer.
    pub async fn has_blobs(
        &self,
        class: BlobClass,
        node: NodeId,
        hashes: &[BlobHash],
        deadline: Instant,
    ) -> Option<Vec<bool>> {
        let answer = self
            .call(node, class.choose(kind::HAS_BLOBS, kind::HAS_PIECES), hashes_after(hashes), deadline)
            .await
            .ok()?;
        let (&VERSION, has) = answer.split_first()? else { return None };
        (has.len() == hashes.len()).then(|| has.iter().map(|has| *has == 1).collect())
    }

    /// Sends a blob to `node`. When this returns, the node has written it durably.
    ///
    /// # Errors
    /// The reason why it is unknown whether `node` has the blob.
    pub async fn give_blob(
        &self,
        class: BlobClass,
        node: NodeId,
        hash: BlobHash,
        bytes: Bytes,
    ) -> Result<(), String> {
        let Channel { mut sender, mut receiver } =
            self.open_blobs(node, class.choose(kind::GIVE_BLOB, kind::GIVE_PIECE)).await?;
        let sending = async {
            sender.send(giving(hash, bytes.len())).await?;
            send_pieces(&mut *sender, bytes).await?;
            sender.finish().await?;
            receiver.receive().await
        };
        match within(TRANSFER_LIMIT, sending).await? {
            Some(kept) if kept[..] == [VERSION] => Ok(()),
            _ => Err("the peer has not stored the blob".to_owned()),
        }
    }

    /// Fetches a blob from `node`. The caller must check that the bytes match the hash.
    ///
    /// # Errors
    /// The reason why the node sent no blob.
    pub async fn take_blob(&self, class: BlobClass, node: NodeId, hash: BlobHash) -> Result<Bytes, String> {
        let taking = async {
            let Channel { mut sender, mut receiver } =
                self.open_blobs(node, class.choose(kind::TAKE_BLOB, kind::TAKE_PIECE)).await?;
            in_time(sender.send(hashes_after(&[hash]))).await?;
            in_time(sender.finish()).await?;
            let head = in_time(receiver.receive()).await?.ok_or("the peer does not have the blob")?;
            let length = taken_length(&head).ok_or("unknown format of a blob response")?;
            receive(&mut *receiver, length).await
        };
        within(TRANSFER_LIMIT, taking).await
    }

    async fn open_blobs(&self, peer: NodeId, kind: Kind) -> Result<Channel, String> {
        let route = Route { peer, group: GroupId::NODE, kind };
        in_time(self.0.transport.open(route, Lane::Bulk, Instant::now() + OPEN_LIMIT)).await
    }
}

impl BlobServer {
    /// Returns the blobs that the cluster must keep, or `None` if it keeps all but the [removed](Self::removed) ones.
    pub(super) async fn named(&self) -> Result<Option<BTreeSet<BlobHash>>, String> {
        if self.class == BlobClass::Images {
            return Ok(None);
        }
        let state = self.state.clone();
        blocking(move || named_pieces(&state.view().in_scope(STORE)).map(Some)).await
    }

    /// Returns the blobs that no node copies, although some may still have them.
    pub(super) async fn removed(&self) -> Result<BTreeSet<BlobHash>, String> {
        if self.class != BlobClass::Images {
            return Ok(BTreeSet::new());
        }
        let state = self.state.clone();
        blocking(move || shop::catalog::removed_images(&state.view().in_scope(STORE))).await
    }

    /// Returns the lock that is held while a blob arrives, so that a slow link does not carry it twice.
    pub(crate) fn arrival(&self, hash: BlobHash) -> Arc<AsyncMutex<()>> {
        let mut arriving = self.arriving.lock().unwrap_or_else(PoisonError::into_inner);
        arriving.retain(|_, lock| lock.strong_count() > 0);
        let lock = arriving.get(&hash).and_then(Weak::upgrade).unwrap_or_default();
        arriving.insert(hash, Arc::downgrade(&lock));
        lock
    }

    /// Stores bytes from a peer, if they match `hash`.
    pub(crate) async fn put(&self, hash: BlobHash, bytes: Bytes) -> Result<(), String> {
        let store = self.store.clone();
        let kept = blocking(move || match BlobHash::of(&bytes) == hash {
            true => store.put(&bytes).map(Some),
            false => Ok(None),
        });
        kept.await?.map(drop).ok_or_else(|| format!("the received bytes do not match {hash}"))
    }

    /// Answers which of the requested blobs this node has.
    pub(super) fn has(&self, question: &[u8]) -> Result<Bytes, String> {
        let hashes = hashes_in(question).ok_or("unknown format of a blob request")?;
        let has = hashes.into_iter().map(|hash| u8::from(self.store.claim(hash)));
        Ok(std::iter::once(VERSION).chain(has).collect())
    }

    /// Stores a blob that a peer sends. If the channel is dropped, the peer knows that the blob was not stored.
    pub(super) async fn keep(&self, channel: Channel) -> Result<(), String> {
        let Channel { mut sender, mut receiver } = channel;
        let head = in_time(receiver.receive()).await?.ok_or("the peer sent nothing")?;
        let (hash, length) = given(&head).ok_or("unknown format of a blob")?;
        // The sender waits for an answer, so this goes on even if the blob is also being fetched.
        let _arrival = self.arrival(hash).try_lock_owned();
        let _place = within(TRANSFER_LIMIT, self.places.acquire()).await?;
        let bytes = within(TRANSFER_LIMIT, receive(&mut *receiver, length)).await?;
        let mut storing = std::pin::pin!(self.put(hash, bytes));
        let Ok(stored) = timeout(STALL_LIMIT, &mut storing).await else {
            // The sender gives up. The place stays taken, because the blob is still in memory.
            drop((sender, receiver));
            return storing.await;
        };
        stored?;
        in_time(sender.send(Bytes::from_static(&[VERSION]))).await?;
        in_time(sender.finish()).await
    }

    /// Sends a blob that a peer requests. It reads the file piece by piece, so only one piece is in memory.
    pub(super) async fn send(&self, channel: Channel) -> Result<(), String> {
        let Channel { mut sender, mut receiver } = channel;
        let question = in_time(receiver.receive()).await?.ok_or("the peer requested nothing")?;
        let hash = hashes_in(&question).and_then(|hashes| hashes.first().copied());
        let hash = hash.ok_or("unknown format of a request for a blob")?;
        let store = self.store.clone();
        let found = blocking(move || store.find(hash)).await?;
        if let Some((file, length)) = found {
            in_time(sender.send(taken(length))).await?;
            let mut file = Some(file);
            while let Some(open) = file.take() {
                let (piece, rest) = blocking(move || next_piece(open)).await?;
                if !piece.is_empty() {
                    within(TRANSFER_LIMIT, send_pieces(&mut *sender, piece)).await?;
                    file = Some(rest);
                }
            }
        }
        in_time(sender.finish()).await
    }
}

/// Reads or writes files on a blocking thread.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Fault> + Send + 'static,
) -> Result<T, String> {
    let done = spawn_blocking(work).await.map_err(|error| error.to_string())?;
    done.map_err(|fault| {
        tracing::warn!(code = fault.code(), %fault, "a blob of this node cannot be used");
        fault.to_string()
    })
}

fn next_piece(file: File) -> Result<(Bytes, File), Fault> {
    let mut piece = Vec::with_capacity(READ_BYTES);
    let read = (&file).take(READ_BYTES as u64).read_to_end(&mut piece);
    read.map_err(|error| Fault::io("read", "a blob", error))?;
    Ok((piece.into(), file))
}

async fn in_time<T>(work: impl Future<Output = Result<T, NetError>>) -> Result<T, String> {
    within(STALL_LIMIT, work).await
}

async fn within<T, E: ToString>(
    limit: Duration,
    work: impl Future<Output = Result<T, E>>,
) -> Result<T, String> {
    let done = timeout(limit, work).await.map_err(|_| "the transfer has stalled".to_owned())?;
    done.map_err(|error| error.to_string())
}

async fn send_pieces(sender: &mut dyn FrameSender, mut rest: Bytes) -> Result<(), NetError> {
    while !rest.is_empty() {
        sender.send(rest.split_to(rest.len().min(PIECE_BYTES))).await?;
    }
    Ok(())
}

/// Receives pieces of exactly `length` bytes in all.
async fn receive(receiver: &mut dyn FrameReceiver, length: usize) -> Result<Bytes, String> {
    let mut whole = BytesMut::with_capacity(length);
    while let Some(piece) = in_time(receiver.receive()).await? {
        if whole.len() + piece.len() > length {
            return Err("the peer sent more bytes than it announced".to_owned());
        }
        whole.put_slice(&piece);
    }
    if whole.len() < length {
        return Err("the peer sent fewer bytes than it announced".to_owned());
    }
    Ok(whole.freeze())
}

fn hashes_after(hashes: &[BlobHash]) -> Bytes {
    let mut out = BytesMut::with_capacity(1 + 32 * hashes.len());
    out.put_u8(VERSION);
    hashes.iter().for_each(|hash| out.put_slice(&hash.0));
    out.freeze()
}

fn hashes_in(body: &[u8]) -> Option<Vec<BlobHash>> {
    let (&VERSION, rest) = body.split_first()? else { return None };
    let (hashes, rest) = rest.as_chunks::<32>();
    (rest.is_empty() && hashes.len() <= MAX_HASHES).then(|| hashes.iter().copied().map(BlobHash).collect())
}

fn giving(hash: BlobHash, length: usize) -> Bytes {
    let mut out = BytesMut::from(&hashes_after(&[hash])[..]);
    out.put_u32(u32::try_from(length).unwrap_or(u32::MAX));
    out.freeze()
}

fn given(head: &[u8]) -> Option<(BlobHash, usize)> {
    let (&VERSION, rest) = head.split_first()? else { return None };
    let (hash, length) = rest.split_first_chunk::<32>()?;
    Some((BlobHash(*hash), bounded(length)?))
}

fn taken(length: u64) -> Bytes {
    let mut out = BytesMut::with_capacity(5);
    out.put_u8(VERSION);
    out.put_u32(u32::try_from(length).unwrap_or(u32::MAX));
    out.freeze()
}

fn taken_length(head: &[u8]) -> Option<usize> {
    let (&VERSION, length) = head.split_first()? else { return None };
    bounded(length)
}

/// The length is checked before memory is allocated for it.
fn bounded(length: &[u8]) -> Option<usize> {
    let length = u32::from_be_bytes(length.try_into().ok()?) as usize;
    (length <= MAX_BLOB_BYTES).then_some(length)
}

#[cfg(test)]
mod tests {
    use storage::{BlobHash, MAX_BLOB_BYTES};

    use super::{MAX_HASHES, given, giving, hashes_after, hashes_in, taken, taken_length};

    #[test]
    fn the_bytes_are_pinned() {
        let one = BlobHash([1; 32]);
        let two = BlobHash([2; 32]);
        let bytes = hashes_after(&[one, two]);
        assert_eq!(bytes[..], [&[1][..], &[1; 32], &[2; 32]].concat());
        assert_eq!(hashes_in(&bytes), Some(vec![one, two]));
        assert_eq!((hashes_after(&[]).as_ref(), hashes_in(&[1])), (&[1][..], Some(vec![])));
        let bytes = giving(two, 0x0001_0203);
        assert_eq!(bytes[..], [&[1][..], &[2; 32], &[0, 1, 2, 3]].concat());
        assert_eq!(given(&bytes), Some((two, 0x0001_0203)));
        assert_eq!(taken(0x0001_0203)[..], [1, 0, 1, 2, 3]);
        assert_eq!(taken_length(&taken(0x0001_0203)), Some(0x0001_0203));
    }

    #[test]
    fn strange_bytes_are_refused() {
        let hash = BlobHash([1; 32]);
        let long = hashes_after(&vec![hash; MAX_HASHES + 1]);
        for strange in [&[][..], &[2], &[1, 1], &hashes_after(&[hash])[..32], &long] {
            assert_eq!(hashes_in(strange), None);
        }
        assert_eq!(given(&giving(hash, MAX_BLOB_BYTES + 1)), None);
        assert_eq!(given(&giving(hash, 1)[..36]), None);
        assert_eq!(taken_length(&taken(MAX_BLOB_BYTES as u64 + 1)), None);
        assert_eq!((taken_length(&[2, 0, 0, 0, 0]), taken_length(&[1, 0])), (None, None));
    }
}
