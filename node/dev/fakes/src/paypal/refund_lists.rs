//! The two lists that show refunds: events (Webhooks v1) and transactions (Transaction Search v1).

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::account::{Account, Refund};
use super::api::{Outcome, require};
use super::objects;

type Query = BTreeMap<String, String>;

const INVALID: (u16, &str) = (400, "INVALID_PARAMETER_VALUE");
const REFUNDED: &str = "PAYMENT.CAPTURE.REFUNDED";

fn seconds(query: &Query, name: &str) -> Result<i64, (u16, &'static str)> {
    query.get(name).and_then(|time| time.parse().ok()).map(Timestamp::as_second).ok_or(INVALID)
}

fn number(query: &Query, name: &str, default: usize) -> Result<usize, (u16, &'static str)> {
    query.get(name).map_or(Ok(default), |value| value.parse().map_err(|_| INVALID))
}

impl Account {
    fn refunds_between(&self, from_s: i64, to_s: i64) -> Vec<&Refund> {
        let all = self.orders.values().flat_map(|order| &order.refunds);
        all.filter(|refund| (from_s..=to_s).contains(&refund.created_s)).collect()
    }

    /// Lists only the events of refunds. An app without a webhook has none.
    pub(super) fn list_events(&self, query: &Query) -> Outcome {
        let mut found = self.refunds_between(seconds(query, "start_time")?, seconds(query, "end_time")?);
        if self.webhooks.is_empty() || query.get("event_type").is_some_and(|kind| kind != REFUNDED) {
            found.clear();
        }
        let from = number(query, "start_index", 0)?;
        let size = number(query, "page_size", 10)?;
        let page = found.iter().rev().skip(from).take(size);
        let events =
            Vec::from_iter(page.map(|it| json!({"event_type": REFUNDED, "resource": objects::refund(it)})));
        let end = from.saturating_add(size);
        let href =
            format!("{}/v1/notifications/webhooks-events?page_size={size}&start_index={end}", self.base_url);
        let links = Vec::from_iter((end < found.len()).then(|| json!({"rel": "next", "href": href})));
        Ok((200, json!({"count": events.len(), "events": events, "links": links})))
    }

    /// Lists only refunds, three hours after they were made.
    pub(super) fn list_transactions(&self, query: &Query) -> Outcome {
        require(self.shows_transactions, 403, "")?;
        let from_s = seconds(query, "start_date")?;
        let to_s = seconds(query, "end_date")?;
        let page = number(query, "page", 1)?;
        let size = number(query, "page_size", 100)?;
        let is_valid =
            (0..=31 * 24 * 3_600).contains(&(to_s - from_s)) && page >= 1 && (1..=500).contains(&size);
        require(is_valid, INVALID.0, INVALID.1)?;
        let mut found = self.refunds_between(from_s, to_s.min(Timestamp::now().as_second() - 3 * 3_600));
        if query.get("transaction_type").is_some_and(|code| code != "T1107") {
            found.clear();
        }
        let shown = found.chunks(size).nth(page - 1).unwrap_or_default();
        let details: Value = shown.iter().map(|refund| transaction(refund)).collect();
        Ok((
            200,
            json!({"transaction_details": details, "page": page, "total_pages": found.len().div_ceil(size)}),
        ))
    }
}

fn transaction(refund: &Refund) -> Value {
    json!({"transaction_info": {
        "transaction_id": refund.id, "transaction_event_code": "T1107",
        "invoice_id": refund.invoice_id, "custom_field": refund.custom_id,
    }})
}
