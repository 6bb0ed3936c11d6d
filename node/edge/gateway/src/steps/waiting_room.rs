//! The waiting room admits a set number of visitors per minute, in order of arrival.
//!
//! A node gives each visitor the next free time, and signs it as a ticket. Every node of the cluster admits the ticket from
//! then on, so nothing is written. Each node gives away its share of the minute. Visitors who reach the nodes evenly, as
//! behind a balancer, therefore wait equally long at each.
//!
//! Before a start in random order, the log counts the visitors instead. Their tickets' random numbers spread them over the
//! time that admitting them all takes, and everybody else's time counts from its end.

use std::sync::{Mutex, PoisonError};

use axum::extract::Request;
use http::header::{AUTHORIZATION, HeaderMap};
use http::{Method, Uri};
use shop::cluster::{Standing, nodes};
use shop::guard::{Buyer, EnterDraw, TicketId, WaitingRoom, guard, may_use_ticket};
use shop::ids::CartId;
use shop::{Code, Timestamp};
use shopnode_auth::{Principal, TICKET, Ticket};
use shopnode_base::clock::random;

use super::hygiene::ClientAddress;
use crate::handler::call::Call;
use crate::handler::cookies::{self, cookie};
use crate::handler::problem::Problem;
use crate::state::app::App;

/// The routes with which buying begins. Visitors who have a cart go on, as far as [`ticket_for_order`] lets them.
const ENTRANCES: [&str; 2] = ["/store/v1/carts", "/store/v1/orders"];
/// How long a ticket is good after its visitor is admitted.
const STAY_MS: u64 = 15 * 60 * 1_000;
/// How long visitors are assumed to wait for a sale.
const SALE_MS: u64 = 2 * 60 * 60 * 1_000;
/// When a visitor without a ticket may ask again.
const NO_TICKET_RETRY_S: u64 = 5;

/// A visitor's ticket.
#[derive(Debug)]
pub struct Place {
    pub ticket: String,
    id: TicketId,
    /// The start of the sale, while the ticket `awaits_draw`.
    pub admitted_at: Timestamp,
    pub expires_at: Timestamp,
    pub awaits_draw: bool,
}

/// A waiting room that is in effect.
#[derive(Clone, Copy)]
struct Room {
    queue: WaitingRoom,
    one_buyer_per_ticket: bool,
    random_order: bool,
}

impl Room {
    fn read(app: &App) -> Result<Option<Room>, Problem> {
        if !is_on(app) {
            return Ok(None);
        }
        // The node's copy lacks the latest entrants.
        let shop::guard::Guard { waiting_room, one_buyer_per_ticket, random_order, .. } =
            app.read_now(|view| Ok(guard(view)?))?.value;
        let queue = waiting_room.filter(|room| room.is_in_effect(app.clock.now()));
        Ok(queue.map(|queue| Room { queue, one_buyer_per_ticket, random_order }))
    }

    /// Carts that were made in advance would otherwise bypass the start, and need no ticket of their own.
    fn guards_orders(&self) -> bool {
        self.one_buyer_per_ticket || self.queue.start.is_some()
    }

    fn sale(&self) -> Option<Timestamp> {
        self.queue.start.map(|_| self.queue.opened_at)
    }

    /// Returns the time from which turns are counted.
    fn first_turn(&self) -> Timestamp {
        self.queue.start.map(|start| start.end_of_draw()).unwrap_or_default()
    }

    fn place_of(&self, app: &App, ticket: &Ticket) -> Place {
        let (admitted_at, awaits_draw) = match (ticket.turn, self.queue.start) {
            // Visitors who knew their time in advance would take tickets until they have a good one.
            (None, Some(start)) if app.clock.now() < start.at => (start.at, true),
            (None, Some(start)) => (start.drawn(app.keys.tickets.draw(ticket)), false),
            (turn, _) => (self.first_turn().plus_millis(turn.unwrap_or_default()), false),
        };
        let expires_at = admitted_at.plus_millis(STAY_MS);
        Place { ticket: app.keys.tickets.issue(ticket), id: ticket.id, admitted_at, expires_at, awaits_draw }
    }

    /// Returns the place of a request's ticket, if it is good.
    fn shown(&self, app: &App, headers: &HeaderMap) -> Option<Place> {
        let ticket = sent_ticket(app, headers).filter(|ticket| ticket.sale == self.sale())?;
        Some(self.place_of(app, &ticket)).filter(|place| app.clock.now() < place.expires_at)
    }

    fn admitted(&self, app: &App, headers: &HeaderMap) -> Result<Place, Problem> {
        let refuse =
            |detail: &str, wait_s| Err(Problem::new(Code::InWaitingRoom, detail).retry_after(wait_s));
        let Some(place) = self.shown(app, headers) else {
            return refuse("the request has no valid waiting room ticket", NO_TICKET_RETRY_S);
        };
        match place.wait_ms(app.clock.now()) {
            0 => Ok(place),
            wait_ms => refuse("the waiting room has not admitted this visitor yet", wait_ms.div_ceil(1_000)),
        }
    }

    /// Returns whether the visitor is in the draw. The leader's clock has the last word on who came before the start.
    async fn enter_draw(&self, call: &Call) -> Result<bool, Problem> {
        if !self.random_order || self.queue.start.is_none_or(|start| start.at <= call.app.clock.now()) {
            return Ok(false);
        }
        match Box::pin(call.execute_further(EnterDraw {})).await {
            Err(problem) if problem.code() == Code::Conflict => Ok(false),
            entered => entered.map(|_| true),
        }
    }

    fn take_turn(&self, app: &App) -> Result<u64, Problem> {
        let members = app.read_now(|view| Ok(nodes(view)?))?.value;
        let serving = match app.connections.config.floating.is_on() {
            // The holder of the address gets all visitors.
            true => 1,
            false => members.iter().filter(|(_, node)| node.standing == Standing::Active).count(),
        };
        let elapsed = app.clock.now().minus_millis(self.first_turn().millis());
        Ok(app.queue.take(self.queue, serving as u64, elapsed).millis())
    }
}

impl Place {
    /// Returns 0 if the visitor is admitted.
    pub fn wait_ms(&self, now: Timestamp) -> u64 {
        self.admitted_at.since(now).max(self.awaits_draw.into())
    }
}

/// The next free time at this node.
#[derive(Debug, Default)]
pub struct Queue(Mutex<Next>);

#[derive(Debug, Default)]
struct Next {
    /// When the room opened for which the time is.
    opened_at: Timestamp,
    free_us: u64,
}

impl Queue {
    /// Takes the next free time. `nodes` share the visitors of a minute.
    fn take(&self, room: WaitingRoom, nodes: u64, now: Timestamp) -> Timestamp {
        let mut next = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if next.opened_at != room.opened_at {
            *next = Next { opened_at: room.opened_at, free_us: 0 };
        }
        let apart_us = 60_000_000 * nodes.max(1) / u64::from(room.admitted_per_minute.max(1));
        let taken_us = next.free_us.max(now.millis().saturating_mul(1_000));
        next.free_us = taken_us.saturating_add(apart_us);
        Timestamp::from_millis(taken_us / 1_000)
    }
}

/// Returns the ticket that a request has, or a new one if it has none that this buyer can use. Returns `None` while the shop
/// has no waiting room.
///
/// # Errors
/// `rate_limited` when an address takes too many tickets: each takes time from other visitors. Before a draw, as
/// [`Call::execute_further`].
pub async fn place(call: &Call, cart: Option<CartId>) -> Result<Option<Place>, Problem> {
    let app = &call.app;
    let buyer = Buyer { customer: call.principal.customer(), cart };
    let Some(room) = Room::read(app)? else { return Ok(None) };
    if let Some(place) = room.shown(app, &call.headers)
        && (!room.one_buyer_per_ticket
            || app.read_now(|view| Ok(may_use_ticket(view, &place.id, buyer)?))?.value)
    {
        return Ok(Some(place));
    }
    app.rate_limits.charge_ticket(ClientAddress(call.address))?;
    let ticket = if room.guards_orders() {
        let turn = if room.enter_draw(call).await? { None } else { Some(room.take_turn(app)?) };
        let random = random().map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
        Ticket { id: Ticket::id(app.clock.now(), u64::from_be_bytes(random)), sale: room.sale(), turn }
    } else {
        Ticket::plain(room.take_turn(app)?)
    };
    Ok(Some(room.place_of(app, &ticket)))
}

/// Returns whether visitors who have a cart need a ticket to order it.
///
/// # Errors
/// When the state cannot be read.
pub fn orders_need_ticket(app: &App) -> Result<bool, Problem> {
    Ok(Room::read(app)?.is_some_and(|room| room.guards_orders()))
}

/// Checks the ticket of a shopper's order, if it needs one. Returns it if the order has to bind it to its buyer.
///
/// # Errors
/// `in_waiting_room`.
pub fn ticket_for_order(call: &Call) -> Result<Option<TicketId>, Problem> {
    let is_shopper = call.principal.is_guest() || call.principal.customer().is_some();
    let Some(room) = Room::read(&call.app)?.filter(|room| is_shopper && room.guards_orders()) else {
        return Ok(None);
    };
    Ok(room.one_buyer_per_ticket.then_some(room.admitted(&call.app, &call.headers)?.id))
}

fn sent_ticket(app: &App, headers: &HeaderMap) -> Option<Ticket> {
    let field = headers.get(TICKET).and_then(|value| value.to_str().ok());
    app.keys.tickets.read(field.or_else(|| cookie(headers, cookies::TICKET))?)
}

fn is_on(app: &App) -> bool {
    app.guard.waiting_room().is_some_and(|room| room.is_in_effect(app.clock.now()))
}

/// Returns whether the waiting room is on, or the visitor has waited in it. When it is turned off, they all come at once.
pub(super) fn is_in_crowd(app: &App, headers: &HeaderMap) -> bool {
    let is_recent = |ticket: Ticket| match (ticket.sale, ticket.turn) {
        (None, Some(turn)) => app.clock.now().millis() < turn.saturating_add(STAY_MS),
        // The times of a sale are gone with its waiting room.
        _ => ticket.id > Ticket::id(app.clock.now().minus_millis(SALE_MS), 0),
    };
    is_on(app) || sent_ticket(app, headers).is_some_and(is_recent)
}

/// Refuses visitors who begin to buy before it is their turn. Requests with a token are left to [`admit_with_token`].
///
/// # Errors
/// `in_waiting_room`.
pub fn admit(app: &App, request: &Request) -> Result<(), Problem> {
    if request.headers().contains_key(AUTHORIZATION) { Ok(()) } else { check_ticket(app, request) }
}

/// As [`admit`], once the node knows whose token it is. Customers wait, also in an app. API clients and staff do not.
///
/// # Errors
/// `in_waiting_room`.
pub fn admit_with_token(app: &App, request: &Request) -> Result<(), Problem> {
    let is_customer =
        request.extensions().get::<Principal>().is_some_and(|caller| caller.customer().is_some());
    if is_customer && request.headers().contains_key(AUTHORIZATION) {
        check_ticket(app, request)
    } else {
        Ok(())
    }
}

fn check_ticket(app: &App, request: &Request) -> Result<(), Problem> {
    if is_entrance(request.method(), request.uri())
        && let Some(room) = Room::read(app)?
    {
        room.admitted(app, request.headers())?;
    }
    Ok(())
}

fn is_entrance(method: &Method, uri: &Uri) -> bool {
    method == Method::POST && ENTRANCES.contains(&uri.path())
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shop::guard::WaitingRoom;

    use super::Queue;

    #[test]
    fn each_node_gives_away_its_share_of_the_minute() {
        let queue = Queue::default();
        let room = |opened_at| WaitingRoom {
            admitted_per_minute: 60,
            opened_at: Timestamp::from_millis(opened_at),
            start: None,
        };
        let take = |opened_at, now| queue.take(room(opened_at), 3, Timestamp::from_millis(now)).millis();
        assert_eq!([0, 0, 5].map(|late| take(1, 10_000 + late)), [10_000, 13_000, 16_000]);
        assert_eq!(take(1, 60_000), 60_000, "time that nobody took is gone");
        assert_eq!(take(1, 60_000), 63_000);
        assert_eq!(take(2, 61_000), 61_000, "another sale begins without a queue");
    }
}
