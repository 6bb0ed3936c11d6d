//! Finds the payments that were refunded on PayPal's website. PayPal has no list of refunds, and two lists that show them.
//!
//! Sources: `webhooks-events.list` in Webhooks v1, and `search.get` in Transaction Search v1.

use reqwest::Url;
use shop::Timestamp;
use tracing::warn;

use super::client::{FORBIDDEN, PayPal};
use super::objects::{link, list};
use super::webhooks::attempt_of;
use crate::payment::{CallError, Hint};

const EVENTS: &str = "/v1/notifications/webhooks-events";
const TRANSACTIONS: &str = "/v1/reporting/transactions";
/// The event code of a refund by the merchant.
const PAYMENT_REFUND: &str = "T1107";
const HOUR_MILLIS: u64 = 60 * 60 * 1_000;
/// One search covers at most 31 days.
const RANGE_MILLIS: u64 = 30 * 24 * HOUR_MILLIS;
/// A transaction may take three hours to appear. This is twice that.
const LAG_MILLIS: u64 = 6 * HOUR_MILLIS;
const MAX_PAGES: u64 = 20;

impl PayPal {
    pub(super) async fn refunds_since(
        &self,
        since: Timestamp,
        now: Timestamp,
    ) -> Result<Vec<Hint>, CallError> {
        let mut hints = self.within_deadline(self.refund_events(since, now)).await?;
        // Many sweeps cover the same hours, so a later one makes up for a failure.
        match self.within_deadline(self.refund_transactions(since.minus_millis(LAG_MILLIS), now)).await {
            Ok(more) => hints.extend(more),
            Err(error) if error.code() == FORBIDDEN => {}
            Err(error) => warn!(%error, "cannot search PayPal's transactions for refunds"),
        }
        Ok(hints)
    }

    /// Events are listed at once, delivered or not. An app without a webhook may have none.
    async fn refund_events(&self, since: Timestamp, now: Timestamp) -> Result<Vec<Hint>, CallError> {
        let start = time(since.max(now.minus_millis(RANGE_MILLIS)));
        let end = time(now);
        let filter =
            format!("event_type=PAYMENT.CAPTURE.REFUNDED&start_time={start}&end_time={end}&page_size=100");
        let mut query = filter.clone();
        let mut hints = Vec::new();
        for _ in 0..MAX_PAGES {
            let page = self.get(&format!("{EVENTS}?{query}")).await?;
            let events = list(&page["events"]).iter();
            hints.extend(events.filter_map(|event| attempt_of(&event["resource"])).map(Hint::Attempt));
            // The token must never be sent to a host that a response names.
            let Some(next) = link(&page, "next").and_then(|url| Url::parse(url).ok()) else {
                return Ok(hints);
            };
            // The document does not say whether the link repeats the filter.
            let is_missing =
                |pair: &&str| !next.query_pairs().any(|(name, _)| pair.starts_with(&format!("{name}=")));
            query = Vec::from_iter(filter.split('&').filter(is_missing).chain(next.query())).join("&");
        }
        warn_of_unread("events", &hints);
        Ok(hints)
    }

    /// Transactions need no webhook, but are late, and the app must have the feature "Transaction search".
    async fn refund_transactions(
        &self,
        mut since: Timestamp,
        now: Timestamp,
    ) -> Result<Vec<Hint>, CallError> {
        let mut hints = Vec::new();
        let mut number = 1;
        for _ in 0..MAX_PAGES {
            let until = since.plus_millis(RANGE_MILLIS).min(now);
            let range = format!("start_date={}&end_date={}", time(since), time(until));
            let query = format!("transaction_type={PAYMENT_REFUND}&{range}&page_size=100&page={number}");
            let page = self.get(&format!("{TRANSACTIONS}?{query}")).await?;
            let found = list(&page["transaction_details"]).iter();
            hints.extend(found.filter_map(|it| attempt_of(&it["transaction_info"])).map(Hint::Attempt));
            if number < page["total_pages"].as_u64().unwrap_or(0) {
                number += 1;
            } else if until < now {
                since = until;
                number = 1;
            } else {
                return Ok(hints);
            }
        }
        warn_of_unread("transactions", &hints);
        Ok(hints)
    }
}

fn warn_of_unread(source: &str, hints: &[Hint]) {
    warn!(
        source,
        read = hints.len(),
        "PayPal's list of refunds is too long to sweep: only webhooks report the rest"
    );
}

fn time(at: Timestamp) -> String {
    jiff::Timestamp::from_second((at.millis() / 1_000).cast_signed()).unwrap_or_default().to_string()
}
