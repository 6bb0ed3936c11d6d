//! Background work: reconcilers that compare the committed state with what should be, and act on the difference.
//!
//! The workers own when a pass runs, how often a call is retried, and which node works. That node holds a
//! lease, whose epoch goes with every command.
//!
//! The workers keep nothing that a crash could lose. A restarted worker finds all remaining work in the
//! committed state.

pub mod archive;
mod assignment;
pub mod backlog;
mod breaker;
pub mod certificate;
pub mod consumers;
mod context;
pub mod email;
#[cfg(any(test, feature = "testing"))]
pub mod fixtures;
mod image_copies;
pub mod labels;
mod meta;
pub mod mirror;
mod outbox;
mod pace;
pub mod payments;
mod pipeline;
mod retention;
pub mod sms;
mod supervisor;
mod tax;
mod webhooks;

use std::sync::Arc;

use shopnode_auth::{AccountMailKeys, GuestTokens};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Workers as Settings;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::replica::Replica;
use shopnode_integrations::connections::Connections;
use shopnode_integrations::email::Mailer;
use shopnode_integrations::sms::Twilio;
use shopnode_integrations::stripe::Stripe;
use shopnode_integrations::webhooks::WebhookClient;
use shopnode_telemetry::Metrics;
use shopnode_theme::Themes;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use context::{WorkerContext, trace_of_order};
pub use image_copies::CopyImages;
pub use meta::MetaClient;

/// Holds what the workers need.
pub struct Resources {
    pub replica: Replica,
    pub clock: SystemClock,
    pub metrics: Metrics,
    /// This node's id, under which it holds leases.
    pub node: u64,
    pub settings: Settings,
    pub providers: payments::FindProvider,
    pub connected_providers: payments::FindConnected,
    pub return_urls: payments::ReturnUrls,
    pub mail: FindMail,
    /// Opens the mails about accounts.
    pub account_mails: AccountMailKeys,
    /// `None`: the worker sends no text messages and queues none.
    pub sms: Option<Arc<Twilio>>,
    pub copy_images: CopyImages,
    pub tax: FindStripe,
    pub meta: MetaClient,
    pub connections: Arc<Connections>,
    pub webhooks: Arc<WebhookClient>,
    /// Opens the secrets of webhook endpoints.
    pub seal: Arc<SealKey>,
    /// `None`: the certificate for clients comes from files, or there is none.
    pub certificate: Option<certificate::Orders>,
    /// `None`: this node has no destination for backups, or writes to it only on request.
    pub archive: Option<archive::Archiving>,
    /// `None`: this node has no database for the copy in PostgreSQL.
    pub mirror: Option<mirror::Mirroring>,
}

/// Returns the mail server as it is now. Without one, the worker sends no mail and queues none.
pub type FindMail = Arc<dyn Fn(&storage::View<'_>) -> Result<Option<Mail>, storage::Fault> + Send + Sync>;

/// Returns the Stripe account as it is now. Without one, no tax is recorded.
pub type FindStripe = Arc<dyn Fn() -> Option<Arc<Stripe>> + Send + Sync>;

/// The connection to the mail server.
#[derive(Clone)]
pub struct Mail {
    pub mailer: Arc<Mailer>,
    /// The part of `Message-ID` after the `@`.
    pub domain: String,
    /// The URL with which links begin.
    pub public_base: String,
    /// The base of links to the console.
    pub console_base: String,
    /// Whether the readers of emails can reach `public_base`. If not, order emails have no links and no images.
    pub is_public: bool,
    /// Makes the links to orders' pages. `None`: the merchant's own storefront has those paths.
    pub guests: Option<GuestTokens>,
    /// Signs the links to files.
    pub downloads: Option<GuestTokens>,
    pub themes: Arc<Themes>,
    /// Reads the fonts of invoices.
    pub fonts: Arc<shopnode_documents::ReadPiece>,
}

/// Running workers.
#[derive(Debug)]
pub struct Workers {
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Workers {
    /// Starts one task for each kind of work. Each task decides continuously which of its queues this node
    /// serves.
    pub fn start(resources: Resources) -> Self {
        let stop = CancellationToken::new();
        let tasks = TaskTracker::new();
        if resources.settings.enabled {
            let applied = resources.replica.host.applied();
            let present = resources.replica.peers.watch();
            let context =
                WorkerContext::new(resources.replica, resources.clock, resources.metrics, resources.settings);
            let supervise = |reconciler| {
                let supervisor = supervisor::Supervisor {
                    context: context.for_another(),
                    node: resources.node,
                    applied: applied.clone(),
                    present: present.clone(),
                    stop: stop.clone(),
                };
                tasks.spawn(supervisor.run(reconciler));
            };
            supervise(Box::new(payments::Payments::new(
                resources.providers,
                resources.connected_providers,
                resources.return_urls,
            )) as Box<dyn supervisor::Reconciler>);
            let notifications = email::Notifications::new(resources.mail, resources.account_mails);
            supervise(Box::new(notifications));
            supervise(Box::new(sms::Sms::new(resources.sms)));
            supervise(Box::<retention::Retention>::default());
            supervise(Box::new(image_copies::ImageCopies::new(resources.copy_images)));
            supervise(Box::new(tax::TaxTransactions::new(resources.tax)));
            supervise(Box::new(meta::MetaPurchases::new(context.clone(), resources.meta)));
            supervise(Box::new(labels::Labels::new(context.clone(), resources.connections.clone())));
            supervise(Box::new(archive::Archive::new(resources.archive)));
            supervise(Box::new(webhooks::Webhooks::new(context.clone(), resources.webhooks, resources.seal)));
            if let Some(mirroring) = resources.mirror {
                supervise(Box::new(mirror::Mirror::new(mirroring)));
            }
            match resources.certificate {
                Some(orders) => supervise(Box::new(certificate::Certificates::new(orders))),
                None => supervise(Box::new(certificate::NoCertificates)),
            }
        }
        tasks.close();
        Self { stop, tasks }
    }

    /// Starts no new work, waits for running work, and gives the leases back. The next start finds again what
    /// the caller does not wait for.
    pub async fn stop(&self) {
        self.stop.cancel();
        self.tasks.wait().await;
    }
}
