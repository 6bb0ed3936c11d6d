//! Routes for what the storefront shows besides the catalogue.

mod pages;
mod redirects;
mod settings;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = settings::routes(routes);
    let routes = pages::routes(routes);
    redirects::routes(routes)
}
