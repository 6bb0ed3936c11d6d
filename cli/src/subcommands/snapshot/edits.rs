//! Finds the edits in the shop that `apply` would undo. The shop's audit trail knows them, also if the directory was
//! applied from somewhere else.

use reqwest::header::HeaderValue;
use serde_json::{Value, json};
use shopnode_api_types::Page;
use shopnode_api_types::audit::{AuditAction, AuditEntryDetail, AuditEntryView, AuditMemberView};
use shopnode_operations::{self as op, Operation};

use super::directory;
use super::dumped::Dumped;
use super::plan::Change;
use crate::client::{Client, header_value};
use crate::failure::Failure;
use crate::output::read;

/// The trace ids of `apply` begin with its name in hexadecimal, so that its entries differ from edits.
const TRACE_PREFIX: &str = "6170706c79";
/// How many of the latest entries about a record are compared.
const MAX_ENTRIES: usize = 50;

/// Returns the `traceparent` (W3C Trace Context) for a write of `apply`.
pub fn traceparent() -> Result<HeaderValue, Failure> {
    let trace = rand::random::<u128>() >> 40;
    let span = rand::random::<u64>() | 1;
    header_value(&format!("00-{TRACE_PREFIX}{trace:022x}-{span:016x}-01"))
}

/// Describes an edit since the last `apply` whose old value the file still has.
pub async fn undone(client: &Client, dumped: &Dumped, change: &Change) -> Result<Option<String>, Failure> {
    let Some(object) = change.resource.object(&change.name) else { return Ok(None) };
    let files = directory::files(change.resource, &change.name, change.stored.clone());
    if files.iter().all(|(file, text)| dumped.has(file, text)) {
        return Ok(None);
    }
    let query = json!({"object": object, "limit": MAX_ENTRIES});
    let entries: Page<AuditEntryView> = read(&client.get(&op::ListAudit.at([]), &query).await?.body)?;
    for entry in entries.data {
        if entry.trace_id.as_ref().is_some_and(|id| id.starts_with(TRACE_PREFIX)) {
            break;
        }
        let detail: AuditEntryDetail = client.fetch(&op::GetAuditEntry.at([&entry.index])).await?;
        let edits =
            detail.changes.iter().filter(|it| it.object == object && it.action != AuditAction::Created);
        if let Some(field) = edits.flat_map(|edit| &edit.members).find(|field| is_undone(field, change)) {
            return Ok(Some(format!(
                "{}: {}: this would undo an edit in the shop (`shopctl audit show {}`): run `shopctl dump` to keep it, or \
                 `shopctl apply --overwrite`",
                change.file(),
                field.pointer,
                entry.index
            )));
        }
    }
    Ok(None)
}

fn is_undone(field: &AuditMemberView, change: &Change) -> bool {
    let has_old_value =
        |record: &Value| *record.pointer(&field.pointer).unwrap_or(&Value::Null) == field.before;
    has_old_value(&change.new) && !has_old_value(&change.old)
}
