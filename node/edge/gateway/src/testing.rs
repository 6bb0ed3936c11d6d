//! A gateway over the real shop in memory, without a log. Unit tests of routes and steps send their requests to it.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{HeaderMap, Request, StatusCode};
use secrecy::SecretString;
use serde_json::Value;
use shop::ids::{ApiKeyId, ClientId};
use shop::user::{self, AddSigningKey, CreateApiKey, CreateClient, Scopes};
use shop::version::VERSIONS;
use shop::{Actor, Command, EntryInfo, Envelope, Outcome, Reply, Shop};
use shopnode_api_types::cluster::{ClocksView, ClusterView};
use shopnode_api_types::payment::Providers;
use shopnode_auth::{ApiKeySecret, CredentialCache, Keys, changes_signing, new_signing_key};
use shopnode_backup::BackupService;
use shopnode_base::clock::{SystemClock, random};
use shopnode_base::config::Config;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::Consistency;
use shopnode_base::unavailable::Unavailable;
use shopnode_cluster::peers::membership::{ChangeRejected, MembershipChange};
use shopnode_cluster::peers::{ConfigRequest, ConfigResponse, SearchResult};
use shopnode_cluster::replica::changes::Changes;
use shopnode_cluster::replica::images::Image;
use shopnode_cluster::services::{Cluster, Core, Health, Images};
use shopnode_images::ScaledImages;
use shopnode_integrations::guarded::GuardedClient;
use shopnode_integrations::stripe::webhook::{SigningSecrets, WebhookSecrets};
use shopnode_telemetry::Metrics;
use shopnode_telemetry::store::Query;
use shopnode_telemetry::traffic::TrafficRequest;
use storage::{
    BlobHash, BlobStore, Fault, MemoryEngine, ReadBytes as _, Scope, Store, Table, Value as _, View,
};

use crate::pipeline::Pipeline;
use crate::state::app::{App, Resources};
use crate::state::spool::Spool;
use crate::steps::guard::{Countries, Guard};
use crate::upstream::UpstreamProxy;
use crate::{Problem, Reader};

/// The index of the last command, in a local table, so that each view has its own.
#[derive(serde::Serialize, serde::Deserialize)]
struct Applied(u64);
storage::versioned!(Applied, 1);

impl Table for Applied {
    const PREFIX: u8 = 0x0f;
    const NAME: &'static str = "applied";
    type Key = ();
    type Value = Applied;
}

/// Applies commands to the shop at once.
pub struct Direct {
    store: Arc<Store>,
    shop: Mutex<(Shop, u64)>,
    known: CredentialCache,
    changes: Changes,
    applied: AtomicU64,
    clock: SystemClock,
    /// How far the time in the log is behind the clock, in milliseconds.
    pub behind_ms: AtomicU64,
    /// How far it is ahead, as after a wrong clock.
    pub ahead_ms: AtomicU64,
    /// The first version, until a test raises it.
    pub active_version: AtomicU32,
    /// The error that a test wants as the answer to every command.
    pub refuse: Mutex<Option<Unavailable>>,
    /// The authority of each node's certificate, as the node reports it.
    pub signers: Mutex<BTreeMap<u64, Option<[u8; 32]>>>,
    /// The heartbeats that arrived, as `group/member`.
    pub heartbeats: Mutex<Vec<String>>,
    /// A test holds this lock to keep commands waiting.
    pub gate: Arc<tokio::sync::RwLock<()>>,
    /// Commands that are committed, but that only a linearizable barrier applies.
    pub unapplied: Mutex<Vec<Envelope>>,
    /// The number of commands and linearizable reads. In a cluster, each waits for a majority.
    pub quorum_calls: AtomicUsize,
    /// How long ago the node last heard from the cluster.
    pub silence_ms: AtomicU64,
    /// The size of all commands, as a log would hold them.
    pub log_bytes: AtomicUsize,
    /// The size of all records that commands have written.
    pub state_bytes: AtomicUsize,
    /// The highest index that the read model reports. A test lowers it to keep the read model behind.
    pub read_model_limit: AtomicU64,
}

impl Direct {
    pub fn apply(&self, envelope: &Envelope) -> Reply {
        let mut shop = self.shop.lock().unwrap_or_else(PoisonError::into_inner);
        shop.1 += 1;
        let entry = EntryInfo {
            index: shop.1,
            now_ms: self.shop_time().millis() - self.behind_ms.load(Ordering::Relaxed),
            seed: random().unwrap(),
            active_version: self.active_version.load(Ordering::Relaxed),
        };
        let payload = envelope.encode().unwrap();
        let mut tx = self.store.begin();
        let reply = shop.0.apply(&mut tx, &entry, &payload).unwrap();
        if shop.0.take_rewound().is_some() {
            self.ahead_ms.store(0, Ordering::Relaxed);
        }
        let emitted = shop.0.take_emitted();
        self.changes.record(entry.index, &emitted);
        self.changes.record_published(entry.index, &emitted, &tx).unwrap();
        self.changes.record_command(entry.index, &envelope.command);
        self.log_bytes.fetch_add(payload.len(), Ordering::Relaxed);
        self.state_bytes.fetch_add(tx.written_bytes(), Ordering::Relaxed);
        tx.set_scope(Scope::NODE);
        tx.put::<Applied>(&(), &Applied(entry.index)).unwrap();
        self.store.commit(tx).unwrap();
        self.known.committed(&emitted);
        if changes_signing(&envelope.command) {
            self.known.signing_changed();
            self.known.read_salt(&self.store).unwrap();
        }
        self.applied.store(entry.index, Ordering::Release);
        reply
    }
}

impl Direct {
    /// Returns the index of the last command.
    pub fn applied_now(&self) -> u64 {
        self.applied.load(Ordering::Acquire)
    }

    /// Returns the digest of all records.
    pub fn store_digest(&self) -> String {
        format!("{:?}", self.store.digest())
    }
}

impl Core for Direct {
    fn submit<'a>(&'a self, envelope: &'a Envelope, _: Instant) -> BoxFuture<'a, Result<Reply, Unavailable>> {
        let envelope = envelope.clone();
        Box::pin(async move {
            self.quorum_calls.fetch_add(1, Ordering::Relaxed);
            let _open = self.gate.read().await;
            if let Some(error) = self.refuse.lock().unwrap().clone() {
                return Err(error);
            }
            let payload = envelope.encode_for_log(raft::MAX_COMMAND_BYTES, self.active_version());
            if !payload.is_ok_and(|payload| payload.len() <= raft::MAX_COMMAND_BYTES) {
                return Err(Unavailable::TooLarge { bytes: 0, limit: 0 });
            }
            Ok(self.apply(&envelope))
        })
    }

    fn barrier(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        _: Instant,
    ) -> BoxFuture<'_, Result<(), Unavailable>> {
        Box::pin(async move {
            if consistency == Consistency::Linearizable {
                self.quorum_calls.fetch_add(1, Ordering::Relaxed);
                self.unapplied.lock().unwrap().drain(..).for_each(|envelope| _ = self.apply(&envelope));
            }
            let applied = self.applied.load(Ordering::Acquire);
            if min_index.is_some_and(|wanted| wanted > applied) {
                Err(Unavailable::IndexNotReached)
            } else {
                Ok(())
            }
        })
    }

    fn store(&self) -> &Arc<Store> {
        &self.store
    }

    fn applied_index(&self, view: &View<'_>) -> Result<u64, Fault> {
        let stored = view.get_bytes(&[Applied::PREFIX, 0, 0, 0, 0])?;
        stored.map_or(Ok(0), |bytes| Ok(Applied::decode(&bytes)?.0))
    }

    fn applied(&self) -> u64 {
        self.applied.load(Ordering::Acquire)
    }

    fn credentials(&self) -> &CredentialCache {
        &self.known
    }

    fn changes(&self) -> &Changes {
        &self.changes
    }

    fn is_trusted(&self) -> bool {
        true
    }
}

impl Health for Direct {
    fn unready(&self) -> Vec<String> {
        let stays_ready =
            |error: &Unavailable| matches!(error, Unavailable::DiskFull | Unavailable::ClockAhead(_));
        let refused = self.refuse.lock().unwrap().clone().filter(|error| !stays_ready(error));
        refused.map(|error| format!("{error:?}")).into_iter().collect()
    }

    fn refuses_data(&self) -> bool {
        *self.refuse.lock().unwrap() == Some(Unavailable::DiskFull)
    }

    fn refuses_clock(&self) -> bool {
        matches!(*self.refuse.lock().unwrap(), Some(Unavailable::ClockAhead(_)))
    }

    fn shop_time(&self) -> shop::Timestamp {
        self.clock.now().plus_millis(self.ahead_ms.load(Ordering::Relaxed))
    }

    fn active_version(&self) -> u32 {
        self.active_version.load(Ordering::Relaxed)
    }

    fn silence(&self) -> Option<Duration> {
        Some(Duration::from_millis(self.silence_ms.load(Ordering::Relaxed)))
    }

    fn metrics_text(&self) -> Result<String, prometheus::Error> {
        Ok(String::new())
    }
}

/// The blobs of a cluster with one node.
struct DirectBlobs {
    blobs: Arc<BlobStore>,
    core: Arc<Direct>,
}

impl Images for DirectBlobs {
    fn blobs(&self) -> &Arc<BlobStore> {
        &self.blobs
    }

    fn keep(&self, bytes: Bytes) -> BoxFuture<'_, Result<BlobHash, Unavailable>> {
        Box::pin(async move {
            match self.core.refuse.lock().unwrap().clone() {
                Some(error) => Err(error),
                None => Ok(self.blobs.put(&bytes).unwrap()),
            }
        })
    }

    fn find(&self, hash: BlobHash) -> BoxFuture<'_, Result<Option<Image>, Unavailable>> {
        Box::pin(async move { Ok(Image::find(&self.blobs, hash).unwrap()) })
    }

    fn confirm(&self, hashes: Vec<BlobHash>) -> BoxFuture<'_, Result<Vec<BlobHash>, Unavailable>> {
        Box::pin(async move { Ok(hashes.into_iter().filter(|hash| !self.blobs.contains(*hash)).collect()) })
    }

    fn lost(&self, hashes: BTreeSet<BlobHash>) -> BoxFuture<'_, Result<BTreeSet<BlobHash>, Unavailable>> {
        Box::pin(async move { Ok(hashes.into_iter().filter(|hash| !self.blobs.contains(*hash)).collect()) })
    }

    fn gather(&self) -> BoxFuture<'_, bool> {
        Box::pin(std::future::ready(true))
    }
}

impl Cluster for Direct {
    fn view(&self) -> BoxFuture<'_, ClusterView> {
        Box::pin(async move {
            ClusterView {
                is_rehearsal: false,
                failure_tolerance: None,
                preferred_zones: Vec::new(),
                floating: Vec::new(),
                name: "shop".into(),
                leader: Some(1),
                term: 1,
                commit_index: 0,
                active_version: self.active_version(),
                nodes: Vec::new(),
            }
        })
    }

    fn change(
        &self,
        _change: MembershipChange,
        _deadline: Instant,
    ) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(std::future::ready(Ok(())))
    }

    fn compact(&self, _node: u64, _deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(std::future::ready(Ok(())))
    }

    fn signers(&self) -> BoxFuture<'_, BTreeMap<u64, Option<[u8; 32]>>> {
        Box::pin(std::future::ready(self.signers.lock().unwrap().clone()))
    }

    fn others_with_cards(&self) -> BoxFuture<'_, Vec<u64>> {
        Box::pin(std::future::ready(Vec::new()))
    }

    fn new_authority(&self) -> anyhow::Result<shop::cluster::AddAuthority> {
        let fingerprint = random()?;
        Ok(shop::cluster::AddAuthority { fingerprint, certificate_der: vec![1], sealed_key: vec![2] })
    }

    fn search<'a>(&'a self, _node: u64, _query: &'a Query) -> BoxFuture<'a, SearchResult> {
        Box::pin(std::future::ready(Err("keeps nothing".to_owned())))
    }

    fn traffic<'a>(&'a self, _: u64, _: &'a TrafficRequest) -> BoxFuture<'a, ()> {
        Box::pin(std::future::ready(()))
    }

    fn config<'a>(&'a self, _: u64, _: &'a ConfigRequest) -> BoxFuture<'a, Result<ConfigResponse, String>> {
        Box::pin(std::future::ready(Err("does not respond".to_owned())))
    }

    fn clocks(&self) -> BoxFuture<'_, ClocksView> {
        let view = ClocksView { shop_time: self.clock.now(), leader: Some(1), clocks: Vec::new() };
        Box::pin(std::future::ready(view))
    }

    fn confirm_clock(&self, _node: u64, _deadline: Instant) -> BoxFuture<'_, Result<(), ChangeRejected>> {
        Box::pin(std::future::ready(Ok(())))
    }

    fn heartbeat<'a>(
        &'a self,
        group: &'a str,
        member: &'a str,
        _deadline: Instant,
    ) -> BoxFuture<'a, Result<(), Unavailable>> {
        Box::pin(async move {
            match self.refuse.lock().unwrap().clone() {
                Some(error) => Err(error),
                None => {
                    self.heartbeats.lock().unwrap().push(format!("{group}/{member}"));
                    Ok(())
                }
            }
        })
    }
}

/// The secret that signs the webhooks of tests.
pub const WEBHOOK_SECRET: &str = "whsec_test";

fn signing() -> SigningSecrets {
    SigningSecrets { current: SecretString::from(WEBHOOK_SECRET), previous: None }
}

/// The routes and error pages that a [`Harness`] serves. The crates above the gateway supply theirs.
pub trait Site {
    fn routes(app: &App) -> axum::Router<App>;

    fn error_page(_: &App, _: &Reader, _: &Problem, _request_id: &str) -> Option<Response> {
        None
    }
}

/// For tests of the gateway's own steps.
pub struct NoRoutes;

impl Site for NoRoutes {
    fn routes(_: &App) -> axum::Router<App> {
        Default::default()
    }
}

/// A gateway and the shop behind it.
pub struct Harness<S = NoRoutes> {
    pub app: App,
    pub core: Arc<Direct>,
    pub pipeline: Pipeline,
    /// A staff API key with every scope.
    pub admin: String,
    /// The directory with the seal key and the blobs.
    _directory: tempfile::TempDir,
    site: PhantomData<fn() -> S>,
}

impl<S: Site> Default for Harness<S> {
    fn default() -> Self {
        Self::new()
    }
}

impl<S: Site> Harness<S> {
    pub fn new() -> Self {
        Self::with(|_| {})
    }

    /// Starts a gateway with another configuration.
    pub fn with(change: impl FnOnce(&mut Config)) -> Self {
        Self::with_payments(change, shopnode_workers::payments::Providers::default())
    }

    /// Starts a gateway with another configuration and with payment providers.
    pub fn with_payments(
        change: impl FnOnce(&mut Config),
        payments: shopnode_workers::payments::Providers,
    ) -> Self {
        let mut config = Config::default();
        config.rate_limit.enabled = false;
        config.shipping.sendcloud_base_url = None;
        change(&mut config);
        let directory = tempfile::tempdir().unwrap();
        let seal = Arc::new(SealKey::create(directory.path()).unwrap());
        let clock = SystemClock::start();
        let core = Arc::new(Direct {
            store: Arc::new(Store::open(Arc::new(MemoryEngine::new())).unwrap()),
            shop: Mutex::new((Shop::collecting_events(), 0)),
            known: CredentialCache::default(),
            changes: Changes::default(),
            applied: AtomicU64::new(0),
            behind_ms: AtomicU64::new(0),
            ahead_ms: AtomicU64::new(0),
            active_version: AtomicU32::new(VERSIONS.most),
            clock,
            refuse: Mutex::new(None),
            signers: Mutex::default(),
            heartbeats: Mutex::default(),
            gate: Arc::new(tokio::sync::RwLock::new(())),
            unapplied: Mutex::default(),
            quorum_calls: AtomicUsize::new(0),
            silence_ms: AtomicU64::new(7),
            log_bytes: AtomicUsize::new(0),
            state_bytes: AtomicUsize::new(0),
            read_model_limit: AtomicU64::new(u64::MAX),
        });
        let countries = Countries::load(config.http.countries_file.as_deref()).unwrap();
        let outside_provider = shopnode_integrations::configured::open_id(&config).unwrap();
        let staff_provider = shopnode_integrations::configured::staff_open_id(&config).unwrap();
        let backups =
            BackupService::new(&config, "/nonexistent".as_ref(), seal.clone(), String::new(), 1).unwrap();
        let tax = shopnode_integrations::configured::tax(&config).unwrap();
        let connections =
            Arc::new(shopnode_integrations::connections::Connections::new(&config, seal.clone()).unwrap());
        // A test that has a Stripe of its own, but no key, enters one.
        let stripe = &config.payments.stripe;
        let has_stripe = stripe.key_file.is_some() || *stripe == Config::default().payments.stripe;
        // A test of a real shop names the sandbox without enabling it.
        let sandbox = config.payments.sandbox.enabled || config.payments.sandbox.base_url.is_none();
        let applied = core.clone();
        let replica = shopnode_sql::Replica {
            store: core.store.clone(),
            index_of: Arc::new(move |view| {
                Ok(applied.applied_index(view)?.min(applied.read_model_limit.load(Ordering::Relaxed)))
            }),
            has_room: Arc::new(|| true),
        };
        let read_model = shopnode_sql::ReadModel::start(directory.path().join("sql"), replica).unwrap();
        let blobs = |name: &str| {
            let path = directory.path().join(name);
            std::fs::create_dir(&path).unwrap();
            Arc::new(DirectBlobs { blobs: Arc::new(BlobStore::open(&path).unwrap()), core: core.clone() })
        };
        let app = App::new(Resources {
            read_model: Arc::new(read_model),
            tax,
            core: core.clone(),
            health: core.clone(),
            images: blobs("blobs"),
            files: crate::PrivateFileStore::new(blobs("files"), &config),
            cluster: core.clone(),
            node: 1,
            clock,
            metrics: Metrics::new().unwrap(),
            keys: Keys::new(Arc::new(seal.with_salt(core.known.salt())), "shop", None).unwrap(),
            connections,
            staff_sign_in: config.staff_sign_in(),
            http: config.http,
            guard: Guard::new(countries, config.rate_limit.enabled),
            rate_limit: config.rate_limit,
            balance: config.balance,
            cache: config.cache,
            configured_providers: Providers { sandbox, stripe: has_stripe, ..Providers::default() },
            configured_payments: payments,
            backups: Arc::new(backups),
            outside_provider,
            staff_provider,
            staff_passwords: !config.staff_sign_in.only,
            webhooks: WebhookSecrets {
                stripe: has_stripe.then(signing),
                sandbox: config.payments.sandbox.enabled.then(signing),
            },
            outbound: GuardedClient::with_hosts(config.outbound, BTreeMap::new()),
            spool: Spool::within(directory.path()),
            routes: S::routes,
            error_page: S::error_page,
            scaled_images: ScaledImages::within(directory.path(), 64 << 20, Metrics::new().unwrap()),
            storefront: UpstreamProxy::open(&config.edge.upstream, 64).unwrap(),
        });
        app.jobs.lost_are_ended();
        let pipeline = Pipeline::new(app.clone());
        let mut harness =
            Self { app, core, pipeline, admin: String::new(), _directory: directory, site: PhantomData };
        let key = new_signing_key(&seal).unwrap();
        harness.run(AddSigningKey { key_id: key.id, public_key: key.public, sealed_private_key: key.sealed });
        harness.admin = harness.key(None, Scopes::EVERY);
        harness
    }

    /// Executes a command as the system.
    pub fn run(&self, command: impl Into<Command>) -> Outcome {
        self.core.apply(&Self::envelope(command)).result.unwrap()
    }

    /// Returns a command of the system with a new request id.
    pub fn envelope(command: impl Into<Command>) -> Envelope {
        Envelope {
            store: 1,
            request: shop::ids::RequestId(random().unwrap()),
            actor: Actor::System,
            trace: None,
            dedupe: shop::command::Dedupe::Idempotent,
            command: command.into(),
            address: None,
            tracestate: None,
            precondition: None,
            authority: None,
        }
    }

    /// Returns a new API key.
    pub fn key(&self, client: Option<ClientId>, scopes: Scopes) -> String {
        let secret = ApiKeySecret::generate().unwrap();
        let outcome = self.run(CreateApiKey {
            name: "test".into(),
            client,
            secret_sha256: secret.hash(),
            scopes,
            expires_at: None,
        });
        match outcome {
            Outcome::User(user::Outcome::ApiKey { id }) => secret.text(id),
            other => panic!("{other:?}"),
        }
    }

    /// Returns a new client and one of its keys.
    pub fn client(&self, scopes: &str) -> (ClientId, String) {
        let scopes: Scopes = scopes.parse().unwrap();
        let outcome = self.run(CreateClient { name: "test".into(), scopes, secret_hash: "none".into() });
        match outcome {
            Outcome::User(user::Outcome::Client { id }) => (id, self.key(Some(id), scopes)),
            other => panic!("{other:?}"),
        }
    }

    /// Returns the id of an API key.
    pub fn key_id(text: &str) -> ApiKeyId {
        ApiKeySecret::parse(text).unwrap().0
    }

    /// Sends a request unchanged.
    pub async fn send(&self, request: Request<Body>) -> TestResponse {
        let (status, headers, bytes) = self.send_for_bytes(request).await;
        let binary = [shopnode_files::export::SQLITE, "application/pdf", "application/zip"];
        let is_binary = headers.contains_key("content-encoding")
            || headers.get("content-type").is_some_and(|media| binary.iter().any(|one| media == one));
        let text = if is_binary { String::new() } else { String::from_utf8(bytes.to_vec()).unwrap() };
        TestResponse { status, headers, text, bytes }
    }

    /// As [`Harness::send`], for an answer that is no text.
    pub async fn send_for_bytes(&self, request: Request<Body>) -> (StatusCode, HeaderMap, Bytes) {
        let response = self.pipeline.answer(request).await;
        let (parts, body) = response.into_parts();
        let bytes = axum::body::to_bytes(body, usize::MAX).await.unwrap();
        (parts.status, parts.headers, bytes)
    }

    /// Sends `"GET /path"` with header fields as `"name: value"` and the staff's key.
    pub async fn admin(&self, line: &str, fields: &[&str], body: &str) -> TestResponse {
        let authorization = format!("authorization: Bearer {}", self.admin);
        let mut fields = fields.to_vec();
        fields.push(&authorization);
        self.call(line, &fields, body).await
    }

    /// Sends `"GET /path"` with header fields as `"name: value"`. The body is JSON unless a field says otherwise.
    /// With an https URL instead of the path, the request has no `Host`, as in HTTP/2.
    pub async fn call(&self, line: &str, fields: &[&str], body: &str) -> TestResponse {
        let (method, path) = line.split_once(' ').unwrap();
        let mut request = Request::builder().method(method).uri(path);
        if !path.starts_with("https://") {
            request = request.header("host", "shop.example");
        }
        if !body.is_empty() && !fields.iter().any(|field| field.starts_with("content-type")) {
            request = request.header("content-type", "application/json");
        }
        for field in fields {
            let (name, value) = field.split_once(": ").unwrap();
            request = request.header(name, value.as_bytes());
        }
        self.send(request.body(Body::from(body.to_owned())).unwrap()).await
    }
}

/// The answer to a request.
#[derive(Debug)]
pub struct TestResponse {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub text: String,
    pub bytes: Bytes,
}

impl TestResponse {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or(Value::Null)
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    /// Returns status and code of a problem. The code is empty for other answers.
    pub fn verdict(&self) -> (u16, String) {
        let is_problem = self.header("content-type") == crate::handler::problem::PROBLEM_JSON;
        let code = if is_problem { self.json()["code"].as_str().unwrap().to_owned() } else { String::new() };
        (self.status.as_u16(), code)
    }

    pub fn expect(self, status: u16) -> Value {
        assert_eq!(self.status.as_u16(), status, "{}", self.text);
        self.json()
    }
}
