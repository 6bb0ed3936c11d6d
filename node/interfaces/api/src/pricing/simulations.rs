//! The route that simulates draft pricing rules on past orders.

use shopnode_app::pricing::simulations::run_simulation;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::Simulate, async |call, body| run_simulation(&call, body.value).await?.answer());
}
