//! Opens one node and connects its parts.

pub mod alerts;
pub mod client_listeners;
mod configuration;
mod core;
pub mod duplicate_node;
pub mod external_services;
mod failover;
mod mirror;
pub mod open_files;
mod read_model;
pub mod record_reconciler;
pub mod sampler;
pub mod service_manager;
pub mod shutdown;
pub mod traffic;
pub mod unfinished_recovery;
pub mod upgrade;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use net::{ClusterId, Isolated, QuicConfig, QuicTransport, Transport};
use raft::NodeInfo;
use shop::Timestamp;
use shop::version::SERVED_FROM;
use shopnode_api_types::cluster::{CertificateExpiry, RoundTrip};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Config;
use shopnode_base::data_dir::DataDir;
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::peers_file::PeersFile;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::enrolment::{self, Credentials, JoinServer, establish, signing_authority};
use shopnode_cluster::membership::Membership;
use shopnode_cluster::peers::BlobClass;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::replica::compaction::{self, Compactor};
use shopnode_cluster::replica::images::Blobs;
use shopnode_cluster::replica::{Replica, ReplicaError, fresh_copy, scrub};
use shopnode_sql::ReadModel;
use shopnode_telemetry::Metrics;
use shopnode_workers::archive::ArchiveStatus;
use shopnode_workers::consumers::Consumers;
use shopnode_workers::mirror::MirrorStatus;
use storage::{BlobStore, Store};

use self::shutdown::Shutdown;
use self::upgrade::first_raise::reach_served_version;
use self::upgrade::old_data::{self, OldData};
use self::upgrade::way_back::WayBack;

/// How often to check, every 10 ms, whether the closed state has been released.
const RELEASE_LOOKS: u32 = 500;
/// The limit for a cluster of one node to elect its leader.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// An open node: its directory is locked, its state is open, and its log is replayed.
#[derive(Debug)]
pub struct Node {
    pub config: Config,
    pub identity: Identity,
    pub directory: DataDir,
    pub seal: Arc<SealKey>,
    pub clock: SystemClock,
    pub metrics: Metrics,
    pub replica: Replica,
    pub read_model: Arc<ReadModel>,
    pub blobs: Blobs,
    /// The pieces of private files.
    pub files: Blobs,
    pub membership: Membership,
    pub compactor: Compactor,
    pub way_back: WayBack,
    pub consumers: Consumers,
    pub archive: ArchiveStatus,
    pub mirror: MirrorStatus,
    /// The transport to the other nodes. `replica` uses it too.
    pub endpoint: Arc<QuicTransport>,
    pub shutdown: Shutdown,
    /// Set once the records show that this node was removed from the cluster. It stays set.
    pub is_removed: AtomicBool,
}

impl Node {
    /// Opens lock, identity, seal key, state and log, in this order, and upgrades old data. The node does not serve yet.
    /// `moved` has addresses of other nodes that this node cannot learn from its peers.
    ///
    /// # Errors
    /// The first part that cannot be opened, with advice for the operator.
    pub async fn open(
        config: Config,
        root: &Path,
        moved: &[(u64, String)],
        metrics: Metrics,
    ) -> Result<Arc<Node>> {
        let directory = DataDir::open(root)?;
        unfinished_recovery::check(root)?;
        let mut identity = enrolment::identity_of(&directory)?;
        let seal = Arc::new(seal_key(&config, &directory)?);
        let clock = SystemClock::start();
        let cluster = match identity.cluster {
            Some(cluster) => cluster,
            None => found_cluster(&config, &mut identity, &directory, &seal, clock).await?,
        };
        let mut proof = proof(&directory, cluster, identity.node, &seal, &clock)?;
        let expired = enrolment::expired(&proof, clock.now_ms())?;
        if let Some(expired) = expired
            && fresh_copy::is_requested(root)
        {
            return Err(fresh_copy::without_certificate(expired.at, identity.node, root).into());
        }
        let mut store = open_store(&config, &directory, identity.node).await?;
        duplicate_node::refuse(&config, &store, proof.clone()).await?;
        let mut placeholder = None;
        if let Some(old) = OldData::of(&store, identity.node)? {
            old_data::close(store).await?;
            if expired.is_some() {
                // The task that renews a certificate starts after the upgrade, which needs the other nodes.
                proof = enrolment::certify(&directory, identity.node, &seal, &clock)?.unwrap_or(proof);
            }
            let endpoint = endpoint(&config, root, proof.clone(), moved);
            placeholder = Some(old.prepare(&config, &directory, Some(endpoint), clock).await?);
            store = open_store(&config, &directory, identity.node).await?;
        }
        // The read model follows the replay of the log. A fresh copy deletes its files, so it then starts afterwards.
        let keeps_state = !fresh_copy::is_requested(root);
        let read_model = keeps_state.then(|| read_model::start(&config, root, &store)).transpose()?;
        let endpoint = Arc::new(endpoint(&config, root, proof, moved));
        let replica = Replica::start(
            store,
            &config,
            &identity,
            &directory,
            endpoint.clone(),
            clock,
            Arc::new(clock),
            &metrics,
        )
        .await;
        let replica = replica.map_err(|error| advised(error, identity.node, root))?;
        let read_model = read_model.map_or_else(|| read_model::start(&config, root, &replica.store), Ok)?;
        // With a different seal key, this node could not decrypt the secrets of its peers.
        let signer = signing_authority(&replica.store.view().in_scope(STORE), &seal);
        let signs = match signer.map(|signer| signer.is_some()).with_context(fresh_copy::without_seal_key) {
            Ok(signs) => signs,
            Err(wrong) => {
                replica.close().await;
                return Err(wrong);
            }
        };
        if let Some(expired) = expired
            && !signs
        {
            replica.close().await;
            return Err(fresh_copy::without_certificate(expired.at, identity.node, root).into());
        }
        let images = directory.blobs();
        let images = tokio::task::spawn_blocking(move || BlobStore::open(&images)).await?;
        let images = images.context("cannot open this node's image store")?;
        let blobs = Blobs::new(BlobClass::Images, Arc::new(images), &replica);
        let files = directory.files();
        let files = tokio::task::spawn_blocking(move || BlobStore::open(&files)).await?;
        let files = Arc::new(files.context("cannot open this node's private files")?);
        let files = Blobs::new(BlobClass::PrivateFiles, files, &replica);
        let membership = Membership::new(replica.clone(), identity.node);
        endpoint.set_registrar(Arc::new(JoinServer {
            host: replica.host.clone(),
            store: replica.store.clone(),
            proposer: replica.proposer.clone(),
            seal: seal.clone(),
            clock,
            cluster,
            cluster_name: config.cluster.name.clone(),
            model: configuration::model_node(identity.node, &config),
        }));
        let shutdown = Shutdown::new();
        let node = Arc::new(Node {
            config,
            identity,
            directory,
            seal,
            clock,
            metrics,
            replica,
            read_model,
            blobs,
            files,
            membership,
            compactor: Compactor::default(),
            way_back: WayBack::default(),
            consumers: Consumers::default(),
            archive: ArchiveStatus::new(clock),
            mirror: MirrorStatus::default(),
            endpoint,
            shutdown,
            is_removed: AtomicBool::new(false),
        });
        let weak = Arc::downgrade(&node);
        node.replica
            .peers
            .set_condition(move || weak.upgrade().map_or_else(Condition::starting, |node| node.condition()));
        let weak = Arc::downgrade(&node);
        node.replica.peers.on_config(Arc::new(move |request| {
            weak.upgrade().ok_or("this node is stopping")?.answer_config(request)
        }));
        let compactor = node.compactor.clone();
        node.replica.peers.on_compact(move || compactor.ask());
        node.consumers.listen(&node.replica);
        let endpoint = node.endpoint.clone();
        node.replica.peers.set_own_authority(move || enrolment::signer_of(&endpoint.identity()));
        if let Some(placeholder) = placeholder {
            if let Err(error) = reach_served_version(&node, |reason| placeholder.report(reason)).await {
                node.replica.close().await;
                return Err(error);
            }
            placeholder.close().await;
        }
        Ok(node)
    }

    /// Returns whether the state is new enough to be served. That of a node that has just joined is not.
    fn has_served_version(&self) -> bool {
        self.replica.host.active_version() >= SERVED_FROM
    }

    /// What compaction needs of this node.
    pub fn compaction_resources(&self) -> compaction::Resources {
        compaction::Resources {
            replica: self.replica.clone(),
            node: self.identity.node,
            settings: self.config.storage.clone(),
            metrics: self.metrics.clone(),
            directory: self.directory.state(),
        }
    }

    /// What a scrub needs of this node.
    pub(crate) fn scrub_resources(&self) -> scrub::Resources {
        scrub::Resources {
            replica: self.replica.clone(),
            clock: self.clock,
            settings: self.config.storage.clone(),
            metrics: self.metrics.clone(),
            root: self.directory.root().to_path_buf(),
        }
    }

    /// Returns the address at which other nodes reach this one.
    pub fn cluster_address(&self) -> String {
        self.config.cluster.advertised(self.endpoint.local_address())
    }

    /// Returns this node's name, zone and addresses.
    pub fn info(&self) -> NodeInfo {
        NodeInfo { cluster: self.cluster_address(), ..node_info(&self.config) }
    }

    /// Returns the status that this node reports to its peers.
    fn condition(&self) -> Condition {
        Condition {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            http: self.config.http.public_base(),
            draining: self.shutdown.has_begun() || self.membership.is_draining(),
            works: self.config.workers.enabled,
            unready: self.why_unready(),
            load_per_mille: shopnode_gateway::Balance::load_per_mille(&self.metrics),
            services: external_services::configured(&self.config),
            disk: self.replica.peers.disk_reserve().space(),
            certificates: CertificateExpiry {
                cluster: net::validity_of(self.endpoint.identity().certificate())
                    .ok()
                    .map(|validity| Timestamp::from_millis(validity.until_ms)),
                https: self.metrics.tls.certificate_expiry_ms().map(Timestamp::from_millis),
            },
            read_model: self.read_model_condition(),
            backup: self.config.archives().then(|| self.archive.condition(&self.config.backup)),
            backup_destination: self.config.archives().then(|| self.archive.destination()),
            kafka: self.config.kafka.advertised(),
            mirror: self.mirror_condition(),
            health: Some(self.replica.health.report(self.round_trips())),
            files_to_archive: self.archive.files_to_archive(),
        }
    }

    fn round_trips(&self) -> Vec<RoundTrip> {
        let peers = self.endpoint.peer_stats().into_iter();
        peers
            .filter_map(|stats| {
                Some(RoundTrip { node: stats.peer, time_us: stats.round_trip?.as_micros() as u64 })
            })
            .collect()
    }

    /// Returns the reasons why this node cannot serve now; empty when it can.
    pub fn why_unready(&self) -> Vec<String> {
        if self.is_removed.load(Ordering::Relaxed) || self.endpoint.removed_by().is_some() {
            return vec![
                "this node was removed from the cluster: its machine can join as a new node, with an empty \
                 data directory"
                    .to_owned(),
            ];
        }
        let mut reasons = self.replica.unready();
        reasons.extend(self.replica.lag(&self.config.http));
        reasons.extend(self.replica.health.unready());
        if reasons.is_empty() && !self.has_served_version() {
            reasons.push(format!("this node's state has not reached active version {SERVED_FROM} yet"));
        }
        if reasons.is_empty() && self.replica.health.awaits_first_answer() {
            reasons.push("the leader has not yet responded to a request of this node".to_owned());
        }
        if self.shutdown.is_announced() {
            reasons.push("this node is shutting down".to_owned());
        }
        if self.membership.is_draining() {
            reasons.push(format!(
                "this node is draining: run `shopctl node undrain {}` to return it to service",
                self.identity.node
            ));
        }
        reasons
    }
}

async fn open_store(config: &Config, directory: &DataDir, node: u64) -> Result<Arc<Store>> {
    Replica::open_store(config, directory).await.map_err(|error| advised(error, node, directory.root()))
}

/// Returns a transport that knows the other nodes' last addresses. It is not started.
fn endpoint(config: &Config, root: &Path, proof: net::Identity, moved: &[(u64, String)]) -> QuicTransport {
    let seeds = config.cluster.seeds.clone();
    let endpoint = QuicTransport::new(QuicConfig { seeds, ..QuicConfig::new(proof, config.cluster.listen) });
    for (peer, address) in PeersFile::within(root).read() {
        endpoint.add_peer_address(peer, &address);
    }
    for (peer, address) in moved {
        endpoint.add_peer_address(*peer, address);
    }
    endpoint
}

/// Adds advice for the operator to an error of the replica.
fn advised(error: ReplicaError, node: u64, root: &Path) -> anyhow::Error {
    let advice = fresh_copy::advice(&error, node, root);
    anyhow::Error::from(error).context(advice)
}

/// Loads the seal key. The error says where else to find it.
fn seal_key(config: &Config, directory: &DataDir) -> Result<SealKey> {
    let configured = config.node.seal_key_file.as_ref();
    let found = SealKey::load(configured, &directory.secrets());
    match configured {
        // The error already names the configured file.
        Some(_) => Ok(found?),
        None => found.with_context(fresh_copy::without_seal_key),
    }
}

/// Returns this node's credentials. If they are lost, the node signs a new certificate with the authority in its state.
fn proof(
    directory: &DataDir,
    cluster: ClusterId,
    node: u64,
    seal: &SealKey,
    clock: &SystemClock,
) -> Result<net::Identity> {
    let credentials = Credentials::within(&directory.secrets());
    let lost = match credentials.load(cluster, node) {
        Ok(proof) => return Ok(proof),
        Err(lost) => lost,
    };
    if let Some((_, other)) = credentials.names().filter(|named| *named != (cluster, node)) {
        return Err(lost).context(fresh_copy::of_two_nodes(node, other));
    }
    match enrolment::certify(directory, node, seal, clock)? {
        Some(proof) => {
            tracing::warn!(%lost, "this node issued itself a new certificate");
            Ok(proof)
        }
        None => Err(lost).context(fresh_copy::without_credentials(node, directory.root())),
    }
}

/// Creates the id and certificate authority of a single node's cluster that has none, as `init` does. Its directory is
/// of an earlier version or was restored from a backup. The id is written last, so that the next start repeats an
/// interrupted attempt.
async fn found_cluster(
    config: &Config,
    identity: &mut Identity,
    directory: &DataDir,
    seal: &SealKey,
    clock: SystemClock,
) -> Result<ClusterId> {
    let store = open_store(config, directory, identity.node).await?;
    let old = OldData::of(&store, identity.node)?;
    old_data::close(store).await?;
    if let Some(old) = old {
        // The copy must come before the first command.
        old.prepare(config, directory, None, clock).await?.close().await;
    }
    tracing::info!("this directory has no cluster id yet: creating an id and a certificate authority");
    let replica = Replica::open(config, identity, directory, Arc::new(Isolated), clock, &Metrics::new()?)
        .await
        .map_err(|error| advised(error, identity.node, directory.root()))?;
    let found = async {
        replica.ready(READY_WITHIN).await?;
        // After a long stop the clock may need a confirmation, which only a node that serves can get.
        replica.host.fall_back_to_log_time(true);
        let credentials = Credentials::within(&directory.secrets());
        establish(&replica, config, identity.node, seal, &clock, &credentials).await
    };
    let found = found.await;
    replica.close().await;
    let store = replica.store.clone();
    drop(replica);
    // The files are free once the last owner has dropped the store. That drop can take long, so it must happen here.
    for _ in 0..RELEASE_LOOKS {
        if Arc::strong_count(&store) == 1 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    tokio::task::spawn_blocking(move || drop(store)).await?;
    let cluster = found.context("cannot create a cluster from this node")?.cluster;
    identity.cluster = Some(cluster);
    identity.store(directory.root())?;
    Ok(cluster)
}
