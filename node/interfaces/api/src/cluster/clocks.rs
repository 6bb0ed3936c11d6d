//! Routes for the nodes' clocks, and for confirming one of them.

use http::StatusCode;
use shop::audit::Operation;
use shopnode_gateway::json;
use shopnode_operations as op;

use super::tell;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListClocks, async |call, ()| json(StatusCode::OK, &call.app.cluster.clocks().await, None));
    api.add(op::ConfirmClock, async |call, (node, _)| {
        call.app.cluster.confirm_clock(node, call.deadline).await?;
        tell(&call, Operation::ConfirmClock, Some(node)).await;
        json(StatusCode::OK, &call.app.cluster.clocks().await, None)
    });
}
