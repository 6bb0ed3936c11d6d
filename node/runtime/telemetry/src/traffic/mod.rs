//! Counts visits, carts, checkouts and orders by source. `docs/reports.md` defines them.
//!
//! A request only adds a [`Hit`] to a queue. A background task counts the hits, and passes them to the other nodes. So every node
//! knows where a recent visitor came from, without a cookie. A visit counts on the node that served it. A cart, its checkout and its
//! order count on the node that created the cart, so nothing counts twice. Each node commits its totals to [`shop::traffic`].

mod counters;
mod source;
mod sums;
mod visitors;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use shop::ids::CartId;

pub use counters::Counters;
pub use source::Source;
pub use sums::{Counts, Sums, add_days, ranked};

/// Further hits are dropped until the queue is emptied.
const MAX_QUEUED: usize = 10_000;

/// A step of a visitor. `visitor` is a keyed hash, which is never written to disk.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Hit {
    /// `is_tagged`: the link itself names the source.
    Arrival {
        visitor: u64,
        source: Source,
        is_tagged: bool,
    },
    Cart {
        visitor: u64,
        cart: CartId,
    },
    Checkout {
        cart: CartId,
    },
}

/// What one node sends to another.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum TrafficRequest {
    Share(Vec<Hit>),
}

/// The traffic of one node.
#[derive(Debug, Default)]
pub struct Traffic {
    /// Each hit with whether this node has served it.
    queue: Mutex<Vec<(Hit, bool)>>,
    counters: Mutex<Counters>,
    is_off: AtomicBool,
}

impl Traffic {
    pub fn switch_off(&self) {
        self.is_off.store(true, Ordering::Relaxed);
    }

    pub fn is_on(&self) -> bool {
        !self.is_off.load(Ordering::Relaxed)
    }

    pub fn record(&self, hit: Hit) {
        self.enqueue([(hit, true)].into_iter());
    }

    fn enqueue(&self, hits: impl Iterator<Item = (Hit, bool)>) {
        let mut queue = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        let room = if self.is_on() { MAX_QUEUED.saturating_sub(queue.len()) } else { 0 };
        queue.extend(hits.take(room));
    }

    pub fn has_hits(&self) -> bool {
        !self.queue.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    pub fn take_hits(&self) -> Vec<(Hit, bool)> {
        std::mem::take(&mut self.queue.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Only for blocking threads: the holder may be reading the state.
    pub fn counters(&self) -> MutexGuard<'_, Counters> {
        self.counters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues the hits that another node has served.
    pub fn receive(&self, TrafficRequest::Share(hits): TrafficRequest) {
        self.enqueue(hits.into_iter().map(|hit| (hit, false)));
    }
}
