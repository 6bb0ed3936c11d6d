//! The route that simulates draft pricing rules on past orders.

use axum::response::Response;
use shop::user::Scope;
use shopnode_api_types::pricing::{SimulationInput, SimulationView};
use shopnode_app::pricing::simulations::run_simulation;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(simulate), Policy::staff(Scope::OrdersRead))
}

/// Simulates the effect of draft promotions, tax or shipping on past orders.
///
/// Nothing is stored.
#[utoipa::path(
    post, path = "/admin/v1/simulations", tag = "pricing", operation_id = "simulate",
    request_body = SimulationInput,
    responses((status = 200, description = "The differences", body = SimulationView))
)]
async fn simulate(call: Call, body: Json<SimulationInput>) -> Result<Response, Problem> {
    run_simulation(&call, body.value).await?.answer()
}
