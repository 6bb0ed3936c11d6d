//! Discounts and gift cards.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
