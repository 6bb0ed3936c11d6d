//! The route that simulates draft pricing rules on past orders.

use std::sync::Arc;

use axum::response::Response;
use shop::order::queries::{self, Filter};
use shop::pricing::simulation::Simulated;
use shop::user::Scope;
use shopnode_api_types::Cursor;
use shopnode_api_types::pricing::{SimulationInput, SimulationView};
use shopnode_gateway::{Call, Json, Policy, Problem, ReadResult, Routes};
use utoipa_axum::routes;

/// An open view delays new orders, so each prices only a few old ones.
const ORDERS_IN_A_VIEW: usize = 50;
const VIEWS: usize = 40;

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
    let input = body.value;
    let filter = Filter { from: input.from, until: input.until, ..Filter::default() };
    let now = input.at.unwrap_or_else(|| call.app.clock.now());
    let mut after = input.cursor.as_ref().map(Cursor::key).transpose()?;
    let ReadResult { value: today, index } = call.read_records(|view| Ok(call.app.rules.get(view)?)).await?;
    let active_version = call.app.health.active_version();
    let draft = Arc::new(input.draft(&today, active_version)?);
    let mut result = Simulated::default();
    for _ in 0..VIEWS {
        let (today, draft) = (Arc::clone(&today), Arc::clone(&draft));
        let step = call.app.read_local(move |view| {
            let found = queries::list(view, filter, after, ORDERS_IN_A_VIEW)?;
            for (_, order) in &found.items {
                result.compare(view, order, [&today, &draft], now, active_version)?;
            }
            Ok((result, found.next))
        });
        (result, after) = step.await?.value;
        if after.is_none() {
            break;
        }
    }
    ReadResult { value: SimulationView { result, next_cursor: after.as_ref().map(Cursor::at) }, index }
        .answer()
}
