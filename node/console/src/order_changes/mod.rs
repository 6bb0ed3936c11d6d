//! Refunds, and changes of the items of an order.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
