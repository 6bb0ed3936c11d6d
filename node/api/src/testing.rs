//! The gateway's test harness with the API's routes.

use shopnode_gateway::App;
use shopnode_gateway::testing::Site;

pub type Harness = shopnode_gateway::testing::Harness<Api>;

pub struct Api;

impl Site for Api {
    fn routes(app: &App) -> axum::Router<App> {
        crate::router_with(app, |routes| routes)
    }
}
