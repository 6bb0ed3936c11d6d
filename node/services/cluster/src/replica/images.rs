//! The blobs of the cluster, which are images or pieces of private files. A majority of the voters has a blob before a
//! product or a file names it, and every node has it soon after.
//!
//! Blobs do not go through the log. The name of a blob is its hash. So its origin does not matter, and sending it
//! twice does no harm. A node copies all images that the others have, except deleted ones. For pieces, it follows the state.

mod catch_up;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use net::NodeId;
use raft::Host;
use shop::catalog::ImageType;
use shopnode_base::unavailable::Unavailable;
use storage::{BlobHash, BlobStore, Fault};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use crate::peers::{BlobClass, BlobServer, MAX_HASHES, Peers};
use crate::replica::Replica;
use crate::services::Images;

/// How long a node may take to answer which blobs it has.
const ASK_LIMIT: Duration = Duration::from_millis(1_500);
/// The most requests that wait for blobs of other nodes at once. Each holds one blob in memory.
const MAX_CONCURRENT_FETCHES: usize = 8;
/// How long a request waits for a free slot.
const SLOT_TIMEOUT: Duration = Duration::from_secs(10);

/// An image that is about to be sent, read from its file.
#[derive(Debug)]
pub struct Image {
    pub file: File,
    pub bytes: u64,
    /// The format, detected from the first bytes.
    pub format: Option<ImageType>,
}

impl Image {
    /// Opens an image if `store` has it. This call blocks.
    ///
    /// # Errors
    /// As [`BlobStore::find`].
    pub fn find(store: &BlobStore, hash: BlobHash) -> Result<Option<Image>, Fault> {
        let Some((mut file, bytes)) = store.find(hash)? else { return Ok(None) };
        let reading = |error| Fault::io("read", "a blob", error);
        let mut first = Vec::with_capacity(64);
        (&mut file).take(64).read_to_end(&mut first).map_err(reading)?;
        file.rewind().map_err(reading)?;
        Ok(Some(Image { file, bytes, format: ImageType::of(&first) }))
    }
}

/// The blobs of this node, and its access to those of other nodes. Cheap to clone.
#[derive(Clone)]
pub struct Blobs {
    pub store: Arc<BlobStore>,
    server: Arc<BlobServer>,
    host: Host,
    peers: Peers,
    slots: Arc<Semaphore>,
}

/// The nodes that have each blob, as far as they have answered.
struct BlobHolders {
    answered: BTreeSet<NodeId>,
    /// In the order of the requested hashes.
    holders: Vec<BTreeSet<NodeId>>,
}

impl BlobHolders {
    fn add(&mut self, node: NodeId, has: Vec<bool>) {
        self.answered.insert(node);
        for (holders, _) in self.holders.iter_mut().zip(has).filter(|(_, has)| *has) {
            holders.insert(node);
        }
    }
}

impl Blobs {
    /// Serves the blobs of `store` to the other nodes from now on.
    pub fn new(class: BlobClass, store: Arc<BlobStore>, replica: &Replica) -> Blobs {
        Blobs {
            server: replica.peers.share_blobs(class, store.clone(), replica.store.clone()),
            store,
            host: replica.host.clone(),
            peers: replica.peers.clone(),
            slots: Arc::new(Semaphore::new(MAX_CONCURRENT_FETCHES)),
        }
    }

    /// Stores a blob on this node and on a majority of the voters.
    ///
    /// # Errors
    /// `NoQuorum` when too few nodes confirm the blob; some may still have it. `NotReady` when this node's disk
    /// rejects it.
    pub async fn keep(&self, bytes: Bytes) -> Result<BlobHash, Unavailable> {
        let hash = self.keep_here(bytes.clone()).await?;
        self.spread(hash, bytes, BTreeSet::from([self.peers.node()])).await?;
        Ok(hash)
    }

    /// Returns an image of this node. If it is missing here, the node first fetches it from another one. `None` when
    /// no node has it.
    ///
    /// # Errors
    /// `NoQuorum` when this node lacks the image and too few nodes answer whether they have it.
    pub async fn image(&self, hash: BlobHash) -> Result<Option<Image>, Unavailable> {
        if let Some(image) = self.image_here(hash).await {
            return Ok(Some(image));
        }
        let slot = timeout(SLOT_TIMEOUT, self.slots.clone().acquire_owned()).await;
        let slot = slot.map_err(|_| Unavailable::Overloaded)?;
        // On a slow link the transfer can outlast its request. The next request must not have to start again.
        let blobs = self.clone();
        let fetching = tokio::spawn(async move {
            let _slot = slot;
            blobs.image_from_others(hash).await
        });
        fetching.await.map_err(|_| Unavailable::NotReady)?
    }

    async fn image_from_others(&self, hash: BlobHash) -> Result<Option<Image>, Unavailable> {
        // An earlier request may have fetched the image meanwhile.
        if let Some(image) = self.image_here(hash).await {
            return Ok(Some(image));
        }
        let found = self.ask(&[hash], |found| !found.holders[0].is_empty()).await;
        if found.holders[0].is_empty() {
            return if self.is_majority(&found.answered) { Ok(None) } else { Err(Unavailable::NoQuorum) };
        }
        for node in &found.holders[0] {
            if self.fetch(*node, hash).await.is_some() {
                return Ok(self.image_here(hash).await);
            }
        }
        Err(Unavailable::NotReady)
    }

    /// Copies each of these blobs until a majority of the voters has it. Returns those that no node has.
    ///
    /// # Errors
    /// As [`Blobs::keep`] and [`Blobs::image`].
    pub async fn confirm(&self, hashes: Vec<BlobHash>) -> Result<Vec<BlobHash>, Unavailable> {
        let mut missing = Vec::new();
        for hashes in hashes.chunks(MAX_HASHES) {
            let all = |found: &BlobHolders| found.holders.iter().all(|holders| self.is_majority(holders));
            let found = self.ask(hashes, all).await;
            for (hash, holders) in hashes.iter().copied().zip(found.holders) {
                if self.is_majority(&holders) {
                    continue;
                }
                if holders.is_empty() && self.is_majority(&found.answered) {
                    missing.push(hash);
                    continue;
                }
                let bytes = self.bytes(hash, &holders).await.ok_or(Unavailable::NoQuorum)?;
                self.spread(hash, bytes, holders).await?;
            }
        }
        Ok(missing)
    }

    /// Sends a blob to voters until a majority has it.
    async fn spread(
        &self,
        hash: BlobHash,
        bytes: Bytes,
        mut holders: BTreeSet<NodeId>,
    ) -> Result<(), Unavailable> {
        let mut asked = holders.clone();
        let mut sends = FuturesUnordered::new();
        while !self.is_majority(&holders) {
            // The voters can change during a transfer.
            for node in self.voters().into_iter().filter(|node| asked.insert(*node)) {
                let bytes = bytes.clone();
                sends.push(async move { (node, self.send(node, hash, bytes).await) });
            }
            match sends.next().await {
                Some((node, sent)) if sent => {
                    holders.insert(node);
                }
                Some(_) => {}
                None => return Err(Unavailable::NoQuorum),
            }
        }
        Ok(())
    }

    async fn send(&self, node: NodeId, hash: BlobHash, bytes: Bytes) -> bool {
        if node == self.peers.node() {
            return self.keep_here(bytes).await.is_ok();
        }
        let sent = self.peers.give_blob(self.server.class, node, hash, bytes).await;
        sent.inspect_err(|why| tracing::debug!(node, %hash, why, "a blob was not sent")).is_ok()
    }

    /// Fetches a blob from `node` and stores it here. Returns how long the disk took, or `None` after a failure.
    async fn fetch(&self, node: NodeId, hash: BlobHash) -> Option<Duration> {
        let _arrival = self.server.arrival(hash).lock_owned().await;
        if self.store.contains(hash) && self.image_here(hash).await.is_some() {
            return Some(Duration::ZERO);
        }
        let fetched = async {
            let bytes = self.peers.take_blob(self.server.class, node, hash).await?;
            let began = Instant::now();
            self.server.put(hash, bytes).await.map(|()| began.elapsed())
        };
        fetched.await.inspect_err(|why| tracing::warn!(node, %hash, why, "a blob was not fetched")).ok()
    }

    /// Returns the bytes of a blob from one of the nodes that have it.
    async fn bytes(&self, hash: BlobHash, holders: &BTreeSet<NodeId>) -> Option<Bytes> {
        for node in holders {
            if *node == self.peers.node() || self.fetch(*node, hash).await.is_some() {
                let store = self.store.clone();
                let read = spawn_blocking(move || store.get(hash)).await.ok()?;
                if let Some(bytes) = read.inspect_err(damaged).ok().flatten() {
                    return Some(bytes.into());
                }
            }
        }
        None
    }

    /// Asks all nodes at once which blobs they have. Ends when `enough` is true or all have answered.
    async fn ask(&self, hashes: &[BlobHash], enough: impl Fn(&BlobHolders) -> bool) -> BlobHolders {
        let own = self.peers.node();
        let deadline = Instant::now() + ASK_LIMIT;
        let mut found =
            BlobHolders { answered: BTreeSet::new(), holders: vec![BTreeSet::new(); hashes.len()] };
        found.add(own, hashes.iter().map(|hash| self.store.claim(*hash)).collect());
        let mut answers: FuturesUnordered<_> = self
            .others()
            .into_iter()
            .map(|node| async move {
                (node, self.peers.has_blobs(self.server.class, node, hashes, deadline).await)
            })
            .collect();
        while !enough(&found)
            && let Some((node, has)) = answers.next().await
        {
            if let Some(has) = has {
                found.add(node, has);
            }
        }
        found
    }

    async fn image_here(&self, hash: BlobHash) -> Option<Image> {
        let store = self.store.clone();
        let found = spawn_blocking(move || Image::find(&store, hash)).await.ok()?;
        // A damaged blob was removed, and another node has it.
        found.inspect_err(damaged).ok().flatten()
    }

    async fn keep_here(&self, bytes: Bytes) -> Result<BlobHash, Unavailable> {
        let store = self.store.clone();
        let kept = spawn_blocking(move || store.put(&bytes)).await.map_err(|_| Unavailable::NotReady)?;
        kept.inspect_err(damaged).map_err(|_| Unavailable::NotReady)
    }

    fn others(&self) -> Vec<NodeId> {
        let members = self.host.status().members;
        members.into_iter().map(|member| member.id).filter(|node| *node != self.peers.node()).collect()
    }

    fn voters(&self) -> Vec<NodeId> {
        let members = self.host.status().members;
        members.into_iter().filter(|member| member.voter).map(|member| member.id).collect()
    }

    fn is_majority(&self, nodes: &BTreeSet<NodeId>) -> bool {
        let voters = self.voters();
        voters.iter().filter(|voter| nodes.contains(voter)).count() > voters.len() / 2
    }
}

impl Images for Blobs {
    fn blobs(&self) -> &Arc<BlobStore> {
        &self.store
    }

    fn keep(&self, bytes: Bytes) -> BoxFuture<'_, Result<BlobHash, Unavailable>> {
        Box::pin(Blobs::keep(self, bytes))
    }

    fn find(&self, hash: BlobHash) -> BoxFuture<'_, Result<Option<Image>, Unavailable>> {
        Box::pin(self.image(hash))
    }

    fn confirm(&self, hashes: Vec<BlobHash>) -> BoxFuture<'_, Result<Vec<BlobHash>, Unavailable>> {
        Box::pin(Blobs::confirm(self, hashes))
    }

    fn lost(&self, hashes: BTreeSet<BlobHash>) -> BoxFuture<'_, Result<BTreeSet<BlobHash>, Unavailable>> {
        Box::pin(Blobs::lost(self, hashes))
    }

    fn gather(&self) -> BoxFuture<'_, bool> {
        Box::pin(Blobs::gather(self))
    }
}

impl std::fmt::Debug for Blobs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Blobs").field("store", &self.store).finish_non_exhaustive()
    }
}

fn damaged(fault: &Fault) {
    tracing::warn!(code = fault.code(), %fault, "a blob of this node cannot be used");
}
