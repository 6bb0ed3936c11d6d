//! The scaled images that are requested often, in memory. Each is found by the hash of its bytes, so none is ever stale.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use storage::BlobHash;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A larger image would displace too many others.
const MAX_IMAGE_BYTES: usize = 1 << 20;
/// The memory that each image needs besides its bytes.
const ENTRY_BYTES: usize = 256;

#[derive(Debug)]
pub(super) struct Memory {
    /// One permit for each free byte.
    room: Arc<Semaphore>,
    kept: Mutex<Kept>,
}

#[derive(Debug, Default)]
struct Kept {
    /// Each image, and whether it was used since it joined the queue.
    images: BTreeMap<BlobHash, (Bytes, bool)>,
    queue: VecDeque<BlobHash>,
}

/// An evicted image counts until its last response is sent, so slow clients cannot exceed the limit.
struct Counted {
    bytes: Vec<u8>,
    _room: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Memory {
    pub(super) fn new(most_bytes: usize) -> Memory {
        Memory { room: Arc::new(Semaphore::new(most_bytes)), kept: Mutex::default() }
    }

    pub(super) fn get(&self, hash: BlobHash) -> Option<Bytes> {
        let mut kept = self.kept();
        let (bytes, is_used) = kept.images.get_mut(&hash)?;
        *is_used = true;
        Some(bytes.clone())
    }

    /// Keeps a copy if there is room. The caller has verified the hash.
    pub(super) fn offer(&self, hash: BlobHash, bytes: &[u8]) {
        let mut kept = self.kept();
        if bytes.len() > MAX_IMAGE_BYTES || kept.images.contains_key(&hash) {
            return;
        }
        let needed = bytes.len() + ENTRY_BYTES;
        kept.evict(needed.saturating_sub(self.room.available_permits()));
        let Ok(room) = self.room.clone().try_acquire_many_owned(needed as u32) else { return };
        kept.images.insert(hash, (Bytes::from_owner(Counted { bytes: bytes.to_vec(), _room: room }), false));
        kept.queue.push_back(hash);
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Kept {
    /// Removes the oldest images. One that was used goes to the back of the queue once.
    fn evict(&mut self, mut missing: usize) {
        while missing > 0
            && let Some(hash) = self.queue.pop_front()
        {
            if let Some((_, is_used)) = self.images.get_mut(&hash)
                && std::mem::take(is_used)
            {
                self.queue.push_back(hash);
            } else if let Some((bytes, _)) = self.images.remove(&hash) {
                missing = missing.saturating_sub(bytes.len() + ENTRY_BYTES);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use storage::BlobHash;

    use super::{ENTRY_BYTES, Memory};

    #[test]
    fn used_images_stay_and_unsent_responses_count_towards_the_limit() {
        let memory = Memory::new(2 * (100 + ENTRY_BYTES));
        let offer = |number: u8| memory.offer(BlobHash([number; 32]), &[number; 100]);
        let get = |number: u8| memory.get(BlobHash([number; 32]));
        offer(1);
        offer(2);
        assert_eq!(get(1).unwrap(), vec![1_u8; 100]);
        offer(3);
        assert!(get(2).is_none());

        let unsent = (get(1).unwrap(), get(3).unwrap());
        offer(4);
        assert!(get(4).is_none());
        drop(unsent);
        offer(4);
        assert!(get(4).is_some());
    }
}
