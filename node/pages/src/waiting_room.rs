//! The page on which visitors wait until they may buy. It polls, then redirects.

use axum::extract::Extension;
use axum::response::Response;
use http::Uri;
use http::header::SET_COOKIE;
use serde::Serialize;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, cookies, get, place_in_waiting_room};
use shopnode_theme::format::encoded;

use super::form::parameter;
use crate::language::entry_page;
use crate::response::{local_path, see_other};

/// The longest time until the page looks again.
const LOOK_AGAIN_S: u64 = 30;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/waiting-room", &["next"], get(show), Policy::open())
}

/// Returns the way to the waiting room, unless the visitor may buy now. A redirect loses the form that they have sent, so
/// they take their place here, and go on if nobody is ahead.
pub fn detour(call: &Call, next: &str) -> Result<Option<Response>, Problem> {
    let place = place_in_waiting_room(&call.app, &call.headers, ClientAddress(call.address))?;
    let now = call.app.clock.now();
    let Some(place) = place.filter(|place| now < place.admitted_at) else { return Ok(None) };
    let mut response = see_other(&format!("/waiting-room?next={}", encoded(next)));
    keep_ticket(&mut response, &place.ticket, place.expires_at.since(now))?;
    Ok(Some(response))
}

fn keep_ticket(response: &mut Response, ticket: &str, valid_ms: u64) -> Result<(), Problem> {
    response
        .headers_mut()
        .append(SET_COOKIE, cookies::set_cookie(cookies::TICKET, ticket, valid_ms / 1_000)?);
    Ok(())
}

/// The content of `waiting_room.html`.
#[derive(Serialize)]
struct Waiting {
    minutes: u64,
    look_again_s: u64,
    leads_to_product: bool,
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
        let content = Waiting {
            minutes: wait_s.div_ceil(60),
            look_again_s: wait_s.min(LOOK_AGAIN_S),
            leads_to_product: next.contains("/products/"),
        };
        entry_page(&call, &uri, "waiting_room.html", &content)?
    };
    keep_ticket(&mut response, &place.ticket, place.expires_at.since(now))?;
    Ok(response)
}
