//! An SMS provider for development and tests. It stores the texts that it receives, and forwards none.
//!
//! It speaks Twilio's Messages API: `POST` and `GET /2010-04-01/Accounts/{account}/Messages.json`. `GET /texts`
//! lists the received texts, `/` is a page for people, and `POST /faults` makes the next requests fail.
//!
//! The catcher keeps the last 1,000 texts in memory. Anyone on this machine may read them, and it listens on
//! this machine only.

mod http;
mod store;

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use secrecy::SecretString;
use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

pub use store::{Fault, Text};

use http::App;
use store::Store;

/// A running catcher. Dropping the handle stops it.
pub struct Handle {
    address: SocketAddr,
    store: Arc<Store>,
    tasks: TaskTracker,
    stop: CancellationToken,
    _stop_on_drop: DropGuard,
}

impl Handle {
    /// Returns the URL of the API and the page.
    pub fn base_url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the stored texts, oldest first.
    pub fn texts(&self) -> Vec<Text> {
        self.store.texts()
    }

    /// Adds a fault for the next text that has none yet.
    pub fn next(&self, fault: Fault) {
        self.store.add_fault(fault, 1);
    }

    /// Stops the catcher and drops its texts.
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

/// Starts a catcher for one account, on the current runtime.
///
/// # Errors
/// When the listener has no address.
pub fn serve(listener: TcpListener, account: String, token: SecretString) -> io::Result<Handle> {
    let address = listener.local_addr()?;
    let store = Arc::new(Store::default());
    let tasks = TaskTracker::new();
    let stop = CancellationToken::new();
    let router = http::router(App { store: store.clone(), account: account.into(), token: Arc::new(token) });
    tasks.spawn(crate::sandbox::server::accept(listener, router, stop.clone()));
    tasks.close();
    Ok(Handle { address, store, tasks, _stop_on_drop: stop.clone().drop_guard(), stop })
}
