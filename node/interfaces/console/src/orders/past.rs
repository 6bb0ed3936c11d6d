//! The orders that were imported from another system.

use serde_json::json;
use shopnode_api_types::past_order::PastOrdersQuery;
use shopnode_app::past_orders::list_past_orders;
use shopnode_gateway::Problem;

use crate::kit::{Page, Screen};

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let query = PastOrdersQuery { number: page.parameter("q").map(str::to_owned), ..page.query(&["q"])? };
    Ok(page.show("orders/past.html", json!({"orders": list_past_orders(&page.call, query).await?.value})))
}

pub(super) fn exist(page: &Page) -> Result<bool, Problem> {
    let first =
        page.call.app.read_now(|view| Ok(shop::past_order::queries::list(view, None, None, None, 1)?))?;
    Ok(!first.value.items.is_empty())
}
