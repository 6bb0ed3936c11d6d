//! Routes for the orders that were imported from another system.

use shopnode_app::past_orders::{list_past_orders, own_past_orders};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListPastOrders, async |call, query| list_past_orders(&call, query).await?.answer());
    api.add(op::ListMyPastOrders, async |call, query| own_past_orders(&call, query).await?.answer());
}
