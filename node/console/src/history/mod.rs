//! The audit trail, and undoing changes.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
