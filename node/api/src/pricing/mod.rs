//! Routes for quotes, and for the merchant's prices, promotions, tax and shipping.

mod promotions;
mod quotes;
mod simulations;
mod tables;
mod zone;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    simulations::routes(tables::routes(promotions::routes(quotes::routes(routes))))
}
