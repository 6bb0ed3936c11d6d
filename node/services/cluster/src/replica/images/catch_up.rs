//! Fetches the blobs that other nodes have and this one lacks.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use shop::cluster::Room;
use shop::tables;
use shopnode_base::config::Storage;
use shopnode_base::disk_space::FileSystem;
use shopnode_base::throttle::rest_after;
use shopnode_base::unavailable::Unavailable;
use storage::BlobHash;
use tokio::time::{Instant, sleep, timeout};

use super::Blobs;
use crate::peers::{BlobClass, Inventory, Urgency};

/// How often the node looks for a change of the members or the files.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// How often it takes an inventory without such a change, and while it copies.
const INVENTORY_EVERY: Duration = Duration::from_secs(10);
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// The transfers that run at once. Each holds its blob in memory. Images are mostly small, and pieces large.
const IMAGES_AT_ONCE: usize = 8;
const PIECES_AT_ONCE: usize = 2;
/// This many failures end a pass, because its inventory is probably outdated.
const MAX_FAILURES: usize = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pass {
    Complete,
    Interrupted,
    Failed,
}

impl Blobs {
    /// Fetches missing blobs until dropped, but leaves the disk's reserve to orders.
    pub async fn follow(self, settings: Storage) {
        let has_room = || {
            let disk = FileSystem::of(self.store.directory());
            !disk.is_ok_and(|disk| disk.room(&settings, Room::Short) == Room::Short)
        };
        let watched = || {
            let files = tables::digests(&self.server.state.digest(), |table| table.has_private_files);
            (self.others(), self.voters(), (self.server.class == BlobClass::PrivateFiles).then_some(files))
        };
        for turn in 0..=usize::MAX {
            let seen = watched();
            let began = Instant::now();
            let Ok(inventory) = self.inventory().await else {
                sleep(RETRY_AFTER).await;
                continue;
            };
            // The inventory of a large shop must not take most of the time.
            let end = Instant::now() + INVENTORY_EVERY.max(began.elapsed() * 5);
            match self.fetch_lacking(&inventory, turn, || Instant::now() < end && has_room()).await {
                Pass::Failed => sleep(RETRY_AFTER).await,
                Pass::Interrupted if has_room() => {}
                Pass::Complete | Pass::Interrupted => {
                    while Instant::now() < end && watched() == seen {
                        if timeout(LOOK_EVERY, self.server.hurry.notified()).await.is_ok() {
                            break;
                        }
                    }
                }
            }
        }
    }

    /// Fetches what the other nodes have. Returns whether this node then has every acknowledged blob that is not lost.
    pub async fn gather(&self) -> bool {
        let Ok(inventory) = self.inventory().await else { return false };
        self.fetch_lacking(&inventory, 0, || true).await == Pass::Complete
            && self.is_majority(&inventory.answered())
    }

    /// Returns those of these blobs that no reachable node has.
    ///
    /// # Errors
    /// `NoQuorum` when too few nodes answer.
    pub async fn lost(&self, mut hashes: BTreeSet<BlobHash>) -> Result<BTreeSet<BlobHash>, Unavailable> {
        hashes.retain(|hash| !self.store.contains(*hash));
        if hashes.is_empty() {
            return Ok(hashes);
        }
        let inventory = self.inventory().await?;
        hashes.retain(|hash| inventory.holders(*hash).is_empty());
        if self.is_majority(&inventory.answered()) { Ok(hashes) } else { Err(Unavailable::NoQuorum) }
    }

    async fn inventory(&self) -> Result<Inventory, Unavailable> {
        let inventory = self.peers.inventory(&self.server, &self.others(), Urgency::Routine).await;
        inventory.map_err(|_| Unavailable::NotReady)
    }

    /// The holders of the blobs take turns, beginning with another one for each `turn`.
    async fn fetch_lacking(&self, inventory: &Inventory, turn: usize, goes_on: impl Fn() -> bool) -> Pass {
        let own = self.peers.node();
        let lacking = inventory.lacking(own);
        let total = lacking.len();
        let mut lacking = lacking.into_iter().zip(turn..);
        let mut at_once =
            if self.server.class == BlobClass::Images { IMAGES_AT_ONCE } else { PIECES_AT_ONCE };
        let mut running = FuturesUnordered::new();
        let mut fetched = 0;
        let mut failed = 0;
        loop {
            while running.len() < at_once
                && let Some((hash, turn)) = lacking.next()
                && goes_on()
            {
                running.push(self.fetch_from_any(inventory, hash, turn));
            }
            match running.next().await {
                Some(true) => fetched += 1,
                Some(false) => {
                    failed += 1;
                    // The link may be too slow to share.
                    at_once = 1;
                }
                None => break,
            }
            self.server.lacking.send_modify(|counts| _ = counts.insert(own, total - fetched));
            if failed >= MAX_FAILURES {
                break;
            }
        }
        if fetched + failed > 0 {
            let class = self.server.class;
            tracing::info!(?class, fetched, failed, left = total - fetched, "fetched blobs from other nodes");
        }
        match failed {
            0 if fetched == total => Pass::Complete,
            0 => Pass::Interrupted,
            _ => Pass::Failed,
        }
    }

    async fn fetch_from_any(&self, inventory: &Inventory, hash: BlobHash, turn: usize) -> bool {
        let holders = inventory.holders(hash);
        let first = turn.checked_rem(holders.len()).unwrap_or(0);
        for node in holders.iter().cycle().skip(first).take(holders.len()) {
            if let Some(disk_time) = self.fetch(*node, hash).await {
                sleep(rest_after(disk_time)).await;
                return true;
            }
        }
        false
    }
}
