//! The route that returns metrics over time.

use http::StatusCode;
use shopnode_app::telemetry::metrics::range;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetMetricsRange, async |call, asked| {
        json(StatusCode::OK, &range(&call.app, &asked).await?, None)
    });
}
