//! Routes that pack and ship many orders at once.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_app::orders::packing::{named_orders, packing_list};
use shopnode_app::orders::shipments::ship_orders;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetPackingList, async |call, query| {
        packing_list(&call, named_orders(&call, &query.orders).await?).await?.answer()
    });
    api.add(op::FulfilOrders, async |call, body| {
        let data = ship_orders(&call, &body.value.orders, body.fingerprint).await?;
        json(StatusCode::OK, &Page { data, next_cursor: None }, None)
    });
}
