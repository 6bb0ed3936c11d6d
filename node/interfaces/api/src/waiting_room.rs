//! The route from which a storefront gets waiting room tickets for its visitors.

use axum::response::Response;
use http::StatusCode;
use shopnode_api_types::guard::WaitingRoomView;
use shopnode_gateway::{Call, Problem, json, place_in_waiting_room};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetTicket, |call, ()| get(call));
}

async fn get(call: Call) -> Result<Response, Problem> {
    let view = match place_in_waiting_room(&call, None).await? {
        None => WaitingRoomView::default(),
        Some(place) => WaitingRoomView {
            is_open: true,
            ticket: Some(place.ticket),
            admitted_at: Some(place.admitted_at),
            expires_at: Some(place.expires_at),
            awaits_draw: place.awaits_draw,
        },
    };
    json(StatusCode::OK, &view, None)
}
