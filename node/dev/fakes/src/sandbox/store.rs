//! The data of the sandbox, and its limits.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use secrecy::SecretString;

use super::Options;
use super::checkout::Sessions;
use super::control::{PendingReason, Settings};
use super::disputes::Dispute;
use super::endpoints::{Endpoint, is_subscribed};
use super::faults::Faults;
use super::idempotency::Answers;
use super::ledger::Ledger;
use super::method::Method;
use super::refusal::Refusal;
use super::tax::Tax;
use super::traffic::Traffic;
use super::webhooks::{Notice, Outbox};

/// The most payments, of about 1 KiB each with their responses.
pub(super) const MAX_INTENTS: usize = 250_000;
/// The most refunds.
pub(super) const MAX_REFUNDS: usize = 250_000;

pub(super) type Metadata = BTreeMap<String, String>;

/// The state that all handlers share.
#[derive(Clone)]
pub(super) struct App(Arc<Shared>);

pub(super) struct Shared {
    store: Mutex<Store>,
    pub outbox: Outbox,
    pub http: reqwest::Client,
    pub base_url: String,
    pub webhook_secret: SecretString,
    pub api_key: SecretString,
}

impl App {
    pub(super) fn new(base_url: String, options: Options) -> io::Result<App> {
        let http = reqwest::Client::builder()
            .timeout(super::webhooks::ATTEMPT_TIMEOUT)
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            // Webhooks go to plain HTTP, so the machine needs no CA certificates.
            .tls_certs_only([])
            .build()
            .map_err(io::Error::other)?;
        let mut seed = [0; 8];
        aws_lc_rs::rand::fill(&mut seed)
            .map_err(|_| io::Error::other("the operating system provides no randomness"))?;
        Ok(App(Arc::new(Shared {
            store: Mutex::new(Store::new(u64::from_be_bytes(seed), Settings::new(options.webhook_urls))),
            outbox: Outbox::default(),
            http,
            base_url,
            webhook_secret: options.webhook_secret,
            api_key: options.api_key,
        })))
    }

    /// Locks the data. The lock is never held across an await. A panic under it leaves no half-finished change
    /// that matters here.
    pub(super) fn store(&self) -> MutexGuard<'_, Store> {
        self.0.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues webhooks in the order of their events.
    pub(super) fn announce(&self, notices: Vec<Notice>) {
        let settings = self.store().settings.webhooks.clone();
        let now_s = self.now_s();
        for notice in notices {
            if !is_subscribed(&self.store(), notice.kind) {
                continue;
            }
            let id = self.store().fresh_id("evt");
            self.outbox.put(notice.event(id, now_s), &settings);
        }
    }

    /// Returns the time in seconds since 1970.
    pub(super) fn now_s(&self) -> i64 {
        jiff::Timestamp::now().as_second()
    }
}

impl std::ops::Deref for App {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

pub(super) struct Store {
    seed: u64,
    made: u64,
    pub intents: HashMap<String, Intent>,
    /// Ids in the order of their creation.
    pub intent_order: Vec<String>,
    pub refunds: HashMap<String, Refund>,
    pub sessions: Sessions,
    pub ledger: Ledger,
    pub tax: Tax,
    pub answers: Answers,
    pub settings: Settings,
    pub faults: Faults,
    pub traffic: Traffic,
    pub endpoint_traffic: HashMap<String, Traffic>,
    pub endpoints: Vec<Endpoint>,
}

impl Store {
    fn new(seed: u64, settings: Settings) -> Store {
        Store {
            seed,
            made: 0,
            intents: HashMap::new(),
            intent_order: Vec::new(),
            refunds: HashMap::new(),
            sessions: Sessions::default(),
            ledger: Ledger::default(),
            tax: Tax::default(),
            answers: Answers::default(),
            settings,
            faults: Faults::default(),
            traffic: Traffic::default(),
            endpoint_traffic: HashMap::new(),
            endpoints: Vec::new(),
        }
    }

    /// Deletes all payments. Settings stay, and ids continue.
    pub(super) fn reset(&mut self) {
        let settings = self.settings.clone();
        *self = Store { made: self.made, ..Store::new(self.seed, settings) };
    }

    /// Returns an id that no other run of the sandbox uses, so that ids of a restarted sandbox never collide
    /// with earlier ones.
    pub(super) fn fresh_id(&mut self, prefix: &str) -> String {
        self.made += 1;
        format!("{prefix}_{:016x}{:08x}", self.seed, self.made)
    }

    pub(super) fn intent(&self, id: &str) -> Result<&Intent, Refusal> {
        self.intents.get(id).ok_or_else(|| Refusal::missing("payment_intent", id))
    }

    pub(super) fn intent_mut(&mut self, id: &str) -> Result<&mut Intent, Refusal> {
        self.intents.get_mut(id).ok_or_else(|| Refusal::missing("payment_intent", id))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IntentStatus {
    RequiresPaymentMethod,
    RequiresConfirmation,
    RequiresAction,
    Processing,
    RequiresCapture,
    Succeeded,
    Canceled,
}

impl IntentStatus {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            IntentStatus::RequiresPaymentMethod => "requires_payment_method",
            IntentStatus::RequiresConfirmation => "requires_confirmation",
            IntentStatus::RequiresAction => "requires_action",
            IntentStatus::Processing => "processing",
            IntentStatus::RequiresCapture => "requires_capture",
            IntentStatus::Succeeded => "succeeded",
            IntentStatus::Canceled => "canceled",
        }
    }
}

/// A payment.
pub(super) struct Intent {
    pub id: String,
    /// In Stripe's units.
    pub amount: i64,
    /// Lower case.
    pub currency: String,
    pub manual_capture: bool,
    pub method: Option<Method>,
    pub metadata: Metadata,
    /// The URL to which the bank's page sends the card's holder back.
    pub return_url: Option<String>,
    /// Whether the shop's pages use the provider's library, which then handles the bank's questions.
    pub library: bool,
    /// Whether a Checkout Session made the payment. The API cannot confirm it, and can cancel only its authorization.
    pub of_session: bool,
    pub status: IntentStatus,
    pub charge: Option<Charge>,
    pub error: Option<CardError>,
    pub created_s: i64,
    /// The key of the request that created the payment. The ledger shows this key, also for a later
    /// confirmation.
    pub made_under: Option<String>,
}

/// One try to charge the card.
pub(super) struct Charge {
    pub id: String,
    pub succeeded: bool,
    pub captured: i64,
    /// Refunds that did not fail, pending ones included.
    pub refunded: i64,
    /// Ids, newest last.
    pub refunds: Vec<String>,
    pub dispute: Option<Dispute>,
    pub created_s: i64,
}

/// The reason of the last failure.
#[derive(Clone)]
pub(super) struct CardError {
    pub code: &'static str,
    pub decline_code: Option<&'static str>,
    pub message: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RefundStatus {
    Pending,
    Succeeded,
    Failed,
}

impl RefundStatus {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            RefundStatus::Pending => "pending",
            RefundStatus::Succeeded => "succeeded",
            RefundStatus::Failed => "failed",
        }
    }
}

pub(super) struct Refund {
    pub id: String,
    pub intent: String,
    pub charge: String,
    pub amount: i64,
    pub currency: String,
    pub status: RefundStatus,
    pub pending_reason: PendingReason,
    pub metadata: Metadata,
    pub created_s: i64,
}
