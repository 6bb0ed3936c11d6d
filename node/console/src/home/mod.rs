//! The home page, and the search for everything.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
