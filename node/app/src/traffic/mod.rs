//! Keeps this node's [traffic counters](shopnode_telemetry::traffic) up to date, and commits them.

mod report;

use futures::future::join_all;
use jiff::tz::TimeZone;
use shop::broker::queries::{batches_after, last_seq};
use shop::invoice::invoicing;
use shop::settings::settings;
use shop::traffic::{KEPT_MILLIS, RecordTraffic, TrafficDays};
use shop::version::TRAFFIC_SINCE;
use shop::{Code, Event, Timestamp, order};
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::traffic::{Counters, Hit, TrafficRequest};
use storage::{Fault, Read, View};

pub use self::report::report;
use crate::catalog::deleted_images::submit;
use crate::telemetry::nodes::members;

/// The next update reads the rest.
const BATCHES_PER_UPDATE: usize = 10_000;

/// Commits the days of which this node has counted more than the state has.
///
/// # Errors
/// When the state cannot be read, or a command fails. The next call does the rest.
pub async fn commit(app: &App) -> Result<(), Problem> {
    if app.health.active_version() >= TRAFFIC_SINCE {
        for record in blocking(app, uncommitted).await? {
            submit(app, record.into()).await?;
        }
    }
    Ok(())
}

/// Compares with the state instead of remembering what was sent, because a restore takes the state back.
fn uncommitted(app: &App) -> Result<Vec<RecordTraffic>, Problem> {
    let counters = app.traffic.counters();
    let mut records = Vec::new();
    for (day, totals) in counters.days() {
        let key = (day.to_owned(), counters.id);
        let stored = app.read_now(|view| Ok(view.get::<TrafficDays>(&key)?))?.value;
        if totals.is_later_than(&stored.unwrap_or_default()) {
            records.push(RecordTraffic { day: key.0, counters: key.1, totals });
        }
    }
    Ok(records)
}

/// Counts the queued hits and the new orders, and shares the hits. A node that misses them does not get them again.
///
/// # Errors
/// When the state cannot be read.
pub async fn update(app: &App) -> Result<(), Problem> {
    let hits = blocking(app, count).await?;
    if !hits.is_empty() {
        let request = TrafficRequest::Share(hits);
        let mut others = members(app, None)?;
        others.retain(|node| *node != app.node);
        let sending: Vec<_> = others.iter().map(|node| app.cluster.traffic(*node, &request)).collect();
        join_all(sending).await;
    }
    Ok(())
}

/// Returns the hits that other nodes need.
fn count(app: &App) -> Result<Vec<Hit>, Problem> {
    let mut counters = app.traffic.counters();
    let now = app.clock.now();
    // Read before the queue, so that no order is passed over while its cart is still in there.
    let (last, zone) = app.read_now(|view| Ok((last_seq(view)?, settings(view)?.time_zone)))?.value;
    let zone = time_zone(zone.as_deref());
    counters.trim(&day(now.minus_millis(KEPT_MILLIS), &zone), now);
    let today = day(now, &zone);
    let mut shared = Vec::new();
    for (hit, is_own) in app.traffic.take_hits() {
        counters.count(&hit, is_own, &today, now);
        if is_own && !matches!(hit, Hit::Cart { .. }) {
            shared.push(hit);
        }
    }
    counters.seq = if counters.seq < last && counters.has_carts() {
        app.read_now(|view| Ok(count_orders(view, &mut counters, last, &zone)?))?.value
    } else {
        last
    };
    Ok(shared)
}

/// Reads some events up to `last`, and returns the last one read.
fn count_orders(view: &View<'_>, counters: &mut Counters, last: u64, zone: &TimeZone) -> Result<u64, Fault> {
    for (count, entry) in batches_after(view, counters.seq)?.enumerate() {
        let (first, batch) = entry?;
        if count == BATCHES_PER_UPDATE || first > last {
            return Ok(last.min(first - 1));
        }
        for event in &batch.events {
            if let Event::Order(
                order::Event::Confirmed(confirmed) | order::Event::PrepaymentRequested(confirmed),
            ) = event
                && let Some(order) = order::queries::get(view, confirmed.order_id)?
                && let Some(cart) = order.cart
                && !(order.is_test() && invoicing(view)?.settings.separate_test_orders)
            {
                counters.count_order(cart, &day(order.created_at, zone));
            }
        }
    }
    Ok(last)
}

fn day(at: Timestamp, zone: &TimeZone) -> String {
    let at = jiff::Timestamp::from_millisecond(at.millis().cast_signed()).unwrap_or_default();
    zone.to_datetime(at).date().to_string()
}

async fn blocking<T: Send + 'static>(
    app: &App,
    work: impl FnOnce(&App) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let app = app.clone();
    let done = tokio::task::spawn_blocking(move || work(&app)).await;
    done.map_err(|_| Problem::new(Code::Internal, "counting the traffic was interrupted"))?
}
