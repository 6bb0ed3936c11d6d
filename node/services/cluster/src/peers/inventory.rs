//! Finds out which node holds which blob.
//!
//! Nodes mostly hold the same blobs, so they send only what differs. The first byte of a hash is its bucket. The request has
//! a checksum of each bucket, and the answer lists the blobs of the buckets whose checksums differ, a page at a time.
//!
//! ```text
//! question  version u8 = 1 | urgent u8 | 256 checksums u64 BE | the last hash 32 of the previous page, or nothing
//! answer    version u8 = 1 | 256 times 1 if the bucket differs, else 0 | hash 32 ...
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use net::{NetError, NodeId};
use storage::BlobHash;
use tokio::time::Instant;

use super::{BlobClass, BlobServer, MAX_HASHES, Peers, kind};

const VERSION: u8 = 1;
const BUCKETS: usize = 256;
const PAGE_LIMIT: Duration = Duration::from_secs(3);
/// Enough for ten million blobs.
const MAX_PAGES: usize = 10_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Urgency {
    Routine = 0,
    /// Each node fetches what it lacks now, instead of at its next look.
    Urgent = 1,
}

/// The blobs of one class that the cluster must keep, for each node that has answered.
#[derive(Debug)]
pub(crate) struct Inventory(pub BTreeMap<NodeId, BTreeSet<BlobHash>>);

impl Inventory {
    pub fn answered(&self) -> BTreeSet<NodeId> {
        self.0.keys().copied().collect()
    }

    pub fn holders(&self, hash: BlobHash) -> BTreeSet<NodeId> {
        self.0.iter().filter(|(_, held)| held.contains(&hash)).map(|(node, _)| *node).collect()
    }

    /// Returns the blobs that another node has, and that `node` is not known to have.
    pub fn lacking(&self, node: NodeId) -> BTreeSet<BlobHash> {
        let none = BTreeSet::new();
        let own = self.0.get(&node).unwrap_or(&none);
        self.0.values().flat_map(|held| held.difference(own)).copied().collect()
    }
}

impl Peers {
    /// Returns how many blobs `node` had yet to copy from the others at the last inventory, if it answered.
    pub fn blobs_to_copy(&self, node: NodeId) -> Option<u64> {
        self.blob_servers().map(|server| server.lacking.borrow().get(&node).map(|count| *count as u64)).sum()
    }

    /// Takes the inventory of this node and of `nodes`. Fails if the state cannot be read.
    pub(crate) async fn inventory(
        &self,
        server: &BlobServer,
        nodes: &[NodeId],
        urgency: Urgency,
    ) -> Result<Inventory, String> {
        let named = server.named().await?;
        let removed = server.removed().await?;
        let own = server.store.list(None, usize::MAX);
        let mut asked = Vec::new();
        for node in nodes.iter().copied().filter(|node| *node != self.node()) {
            let own = &own;
            asked.push(async move {
                let held = self.compare(server.class, node, own, urgency).await.ok()?;
                Some((node, held))
            });
        }
        let answers = join_all(asked).await;
        let mut inventory = Inventory(BTreeMap::new());
        for (node, mut held) in answers.into_iter().flatten().chain([(self.node(), own)]) {
            held.retain(|hash| named.as_ref().is_none_or(|named| named.contains(hash)));
            held.retain(|hash| !removed.contains(hash));
            inventory.0.insert(node, BTreeSet::from_iter(held));
        }
        let lacking = inventory.0.keys().map(|node| (*node, inventory.lacking(*node).len()));
        server.lacking.send_replace(lacking.collect());
        if urgency == Urgency::Urgent {
            server.hurry.notify_one();
        }
        Ok(inventory)
    }

    async fn compare(
        &self,
        class: BlobClass,
        node: NodeId,
        own: &[BlobHash],
        urgency: Urgency,
    ) -> Result<Vec<BlobHash>, NetError> {
        let kind = class.choose(kind::COMPARE_BLOBS, kind::COMPARE_PIECES);
        let mut comparison = Comparison::new(own);
        for _ in 0..MAX_PAGES {
            let page =
                self.call(node, kind, comparison.question(urgency), Instant::now() + PAGE_LIMIT).await?;
            match comparison.add(&page) {
                Some(true) => return Ok(comparison.held),
                Some(false) => {}
                None => break,
            }
        }
        Err(NetError::BadFrame("unknown format of a list of blobs".to_owned()))
    }
}

impl BlobServer {
    pub(super) fn compare(&self, question: &[u8]) -> Result<Bytes, String> {
        let own = self.store.list(None, usize::MAX);
        let (page, is_urgent) = answer(&own, question).ok_or("unknown format of a blob request")?;
        if is_urgent {
            self.hurry.notify_one();
        }
        Ok(page)
    }
}

/// Works out a peer's blobs from this node's blobs and the peer's answers.
struct Comparison<'a> {
    checksums: Vec<[u8; 8]>,
    /// This node's blobs after the last page, in order.
    rest: &'a [BlobHash],
    after: Option<BlobHash>,
    held: Vec<BlobHash>,
}

impl<'a> Comparison<'a> {
    fn new(own: &'a [BlobHash]) -> Self {
        Self { checksums: checksums(own), rest: own, after: None, held: Vec::new() }
    }

    fn question(&self, urgency: Urgency) -> Bytes {
        let mut question = vec![VERSION, urgency as u8];
        question.extend(self.checksums.as_flattened());
        question.extend(self.after.iter().flat_map(|hash| hash.0));
        question.into()
    }

    /// Returns whether this was the last page, or `None` if it is malformed.
    fn add(&mut self, page: &[u8]) -> Option<bool> {
        let (differs, listed) = page.strip_prefix(&[VERSION])?.split_first_chunk::<BUCKETS>()?;
        let (listed, []) = listed.as_chunks::<32>() else { return None };
        self.after = listed.last().copied().map(BlobHash).filter(|_| listed.len() >= MAX_HASHES);
        // The peer's blobs can change between pages, so each page speaks only for its own range.
        let end = self.rest.partition_point(|hash| self.after.is_none_or(|last| *hash <= last));
        let (covered, rest) = self.rest.split_at(end);
        self.rest = rest;
        self.held.extend(covered.iter().filter(|hash| differs[bucket(hash)] == 0));
        self.held.extend(listed.iter().copied().map(BlobHash));
        Some(self.after.is_none())
    }
}

/// Returns the requested page, and whether the question is urgent.
fn answer(own: &[BlobHash], question: &[u8]) -> Option<(Bytes, bool)> {
    let (urgency, rest) = question.strip_prefix(&[VERSION])?.split_first()?;
    let (theirs, after) = rest.split_at_checked(8 * BUCKETS)?;
    let after = if after.is_empty() { None } else { Some(BlobHash(after.try_into().ok()?)) };
    let pairs = checksums(own).into_iter().zip(theirs.as_chunks::<8>().0);
    let differs: Vec<u8> = pairs.map(|(ours, theirs)| u8::from(ours != *theirs)).collect();
    let listed = own.iter().filter(|hash| differs[bucket(hash)] == 1 && Some(**hash) > after);
    let mut page = vec![VERSION];
    page.extend(&differs);
    page.extend(listed.take(MAX_HASHES).flat_map(|hash| hash.0));
    Some((page.into(), *urgency == Urgency::Urgent as u8))
}

fn bucket(hash: &BlobHash) -> usize {
    hash.0[0].into()
}

/// A bucket's checksum is the sum of the last eight bytes of its hashes.
fn checksums(hashes: &[BlobHash]) -> Vec<[u8; 8]> {
    let mut sums = [0_u64; BUCKETS];
    for hash in hashes {
        let sum = &mut sums[bucket(hash)];
        *sum = sum.wrapping_add(u64::from_be_bytes(hash.0.as_chunks().0[3]));
    }
    sums.map(u64::to_be_bytes).to_vec()
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::{BlobHash, Comparison, Urgency, answer};

    #[test]
    fn only_what_differs_is_listed() {
        let check = |own: Range<u32>, theirs: Range<u32>, expected_pages: usize| {
            let [own, theirs] = [own, theirs].map(|numbers| {
                let mut hashes = Vec::from_iter(numbers.map(|number| BlobHash::of(&number.to_be_bytes())));
                hashes.sort();
                hashes
            });
            let mut comparison = Comparison::new(&own);
            let pages = (1..10).find(|_| {
                let (page, _) = answer(&theirs, &comparison.question(Urgency::Routine)).unwrap();
                comparison.add(&page).unwrap()
            });
            comparison.held.sort();
            assert!(comparison.held == theirs);
            assert_eq!(pages, Some(expected_pages));
        };
        check(0..0, 0..0, 1);
        check(0..3_000, 0..3_000, 1);
        check(0..3_000, 0..0, 1);
        check(0..3_000, 5..3_005, 1);
        check(0..3_000, 90..3_090, 2);
        check(0..0, 0..3_000, 4);
    }

    #[test]
    fn the_bytes_are_pinned() {
        let own = [BlobHash([1; 32])];
        let mut comparison = Comparison { after: Some(own[0]), ..Comparison::new(&own) };
        let question = comparison.question(Urgency::Urgent);
        assert_eq!(question, [&[1, 1][..], &[0; 8], &[1; 8], &[0; 254 * 8], &[1; 32]].concat());
        let (page, is_urgent) = answer(&[BlobHash([2; 32])], &question).unwrap();
        assert_eq!(page, [&[1, 0, 1, 1][..], &[0; 253], &[2; 32]].concat());
        assert!(is_urgent);
        assert_eq!(answer(&own, &question[..question.len() - 1]), None);
        assert_eq!(comparison.add(&page[..page.len() - 1]), None);
    }
}
