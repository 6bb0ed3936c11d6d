//! Routes that search the logs, traces and samples of all nodes. They need no quorum, and list each node whose results
//! are missing. The console and Grafana's routes use the same functions.

pub mod logs;
pub mod metrics;
pub mod nodes;
pub mod parameters;
pub mod traces;
mod tree;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    metrics::routes(traces::routes(logs::routes(routes)))
}
