//! Records every movement of money, in order.

use serde::Serialize;
use serde_json::{Value, json};

use super::store::{Intent, Metadata, Refund};

/// The most entries, of about 400 bytes each.
const MAX_ENTRIES: usize = 1_000_000;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    /// Money captured at once.
    Charge,
    /// Money reserved.
    Authorization,
    /// Reserved money captured.
    Capture,
    /// A payment canceled; no money moved.
    Cancel,
    /// A card declined; no money moved.
    Decline,
    /// A refund requested; the money is on its way.
    RefundPending,
    /// Money refunded.
    Refund,
    /// A refund failed; the shop has the money again.
    RefundFailed,
}

#[derive(Serialize)]
pub(super) struct Entry {
    /// 1, 2, 3…
    pub number: u64,
    pub kind: Kind,
    /// In Stripe's units, which are ISO 4217's minor units but for a few currencies.
    pub amount: i64,
    /// Upper case.
    pub currency: String,
    pub payment_intent: String,
    pub refund: Option<String>,
    /// The metadata of the refund if there is one, otherwise of the payment.
    pub metadata: Metadata,
    /// The idempotency key of the request; none if no request caused the entry.
    pub idempotency_key: Option<String>,
    pub created: i64,
}

#[derive(Default)]
pub(super) struct Ledger {
    entries: Vec<Entry>,
}

/// The request and the time of an entry.
#[derive(Clone, Copy)]
pub(super) struct Origin<'a> {
    pub idempotency_key: Option<&'a str>,
    pub now_s: i64,
}

impl Ledger {
    /// Returns whether the entries of one more request no longer fit.
    pub(super) fn is_full(&self) -> bool {
        self.entries.len() + 4 > MAX_ENTRIES
    }

    /// Records an event of a payment.
    pub(super) fn payment(&mut self, kind: Kind, intent: &Intent, amount: i64, origin: Origin<'_>) {
        self.push(kind, amount, &intent.currency, &intent.metadata, origin, (&intent.id, None));
    }

    /// Records an event of a refund.
    pub(super) fn refund(&mut self, kind: Kind, refund: &Refund, origin: Origin<'_>) {
        let ids = (refund.intent.as_str(), Some(refund.id.as_str()));
        self.push(kind, refund.amount, &refund.currency, &refund.metadata, origin, ids);
    }

    fn push(
        &mut self,
        kind: Kind,
        amount: i64,
        currency: &str,
        metadata: &Metadata,
        origin: Origin<'_>,
        (payment_intent, refund): (&str, Option<&str>),
    ) {
        self.entries.push(Entry {
            number: self.entries.len() as u64 + 1,
            kind,
            amount,
            currency: currency.to_ascii_uppercase(),
            payment_intent: payment_intent.to_owned(),
            refund: refund.map(str::to_owned),
            metadata: metadata.clone(),
            idempotency_key: origin.idempotency_key.map(str::to_owned),
            created: origin.now_s,
        });
    }

    /// Returns at most `limit` entries after a number, and the number to continue from.
    pub(super) fn page(&self, after: u64, limit: usize) -> Value {
        let from = usize::try_from(after).unwrap_or(usize::MAX).min(self.entries.len());
        let page = &self.entries[from..from.saturating_add(limit).min(self.entries.len())];
        let more = from + page.len() < self.entries.len();
        let next_after = page.last().filter(|_| more).map(|entry| entry.number);
        json!({"data": page, "next_after": next_after})
    }
}
