//! Routes for customers, their sessions and passkeys, API clients and their keys.

mod admin_customers;
mod apps;
mod clients;
mod customers;
mod email;
mod me;
pub(crate) mod passkeys;
mod session;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = customers::routes(routes);
    let routes = admin_customers::routes(routes);
    let routes = session::routes(routes);
    let routes = me::routes(routes);
    let routes = email::routes(routes);
    let routes = apps::routes(routes);
    let routes = passkeys::routes(routes);
    clients::routes(routes)
}
