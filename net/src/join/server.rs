//! The server side of joining. Its clients are not authenticated, so it limits their number, rate, size and
//! time.

use std::{
    sync::{Arc, Mutex, RwLock},
    time::Duration,
};

use quinn::Connection;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};

use super::{MAX_REQUEST_BYTES, Registrar};
use crate::quic::{CLOSE_BUSY, CLOSE_UNWELCOME};

/// The most exchanges at one time.
const MAX_EXCHANGES: usize = 8;
/// The token bucket: its size, and the time after which it gains a token.
const BURST: u32 = 20;
const REFILL: Duration = Duration::from_millis(250);
/// The time in which a request must arrive.
const REQUEST_LIMIT: Duration = Duration::from_secs(5);
/// The time in which the registrar must answer. It commits a command to the log meanwhile.
const ANSWER_LIMIT: Duration = Duration::from_secs(15);
/// The time in which the client must take the answer.
const SEND_LIMIT: Duration = Duration::from_secs(5);

/// Serves connections from machines without a certificate.
pub(crate) struct JoinServer {
    registrar: RwLock<Option<Arc<dyn Registrar>>>,
    slots: Semaphore,
    bucket: Mutex<TokenBucket>,
}

impl Default for JoinServer {
    fn default() -> JoinServer {
        let bucket = Mutex::new(TokenBucket { left: BURST, since: None });
        JoinServer { registrar: RwLock::default(), slots: Semaphore::new(MAX_EXCHANGES), bucket }
    }
}

impl JoinServer {
    /// Sets the registrar that answers requests; `None` refuses them.
    pub(crate) fn set_registrar(&self, registrar: Option<Arc<dyn Registrar>>) {
        *self.registrar.write().unwrap_or_else(|poisoned| poisoned.into_inner()) = registrar;
    }

    /// Serves one connection: one request and one answer.
    pub(crate) async fn serve(&self, connection: Connection) {
        let registrar = self.registrar.read().unwrap_or_else(|poisoned| poisoned.into_inner()).clone();
        let Some(registrar) = registrar else {
            return connection.close(CLOSE_UNWELCOME.into(), b"this node accepts no join requests");
        };
        let Some(_slot) = self.admit() else {
            tracing::warn!(from = %connection.remote_address(), "too many join requests");
            return connection.close(CLOSE_BUSY.into(), b"busy");
        };
        if let Err(why) = answer(&connection, registrar.as_ref()).await {
            tracing::debug!(from = %connection.remote_address(), why, "join exchange failed");
            connection.close(CLOSE_UNWELCOME.into(), why.as_bytes());
        }
    }

    fn admit(&self) -> Option<tokio::sync::SemaphorePermit<'_>> {
        let slot = self.slots.try_acquire().ok()?;
        let mut bucket = self.bucket.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
        bucket.take(Instant::now()).then_some(slot)
    }
}

async fn answer(connection: &Connection, registrar: &dyn Registrar) -> Result<(), &'static str> {
    let request = async {
        let (tx, mut rx) = connection.accept_bi().await.map_err(|_| "no request arrived")?;
        let request =
            rx.read_to_end(MAX_REQUEST_BYTES).await.map_err(|_| "the request was truncated or too long")?;
        Ok::<_, &'static str>((tx, request))
    };
    let (mut tx, request) =
        timeout(REQUEST_LIMIT, request).await.map_err(|_| "no request arrived in time")??;
    let answer = registrar.register(connection.remote_address(), request.into());
    let answer = timeout(ANSWER_LIMIT, answer).await.map_err(|_| "the registrar did not respond in time")?;
    let send = async {
        tx.write_chunk(answer).await.map_err(|_| "the response could not be sent")?;
        let _ = tx.finish();
        // The client closes the connection once it has the answer.
        connection.closed().await;
        Ok(())
    };
    timeout(SEND_LIMIT, send).await.map_err(|_| "the client did not read the response in time")?
}

/// A token bucket that limits the rate of exchanges.
struct TokenBucket {
    left: u32,
    /// When the bucket was last full, or last gained a token.
    since: Option<Instant>,
}

impl TokenBucket {
    fn take(&mut self, now: Instant) -> bool {
        let since = *self.since.get_or_insert(now);
        let refilled = now.saturating_duration_since(since).as_millis() / REFILL.as_millis();
        let refilled = u32::try_from(refilled).unwrap_or(u32::MAX);
        self.left = self.left.saturating_add(refilled).min(BURST);
        self.since = Some(if self.left == BURST { now } else { since + REFILL * refilled });
        if self.left == 0 {
            return false;
        }
        self.left -= 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::{BURST, REFILL, TokenBucket};

    #[test]
    fn a_burst_and_then_a_trickle() {
        let begin = Instant::now();
        let mut bucket = TokenBucket { left: BURST, since: None };
        let taken = (0..100).filter(|_| bucket.take(begin)).count();
        assert_eq!(taken, BURST as usize);
        assert!(!bucket.take(begin + REFILL / 2));
        assert!(bucket.take(begin + REFILL) && !bucket.take(begin + REFILL));
        // Unused tokens do not accumulate beyond one burst.
        let later = begin + REFILL * 1_000;
        assert_eq!((0..100).filter(|_| bucket.take(later)).count(), BURST as usize);
    }
}
