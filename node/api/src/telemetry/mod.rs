//! Routes that search the logs, traces and samples of all nodes.

mod logs;
mod metrics;
mod traces;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    metrics::routes(traces::routes(logs::routes(routes)))
}
