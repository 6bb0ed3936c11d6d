//! Routes that search spans and return traces.

use http::StatusCode;
use shopnode_app::telemetry::traces::{find, search};
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SearchTraces, async |call, (asked, outcome)| {
        json(StatusCode::OK, &search(&call.app, &asked, &outcome).await?, None)
    });
    api.add(op::GetTrace, async |call, id| json(StatusCode::OK, &find(&call.app, &id).await?, None));
}
