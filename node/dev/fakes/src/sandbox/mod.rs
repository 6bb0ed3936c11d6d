//! A card processor for development and tests. It speaks Stripe's protocol over real HTTP, charges no real
//! card, and fails on demand as real processors do.
//!
//! Its cards are `card_ok`, `card_declined`, `card_3ds`, `card_slow` and `card_drop_response` (see `method`).
//! A Checkout Session has a page on which the shopper chooses the result (see `checkout_page`).
//! `POST /sandbox/control` sets latency, a rate limit, faults, refunds, disputes and the delivery of webhooks
//! (see `control`).
//!
//! `GET /sandbox/ledger` lists every movement of money. Tests use it to detect double charges, so an entry is
//! written only where money moves.
//!
//! `GET /sandbox/tax` counts the calculations of Stripe Tax, and lists its transactions.
//!
//! Everything is in memory, and bounded: past the counts in `store`, the sandbox refuses requests with
//! `sandbox_full`.
//!
//! The sandbox knows nothing about the shop, and shares no code with the adapter that it tests.

mod account;
mod authentication;
mod charge;
mod checkout;
pub(crate) mod checkout_page;
mod control;
mod control_api;
mod disputes;
mod endpoints;
mod faults;
mod form;
mod idempotency;
mod intents;
mod ledger;
mod method;
mod objects;
mod pipeline;
mod reads;
mod refunds;
mod refusal;
mod routes;
pub(crate) mod server;
mod store;
mod tax;
mod three_ds;
mod traffic;
mod webhooks;

use std::fmt;
use std::io;
use std::net::SocketAddr;

use secrecy::SecretString;
use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

/// The options of a sandbox.
pub struct Options {
    /// The URLs for webhooks; each attempt uses the next one. Without any, the sandbox sends none until the
    /// control API sets one.
    pub webhook_urls: Vec<String>,
    /// The secret that signs webhooks.
    pub webhook_secret: SecretString,
    /// The API key that clients must send.
    pub api_key: SecretString,
}

/// A running sandbox. Dropping the handle stops it.
pub struct Handle {
    address: SocketAddr,
    tasks: TaskTracker,
    stop: CancellationToken,
    _stop_on_drop: DropGuard,
}

impl Handle {
    /// Returns the address on which the sandbox listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the base URL for a provider's configuration.
    pub fn base_url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Stops the sandbox. It closes all connections and drops waiting webhooks.
    pub async fn shutdown(self) {
        self.stop.cancel();
        self.tasks.wait().await;
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").field("address", &self.address).finish_non_exhaustive()
    }
}

/// Starts a sandbox on a listener, on the current runtime.
///
/// # Errors
/// When the listener has no address, the operating system no randomness, or no HTTP client can be made.
pub fn serve(listener: TcpListener, options: Options) -> io::Result<Handle> {
    let address = listener.local_addr()?;
    let app = store::App::new(format!("http://{address}"), options)?;
    let tasks = TaskTracker::new();
    let stop = CancellationToken::new();
    tasks.spawn(webhooks::deliver(app.clone(), stop.clone()));
    tasks.spawn(checkout::run_timers(app.clone(), stop.clone()));
    tasks.spawn(server::accept(listener, routes::router(app), stop.clone()));
    tasks.close();
    Ok(Handle { address, tasks, _stop_on_drop: stop.clone().drop_guard(), stop })
}
