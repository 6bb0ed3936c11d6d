//! The route that searches log lines.

use http::StatusCode;
use shopnode_app::telemetry::logs::search;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SearchLogs, async |call, (asked, level)| {
        json(StatusCode::OK, &search(&call.app, &asked, &level).await?, None)
    });
}
