//! Routes for payments. Only workers move money at the provider, never these routes.

mod admin;
mod gift_cards;
mod hooks;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = admin::routes(routes);
    hooks::routes(gift_cards::routes(routes))
}
