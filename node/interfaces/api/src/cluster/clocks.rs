//! Routes for the nodes' clocks, for confirming one of them, and for setting the shop's time back.

use http::StatusCode;
use shop::audit::Operation;
use shopnode_app::rewind::{future_records, rewind_time};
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
    api.add(op::RewindTime, async |call, body| {
        let trusts_unsynchronized = body.value.is_some_and(|input| input.unsynchronized);
        json(StatusCode::OK, &rewind_time(&call, trusts_unsynchronized, body.fingerprint).await?, None)
    });
    api.add(op::GetFutureRecords, async |call, ()| {
        let now = call.app.clock.now();
        call.read(move |view| Ok(future_records(view, now)?)).await?.answer()
    });
}
