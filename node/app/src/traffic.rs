//! Keeps this node's [traffic counters](shopnode_telemetry::traffic) up to date, and reports the sums of all nodes.

use futures::future::join_all;
use jiff::tz::TimeZone;
use shop::broker::queries::{batches_after, last_seq};
use shop::invoice::invoicing;
use shop::settings::settings;
use shop::{Code, Event, Timestamp, order};
use shopnode_api_types::report::{
    TrafficFigures, TrafficGrouping, TrafficReport, TrafficReportQuery, TrafficRow,
};
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::telemetry::MissingNode;
use shopnode_gateway::{App, Call, Problem, ReadResult};
use shopnode_telemetry::traffic::{Counters, Counts, Hit, Source, Sums, TrafficRequest};
use storage::{Fault, View};

use crate::reports::days;
use crate::telemetry::nodes::{enrolled, members};

/// Enough to compare a month with that of the year before.
const KEPT_MILLIS: u64 = 400 * 24 * 60 * 60 * 1_000;
/// An open view delays commits.
const BATCHES_PER_READ: usize = 100;
const READS_PER_UPDATE: usize = 100;

/// Returns the traffic of a period.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn report(call: &Call, query: TrafficReportQuery) -> Result<ReadResult<TrafficReport>, Problem> {
    let TrafficReportQuery { by, from, to, month, limit, format } = query;
    let app = &call.app;
    let by = by.unwrap_or_default();
    let limit = format.unwrap_or_default().rows(limit)?;
    let period = days(call, from, to, month).await?.period;
    update(app).await?;
    let request = TrafficRequest::Sum { from: period.from.clone(), to: period.to.clone() };
    let mut answers = ask_others(app, &request).await?;
    answers.push((app.node, blocking(app, |app| Ok(app.traffic.answer(request))).await?));
    for (id, node) in enrolled(app)? {
        if !node.is_member() && node.joined_at < period.ends_at && node.changed_at > period.starts_at {
            answers.push((id, Err("was removed, with its counts".to_owned())));
        }
    }
    let mut sums = Sums::new();
    let mut totals = Counts::default();
    let mut missing = Vec::new();
    for (node, answer) in answers {
        missing.extend(answer.as_ref().err().map(|why| MissingNode::new(node, why)));
        for (source, counts) in answer.unwrap_or_default() {
            let key = match by {
                TrafficGrouping::Campaign => source,
                TrafficGrouping::Source => Source::new(source.names()[0], "", ""),
            };
            *sums.entry(key).or_default() += counts;
            totals += counts;
        }
    }
    missing.sort();
    let mut ranked = Vec::from_iter(sums);
    ranked.sort_by_key(|(_, counts)| counts.rank());
    let data = ranked.iter().take(limit).map(row).collect();
    let has_more = ranked.len() > limit;
    let value = TrafficReport { by, period, data, has_more, totals: TrafficFigures::of(totals.0), missing };
    Ok(ReadResult { value, index: app.core.applied() })
}

fn row((source, counts): &(Source, Counts)) -> TrafficRow {
    let [source, medium, campaign] = source.names().map(|name| (!name.is_empty()).then(|| name.to_owned()));
    TrafficRow { source: source.unwrap_or_default(), medium, campaign, figures: TrafficFigures::of(counts.0) }
}

/// Counts the queued hits and the new orders, and shares the hits. A node that misses them does not get them again.
///
/// # Errors
/// When the state cannot be read.
pub async fn update(app: &App) -> Result<(), Problem> {
    let hits = blocking(app, count).await?;
    if !hits.is_empty() {
        ask_others(app, &TrafficRequest::Share(hits)).await?;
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
    for _ in 0..READS_PER_UPDATE {
        if counters.seq >= last || !counters.has_carts() {
            counters.seq = last;
            break;
        }
        counters.seq = app.read_now(|view| Ok(count_orders(view, &mut counters, last, &zone)?))?.value;
    }
    Ok(shared)
}

/// Reads some events up to `last`, and returns the last one read.
fn count_orders(view: &View<'_>, counters: &mut Counters, last: u64, zone: &TimeZone) -> Result<u64, Fault> {
    for (count, entry) in batches_after(view, counters.seq)?.enumerate() {
        let (first, batch) = entry?;
        if count == BATCHES_PER_READ || first > last {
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

async fn ask_others(
    app: &App,
    request: &TrafficRequest,
) -> Result<Vec<(u64, Result<Sums, String>)>, Problem> {
    let mut nodes = members(app, None)?;
    nodes.retain(|node| *node != app.node);
    let asking: Vec<_> = nodes.iter().map(|node| app.cluster.traffic(*node, request)).collect();
    Ok(nodes.into_iter().zip(join_all(asking).await).collect())
}

async fn blocking<T: Send + 'static>(
    app: &App,
    work: impl FnOnce(&App) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let app = app.clone();
    let done = tokio::task::spawn_blocking(move || work(&app)).await;
    done.map_err(|_| Problem::new(Code::Internal, "counting the traffic was interrupted"))?
}
