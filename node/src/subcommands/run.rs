//! `shopnode run`: opens a node, serves it, and stops it cleanly.

use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use futures::future::OptionFuture;
use net::{GossipConfig, ProbeTimings};
use shopnode_auth::Keys;
use shopnode_backup::BackupService;
use shopnode_base::config::{Config, ConfigError, RaftProfile};
use shopnode_base::data_dir::REHEARSAL;
use shopnode_base::exit_error::ExitError;
use shopnode_base::node_info::node_name;
use shopnode_base::quarantine::Reason;
use shopnode_cluster::clock_skew::{self, ClockSkewWatch};
use shopnode_cluster::disk_reserve::DiskReserveWatch;
use shopnode_cluster::health::{StartsFile, Watchdog};
use shopnode_cluster::membership;
use shopnode_cluster::replica::{ReplicaError, fresh_copy, scrub};
use shopnode_gateway::App;
use shopnode_gateway::state::spool::Spool;
use shopnode_images::{ScaledImages, prepare_new};
use shopnode_integrations::configured;
use shopnode_integrations::guarded::GuardedClient;
use shopnode_telemetry::store::Store;
use shopnode_telemetry::{Metrics, OfNode};
use shopnode_workers::Workers;
use shopnode_workers::archive::{self, Archiving};
use storage::Fault;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinError;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::node::client_listeners::ClientListeners;
use crate::node::external_services;
use crate::node::record_reconciler::RecordReconciler;
use crate::node::service_manager::ServiceManager;
use crate::node::upgrade::copies::Copies;
use crate::node::upgrade::finalizer::Finalizer;
use crate::node::upgrade::first_raise::reach_served_version;
use crate::node::upgrade::way_back;
use crate::node::{Node, duplicate_node, open_files, sampler};
use crate::subcommands::arguments::RunArguments;
use crate::subcommands::load_config::load_config;

/// How long the process waits for leftover threads after the node is closed, such as a stuck name lookup.
const THREADS_LIMIT: Duration = Duration::from_secs(1);

/// How long closing the log and the state may take. The next start replays anything unwritten from the log. A node that
/// cannot stop would be worse.
const CLOSE_LIMIT: Duration = Duration::from_secs(20);
/// How long the read model may catch up at the end. If it needs longer, the next start does the rest.
const READ_MODEL_LIMIT: Duration = Duration::from_secs(5);
/// The limit for saving and committing the traffic counters.
const TRAFFIC_LIMIT: Duration = Duration::from_secs(4);

/// How long the node may take to leave gossip.
const LEAVE_LIMIT: Duration = Duration::from_millis(500);

/// How long the node waits to become ready before it accepts connections.
const READY_BEFORE_LISTENING: Duration = Duration::from_secs(1);

/// Serves until SIGTERM or SIGINT. SIGHUP reloads the certificate.
///
/// # Errors
/// When the node cannot start, or its storage fails while it runs.
pub fn run(arguments: &RunArguments) -> Result<()> {
    let (data, mut config) = load_config(arguments.data.as_deref(), arguments.config.as_deref())?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("gateway")
        .thread_keep_alive(raft::BLOCKING_KEEP_ALIVE)
        .build()
        .context("cannot start threads")?;
    crate::allocator::collect_periodically().context("cannot start threads")?;
    let metrics = Metrics::new()?;
    let kept = Store::new(&data, &config.telemetry, metrics.clone());
    let name = node_name(&config);
    let node =
        OfNode { name: &name, runtime: runtime.handle(), store: kept.clone(), metrics: metrics.clone() };
    let logs = shopnode_telemetry::install(&config.telemetry, Some(node))?;
    open_files::fit(&mut config);
    warn_of_public_path(&config);
    if data.join(REHEARSAL).exists() {
        tracing::warn!("this node is a rehearsal: providers, webhooks, workers and backups are off");
    }
    let ended = runtime.block_on(async {
        // The handler stays for the life of the process. So SIGHUP never ends a node, also while it replays its log or has no
        // certificate to reload.
        drop(signal(SignalKind::hangup()).context("cannot listen for signals")?);
        serve(Node::open(config, &data, &arguments.peers, metrics).await?, &data, kept).await
    });
    logs.flush();
    runtime.shutdown_timeout(THREADS_LIMIT);
    match ended? {
        Ending::Asked => Ok(()),
        Ending::NeedsCopy => start_again(),
    }
}

fn warn_of_public_path(config: &Config) {
    let Some(url) = &config.http.public_url else { return };
    if url.path() != "/" || url.query().is_some() || url.fragment().is_some() {
        tracing::warn!(
            %url,
            "http.public_url has a path, but pages link to the root of its host: use a dedicated host for \
             the shop, such as https://shop.example"
        );
    }
}

/// The reason why the node has stopped serving.
pub enum Ending {
    Asked,
    /// A majority has another state: this node restarts and fetches a copy of it.
    NeedsCopy,
}

/// Replaces this process with a new one that has the same arguments. A service manager restarts the node itself, and
/// counts the restarts.
fn start_again() -> Result<()> {
    if std::env::var_os("NOTIFY_SOCKET").is_some() {
        let text =
            "this node's state differs from the majority's: the node will fetch a copy when it is restarted";
        return Err(ExitError { code: "state_outvoted", text: text.to_owned() }.into());
    }
    let program = std::env::current_exe().context("cannot find the running binary to restart it")?;
    let error = Command::new(program).args(std::env::args_os().skip(1)).exec();
    Err(error).context("cannot restart to fetch a copy of the state: restart this node manually")
}

/// Serves an open node until it stops. Unlike [`run`], this can run several times in one process.
///
/// # Errors
/// As [`run`].
pub async fn serve(node: Arc<Node>, data: &Path, kept: Option<Arc<Store>>) -> Result<Ending> {
    let writer = kept.as_ref().map(|kept| kept.start_writer(data, &node.config.storage));
    let _writer = writer.transpose().context("cannot start threads")?;
    if let Some(kept) = &kept {
        node.replica.peers.set_telemetry(kept.clone());
    }
    let stop_delay = Duration::from_millis(node.config.http.stop_delay_ms);
    node.shutdown.on_signals(stop_delay).context("cannot listen for signals")?;
    let app = gateway_app(&node)?;
    // Most nodes can serve at once, so their first clients get a result and not an error. A node that cannot serve says
    // why.
    let _ = node.replica.ready(READY_BEFORE_LISTENING).await;
    shopnode_app::passkeys::warn_if_host_changed(&app);
    let clients = ClientListeners::open(&node)?;
    let starts = StartsFile::add(data, node.clock.now_ms(), &node.replica.health);
    let address = clients.address;
    let cluster = node.cluster_address();
    if node.config.cluster.is_unreachable() {
        tracing::warn!(
            cluster,
            "no other node can reach this address: set cluster.advertise before another node joins"
        );
    }
    let record_reconciler = tokio::spawn(RecordReconciler::new(node.clone()).run());
    tracing::info!(node = node.identity.node, http = %address, cluster, data = %data.display(), "serving");
    notify_service_manager(&node, address);
    let sampler = kept.map(|kept| tokio::spawn(sampler::run(node.clone(), app.clone(), kept)));
    let preparer = prepare_images(&node, &app);
    let stop_traffic = crate::node::traffic::start(&node, &app);
    let alerts = crate::node::alerts::start(&node, &app);
    let ended = serve_until_shutdown(&node, app, clients).await;
    alerts.await;
    if matches!(ended, Ok(Ending::Asked)) {
        starts.clear();
    }
    if tokio::time::timeout(TRAFFIC_LIMIT, stop_traffic).await.is_err() {
        tracing::warn!("timed out saving the traffic counters");
    }
    // The next start repeats their work.
    for task in sampler.into_iter().chain(preparer).chain([record_reconciler]) {
        task.abort();
        let _ = task.await;
    }
    if tokio::time::timeout(CLOSE_LIMIT, node.replica.close()).await.is_err() {
        tracing::error!("timed out closing the state: the next start replays the log");
        // Dropping the state waits for its files. The end of the process does not.
        std::mem::forget(node);
    } else {
        let read_model = node.read_model.clone();
        tokio::task::spawn_blocking(move || read_model.stop(READ_MODEL_LIMIT)).await?;
    }
    tracing::info!("ended");
    ended
}

/// Notifies systemd that the node serves, is alive, or stops. A node whose storage has failed sends no more watchdog
/// messages.
fn notify_service_manager(node: &Arc<Node>, http: SocketAddr) {
    let Some(manager) = ServiceManager::of_process() else { return };
    manager.ready(&format!("node {} serves {http}", node.identity.node));
    let shutdown = node.shutdown.clone();
    let faulted = node.replica.host.faulted();
    tokio::spawn(async move {
        let healthy = || faulted.borrow().is_none();
        let lives = async {
            manager.live(healthy).await;
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = lives => {}
            () = shutdown.begun() => manager.stopping(),
        }
    });
}

fn gateway_app(node: &Arc<Node>) -> Result<App> {
    let staff_sign_in = node.config.staff_sign_in();
    if !staff_sign_in {
        tracing::info!(
            "http.public_url is not an https URL: customers cannot sign in, and staff only at http://localhost"
        );
    }
    Ok(App::new(shopnode_gateway::Resources {
        core: node.clone(),
        health: node.clone(),
        images: Arc::new(node.blobs.clone()),
        files: shopnode_gateway::PrivateFileStore::new(Arc::new(node.files.clone()), &node.config),
        cluster: node.clone(),
        read_model: node.read_model.clone(),
        node: node.identity.node,
        clock: node.clock,
        metrics: node.metrics.clone(),
        keys: keys(node)?,
        staff_sign_in,
        http: node.config.http.clone(),
        rate_limit: node.config.rate_limit.clone(),
        guard: guard(&node.config)?,
        balance: node.config.balance.clone(),
        cache: node.config.cache.clone(),
        configured_providers: external_services::accepted(&node.config),
        configured_payments: shopnode_workers::payments::by_name(Vec::from_iter(configured::sandbox(
            &node.config,
        )?)),
        connections: shopnode_integrations::connections::Connections::new(&node.config, node.seal.clone())?
            .with_metrics(node.metrics.clone())
            .into(),
        backups: Arc::new(backup_service(node)?),
        outside_provider: configured::open_id(&node.config)?,
        staff_provider: configured::staff_open_id(&node.config)?,
        staff_passwords: !node.config.staff_sign_in.only,
        webhooks: configured::webhooks(&node.config)?,
        outbound: GuardedClient::new(node.config.outbound.clone()),
        spool: Spool::within(node.directory.root()),
        tax: configured::tax(&node.config)?,
        routes: crate::router,
        error_page: shopnode_pages::error_page,
        scaled_images: scaled_images(node),
        storefront: shopnode_gateway::UpstreamProxy::open(
            &node.config.edge.upstream,
            open_files::storefront_connections(&node.config),
        )?,
    }))
}

fn scaled_images(node: &Node) -> ScaledImages {
    let most_bytes = node.config.storage.scaled_images_mb << 20;
    ScaledImages::within(node.directory.root(), most_bytes, node.metrics.clone())
}

fn prepare_images(node: &Node, app: &App) -> Option<tokio::task::JoinHandle<()>> {
    let storage = &node.config.storage;
    let health = app.health.clone();
    (storage.prepare_images && storage.scaled_images_mb > 0).then(|| {
        let has_room = Box::new(move || !health.refuses_data());
        tokio::spawn(prepare_new(app.scaled_images.clone(), node.blobs.store.clone(), has_room))
    })
}

fn guard(config: &Config) -> Result<shopnode_gateway::Guard, ConfigError> {
    let countries = shopnode_gateway::Countries::load(config.http.countries_file.as_deref())
        .map_err(|error| ConfigError::Refused { problems: vec![error.to_string()] })?;
    Ok(shopnode_gateway::Guard::new(countries, config.rate_limit.enabled))
}

fn backup_service(node: &Node) -> Result<BackupService, ConfigError> {
    let cluster_id = node.identity.cluster.map(|cluster| cluster.to_string()).unwrap_or_default();
    let root = node.directory.root();
    let service = BackupService::new(&node.config, root, node.seal.clone(), cluster_id, node.identity.node)?;
    Ok(service.of_node(node.replica.store.clone(), &node.directory.secrets()))
}

fn archiving(node: &Node, app: &App) -> Option<Archiving> {
    node.config.archives().then(|| Archiving {
        service: app.backups.clone(),
        replica: node.replica.clone(),
        blobs: node.blobs.clone(),
        files: node.files.clone(),
        status: node.archive.clone(),
    })
}

fn start_workers(node: &Node, app: &App) -> Result<Workers> {
    let for_payments = app.clone();
    let for_tax = app.clone();
    let meta_url =
        node.config.marketing.meta_base_url.clone().context("marketing.meta_base_url is not set")?;
    Ok(Workers::start(shopnode_workers::Resources {
        replica: node.replica.clone(),
        clock: node.clock,
        metrics: node.metrics.clone(),
        node: node.identity.node,
        settings: node.config.workers.clone(),
        providers: Arc::new(move |name| for_payments.payment_provider(name)),
        connected_providers: {
            let app = app.clone();
            Arc::new(move |stored| app.connections.hosted(stored).map_err(|error| format!("{error:#}")))
        },
        return_urls: shopnode_workers::payments::ReturnUrls {
            public_base: app.public_base.clone(),
            has_upstream: !node.config.edge.upstream.addresses.is_empty(),
            guests: app.keys.guests.clone(),
        },
        tax: Arc::new(move || for_tax.stripe()),
        meta: shopnode_workers::MetaClient {
            meta: shopnode_integrations::meta::Meta::new(meta_url),
            seal: node.seal.clone(),
            public_base: app.public_base.clone(),
        },
        connections: app.connections.clone(),
        webhooks: app.connections.webhooks.clone(),
        seal: node.seal.clone(),
        mail: external_services::mail(&node.config, app.clone()),
        account_mails: app.keys.account_mails.clone(),
        copy_images: shopnode_app::imports::image_copier(app.clone()),
        sms: configured::sms(&node.config.sms)?,
        certificate: external_services::certificate(&node.config.http, &node.seal)?,
        archive: archiving(node, app),
        mirror: node.mirroring()?,
    }))
}

fn start_membership(node: &Node) -> membership::MembershipTasks {
    let config = &node.config;
    let gossip = GossipConfig {
        node: node.identity.node,
        address: node.info().cluster,
        started_ms: node.clock.now_ms(),
        probe_timings: match config.raft.profile {
            RaftProfile::Wan => ProbeTimings::WAN,
            RaftProfile::Lan | RaftProfile::Fast => ProbeTimings::LAN,
        },
        // Gossip chooses the nodes to probe by this seed. Any number that differs between nodes works.
        seed: node.clock.now_ms() ^ node.identity.node,
    };
    let peers = node.replica.peers.clone();
    node.membership.start(gossip, move || peers.own_load())
}

/// Serves until a shutdown starts or storage fails. Requests and background work then finish at the same time.
async fn serve_until_shutdown(node: &Arc<Node>, app: App, clients: ClientListeners) -> Result<Ending> {
    let membership = start_membership(node);
    let exchange =
        tokio::spawn(shopnode_gateway::exchange_limits(app.rate_limits.clone(), node.replica.peers.clone()));
    let reads = SharedReads::begin(node, &app);
    let reading_stop = CancellationToken::new();
    let mut compaction = tokio::spawn({
        let compactor = node.compactor.clone();
        let resources = node.compaction_resources();
        let stop = reading_stop.clone();
        async move { compactor.run(&resources, &stop).await }
    });
    let mut scrubbing = tokio::spawn({
        let resources = node.scrub_resources();
        let stop = reading_stop.clone();
        async move { scrub::run(&resources, &stop).await }
    });
    let clock_watch = ClockSkewWatch::new(node.replica.clone(), node.clock, node.metrics.clone());
    let clock_watch = AbortOnDropHandle::new(tokio::spawn(clock_watch.run(clock_skew::CHECK_EVERY)));
    let watchdog = Watchdog::new(node.replica.clone(), &node.config.http);
    let watchdog = AbortOnDropHandle::new(tokio::spawn(watchdog.run()));
    let reserve = DiskReserveWatch::new(
        node.replica.clone(),
        vec![node.directory.wal(), node.directory.state()],
        node.config.storage.clone(),
        node.metrics.clone(),
    );
    let reserve = AbortOnDropHandle::new(tokio::spawn(reserve.run()));
    let consumers = node.consumers.clone().watch(node.replica.clone(), node.metrics.clone());
    let consumers = AbortOnDropHandle::new(tokio::spawn(consumers));
    let blobs = [&node.blobs, &node.files]
        .map(|blobs| AbortOnDropHandle::new(tokio::spawn(blobs.clone().follow(node.config.storage.clone()))));
    let images = AbortOnDropHandle::new(tokio::spawn(shopnode_app::catalog::lost_images::watch(app.clone())));
    let removals = [
        AbortOnDropHandle::new(tokio::spawn(shopnode_app::catalog::deleted_images::follow(app.clone()))),
        AbortOnDropHandle::new(tokio::spawn(shopnode_app::catalog::unused_images::watch(app.clone()))),
    ];
    let files =
        AbortOnDropHandle::new(tokio::spawn(shopnode_app::private_files::replicate::follow(app.clone())));
    let archive = archiving(node, &app).map(|archiving| archive::follow(archiving, node.metrics.clone()));
    let _archive = archive.map(|following| AbortOnDropHandle::new(tokio::spawn(following)));
    let lost_jobs = AbortOnDropHandle::new(tokio::spawn(shopnode_app::jobs::supervise_jobs(app.clone())));
    let serving = tokio::spawn(clients.serve(app.clone(), node.shutdown.clone()));
    let mut workers = None;
    let ending = tokio::select! {
        Err(error) = work(node, app, &mut workers) => Err(error),
        () = node.shutdown.begun() => Ok(Ending::Asked),
        fault = storage_fault(node) => Err(fault),
        duplicate = duplicate_node::watch(node) => Err(duplicate),
        ended = &mut compaction => Err(state_fault(node, ended)),
        ended = &mut scrubbing => match ended {
            Ok(Ok(Some(reason))) => needs_copy(node, &reason),
            ended => Err(state_fault(node, ended.map(|scrubbed| scrubbed.map(drop)))),
        },
        reason = shopnode_cluster::replica::quarantine::watch(&node.replica, &node.directory, &node.metrics) => needs_copy(node, &reason),
    };
    node.shutdown.begin();
    drop(lost_jobs);
    reading_stop.cancel();
    membership.stop(LEAVE_LIMIT).await;
    let drain = Duration::from_millis(node.config.http.drain_timeout_ms);
    // The gateway enforces the drain time itself: it cuts the remaining connections when it is over.
    let stopping = OptionFuture::from(workers.map(|workers| async move { workers.stop().await }));
    let (served, worked) = tokio::join!(serving, tokio::time::timeout(drain, stopping));
    exchange.abort();
    drop((reads, clock_watch, watchdog, reserve, consumers, blobs, images, removals, files));
    // These tasks hold the state. Closing the state waits for the piece that they are working on.
    if !compaction.is_finished() && tokio::time::timeout(drain, compaction).await.is_err() {
        tracing::warn!("a compaction was still writing new files; the next start removes them");
    }
    if !scrubbing.is_finished() && tokio::time::timeout(drain, scrubbing).await.is_err() {
        tracing::warn!("a scrub was still reading the state");
    }
    if let Err(error) = served {
        tracing::error!(%error, "the gateway panicked");
    }
    if worked.is_err() {
        tracing::warn!("background work was still running; the next start resumes it");
    }
    ending
}

/// Starts the workers once the state is new enough, and looks after upgrades. It returns only with an error.
async fn work(node: &Arc<Node>, app: App, workers: &mut Option<Workers>) -> Result<()> {
    // Only a node that joins or rejoins waits here, and `/readyz` says why.
    reach_served_version(node, drop).await?;
    *workers = Some(start_workers(node, &app)?);
    let copies = Copies::within(node.directory.root());
    tokio::join!(
        Finalizer::new(node.clone()).run(),
        way_back::serve(node, &app),
        copies.expire(node.clock, &node.replica.host)
    );
    Ok(())
}

/// The tasks by which nodes answer reads for each other, until dropped.
struct SharedReads {
    _for_peers: Arc<shopnode_gateway::ForPeers>,
    _passing_on: AbortOnDropHandle<()>,
}

impl SharedReads {
    fn begin(node: &Node, app: &App) -> SharedReads {
        let peers = node.replica.peers.clone();
        let _for_peers = shopnode_gateway::serve_peers(app.clone(), &peers);
        // A node that passes reads on needs the load of its peers.
        let present = peers.watch();
        let balance = app.balancer.clone();
        let passing_on = tokio::spawn(async move {
            balance.follow(Arc::new(peers)).await;
            drop(present);
        });
        SharedReads { _for_peers, _passing_on: AbortOnDropHandle::new(passing_on) }
    }
}

/// Returns the keys that authenticate requests.
fn keys(node: &Node) -> Result<Keys> {
    let public_url = node.config.http.public_url.as_ref().map(|_| node.config.http.public_base());
    let seal = node.seal.with_salt(node.replica.known.salt());
    Ok(Keys::new(Arc::new(seal), &node.config.cluster.name, public_url)?)
}

/// Returns that the node needs a copy of the state. If its last copy went wrong too, an operator has to check the
/// machine first.
fn needs_copy(node: &Node, reason: &Reason) -> Result<Ending> {
    if node.replica.took_copy {
        let text = format!(
            "{reason}, even after this node fetched a fresh copy: check this machine's disk and memory, \
             and replace the machine"
        );
        return Err(ExitError { code: "state_outvoted", text }.into());
    }
    Ok(Ending::NeedsCopy)
}

/// Returns the error of a task that works on the state's files. Such a task ends by itself only after a fault.
fn state_fault(node: &Node, ended: Result<Result<(), Fault>, JoinError>) -> anyhow::Error {
    match ended {
        Ok(Err(fault)) => {
            let error = ReplicaError::from(fault);
            let advice = fresh_copy::advice(&error, node.identity.node, node.directory.root());
            anyhow::Error::from(error)
                .context(advice)
                .context("this node is stopping because its state is damaged")
        }
        Ok(Ok(())) => anyhow!("the storage maintenance task exited unexpectedly"),
        Err(error) => anyhow!("the storage maintenance task exited: {error}"),
    }
}

async fn storage_fault(node: &Node) -> anyhow::Error {
    let mut faulted = node.replica.host.faulted();
    match faulted.wait_for(Option::is_some).await {
        Ok(fault) => {
            anyhow!("storage failed and this node is stopping: {}", fault.as_deref().unwrap_or_default())
        }
        Err(_) => anyhow!("the replicated log stopped unexpectedly"),
    }
}
