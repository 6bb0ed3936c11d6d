//! The data that all requests share: the node behind the traits of `core.rs`, the configuration, the keys, and what
//! the gateway keeps between requests. All of it is bounded.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::response::Response;
use shop::command::Dedupe;
use shop::derived::DerivedCache;
use shop::ids::RequestId;
use shop::pricing::RulesCache;
use shop::{Actor, Code, Command, Envelope, Reply};
use shopnode_api_types::payment::Providers;
use shopnode_auth::Keys;
use shopnode_backup::BackupService;
use shopnode_base::clock::{SystemClock, fresh_request_id};
use shopnode_base::config::{self, Http, RateLimit};
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use shopnode_cluster::services::{Cluster, Core, Health, Images};
use shopnode_images::ScaledImages;
use shopnode_integrations::connections::Connections;
use shopnode_integrations::guarded::GuardedClient;
use shopnode_integrations::openid::OpenId;
use shopnode_integrations::stripe::webhook::WebhookSecrets;
use shopnode_integrations::tax::TaxServices;
use shopnode_telemetry::{Metrics, current_trace, tracestate_for_command};
use tokio::sync::Semaphore;

use super::jobs::Jobs;
use super::origins::Origins;
use super::polls::Polls;
use super::private_files::PrivateFileStore;
use super::providers::ProviderCache;
use super::spool::Spool;
use crate::cache::Cache;
use crate::handler::problem::Problem;
use crate::handler::reader::Reader;
use crate::steps::balance::Balance;
use crate::steps::guard::Guard;
use crate::steps::idempotency::InFlight;
use crate::steps::load::Load;
use crate::steps::overflow::Overflow;
use crate::steps::rate_limit::RateLimits;
use crate::steps::waiting_room::Queue;
use crate::upstream::UpstreamProxy;

/// The most reads of the state that run at once. Further reads wait for a free slot until their deadline.
const MAX_CONCURRENT_READS: usize = 32;
/// The most image uploads at once. Each image is held in memory as a whole.
const MAX_CONCURRENT_UPLOADS: usize = 8;
/// The most CSV exports at once. Each has a thread, and the keys of its records in memory.
const MAX_CONCURRENT_EXPORTS: usize = 4;
/// The peak number of requests that ask a payment provider at once.
const MAX_CONCURRENT_PROVIDER_CALLS: usize = 8;
/// The most requests that wait at once for a payment page. Each takes a place among the requests in flight.
const MAX_WAITING_BUYERS: usize = 128;
/// The most requests with unknown credentials that wait at once until this node has caught up with the cluster.
const MAX_WAITING_UNKNOWN_CALLERS: usize = 64;
/// The `Retry-After` that a client gets while the disks are full. An operator has to free space first.
const DISK_FULL_RETRY_S: u64 = 10;

impl From<Unavailable> for Problem {
    fn from(error: Unavailable) -> Self {
        let code = error.code();
        let problem = Problem::new(code, code.title());
        match error {
            Unavailable::TooLarge { .. } => Problem::new(code, code.advice()),
            Unavailable::DiskFull => problem.retry_after(DISK_FULL_RETRY_S),
            _ => problem.retry_after(1),
        }
    }
}

/// Everything that the gateway is built from.
pub struct Resources {
    pub core: Arc<dyn Core>,
    pub health: Arc<dyn Health>,
    pub images: Arc<dyn Images>,
    pub files: PrivateFileStore,
    pub cluster: Arc<dyn Cluster>,
    pub read_model: Arc<shopnode_sql::ReadModel>,
    /// This node's id.
    pub node: u64,
    pub clock: SystemClock,
    pub metrics: Metrics,
    pub keys: Keys,
    pub http: Http,
    /// Whether staff members can sign in here.
    pub staff_sign_in: bool,
    pub rate_limit: RateLimit,
    pub guard: Guard,
    pub balance: config::Balance,
    pub cache: config::Cache,
    /// The payment providers of the configuration file. [`App::providers`] has those that an order may choose.
    pub configured_providers: Providers,
    /// The clients of the providers besides Stripe.
    pub configured_payments: shopnode_workers::payments::Providers,
    pub connections: Arc<Connections>,
    /// The backup service of this node.
    pub backups: Arc<BackupService>,
    /// The outside provider with whose accounts customers sign in.
    pub outside_provider: Option<OpenId>,
    /// The company's provider, with whose accounts staff members sign in.
    pub staff_provider: Option<OpenId>,
    /// Whether staff members can sign in with passwords.
    pub staff_passwords: bool,
    /// The secrets in the configuration file that webhooks are signed with.
    pub webhooks: WebhookSecrets,
    /// The client for URLs that users supply.
    pub outbound: GuardedClient,
    /// The files of running imports.
    pub spool: Spool,
    /// Makes all routes.
    pub routes: fn(&App) -> axum::Router<App>,
    /// Makes the page for an error, for the request with this id.
    pub error_page: fn(&App, &Reader, &Problem, &str) -> Option<Response>,
    /// The images that this node has scaled.
    pub scaled_images: ScaledImages,
    /// The merchant's own storefront behind this node.
    pub storefront: Option<UpstreamProxy>,
    pub tax: TaxServices,
}

/// The state of the gateway. Cheap to clone.
#[derive(Clone)]
pub struct App(Arc<Shared>);

pub struct Shared {
    pub resources: Resources,
    /// The base URL of links, and the issuer of tokens.
    pub public_base: String,
    pub rate_limits: Arc<RateLimits>,
    /// Chooses the nodes that answer reads while this node is busy.
    pub balancer: Arc<Balance>,
    pub in_flight: Arc<InFlight>,
    pub jobs: Jobs,
    /// Answers that are the same for every caller.
    pub response_cache: Cache,
    pub alerts: Arc<shopnode_cluster::alerts::AlertState>,
    pub traffic: Arc<shopnode_telemetry::traffic::Traffic>,
    /// When devices last asked whether their person has answered.
    pub device_polls: Polls,
    /// The origins from which pages of apps may call the shop.
    pub origins: Origins,
    pub reads: Arc<Semaphore>,
    /// Limits the images that are uploaded at once.
    pub uploads: Semaphore,
    /// For each stored video that was requested, its copy without metadata; `None` if it is too damaged for that.
    pub stripped_videos: tokio::sync::RwLock<BTreeMap<storage::BlobHash, Option<storage::BlobHash>>>,
    /// Has one place, because a video is held in memory while its metadata is removed.
    pub video_checks: Arc<Semaphore>,
    /// Has one place, because a pushed theme can keep a thread busy.
    pub theme_checks: Arc<Semaphore>,
    pub csv_exports: Arc<Semaphore>,
    /// Has one place, because each copy of the read model takes disk space.
    pub sqlite_exports: Arc<Semaphore>,
    /// The places for rendering an invoice, which keeps a thread busy.
    pub renders: Arc<Semaphore>,
    /// Has one place, because an archive of invoices keeps a thread busy until its end.
    pub archives: Arc<Semaphore>,
    /// Limits the requests with unknown credentials that wait at once.
    pub unknown_callers: Semaphore,
    /// Limits the requests that ask a payment provider at once.
    pub providers_asked: Semaphore,
    /// Limits the requests that wait for a payment page at once.
    pub waiting_buyers: Semaphore,
    /// When the backlog was last counted.
    pub counted: tokio::sync::Mutex<Option<Instant>>,
    /// Limits the requests that are served at once.
    pub admission: Arc<Semaphore>,
    /// Decides how many of these requests may be served at the moment.
    pub load: Load,
    /// The requests for pages that wait to be served.
    pub overflow: Overflow,
    /// The times that visitors of the waiting room get.
    pub queue: Queue,
    /// The promotions, tax and shipping by which quotes are priced.
    pub rules: RulesCache,
    /// What queries derive from whole tables.
    pub derived: DerivedCache,
    pub provider_cache: ProviderCache,
    pub themes: shopnode_theme::Themes,
}

impl App {
    pub fn new(resources: Resources) -> Self {
        let load = Load::new(resources.metrics.clone());
        let public_base = resources.http.public_base();
        let rate_limits = Arc::new(RateLimits::new(&resources.rate_limit));
        let balancer = Arc::new(Balance::new(&resources.balance, resources.metrics.clone()));
        let response_cache = Cache::new(&resources.cache, resources.metrics.clone());
        let admission = Arc::new(Semaphore::new(crate::steps::limits::MAX_CONCURRENT_REQUESTS));
        Self(Arc::new(Shared {
            resources,
            public_base,
            rate_limits,
            balancer,
            in_flight: Arc::new(InFlight::default()),
            jobs: Jobs::default(),
            response_cache,
            alerts: Arc::default(),
            traffic: Arc::default(),
            device_polls: Polls::default(),
            origins: Origins::default(),
            reads: Arc::new(Semaphore::new(MAX_CONCURRENT_READS)),
            uploads: Semaphore::new(MAX_CONCURRENT_UPLOADS),
            stripped_videos: tokio::sync::RwLock::default(),
            video_checks: Arc::new(Semaphore::new(1)),
            theme_checks: Arc::new(Semaphore::new(1)),
            csv_exports: Arc::new(Semaphore::new(MAX_CONCURRENT_EXPORTS)),
            sqlite_exports: Arc::new(Semaphore::new(1)),
            renders: Arc::new(Semaphore::new(2)),
            archives: Arc::new(Semaphore::new(1)),
            unknown_callers: Semaphore::new(MAX_WAITING_UNKNOWN_CALLERS),
            providers_asked: Semaphore::new(MAX_CONCURRENT_PROVIDER_CALLS),
            waiting_buyers: Semaphore::new(MAX_WAITING_BUYERS),
            counted: tokio::sync::Mutex::default(),
            admission,
            load,
            overflow: Overflow::default(),
            queue: Queue::default(),
            rules: RulesCache::default(),
            derived: DerivedCache::default(),
            provider_cache: ProviderCache::default(),
            themes: shopnode_theme::Themes::default(),
        }))
    }
}

impl App {
    /// Returns a new id for a request that the node itself makes.
    ///
    /// # Errors
    /// `internal` when the operating system gives no randomness.
    pub fn fresh_request(&self) -> Result<RequestId, Problem> {
        fresh_request_id(&self.clock).map_err(|error| {
            tracing::error!(%error, "cannot generate a request id");
            Problem::new(Code::Internal, "cannot generate a request id")
        })
    }

    /// Returns whether this node has heard from the cluster within this time. A node can hear its leader and still apply
    /// nothing, which makes it unready.
    pub(crate) fn keeps_up(&self, within: Duration) -> bool {
        self.health.silence().is_some_and(|silence| silence <= within) && self.health.unready().is_empty()
    }

    /// Submits a command that is safe to repeat.
    ///
    /// # Errors
    /// The reason why the command has no reply. A rejection is a reply.
    pub async fn submit_as(
        &self,
        actor: Actor,
        request: RequestId,
        command: impl Into<Command>,
        deadline: Instant,
    ) -> Result<Reply, Problem> {
        self.submit_with(actor, request, Dedupe::Idempotent, command.into(), deadline).await
    }

    /// As [`App::submit_as`], for a command whose repetition the shop must recognise.
    ///
    /// # Errors
    /// As [`App::submit_as`].
    pub async fn submit_with(
        &self,
        actor: Actor,
        request: RequestId,
        dedupe: Dedupe,
        command: Command,
        deadline: Instant,
    ) -> Result<Reply, Problem> {
        let trace = current_trace();
        let tracestate = tracestate_for_command(trace.as_ref());
        let envelope = Envelope {
            store: STORE.0,
            request,
            actor,
            trace,
            tracestate,
            dedupe,
            command,
            address: None,
            precondition: None,
            authority: None,
        };
        Ok(self.core.submit(&envelope, deadline).await?)
    }
}

impl std::ops::Deref for App {
    type Target = Shared;
    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl std::ops::Deref for Shared {
    type Target = Resources;
    fn deref(&self) -> &Resources {
        &self.resources
    }
}

impl fmt::Debug for App {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("App").field("public_base", &self.public_base).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::{Problem, Unavailable};

    #[test]
    fn a_change_that_is_too_large_is_told_the_limits() {
        let problem = Problem::from(Unavailable::TooLarge { bytes: 2, limit: 1 });
        assert!(problem.detail().to_string().contains("256 KiB"));
    }
}
