//! The route that prices an order without placing it.

use axum::response::Response;
use shop::user::Scope;
use shopnode_api_types::pricing::{QuoteInput, QuoteView};
use shopnode_app::pricing::quotes::create_quote;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(create), Policy::guest_or(Scope::OrdersPlace))
}

/// Calculates the current price of an order, with a breakdown.
///
/// Nothing is stored or reserved.
#[utoipa::path(
    post, path = "/store/v1/quotes", tag = "store", operation_id = "quote",
    request_body = QuoteInput,
    responses((status = 200, description = "The price", body = QuoteView))
)]
async fn create(call: Call, body: Json<QuoteInput>) -> Result<Response, Problem> {
    create_quote(&call, body.value).await?.answer()
}
