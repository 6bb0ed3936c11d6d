//! Routes for the cluster: its status, and changes by operators. Any node accepts a change; the leader executes it.

mod authorities;
mod autopilot;
mod cache;
mod clocks;
mod findings;
mod leader;
mod nodes;
mod read_model;
mod upgrade;
mod view;

use shop::audit::{self, Operation, TellOperation};
use shop::version::AUDITED_SINCE;
use shopnode_gateway::{Call, Routes};

pub fn routes(routes: Routes) -> Routes {
    let routes = view::routes(routes);
    let routes = nodes::routes(routes);
    let routes = leader::routes(routes);
    let routes = autopilot::routes(routes);
    let routes = clocks::routes(routes);
    let routes = authorities::routes(routes);
    let routes = cache::routes(routes);
    let routes = findings::routes(routes);
    let routes = read_model::routes(routes);
    upgrade::routes(routes)
}

/// Records a completed operation in the audit trail. A failure does not undo the operation, so it is only logged.
async fn tell(call: &Call, operation: Operation, node: Option<u64>) {
    let told = TellOperation { operation, node };
    let is_audited = call.app.health.active_version() >= AUDITED_SINCE
        && audit::is_recorded(call.principal.actor(), &told.into());
    if is_audited && let Err(problem) = call.execute_further(told).await {
        let (operation, code) = (operation.name(), problem.code());
        tracing::warn!(operation, node, %code, actor = %call.principal.actor(), "failed to record an operation in the audit trail");
    }
}
