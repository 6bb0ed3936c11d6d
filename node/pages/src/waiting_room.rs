//! The page on which visitors wait until they may buy. It polls, then redirects.

use axum::extract::Extension;
use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, cookies, get, place_in_waiting_room};

use super::form::parameter;
use crate::response::{local_path, page, see_other};

/// The longest time until the page looks again.
const LOOK_AGAIN_S: u64 = 30;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/waiting-room", &["next"], get(show), Policy::open())
}

/// The content of `waiting_room.html`.
#[derive(Serialize)]
struct Waiting {
    minutes: u64,
    look_again_s: u64,
}

async fn show(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    let next = local_path(&next).unwrap_or("/");
    let Some(place) = place_in_waiting_room(&call.app, &call.headers, address)? else {
        return Ok(see_other(next));
    };
    let now = call.app.clock.now();
    let wait_s = place.admitted_at.since(now).div_ceil(1_000);
    let mut response = if wait_s == 0 {
        see_other(next)
    } else {
        let content = Waiting { minutes: wait_s.div_ceil(60), look_again_s: wait_s.min(LOOK_AGAIN_S) };
        page(&call, StatusCode::OK, "waiting_room.html", &content)?
    };
    let cookie = cookies::set_cookie(cookies::TICKET, &place.ticket, place.expires_at.since(now) / 1_000)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}
