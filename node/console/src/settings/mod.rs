//! Settings of the shop, tax, shipping, staff and API clients.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
