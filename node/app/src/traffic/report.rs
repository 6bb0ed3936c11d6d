//! Adds up the traffic of a period: what all nodes have committed, and what this one has counted since.

use shop::cluster;
use shop::traffic::TrafficDays;
use shop::version::TRAFFIC_SINCE;
use shopnode_api_types::report::{
    Period, TrafficFigures, TrafficGrouping, TrafficReport, TrafficReportQuery, TrafficRow,
};
use shopnode_api_types::telemetry::MissingNode;
use shopnode_gateway::{App, Call, Problem, ReadResult};
use shopnode_telemetry::traffic::{Counts, Source, Sums, add_days, ranked};
use storage::{Read, Span};

use super::{blocking, uncommitted, update};
use crate::reports::days;
use crate::telemetry::nodes::enrolled;

/// The sums are cut back to their limit after this many days, which bounds their memory.
const DAYS_PER_READ: usize = 50;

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
    let (first, last) = (period.from.clone(), period.to.clone());
    let mut sums = Sums::new();
    let mut totals = Counts::default();
    for (source, counts) in blocking(app, move |app| sum(app, first, last)).await? {
        let key = match by {
            TrafficGrouping::Campaign => source,
            TrafficGrouping::Source => Source::new(source.names()[0], "", ""),
        };
        *sums.entry(key).or_default() += counts;
        totals += counts;
    }
    let missing = missing(app, &period)?;
    let ranked = ranked(sums);
    let data = ranked.iter().take(limit).map(row).collect();
    let has_more = ranked.len() > limit;
    let value = TrafficReport { by, period, data, has_more, totals: TrafficFigures::of(totals.0), missing };
    Ok(ReadResult { value, index: app.core.applied() })
}

fn row((source, counts): &(Source, Counts)) -> TrafficRow {
    let [source, medium, campaign] = source.names().map(|name| (!name.is_empty()).then(|| name.to_owned()));
    TrafficRow { source: source.unwrap_or_default(), medium, campaign, figures: TrafficFigures::of(counts.0) }
}

fn sum(app: &App, first: String, last: String) -> Result<Sums, Problem> {
    let mut own = uncommitted(app)?;
    own.retain(|record| first <= record.day && record.day <= last);
    let is_own = |key: &(String, u64)| own.iter().any(|it| it.day == key.0 && it.counters == key.1);
    let mut sums = Sums::new();
    let mut span = Span::<TrafficDays>::from(&(first, 0));
    loop {
        let page =
            app.read_now(|view| Ok(view.scan(span).take(DAYS_PER_READ).collect::<Result<Vec<_>, _>>()?));
        let mut page = page?.value;
        page.retain(|(key, _)| key.0 <= last);
        let Some((key, _)) = page.last() else { break };
        span = Span::after(key);
        add_days(&mut sums, page.into_iter().filter(|(key, _)| !is_own(key)).map(|(_, totals)| totals));
    }
    add_days(&mut sums, own.into_iter().map(|record| record.totals));
    Ok(sums)
}

fn missing(app: &App, period: &Period) -> Result<Vec<MissingNode>, Problem> {
    let is_committed = app.health.active_version() >= TRAFFIC_SINCE;
    let raise = app.read_now(|view| Ok(cluster::raise(view, TRAFFIC_SINCE)?))?.value;
    let mut missing = Vec::new();
    if !app.traffic.is_on() {
        missing.push(MissingNode::new(app.node, "counts no traffic: its marketing.count_traffic is false"));
    }
    for (id, node) in enrolled(app)? {
        if id == app.node || node.joined_at >= period.ends_at {
            continue;
        }
        let is_lost = !node.is_member() && raise.as_ref().is_none_or(|raise| node.changed_at < raise.at);
        if is_lost && node.changed_at > period.starts_at {
            missing.push(MissingNode::new(id, "was removed, with its counts"));
        } else if node.is_member() && !is_committed {
            missing.push(MissingNode::new(id, "adds its counts once the upgrade is finalized"));
        }
    }
    missing.sort();
    Ok(missing)
}
