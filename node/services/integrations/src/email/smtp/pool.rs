//! Keeps SMTP connections between emails.
//!
//! A connection is kept only after the server has accepted an email on it. One whose dialogue failed or was interrupted is
//! closed, so no email reads the late reply to another.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use lettre::transport::smtp::client::AsyncSmtpConnection;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout};

/// How long an unused connection stays open.
pub(super) const MAX_IDLE: Duration = Duration::from_secs(5);
/// How long a connection is used. It ends before the access token that opened it, and a changed address is noticed.
const MAX_AGE: Duration = Duration::from_secs(120);
/// The deadline for `QUIT`. Its response changes nothing.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

/// A connection on which the server accepts email.
pub(super) struct Session {
    pub connection: AsyncSmtpConnection,
    opened_at: Instant,
}

impl Session {
    pub fn new(connection: AsyncSmtpConnection) -> Self {
        Self { connection, opened_at: Instant::now() }
    }

    pub async fn close(mut self) {
        let _ = timeout(QUIT_TIMEOUT, self.connection.quit()).await;
    }
}

/// The unused sessions. They are never more than the emails that were recently sent at the same time.
#[derive(Default)]
pub(super) struct Pool {
    idle: Mutex<Idle>,
    returned: Notify,
}

#[derive(Default)]
struct Idle {
    /// Each session with the time at which it expires, earliest first.
    sessions: VecDeque<(Instant, Session)>,
    /// Whether the task runs that closes expired sessions.
    is_watched: bool,
}

impl Pool {
    /// Returns the session that was used last, so that surplus ones expire.
    pub fn take(&self) -> Option<Session> {
        let now = Instant::now();
        self.idle().sessions.pop_back_if(|(until, _)| now < *until).map(|(_, session)| session)
    }

    /// Waits until another email has finished with its session. The caller sets the deadline.
    pub async fn next(&self) -> Session {
        loop {
            match self.take() {
                Some(session) => return session,
                None => self.returned.notified().await,
            }
        }
    }

    pub async fn put(self: &Arc<Self>, session: Session) {
        if session.opened_at.elapsed() >= MAX_AGE {
            return session.close().await;
        }
        let mut idle = self.idle();
        idle.sessions.push_back((Instant::now() + MAX_IDLE, session));
        if !std::mem::replace(&mut idle.is_watched, true) {
            tokio::spawn(self.clone().close_expired());
        }
        self.returned.notify_one();
    }

    /// Runs until the pool is empty.
    async fn close_expired(self: Arc<Self>) {
        while let Some(at) = self.next_expiry() {
            sleep_until(at).await;
            let now = Instant::now();
            let expired =
                std::iter::from_fn(|| self.idle().sessions.pop_front_if(|(until, _)| *until <= now));
            let closing: Vec<_> = expired.map(|(_, session)| session.close()).collect();
            join_all(closing).await;
        }
    }

    fn next_expiry(&self) -> Option<Instant> {
        let mut idle = self.idle();
        idle.is_watched = !idle.sessions.is_empty();
        idle.sessions.front().map(|(until, _)| *until)
    }

    fn idle(&self) -> MutexGuard<'_, Idle> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
