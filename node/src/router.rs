//! The node's whole HTTP interface.

use shopnode_gateway::App;

/// Returns the router of the API and the pages.
pub fn router(app: &App) -> axum::Router<App> {
    shopnode_api::router_with(app, |routes| shopnode_pages::routes(app, shopnode_console::routes(routes)))
}
