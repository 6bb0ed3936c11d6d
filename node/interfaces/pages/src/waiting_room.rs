//! The page on which visitors wait until they may buy. It polls, then redirects.

use axum::response::Response;
use http::{HeaderValue, Uri};
use serde::Serialize;
use shop::ids::CartId;
use shopnode_auth::TICKET;
use shopnode_gateway::{Call, Policy, Problem, Routes, WaitingPlace, cookies, get, place_in_waiting_room};
use shopnode_theme::format::encoded;

use super::form::parameter;
use crate::language::entry_page;
use crate::response::{local_path, see_other, with_cookie};

/// The longest time until the page looks again.
const LOOK_AGAIN_S: u64 = 30;
/// The cookie outlasts the ticket, because the draw or a later start can move its time while the phone sleeps.
const SPARE_S: u64 = 6 * 3_600;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/waiting-room", &["next"], get(show), Policy::open())
}

/// A visitor who may buy now, with their ticket if there is a waiting room.
#[derive(Default)]
pub struct Admitted(Option<WaitingPlace>);

impl Admitted {
    /// Has the browser keep the ticket, which the checkout may ask for.
    pub fn remember(&self, call: &Call, response: Response) -> Result<Response, Problem> {
        Ok(with_cookie(self.0.as_ref().map(|place| cookie(call, place)).transpose()?, response))
    }

    pub fn with_ticket(&self, call: Call) -> Call {
        let ticket = self.0.as_ref().and_then(|place| HeaderValue::from_str(&place.ticket).ok());
        ticket.map(|ticket| call.with_header(TICKET, ticket)).unwrap_or(call)
    }
}

/// Returns the way to the waiting room, unless the visitor may buy now. A redirect loses the form that they have sent, so
/// they take their place here, and go on if nobody is ahead.
pub async fn admit(
    call: &Call,
    cart: Option<CartId>,
    next: &str,
) -> Result<Result<Admitted, Response>, Problem> {
    Ok(match place_in_waiting_room(call, cart).await? {
        Some(place) if place.wait_ms(call.app.clock.now()) > 0 => {
            Err(with_cookie(Some(cookie(call, &place)?), see_other(&path(next))))
        }
        place => Ok(Admitted(place)),
    })
}

pub fn path(next: &str) -> String {
    format!("/waiting-room?next={}", encoded(next))
}

fn cookie(call: &Call, place: &WaitingPlace) -> Result<HeaderValue, Problem> {
    let age_s = place.expires_at.since(call.app.clock.now()) / 1_000 + SPARE_S;
    cookies::set_cookie(cookies::TICKET, &place.ticket, age_s)
}

/// The content of `waiting_room.html`.
#[derive(Serialize)]
struct Waiting {
    minutes: u64,
    look_again_s: u64,
    leads_to_product: bool,
    awaits_draw: bool,
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    let next = local_path(&next).unwrap_or("/");
    let Some(place) = place_in_waiting_room(&call, None).await? else { return Ok(see_other(next)) };
    let wait_s = place.wait_ms(call.app.clock.now()).div_ceil(1_000);
    let response = if wait_s == 0 {
        see_other(next)
    } else {
        let content = Waiting {
            minutes: wait_s.div_ceil(60),
            look_again_s: wait_s.min(LOOK_AGAIN_S),
            leads_to_product: next.contains("/products/"),
            awaits_draw: place.awaits_draw,
        };
        entry_page(&call, &uri, "waiting_room.html", &content)?
    };
    Ok(with_cookie(Some(cookie(&call, &place)?), response))
}
