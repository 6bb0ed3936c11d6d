//! A mail server for development and tests. It stores the mail that it receives, and forwards none.
//!
//! It receives mail by SMTP (RFC 5321). `GET /mail` lists it, `GET /mail/{n}` shows one mail as it came, and
//! `/` is an inbox for people, which renders HTML.
//!
//! The catcher keeps the last 1,000 mails of at most 1 MiB in memory. Anyone on this machine may read them, and
//! it listens on this machine only.

mod http;
mod mailbox;
mod mime;
mod pages;
mod session;
mod smtp;

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use mailbox::Mailbox;

/// A running mail catcher. Dropping the handle stops it.
pub struct Handle {
    smtp: SocketAddr,
    http: SocketAddr,
    tasks: TaskTracker,
    stop: CancellationToken,
    _stop_on_drop: DropGuard,
}

impl Handle {
    /// Returns the address that receives mail.
    pub fn smtp_address(&self) -> SocketAddr {
        self.smtp
    }

    /// Returns the address that shows mail.
    pub fn http_address(&self) -> SocketAddr {
        self.http
    }

    /// Stops the catcher and drops its mail.
    pub async fn shutdown(self) {
        self.stop.cancel();
        self.tasks.wait().await;
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").field("smtp", &self.smtp).field("http", &self.http).finish_non_exhaustive()
    }
}

/// Starts a mail catcher on two listeners, on the current runtime.
///
/// # Errors
/// When a listener has no address.
pub fn serve(smtp_listener: TcpListener, http_listener: TcpListener) -> io::Result<Handle> {
    let smtp = smtp_listener.local_addr()?;
    let http = http_listener.local_addr()?;
    let mailbox = Arc::new(Mailbox::default());
    let tasks = TaskTracker::new();
    let stop = CancellationToken::new();
    tasks.spawn(smtp::accept(smtp_listener, mailbox.clone(), stop.clone()));
    tasks.spawn(http::serve(http_listener, mailbox, stop.clone()));
    tasks.close();
    Ok(Handle { smtp, http, tasks, _stop_on_drop: stop.clone().drop_guard(), stop })
}

#[cfg(test)]
mod tests;
