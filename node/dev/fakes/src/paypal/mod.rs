//! PayPal, for development and tests: tokens, Orders v2, Payments v2, Disputes v1, Webhooks v1 and Transaction Search v1,
//! as far as a shop needs them. Its rules are those of PayPal's OpenAPI documents, and of "Currency codes".
//!
//! It has one account, and accepts every client ID with the secret [`SECRET`]. `/fake/` lists the orders. On an order's
//! page, a person chooses what the buyer or PayPal does next.

mod account;
mod api;
mod objects;
mod pages;
mod refund_lists;

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

pub use self::account::{Account, Action, Capture, Dispute, Order, Refund};
use crate::harness::{Server, lock};

pub const CLIENT_ID: &str = "fake-client-id";
pub const SECRET: &str = "fake-secret";

type Shared = Arc<Mutex<Account>>;

/// A running fake. Dropping the handle stops it.
pub struct Handle {
    pub server: Server,
    account: Shared,
}

impl Handle {
    /// Returns the state, which a test may read and change.
    pub fn account(&self) -> MutexGuard<'_, Account> {
        lock(&self.account)
    }

    /// Returns the orders with their captures, refunds and disputes, oldest first.
    pub fn ledger(&self) -> Vec<Order> {
        self.account().orders.values().cloned().collect()
    }

    /// Acts on an order, given by its ID or its page's URL. Returns whether its state allowed that.
    pub fn act(&self, order: &str, action: Action) -> bool {
        self.account().act(order.rsplit('/').next().unwrap_or(order), action).is_some()
    }

    pub fn set_key_lifetime(&self, lifetime: Duration) {
        let mut account = self.account();
        account.order_keys.lifetime = lifetime;
        account.refund_keys.lifetime = lifetime;
    }
}

/// Starts the fake on the current runtime. It sends each event once, to the next of `webhook_urls`, and never to a
/// registered webhook's own address.
///
/// # Errors
/// When the listener has no address, or no HTTP client can be made.
pub fn serve(listener: TcpListener, webhook_urls: Vec<String>) -> io::Result<Handle> {
    let (outbox, mut events) = mpsc::channel::<Value>(1_000);
    let account = Arc::new(Mutex::new(Account::new(format!("http://{}", listener.local_addr()?), outbox)));
    let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(Duration::from_secs(2));
    let client = client.build().map_err(io::Error::other)?;
    tokio::spawn(async move {
        for url in webhook_urls.iter().cycle() {
            let Some(event) = events.recv().await else { return };
            let _ = client.post(url).json(&event).send().await;
        }
    });
    let router = pages::routes().fallback(api::respond).with_state(account.clone());
    Ok(Handle { server: Server::start(listener, router)?, account })
}
