//! The traits through which the gateway uses the node, one for each topic. An order needs only [`Core`]. Tests
//! implement the same traits with a shop in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::BoxFuture;
use shop::{Envelope, Reply};
use shopnode_api_types::cluster::{ClocksView, ClusterView};
use shopnode_auth::CredentialCache;
use shopnode_base::terms::Consistency;
use shopnode_base::unavailable::Unavailable;
use shopnode_telemetry::store::Query;
use shopnode_telemetry::traffic::TrafficRequest;
use storage::{BlobHash, BlobStore, Fault, Store, View};

use crate::peers::membership::{ChangeRejected, MembershipChange};
use crate::peers::{ConfigRequest, ConfigResponse, Finalization, SearchResult};
use crate::replica::changes::Changes;
use crate::replica::images::Image;

/// Submits commands and reads the state.
pub trait Core: Send + Sync + 'static {
    /// Proposes a command and waits until it is applied.
    fn submit<'a>(
        &'a self,
        envelope: &'a Envelope,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Reply, Unavailable>>;

    /// Waits until the state of this node is as fresh as asked, and has applied `min_index`.
    fn barrier(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<(), Unavailable>>;

    /// Returns the state.
    fn store(&self) -> &Arc<Store>;

    /// Returns the index that a view reflects. The view must be in the scope of the node's own records.
    ///
    /// # Errors
    /// The state cannot be read.
    fn applied_index(&self, view: &View<'_>) -> Result<u64, Fault>;

    /// Returns the index up to which this node has applied the log.
    fn applied(&self) -> u64;

    /// Returns the cache of verified clients, keys and tokens. It is valid as of the last commit.
    fn credentials(&self) -> &CredentialCache;

    /// Returns the index at which each part of the catalogue last changed.
    fn changes(&self) -> &Changes;

    /// Returns whether this node may answer from its state. In quarantine it may not.
    fn is_trusted(&self) -> bool;
}

/// Reports the condition of this node.
pub trait Health: Send + Sync + 'static {
    /// Returns the reasons why this node cannot serve; empty when it can.
    fn unready(&self) -> Vec<String>;

    /// Returns whether requests that add data are rejected because the disks of the nodes are nearly full.
    fn refuses_data(&self) -> bool;

    /// Returns whether this node's clock is so far ahead of the shop's time that it accepts no command while it leads.
    fn refuses_clock(&self) -> bool;

    /// Returns the version of the rules by which commands are applied.
    fn active_version(&self) -> u32;

    /// Returns the time that a command would get now. It is ahead of this node's clock after any node's clock was ahead.
    fn shop_time(&self) -> shop::Timestamp;

    /// Returns whether the shop's time has leaped and may be wrong. Nothing may be deleted for its age meanwhile.
    fn doubts_time(&self) -> bool {
        false
    }

    /// Returns the time since this node last heard from its leader or, if it leads, from a majority. `None` before
    /// the first contact.
    fn silence(&self) -> Option<Duration>;

    /// Returns all metrics of this node. Some are measured only when they are requested.
    ///
    /// # Errors
    /// A metric cannot be written: a fault of this program.
    fn metrics_text(&self) -> Result<String, prometheus::Error>;
}

/// Stores and finds images, or the pieces of private files, on this node and the others.
pub trait Images: Send + Sync + 'static {
    /// Returns the blobs of this node.
    fn blobs(&self) -> &Arc<BlobStore>;

    /// Stores an image on this node and on a majority of the voters.
    fn keep(&self, bytes: Bytes) -> BoxFuture<'_, Result<BlobHash, Unavailable>>;

    /// Finds an image on any node. Returns `None` if no node has it.
    fn find(&self, hash: BlobHash) -> BoxFuture<'_, Result<Option<Image>, Unavailable>>;

    /// Copies these images until a majority of the voters has them. Returns those that no node has.
    fn confirm(&self, hashes: Vec<BlobHash>) -> BoxFuture<'_, Result<Vec<BlobHash>, Unavailable>>;

    /// Returns those of these images that no reachable node has. It copies nothing.
    fn lost(&self, hashes: BTreeSet<BlobHash>) -> BoxFuture<'_, Result<BTreeSet<BlobHash>, Unavailable>>;

    /// Fetches the images of the other nodes. Returns whether a majority has answered, and all were fetched.
    fn gather(&self) -> BoxFuture<'_, bool>;
}

/// Shows and changes the nodes of the cluster.
pub trait Cluster: Send + Sync + 'static {
    /// Returns the body of `GET /admin/v1/cluster`. It asks all members, and waits for half a second at most.
    fn view(&self) -> BoxFuture<'_, ClusterView>;

    /// Asks the leader to change the membership of the cluster.
    fn change(
        &self,
        change: MembershipChange,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<(), ChangeRejected>>;

    /// Asks a node to compact its state as soon as it can take the compaction lease.
    fn compact(&self, node: u64, deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>>;

    /// Returns for each member the authority that signed its certificate, or `None` if the member does not answer.
    fn signers(&self) -> BoxFuture<'_, BTreeMap<u64, Option<[u8; 32]>>>;

    /// Returns the other members that answer and have a card processor in their configuration file.
    fn others_with_cards(&self) -> BoxFuture<'_, Vec<u64>>;

    /// Makes a new authority for this cluster. Its key is sealed.
    ///
    /// # Errors
    /// The authority cannot be made.
    fn new_authority(&self) -> anyhow::Result<shop::cluster::AddAuthority>;

    /// Searches the logs, spans or samples of a node.
    fn search<'a>(&'a self, node: u64, query: &'a Query) -> BoxFuture<'a, SearchResult>;

    /// Shares hits of the storefront with another node.
    fn traffic<'a>(&'a self, node: u64, request: &'a TrafficRequest) -> BoxFuture<'a, ()>;

    /// Asks a node about its configuration. The error says why it gave no answer.
    fn config<'a>(
        &'a self,
        node: u64,
        request: &'a ConfigRequest,
    ) -> BoxFuture<'a, Result<ConfigResponse, String>>;

    /// Returns the progress of the automatic finalization of an upgrade. By default, none is planned.
    fn finalization(&self) -> BoxFuture<'_, Finalization> {
        Box::pin(std::future::ready(Finalization::default()))
    }

    /// Waits for a backup that the previous release can restore. The error says why it has failed. By default, there is
    /// nothing to keep.
    fn keep_way_back(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(std::future::ready(Ok(())))
    }

    /// Returns the clock of every node.
    fn clocks(&self) -> BoxFuture<'_, ClocksView>;

    /// Confirms for an operator that the clock of `node` is right. That node then takes the lead.
    fn confirm_clock(&self, node: u64, deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>>;

    /// Tells the leader that a member of a consumer group is alive.
    fn heartbeat<'a>(
        &'a self,
        group: &'a str,
        member: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<(), Unavailable>>;
}
