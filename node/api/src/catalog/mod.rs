//! Routes for the catalogue, for shoppers and for staff.

mod categories;
mod changes;
mod images;
mod products;
mod store;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = store::routes(routes);
    let routes = products::routes(routes);
    let routes = changes::routes(routes);
    let routes = images::routes(routes);
    categories::routes(routes)
}
