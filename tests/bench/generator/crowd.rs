//! A closed loop of more clients than a shop can carry. A client that is refused waits as `Retry-After` says.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use futures::future::try_join_all;
use serde_json::Value;
use tokio::task::LocalSet;
use tokio::time::{sleep, timeout};

use crate::closed_loop::{Client, PATIENCE, Work};
use crate::figures::Times;
use crate::http::Overloaded;

/// The time over which the clients arrive.
const ARRIVAL: Duration = Duration::from_secs(1);
/// Does not count: the clients arrive, and the shop adapts its limit.
const WARM_UP: Duration = Duration::from_secs(3);

/// Returns the figures of the successes, and under `refused` those of the refusals.
pub async fn measure<W: Work + 'static>(work: &W, clients: usize, length: Duration) -> Result<Value> {
    let mut connected = Vec::new();
    for client in 0..clients {
        connected.push(work.connect(client, client % work.servers()).await?);
    }
    let local = LocalSet::new();
    let from = Instant::now() + WARM_UP;
    let ask = move |(number, mut client): (u32, W::Client)| async move {
        let mut served = Times::default();
        let mut refused = Times::default();
        sleep(ARRIVAL * number / clients as u32).await;
        for turn in (0..).take_while(|_| Instant::now() < from + length) {
            let began = Instant::now();
            let done = timeout(PATIENCE, client.operate(turn)).await.context("no answer within a minute")?;
            if (from..from + length).contains(&Instant::now()) {
                if done.is_ok() { &mut served } else { &mut refused }.add(began.elapsed());
            }
            if let Err(error) = done {
                let Overloaded(wait) = error.downcast()?;
                sleep(wait.min((from + length).saturating_duration_since(Instant::now()))).await;
            }
        }
        anyhow::Ok((served, refused))
    };
    let tasks = try_join_all((0..).zip(connected).map(|client| local.spawn_local(ask(client))));
    let mut served = Times::default();
    let mut refused = Times::default();
    for times in local.run_until(tasks).await? {
        let times = times?;
        served.extend(times.0);
        refused.extend(times.1);
    }
    let mut told = served.told(length);
    told["refused"] = refused.told(length);
    Ok(told)
}
