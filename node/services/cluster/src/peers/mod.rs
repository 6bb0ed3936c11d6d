//! The service between nodes ([`GroupId::NODE`](net::GroupId::NODE)): forwarded commands, reads that another node
//! answers, and each node's status. Replicated data travels separately, in raft's group.
//!
//! This module stores nothing and decides nothing about membership. It never forwards a request twice: a command makes
//! one hop.

mod alerts;
mod authority;
mod blobs;
mod clock;
mod compact;
mod config;
mod finalization;
mod floating;
mod forward_batcher;
mod heartbeat;
mod inventory;
mod kind;
mod load_cache;
pub mod membership;
mod read;
mod relay;
mod roll_call;
mod search;
mod service;
mod status;
mod submit;
mod traffic;
mod usage;
mod watch;

use std::sync::{Arc, Mutex, OnceLock};

use bytes::Bytes;
use net::{GroupId, Kind, NetError, NodeId, Route, Transport};
use raft::Host;
use shopnode_base::clock::SystemClock;
use shopnode_base::disk_space::DiskReserve;
use shopnode_base::quarantine::Quarantine;
use tokio::time::Instant;

pub(crate) use blobs::BlobServer;
pub use blobs::{BlobClass, MAX_HASHES, named_pieces};
pub use clock::{ClockCondition, ClockReport};
pub use config::{ConfigReport, ConfigRequest, ConfigResponse};
pub use finalization::Finalization;
use forward_batcher::ForwardBatchers;
pub(crate) use forward_batcher::LARGE_COMMAND_BYTES;
pub(crate) use inventory::{Inventory, Urgency};
use load_cache::LoadCache;
pub use load_cache::PeerLoad;
use read::ServeReads;
pub use read::{Fields, MAX_RESPONSE_BYTES, NotRead, ReadRequest, ReadResponse};
pub use roll_call::{Attendance, answer_roll_calls, roll_call};
pub use search::SearchResult;
use service::NodeService;
use status::{Cache, StatusRequest};
pub use status::{
    Condition, DigestAt, ExternalService, ExternalServices, Release, Report, Unanswered, namesake,
};
pub use watch::LiveMembers;
use watch::Watching;

/// Returns the part of this node's status that raft does not know.
type OwnCondition = Arc<dyn Fn() -> Condition + Send + Sync>;

/// Handles the usage that other nodes publish.
type OnUsage = Box<dyn Fn(Bytes) + Send + Sync>;

/// Handles a request to compact this node's state.
type OnCompact = Box<dyn Fn() + Send + Sync>;

/// Handles the heartbeat of a consumer group's member. Returns whether this node leads.
type OnHeartbeat = Box<dyn Fn(&str, &str) -> bool + Send + Sync>;

/// Returns the authority that signed this node's certificate.
type OwnAuthority = Box<dyn Fn() -> Option<[u8; 32]> + Send + Sync>;

/// The other nodes, and this node's service for them. Cheap to clone.
#[derive(Clone)]
pub struct Peers(Arc<Shared>);

struct Shared {
    host: Host,
    quarantine: Quarantine,
    disk_reserve: DiskReserve,
    clock: SystemClock,
    transport: Arc<dyn Transport>,
    program: Release,
    condition: OnceLock<OwnCondition>,
    on_usage: OnceLock<OnUsage>,
    answer_reads: OnceLock<ServeReads>,
    on_compact: OnceLock<OnCompact>,
    on_config: OnceLock<config::OnConfig>,
    on_heartbeat: OnceLock<OnHeartbeat>,
    own_authority: OnceLock<OwnAuthority>,
    blob_servers: [OnceLock<Arc<BlobServer>>; 2],
    telemetry: OnceLock<Arc<shopnode_telemetry::store::Store>>,
    traffic: OnceLock<Arc<shopnode_telemetry::traffic::Traffic>>,
    forward_batchers: ForwardBatchers,
    alerts: OnceLock<Arc<crate::alerts::AlertState>>,
    relays: OnceLock<tokio::sync::mpsc::Sender<net::Channel>>,
    floating: floating::FloatingState,
    finalization: Mutex<Finalization>,
    cache: Cache,
    loads: LoadCache,
    watching: Watching,
}

impl Peers {
    /// Sends and answers requests over `transport` from now on.
    pub fn new(
        host: Host,
        transport: Arc<dyn Transport>,
        program: Release,
        clock: SystemClock,
        quarantine: Quarantine,
    ) -> Peers {
        let peers = Peers(Arc::new(Shared {
            host,
            quarantine,
            disk_reserve: DiskReserve::default(),
            clock,
            transport,
            program,
            condition: OnceLock::new(),
            on_usage: OnceLock::new(),
            answer_reads: OnceLock::new(),
            on_compact: OnceLock::new(),
            on_config: OnceLock::new(),
            on_heartbeat: OnceLock::new(),
            own_authority: OnceLock::new(),
            blob_servers: Default::default(),
            telemetry: OnceLock::new(),
            traffic: OnceLock::new(),
            forward_batchers: ForwardBatchers::default(),
            alerts: OnceLock::new(),
            relays: OnceLock::new(),
            floating: floating::FloatingState::default(),
            finalization: Mutex::default(),
            cache: Cache::default(),
            loads: LoadCache::default(),
            watching: Watching::default(),
        }));
        let service = NodeService::new(Arc::downgrade(&peers.0));
        peers.0.transport.serve(GroupId::NODE, Arc::new(service));
        peers
    }

    /// Sets the source of this node's own status. Until then, the node reports that it is starting. Only the first call
    /// has an effect.
    pub fn set_condition(&self, condition: impl Fn() -> Condition + Send + Sync + 'static) {
        // An error means that the source is already set.
        let _ = self.0.condition.set(Arc::new(condition));
    }

    /// Returns when this process started, as it reports to its peers.
    pub fn started_ms(&self) -> u64 {
        self.0.program.started_ms
    }

    /// Returns this node's id.
    pub fn node(&self) -> NodeId {
        self.0.host.node()
    }

    /// Returns the measured disk space of this node.
    pub fn disk_reserve(&self) -> &DiskReserve {
        &self.0.disk_reserve
    }

    /// Returns this node's load, in thousandths of its limit.
    pub fn own_load(&self) -> u16 {
        self.0.condition().load_per_mille.try_into().unwrap_or(u16::MAX)
    }

    /// Returns the transport to the other nodes.
    pub(crate) fn transport(&self) -> Arc<dyn Transport> {
        self.0.transport.clone()
    }

    /// Sends a membership change to `leader`.
    pub(crate) async fn order(
        &self,
        leader: NodeId,
        order: Bytes,
        deadline: Instant,
    ) -> Result<Bytes, NetError> {
        self.call(leader, kind::ORDER, order, deadline).await
    }

    /// `deadline` is meant for a peer at the same site. A far one gets a few round trips more.
    async fn call(
        &self,
        peer: NodeId,
        kind: Kind,
        body: Bytes,
        deadline: Instant,
    ) -> Result<Bytes, NetError> {
        let route = Route { peer, group: GroupId::NODE, kind };
        let deadline = deadline + self.0.transport.round_trip(peer) * net::EXCHANGE_ROUND_TRIPS;
        self.0.transport.call(route, body, deadline).await
    }
}

impl Shared {
    fn condition(&self) -> Condition {
        self.condition.get().map_or_else(Condition::starting, |condition| condition())
    }

    /// Returns the status that this node reports to its peers.
    fn report(&self, asked: StatusRequest) -> Report {
        Report::new(&self.host, self.condition(), self.program, asked)
    }
}

impl std::fmt::Debug for Peers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Peers").finish_non_exhaustive()
    }
}
