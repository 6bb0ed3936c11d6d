//! Sends requests at a fixed rate, however long the answers take. Each request has a due time, from which its
//! latency counts. So a server that hangs delays all requests that become due meanwhile; a closed loop would
//! not have sent them.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use serde_json::Value;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, sleep_until, timeout};

use crate::closed_loop::{Client, PATIENCE, Work};
use crate::figures::Times;

/// A request that is sent later than this after its due time counts as late. A shorter time would measure the
/// timer, which has a resolution of a millisecond.
const LATE: Duration = Duration::from_millis(5);
/// An idle connection is not used again after this time. Servers close idle connections; shopnode does so
/// after 75 s.
const FRESH: Duration = Duration::from_secs(30);
const MAX_A_SECOND: f64 = 100_000.0;

/// The idle connections of one server, each with the time at which it became idle. The latest is last.
type Idle<C> = Vec<(C, Instant)>;

/// Starts `rate` operations a second for `length`, or until SIGTERM, on at most `connections` connections.
/// Operations that are due by then are still sent and awaited. The first error ends the measurement.
pub async fn measure<W: Work>(work: &W, rate: f64, connections: usize, length: Duration) -> Result<Value> {
    ensure!(rate > 0.0 && rate <= MAX_A_SECOND && connections > 0, "a rate up to {MAX_A_SECOND}");
    let mut terminated = signal(SignalKind::terminate())?;
    let mut idle: Vec<Idle<W::Client>> = (0..work.servers()).map(|_| Idle::new()).collect();
    let mut times = Times::default();
    let mut late = 0_u64;
    let mut arrival = 0_u64;
    let mut in_flight = FuturesUnordered::new();
    let began = Instant::now();
    let mut due = began;
    let mut end = began + length;
    while due < end || !in_flight.is_empty() {
        tokio::select! {
            biased;
            _ = terminated.recv() => end = end.min(Instant::now()),
            Some(done) = in_flight.next() => {
                let (client, server, took): (W::Client, usize, Duration) = done?;
                times.add(took);
                idle[server].push((client, Instant::now()));
            }
            () = sleep_until(due), if due < end && in_flight.len() < connections => {
                late += u64::from(due.elapsed() > LATE);
                let server = arrival as usize % work.servers();
                in_flight.push(operate(work, take(&mut idle[server]), server, arrival, due));
                arrival += 1;
                // Counted from the beginning, and not from the previous request, so that rounding errors do
                // not add up.
                due = began + Duration::from_secs_f64(arrival as f64 / rate);
            }
        }
    }
    let mut told = times.told(began.elapsed());
    told["late"] = late.into();
    Ok(told)
}

/// Takes the connection that was used last, so that no more stay open than are needed.
fn take<C>(idle: &mut Idle<C>) -> Option<C> {
    idle.pop().filter(|(_, since)| since.elapsed() < FRESH).map(|(client, _)| client)
}

/// Executes one operation, on a new connection if none is idle. Returns the time since the operation was due.
async fn operate<W: Work>(
    work: &W,
    free: Option<W::Client>,
    server: usize,
    arrival: u64,
    due: Instant,
) -> Result<(W::Client, usize, Duration)> {
    let whole = async {
        let mut client = match free {
            Some(client) => client,
            None => work.connect(arrival as usize, server).await?,
        };
        client.operate(arrival).await?;
        anyhow::Ok(client)
    };
    let client = timeout(PATIENCE, whole).await.context("no answer within a minute")??;
    Ok((client, server, due.elapsed()))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// Two servers that take `delay` for each operation.
    struct Slow {
        delay: Duration,
        connected: Cell<u64>,
    }

    struct Waiting(Duration);

    impl Work for Slow {
        type Client = Waiting;

        fn servers(&self) -> usize {
            2
        }

        async fn connect(&self, _client: usize, _server: usize) -> Result<Waiting> {
            self.connected.set(self.connected.get() + 1);
            Ok(Waiting(self.delay))
        }
    }

    impl Client for Waiting {
        async fn operate(&mut self, _turn: u64) -> Result<()> {
            tokio::time::sleep(self.0).await;
            Ok(())
        }
    }

    fn slow(ms: u64) -> Slow {
        Slow { delay: Duration::from_millis(ms), connected: Cell::new(0) }
    }

    #[tokio::test]
    async fn what_waits_for_a_connection_waits_since_it_was_due() {
        // Ten requests are due within 90 ms, and the only connection takes 30 ms for each.
        let told = measure(&slow(30), 100.0, 1, Duration::from_millis(95)).await.unwrap();
        assert_eq!(told["operations"], 10);
        assert!(told["max_ms"].as_f64().unwrap() >= 200.0, "{told}");
        assert!(told["late"].as_u64().unwrap() >= 8, "{told}");
    }

    #[tokio::test]
    async fn connections_are_made_when_none_is_free_and_used_again() {
        let servers = slow(200);
        let told = measure(&servers, 100.0, 256, Duration::from_millis(95)).await.unwrap();
        assert_eq!((&told["operations"], servers.connected.get()), (&10.into(), 10));
        let servers = slow(0);
        let told = measure(&servers, 20.0, 256, Duration::from_millis(475)).await.unwrap();
        assert_eq!(told["operations"], 10);
        assert!((2..10).contains(&servers.connected.get()), "{}", servers.connected.get());
    }
}
