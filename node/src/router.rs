//! The node's whole HTTP interface.

use shopnode_gateway::App;
use utoipa::openapi::OpenApi;

/// Returns the router of the API and the pages, and the OpenAPI document of the API.
pub fn router(app: &App) -> (axum::Router<App>, OpenApi) {
    shopnode_api::router_with(app, |routes| shopnode_pages::routes(app, shopnode_console::routes(routes)))
}
