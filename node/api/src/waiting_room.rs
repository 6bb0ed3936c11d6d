//! The route from which a storefront gets waiting room tickets for its visitors.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use shopnode_api_types::guard::WaitingRoomView;
use shopnode_gateway::{
    Call, ClientAddress, Field, Policy, Problem, Routes, json, place_in_waiting_room, routes,
};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(get), Policy::open().stateless().looks_at(&[Field::Ticket]))
}

/// Returns the visitor's waiting room ticket: the one sent with the request, or a new one.
#[utoipa::path(
    get, path = "/store/v1/waiting-room", tag = "orders", operation_id = "get_ticket",
    responses((status = 200, description = "The ticket; none if the waiting room is disabled", body = WaitingRoomView))
)]
async fn get(call: Call, Extension(address): Extension<ClientAddress>) -> Result<Response, Problem> {
    let place = place_in_waiting_room(&call.app, &call.headers, address)?;
    let view = match place {
        None => WaitingRoomView { is_open: false, ticket: None, admitted_at: None, expires_at: None },
        Some(place) => WaitingRoomView {
            is_open: true,
            ticket: Some(place.ticket),
            admitted_at: Some(place.admitted_at),
            expires_at: Some(place.expires_at),
        },
    };
    json(StatusCode::OK, &view, None)
}
