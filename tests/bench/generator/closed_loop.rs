//! Clients that send the next request as soon as the last one is answered.

use std::ops::Range;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use serde_json::Value;
use tokio::task::LocalSet;

use crate::figures::Times;

/// The operations of a benchmark's clients.
pub trait Work {
    type Client: Client + 'static;

    /// Returns the number of servers.
    fn servers(&self) -> usize;

    /// Connects a client to one of the servers.
    async fn connect(&self, client: usize, server: usize) -> Result<Self::Client>;
}

/// One client, connected to one server.
pub trait Client {
    /// Executes operation number `turn` of this client, and waits for the answer. A repetition must do no
    /// harm.
    ///
    /// # Errors
    /// Anything but the success that was asked for.
    async fn operate(&mut self, turn: u64) -> Result<()>;
}

/// An operation that takes longer ends the measurement: a server that hangs must not hang the bench.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// Runs all clients for `length`, or until they have done `operations` together. The first error ends the
/// measurement.
pub async fn measure<W: Work>(
    work: &W,
    clients: usize,
    length: Duration,
    operations: Option<u64>,
) -> Result<Value> {
    let (times, wall) = some(work, 0..clients, length, operations).await?;
    Ok(times.told(wall))
}

/// As [`measure`], with the clients on two threads: for servers that answer faster than one thread can ask.
pub fn measure_on_two_threads<W: Work + Sync>(work: &W, clients: usize, length: Duration) -> Result<Value> {
    let half = |some_clients: Range<usize>| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(some(work, some_clients, length, None))
    };
    std::thread::scope(|scope| {
        let halves = [0..clients / 2, clients / 2..clients].map(|clients| scope.spawn(move || half(clients)));
        let mut all = Times::default();
        let mut longest = Duration::ZERO;
        for half in halves {
            let (times, wall) = half.join().map_err(|_| anyhow!("a thread of clients panicked"))??;
            all.extend(times);
            longest = longest.max(wall);
        }
        Ok(all.told(longest))
    })
}

/// Runs some of the clients on this thread.
async fn some<W: Work>(
    work: &W,
    clients: Range<usize>,
    length: Duration,
    operations: Option<u64>,
) -> Result<(Times, Duration)> {
    let mut connected = Vec::with_capacity(clients.len());
    for client in clients {
        connected.push(work.connect(client, client % work.servers()).await?);
    }
    let left = Rc::new(std::cell::Cell::new(operations.unwrap_or(u64::MAX)));
    let local = LocalSet::new();
    let began = Instant::now();
    let tasks: Vec<_> = connected
        .into_iter()
        .map(|client| local.spawn_local(keep_asking(client, began + length, left.clone())))
        .collect();
    let all = local.run_until(async {
        let mut all = Times::default();
        for task in tasks {
            all.extend(task.await??);
        }
        anyhow::Ok(all)
    });
    Ok((all.await?, began.elapsed()))
}

async fn keep_asking<C: Client>(
    mut client: C,
    until: Instant,
    left: Rc<std::cell::Cell<u64>>,
) -> Result<Times> {
    let mut times = Times::default();
    let mut now = Instant::now();
    for turn in 0.. {
        if now >= until || left.get() == 0 {
            break;
        }
        left.set(left.get() - 1);
        tokio::time::timeout(PATIENCE, client.operate(turn)).await.context("no answer within a minute")??;
        let done = Instant::now();
        times.add(done - now);
        now = done;
    }
    Ok(times)
}
