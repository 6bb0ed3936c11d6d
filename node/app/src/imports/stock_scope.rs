//! Decides who may change stock through an import or its undo.

use shop::ids::JobId;
use shop::import::{Item, Part, queries};
use shop::user::{self, Scope};
use shop::version::IMPORT_STOCK_SCOPE_SINCE;
use shop::{Actor, Code, Timestamp, cluster, tables};
use shopnode_gateway::{App, Call, Problem};
use storage::{Fault, View};

/// Reading a large import takes seconds, in which a rush of orders could expire a single view.
const RECORDS_PER_VIEW: u32 = 200;

/// Returns since when new keys and clients need `stock:write`. Older ones keep what they could do.
pub(crate) fn required_since(view: &View<'_>) -> Result<Option<Timestamp>, Fault> {
    Ok(cluster::raise(view, IMPORT_STOCK_SCOPE_SINCE)?.map(|raise| raise.at))
}

pub(super) fn may_change_stock(call: &Call) -> Result<bool, Problem> {
    if call.principal.has(Scope::StockWrite) {
        return Ok(true);
    }
    let is_older = call.app.read_now(|view| {
        let created_at = match call.principal.actor() {
            Actor::ApiKey(id) => user::api_key(view, id)?.map(|key| key.created_at),
            Actor::Client(id) => user::client(view, id)?.map(|client| client.created_at),
            _ => None,
        };
        Ok(created_at.zip(required_since(view)?).is_some_and(|(created_at, since)| created_at < since))
    });
    Ok(is_older?.value)
}

/// Rejects an undo if one of the import's first `records` is stock. An undo that skipped it could not be completed later.
pub(super) async fn check_no_stock(app: &App, id: JobId, records: u32) -> Result<(), Problem> {
    for first in (0..records).step_by(RECORDS_PER_VIEW as usize) {
        let checked = app.read_local(move |view| {
            for number in first..records.min(first.saturating_add(RECORDS_PER_VIEW)) {
                let item = queries::item(view, id, Part::Changes, number)?;
                if matches!(item, Some(Item::Written(written)) if written.table == tables::STOCK) {
                    let detail =
                        "this import has changed stock, so undoing it requires the scope stock:write";
                    return Err(Problem::new(Code::Forbidden, detail));
                }
            }
            Ok(())
        });
        checked.await?;
    }
    Ok(())
}
