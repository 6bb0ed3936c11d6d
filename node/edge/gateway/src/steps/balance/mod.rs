//! Lets another node serve a read while this node is busy. It takes the less loaded of two nodes drawn at random
//! ("power of two choices", Mitzenmacher 2001). Commands always go to the leader.
//!
//! This step decides whether the node is busy, which node gets a read, and which nodes are set aside after failures.
//! It never passes on a read twice, and never returns an older state than this node has. No request fails because of
//! it: if the other node does not answer, this node does.
//!
//! A node that is cut off passes on all requests instead: see `relay.rs`.

mod busy;
mod choose;
mod outliers;
mod pass_on;
mod relay;
mod serve;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use futures::future::BoxFuture;
use net::NodeId;
use shopnode_base::{clock, config};
use shopnode_cluster::peers::{NotRead, PeerLoad, Peers, ReadRequest, ReadResponse};
use shopnode_telemetry::Metrics;
use tokio::time::Instant;

use self::busy::Busy;
use self::choose::{Candidate, choose};
use self::outliers::Outliers;

pub use self::pass_on::NODE;
pub use self::relay::{Relay, serve_relayed};
pub use self::serve::{ForPeers, PassedOn, serve_peers};

/// The greatest age of a load report. A node whose report is older has left three requests in a row unanswered.
pub const FRESH: Duration = Duration::from_millis(1_500);
/// How often the load is checked.
pub const CHECK_EVERY: Duration = Duration::from_millis(50);

/// The connections to the other nodes, for reads.
pub trait Others: Send + Sync + 'static {
    /// Returns the last load report of each node.
    fn loads(&self) -> Vec<(NodeId, PeerLoad)>;

    /// Asks another node to answer a read.
    fn read<'a>(
        &'a self,
        node: NodeId,
        question: &'a ReadRequest,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<ReadResponse, NotRead>>;
}

impl Others for Peers {
    fn loads(&self) -> Vec<(NodeId, PeerLoad)> {
        Peers::loads(self)
    }

    fn read<'a>(
        &'a self,
        node: NodeId,
        question: &'a ReadRequest,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<ReadResponse, NotRead>> {
        Box::pin(Peers::read(self, node, question, deadline))
    }
}

/// Decides which reads another node answers, and which node.
pub struct Balance {
    pub relay: Relay,
    settings: config::Balance,
    metrics: Metrics,
    /// Whether reads are passed on at the moment. As long as they are not, a request checks nothing else.
    spills: AtomicBool,
    others: OnceLock<Arc<dyn Others>>,
    outliers: Mutex<Outliers>,
    /// The state of the random number generator (SplitMix64). It only chooses nodes; nothing secret depends on it.
    random: AtomicU64,
}

impl Balance {
    pub fn new(settings: &config::Balance, metrics: Metrics) -> Balance {
        // Without a random seed all nodes choose alike. This makes the load less even and has no other effect.
        let seed = clock::random().map_or(0, u64::from_le_bytes);
        Balance {
            relay: Relay::new(),
            outliers: Mutex::new(Outliers::new(
                settings.outlier_failures,
                Duration::from_millis(settings.set_aside_ms),
            )),
            settings: settings.clone(),
            metrics,
            spills: AtomicBool::new(false),
            others: OnceLock::new(),
            random: AtomicU64::new(seed),
        }
    }

    /// Returns whether reads are passed on at the moment.
    pub fn spills(&self) -> bool {
        self.spills.load(Ordering::Relaxed)
    }

    /// Returns the load of this node in thousandths of the requests that it takes at once at the moment. A request that
    /// waits for another node counts there and not here.
    pub fn load_per_mille(metrics: &Metrics) -> u32 {
        let in_flight = metrics.http.in_flight.get() - metrics.balance.waiting.get();
        let most = u64::try_from(metrics.http.limit.get()).unwrap_or(0).max(1);
        (u64::try_from(in_flight).unwrap_or(0) * 1_000 / most).min(1_000) as u32
    }

    /// Watches the load of this node and of the others until dropped. It ends at once if the configuration forbids
    /// passing on reads.
    pub async fn follow(self: Arc<Self>, others: Arc<dyn Others>) {
        if !self.settings.spill_reads {
            return;
        }
        // An error means that another call has already set it.
        let _ = self.others.set(others);
        let mut busy = Busy::new(self.settings.busy_per_mille);
        loop {
            let is_busy = busy.update(Balance::load_per_mille(&self.metrics));
            let spills = is_busy && !self.candidates(Instant::now()).is_empty();
            self.spills.store(spills, Ordering::Relaxed);
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    /// Returns the nodes that may be chosen: they serve, have a recent load report, and are not set aside.
    fn candidates(&self, now: Instant) -> Vec<Candidate> {
        let Some(others) = self.others.get() else { return Vec::new() };
        let loads = others.loads();
        let mut outliers = self.outliers();
        outliers.keep(|node| loads.iter().any(|(known, _)| *known == node));
        let fresh = loads.into_iter().filter(|(_, load)| load.serves && now.duration_since(load.at) < FRESH);
        let candidates = fresh
            .filter(|(node, _)| !outliers.is_aside(*node, now))
            .map(|(node, load)| Candidate {
                node,
                load_per_mille: load.load_per_mille.saturating_add(outliers.asked_per_mille(node)),
            })
            .collect();
        self.metrics.balance.set_aside.set(outliers.count_aside(now) as i64);
        candidates
    }

    /// Returns the node that gets the next read, or `None` if no node is less busy.
    fn choose(&self) -> Option<NodeId> {
        let own = Balance::load_per_mille(&self.metrics);
        let candidates = self.candidates(Instant::now());
        let chosen = choose(&candidates, |below| self.draw(below))?;
        (chosen.load_per_mille.saturating_add(self.settings.margin_per_mille) <= own).then_some(chosen.node)
    }

    /// Returns a random number below `below`, which must be above 0.
    fn draw(&self, below: usize) -> usize {
        const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
        let mut mixed = self.random.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % below.max(1) as u64) as usize
    }

    fn outliers(&self) -> MutexGuard<'_, Outliers> {
        // No code panics between two changes, so the data is still consistent.
        self.outliers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
