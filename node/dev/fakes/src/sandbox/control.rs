//! The settings of the sandbox, and the request that changes them.
//!
//! ```json
//! {"reset": true,
//!  "webhook_url": "http://127.0.0.1:8080/hooks/stripe",
//!  "webhooks": {"mode": "deliver|hold|off", "order": "in_order|reversed", "copies": 2, "delay_ms": 500, "concurrency": 1},
//!  "latency_ms": 400,
//!  "calls_per_second": 100,
//!  "endpoint_calls_per_second": 25,
//!  "account": {"managed_payments": "off|on|unknown", "expired_key": true, "denied": ["POST /v1/refunds"], "session_refusal": "…"},
//!  "slow_delay_ms": 25000,
//!  "refunds": {"outcome": "succeeded|failed", "settle_after_ms": 1000, "pending_reason": "processing|insufficient_funds|charge_pending"},
//!  "clearing": {"settle_after_s": 5},
//!  "search": false,
//!  "settle_clearing": true,
//!  "settle_refunds": "succeeded|failed",
//!  "fail_refund": "re_…",
//!  "dashboard_refund": {"payment_intent": "pi_…", "amount": 2000},
//!  "dispute": {"payment_intent": "pi_…", "status": "needs_response|under_review|won|lost|warning_needs_response|…"},
//!  "clear_faults": true,
//!  "forget_keys": true,
//!  "faults": [{"fault": "drop_after", "on": "create", "times": 3, "delay_ms": 0, "retry_after_s": 1}],
//!  "release": "in_order|reversed"}
//! ```
//!
//! Every member is optional. [`Control`] describes each, and `faults.rs` lists the faults.

use serde::{Deserialize, Serialize};

use super::account::Account;
use super::{disputes, faults, refunds};

/// The delay of `card_slow`. It is longer than the shop's deadline for a provider.
const SLOW_DELAY_MS: u64 = 25_000;
pub(super) const MAX_DELAY_MS: u64 = 600_000;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Settings {
    pub webhook_urls: Vec<String>,
    pub webhooks: Webhooks,
    pub latency_ms: u64,
    pub calls_per_second: u32,
    pub endpoint_calls_per_second: u32,
    pub account: Account,
    pub slow_delay_ms: u64,
    pub refunds: Refunds,
    pub clearing: Clearing,
    /// Whether the sandbox can search payments by metadata. Not every provider of this protocol can.
    pub search: bool,
}

impl Settings {
    pub(super) fn new(webhook_urls: Vec<String>) -> Settings {
        Settings {
            webhook_urls,
            webhooks: Webhooks {
                mode: Mode::Deliver,
                order: DeliveryOrder::InOrder,
                copies: 1,
                delay_ms: 0,
                concurrency: 8,
            },
            latency_ms: 0,
            calls_per_second: 0,
            endpoint_calls_per_second: 0,
            account: Account::default(),
            slow_delay_ms: SLOW_DELAY_MS,
            refunds: Refunds {
                outcome: Outcome::Succeeded,
                settle_after_ms: None,
                pending_reason: PendingReason::Processing,
            },
            clearing: Clearing { settle_after_s: Some(5) },
            search: true,
        }
    }
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct Webhooks {
    pub mode: Mode,
    pub order: DeliveryOrder,
    /// How often each webhook is sent.
    pub copies: u8,
    /// The delay of each webhook.
    pub delay_ms: u64,
    /// How many webhooks are sent at the same time. With 1, they arrive in the order of sending.
    pub concurrency: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Mode {
    Deliver,
    /// Webhooks are kept until `release`.
    Hold,
    /// Webhooks are never sent.
    Off,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum DeliveryOrder {
    InOrder,
    /// Webhooks of one window of `delay_ms` (at least 200) are sent at its end, newest first.
    Reversed,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Refunds {
    pub outcome: Outcome,
    /// How long a refund stays pending; it is settled at once when absent.
    pub settle_after_ms: Option<u64>,
    #[serde(default)]
    pub pending_reason: PendingReason,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum PendingReason {
    #[default]
    Processing,
    InsufficientFunds,
    ChargePending,
}

/// The payments of the buttons "Pay later" and "Fail later".
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Clearing {
    /// How long such a payment is processing; until `settle_clearing` when null.
    pub settle_after_s: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    Succeeded,
    Failed,
}

/// The body of `POST /sandbox/control`. Absent members change nothing. The sandbox applies the members from top
/// to bottom.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Control {
    /// Deletes all payments, refunds, keys, the ledger, the counts of calls, faults and waiting webhooks.
    #[serde(default)]
    pub reset: bool,
    pub webhook_url: Option<String>,
    pub webhooks: Option<WebhooksPatch>,
    /// How long each call takes. It is executed at the end of that time, so its webhooks cannot come earlier.
    pub latency_ms: Option<u64>,
    /// The rate limit for all calls together; 0 for none.
    pub calls_per_second: Option<u32>,
    /// The rate limit of each endpoint; 0 for none.
    pub endpoint_calls_per_second: Option<u32>,
    /// Replaces all that the account and its key refuse.
    pub account: Option<Account>,
    pub slow_delay_ms: Option<u64>,
    pub refunds: Option<Refunds>,
    pub clearing: Option<Clearing>,
    pub search: Option<bool>,
    /// Settles all clearing payments now, each as its shopper chose.
    #[serde(default)]
    pub settle_clearing: bool,
    /// Settles all pending refunds now.
    pub settle_refunds: Option<Outcome>,
    /// Lets a refund fail that has succeeded, as when the card is closed.
    pub fail_refund: Option<String>,
    pub dashboard_refund: Option<refunds::DashboardRefund>,
    /// Opens the dispute of a payment, or gives it another status.
    pub dispute: Option<disputes::Change>,
    /// Deletes the waiting faults.
    #[serde(default)]
    pub clear_faults: bool,
    /// Deletes the stored responses of all idempotency keys, as Stripe does after a day. Payments and refunds
    /// stay.
    #[serde(default)]
    pub forget_keys: bool,
    #[serde(default)]
    pub faults: Vec<faults::PlannedFault>,
    /// Sends the held webhooks in this order.
    pub release: Option<DeliveryOrder>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WebhooksPatch {
    mode: Option<Mode>,
    order: Option<DeliveryOrder>,
    copies: Option<u8>,
    delay_ms: Option<u64>,
    concurrency: Option<usize>,
}

impl Settings {
    /// Returns the URL for an attempt, counted from 1. Each attempt uses the next URL, in case the last one is
    /// down.
    pub(super) fn webhook_url(&self, attempt: u32) -> Option<String> {
        let place = (attempt as usize).checked_sub(1)?.checked_rem(self.webhook_urls.len())?;
        self.webhook_urls.get(place).cloned()
    }

    /// Applies the settings in the request. The error names the invalid value.
    pub(super) fn change(&mut self, control: &Control) -> Result<(), &'static str> {
        if let Some(url) = &control.webhook_url {
            if !reqwest::Url::parse(url).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
                return Err("webhook_url must be an http URL");
            }
            self.webhook_urls = vec![url.clone()];
        }
        if let Some(patch) = &control.webhooks {
            self.webhooks.change(patch)?;
        }
        if let Some(delay_ms) = control.slow_delay_ms {
            self.slow_delay_ms = delay_ms.min(MAX_DELAY_MS);
        }
        self.latency_ms = control.latency_ms.unwrap_or(self.latency_ms).min(MAX_DELAY_MS);
        self.calls_per_second = control.calls_per_second.unwrap_or(self.calls_per_second);
        self.endpoint_calls_per_second =
            control.endpoint_calls_per_second.unwrap_or(self.endpoint_calls_per_second);
        if let Some(account) = &control.account {
            self.account = account.clone();
        }
        self.refunds = control.refunds.unwrap_or(self.refunds);
        self.clearing = control.clearing.unwrap_or(self.clearing);
        self.search = control.search.unwrap_or(self.search);
        Ok(())
    }
}

impl Webhooks {
    fn change(&mut self, patch: &WebhooksPatch) -> Result<(), &'static str> {
        let copies = patch.copies.unwrap_or(self.copies);
        let concurrency = patch.concurrency.unwrap_or(self.concurrency);
        if !(1..=10).contains(&copies) {
            return Err("webhooks.copies must be 1 to 10");
        }
        if !(1..=64).contains(&concurrency) {
            return Err("webhooks.concurrency must be 1 to 64");
        }
        *self = Webhooks {
            mode: patch.mode.unwrap_or(self.mode),
            order: patch.order.unwrap_or(self.order),
            copies,
            delay_ms: patch.delay_ms.unwrap_or(self.delay_ms).min(MAX_DELAY_MS),
            concurrency,
        };
        Ok(())
    }
}
