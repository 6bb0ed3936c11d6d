//! The gateway's test harness with the API's routes.

use shopnode_gateway::App;
use shopnode_gateway::testing::Site;

pub type Bench = shopnode_gateway::testing::Bench<Api>;

pub struct Api;

impl Site for Api {
    fn routes(app: &App) -> (axum::Router<App>, utoipa::openapi::OpenApi) {
        crate::router_with(app, |routes| routes)
    }
}
