//! Lists PayPal's disputes, and gives them the shop's statuses.

use futures::future::try_join_all;
use reqwest::Url;
use serde_json::Value;
use shop::Timestamp;
use shop::payment::{Dispute, DisputeStatus};
use tracing::warn;

use super::client::{FORBIDDEN, PayPal, not_done, path_id};
use super::objects::{capture_of, code, link, list, malformed, payment, read_money, refunds, seconds, text};
use super::webhooks::attempt_of;
use crate::payment::{CallError, Hint, RefundStatus};

const DISPUTES: &str = "/v1/customer/disputes";
const MAX_PAGES: usize = 10;
const CONCURRENT_REQUESTS: usize = 10;

impl PayPal {
    pub(super) async fn disputes_of(&self, order_id: &str) -> Result<Vec<Dispute>, CallError> {
        let order = self.order(order_id).await?;
        let Some(capture) = capture_of(&order)["id"].as_str() else { return Ok(Vec::new()) };
        let found = match self.search(&format!("disputed_transaction_id={}", path_id(capture)?)).await {
            // Payments work without this permission. The regular search reports that it is missing.
            Err(error) if error.code() == FORBIDDEN => Vec::new(),
            found => found?,
        };
        // The order must be no older than a dispute, so that it shows the refund that has settled it.
        let order = if found.is_empty() { order } else { self.order(order_id).await? };
        found.iter().map(|found| dispute(found, &order)).collect()
    }

    pub(super) async fn disputed_since(&self, since: Timestamp) -> Result<Vec<Hint>, CallError> {
        let since = jiff::Timestamp::from_millisecond(since.millis().cast_signed()).unwrap_or_default();
        match self.search(&format!("update_time_after={since:.3}")).await {
            Err(error) if error.code() == FORBIDDEN => Err(not_done(
                FORBIDDEN,
                "disputes cannot be read: enable \"Customer disputes\" for the app at PayPal",
            )),
            found => Ok(found?.iter().filter_map(attempt_of).map(Hint::Attempt).collect()),
        }
    }

    /// Returns each dispute in full, because the list shows neither its payment nor its outcome.
    async fn search(&self, filter: &str) -> Result<Vec<Value>, CallError> {
        let mut found = Vec::new();
        let mut cursor = String::new();
        for _ in 0..MAX_PAGES {
            let page = self.get(&format!("{DISPUTES}?{filter}&page_size=50{cursor}")).await?;
            for items in list(&page["items"]).chunks(CONCURRENT_REQUESTS) {
                let requests = Vec::from_iter(items.iter().map(|item| self.details(item)));
                found.extend(try_join_all(requests).await?);
            }
            // The token must never be sent to a host that a response names.
            let next = link(&page, "next").and_then(|url| Url::parse(url).ok());
            let query = next.as_ref().and_then(Url::query).unwrap_or_default();
            match query.split('&').find(|pair| pair.starts_with("next_page_token=")) {
                Some(pair) => cursor = format!("&{pair}"),
                None => return Ok(found),
            }
        }
        warn!(
            read = found.len(),
            "PayPal's list of disputes is too long to sweep: only webhooks report the rest"
        );
        Ok(found)
    }

    async fn details(&self, item: &Value) -> Result<Value, CallError> {
        self.get(&format!("{DISPUTES}/{}", path_id(text(&item["dispute_id"]))?)).await
    }
}

fn dispute(found: &Value, order: &Value) -> Result<Dispute, CallError> {
    let mut amount = read_money(&found["dispute_amount"])?;
    let outcome = &found["dispute_outcome"];
    let at_stage =
        |inquiry, claim| if found["dispute_life_cycle_stage"] == "INQUIRY" { inquiry } else { claim };
    let status = match (text(&found["status"]), text(&outcome["outcome_code"])) {
        ("RESOLVED", "RESOLVED_BUYER_FAVOUR" | "ACCEPTED") => {
            let awarded =
                read_money(&outcome["amount_refunded"]).ok().filter(|it| it.currency == amount.currency);
            match beyond_refunds(awarded.unwrap_or(amount).amount, found, order)? {
                ..=0 => DisputeStatus::Prevented,
                lost => {
                    amount.amount = lost;
                    DisputeStatus::Lost
                }
            }
        }
        // With a payout, PayPal bears the loss. `NONE` means that another case has replaced this one.
        (
            "RESOLVED",
            "RESOLVED_SELLER_FAVOUR" | "RESOLVED_WITH_PAYOUT" | "CANCELED_BY_BUYER" | "DENIED" | "NONE",
        ) => at_stage(DisputeStatus::WarningClosed, DisputeStatus::Won),
        ("RESOLVED", _) => return Err(malformed("outcome")),
        ("OPEN" | "WAITING_FOR_SELLER_RESPONSE", _) => {
            at_stage(DisputeStatus::WarningNeedsResponse, DisputeStatus::NeedsResponse)
        }
        _ => at_stage(DisputeStatus::WarningUnderReview, DisputeStatus::UnderReview),
    };
    let reason = match text(&found["reason"]) {
        "MERCHANDISE_OR_SERVICE_NOT_RECEIVED" => "product_not_received",
        "MERCHANDISE_OR_SERVICE_NOT_AS_DESCRIBED" => "product_unacceptable",
        "UNAUTHORISED" => "fraudulent",
        "DUPLICATE_TRANSACTION" => "duplicate",
        other => other,
    };
    let due_s = seconds(&found["seller_response_due_date"]).and_then(|seconds| u64::try_from(seconds).ok());
    Ok(Dispute {
        object: path_id(text(&found["dispute_id"]))?.to_owned(),
        status,
        amount,
        reason: code(reason),
        respond_by: due_s.map(|seconds| Timestamp::from_millis(seconds * 1_000)),
    })
}

/// Returns the part of an award that no refund covers. A case that the merchant settles with a refund also ends in the
/// buyer's favour, and the books must count that money once.
fn beyond_refunds(awarded: i64, dispute: &Value, order: &Value) -> Result<i64, CallError> {
    let refunds = refunds(order)?;
    let refunded_since = |since_s: i64| {
        (refunds.iter())
            .filter(|it| it.created_s >= since_s && !matches!(it.status, RefundStatus::Failed { .. }))
            .fold(0_i64, |sum, it| sum.saturating_add(it.amount.amount))
    };
    if refunded_since(seconds(&dispute["create_time"]).unwrap_or(0)) >= awarded {
        return Ok(0);
    }
    Ok(awarded.min(payment(order)?.amount.amount - refunded_since(0)))
}
