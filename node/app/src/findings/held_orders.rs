//! Finds the orders that a restore has put on hold. They are not among those to ship, so staff could forget them.

use std::time::{Duration, Instant};

use shop::restore::LastRestore;
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};
use shopnode_sql::Lane;
use shopnode_sql::lists::held_orders;
use storage::Read;

use super::rules::finding;

const MAX_NAMED: u32 = 20;
const QUERY_WITHIN: Duration = Duration::from_secs(2);

pub async fn find(app: &App) -> Result<Option<FindingView>, Problem> {
    if !app.read_now(|view| Ok(view.contains::<LastRestore>(&())?))?.value {
        return Ok(None);
    }
    // A read model that is busy or being rebuilt must not hide the other findings.
    let numbers = oldest(app).await.unwrap_or_default();
    if numbers.is_empty() {
        return Ok(None);
    }
    let numbers = Vec::from_iter(numbers.iter().map(i64::to_string)).join(", ");
    let cause = format!("a restore has put orders on hold, beginning with {numbers}");
    Ok(Some(finding("orders_held", None, cause, "shopctl explain orders_held")))
}

async fn oldest(app: &App) -> Result<Vec<i64>, Problem> {
    let deadline = Instant::now() + QUERY_WITHIN;
    let snapshot = app.read_model.snapshot(Lane::Quick, deadline).await?;
    Ok(snapshot.run(deadline, |db| held_orders(db, MAX_NAMED)).await?)
}
