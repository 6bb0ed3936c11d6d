//! Routes that search the logs, traces and samples of all nodes.

use crate::adapter::Api;

mod logs;
mod metrics;
mod traces;

pub fn routes(api: &mut Api) {
    logs::routes(api);
    traces::routes(api);
    metrics::routes(api);
}
