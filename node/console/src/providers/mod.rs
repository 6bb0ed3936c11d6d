//! Settings for payments and email.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
