//! Keeps `apply` from undoing edits: it replaces a record only if that is as `dump` wrote it, or as `apply` left it. The
//! shop's audit trail knows the latter, also if the directory was applied from somewhere else.

use reqwest::header::HeaderValue;
use serde_json::{Value, json};
use shopnode_api_types::Page;
use shopnode_api_types::audit::AuditEntryView;
use shopnode_operations::{self as op, Operation};

use super::compare::patch;
use super::directory;
use super::dumped::Dumped;
use super::json::members;
use super::plan::Change;
use super::remote::Remote;
use crate::client::{Client, header_value};
use crate::failure::Failure;
use crate::output::read;

/// The trace ids of `apply` begin with its name in hexadecimal, so that its entries differ from edits.
const TRACE_PREFIX: &str = "6170706c79";
const SKUS_NAMED: usize = 10;

/// Returns the `traceparent` (W3C Trace Context) for a write of `apply`.
pub fn traceparent() -> Result<HeaderValue, Failure> {
    let trace = rand::random::<u128>() >> 40;
    let span = rand::random::<u64>() | 1;
    header_value(&format!("00-{TRACE_PREFIX}{trace:022x}-{span:016x}-01"))
}

/// Returns why the change might undo an edit in the shop.
pub async fn obstacle(
    remote: &mut Remote<'_>,
    dumped: &Dumped,
    change: &Change,
) -> Result<Option<String>, Failure> {
    let files = directory::files(change.resource, &change.name, change.stored.clone());
    if files.iter().all(|(file, text)| dumped.has(file, text)) {
        return Ok(None);
    }
    let cause = match is_as_applied(remote, change).await {
        Ok(true) => return Ok(None),
        Ok(false) => "the shop's version is not that of the last `dump` or `apply`",
        Err(Failure::Refused(refusal)) if refusal.status == 403 => {
            "without the scope audit:read, `apply` cannot tell whether this was edited in the shop"
        }
        Err(failure) => return Err(failure),
    };
    let advice = "run `shopctl dump` to take the shop's version, or `shopctl apply --overwrite`";
    Ok(Some(format!("{}: {cause}{}: {advice}", change.file(), changed_skus(change))))
}

/// Names the first SKUs whose prices differ. It is empty for other files.
fn changed_skus(change: &Change) -> String {
    if change.resource.object(&change.name).is_some() {
        return String::new();
    }
    let changed = patch(&change.old, &change.new);
    let skus = Vec::from_iter(members(&changed).map(|(sku, _)| sku.as_str()));
    let named = skus[..skus.len().min(SKUS_NAMED)].join(", ");
    match skus.len().saturating_sub(SKUS_NAMED) {
        0 => format!(", and the file differs in {named}"),
        more => format!(", and the file differs in {named} and {more} more"),
    }
}

async fn is_as_applied(remote: &mut Remote<'_>, change: &Change) -> Result<bool, Failure> {
    let Some(object) = change.resource.object(&change.name) else {
        return are_prices_as_applied(remote, change).await;
    };
    let entry = latest(remote.client, json!({"object": object})).await?;
    Ok(entry.as_ref().map_or(change.old.is_null(), is_of_apply))
}

/// Price rules are parts of products, which can be edited in many ways. So any later change of a product counts.
async fn are_prices_as_applied(remote: &mut Remote<'_>, change: &Change) -> Result<bool, Failure> {
    let entry = latest(remote.client, json!({"command": "pricing.set_prices"})).await?;
    let Some(applied) = entry.filter(is_of_apply) else { return Ok(false) };
    let changed = patch(&change.old, &change.new);
    for (sku, _) in members(&changed) {
        if remote.product(sku).await?.is_some_and(|product| product.updated_at > applied.until) {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn latest(client: &Client, mut query: Value) -> Result<Option<AuditEntryView>, Failure> {
    query["limit"] = json!(1);
    let entries: Page<AuditEntryView> = read(&client.get(&op::ListAudit.at([]), &query).await?.body)?;
    Ok(entries.data.into_iter().next())
}

fn is_of_apply(entry: &AuditEntryView) -> bool {
    entry.trace_id.as_ref().is_some_and(|id| id.starts_with(TRACE_PREFIX))
}
