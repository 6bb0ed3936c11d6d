//! The bars of a chart of sales.

use jiff::civil::Date;
use serde::Serialize;
use shop::Currency;
use shopnode_api_types::report::{Days, SalesReport};
use shopnode_gateway::Problem;
use shopnode_theme::format::encoded;

use crate::kit::Page;

/// A longer period has a bar for each month.
const MAX_DAYS: usize = 92;

#[derive(Serialize)]
pub struct Point {
    from: String,
    to: String,
    /// The total in minor units.
    value: i64,
    orders: i64,
    /// The list of the orders.
    url: String,
}

pub fn today(page: &Page) -> Date {
    let now = jiff::Timestamp::from_millisecond(page.call.app.clock.now().millis().cast_signed());
    page.zone.to_datetime(now.unwrap_or_default()).date()
}

/// Returns the bars of a report by day, including days without sales.
pub fn points(page: &Page, report: &SalesReport, currency: Currency) -> Result<Vec<Point>, Problem> {
    let period = &report.period;
    let days = Days::of(Some(&period.from), Some(&period.to), None, &page.zone, period.starts_at)?.starts;
    let are_months = days.len() > MAX_DAYS;
    let mut rows = report.data.iter().filter(|row| row.currency == currency).peekable();
    let mut bars = days.chunk_by(|(one, _), (next, _)| are_months && one.month() == next.month()).peekable();
    let mut points = Vec::new();
    while let Some(bar) = bars.next() {
        let Some(((first, start), (last, _))) = bar.first().zip(bar.last()) else { continue };
        let end = bars.peek().and_then(|next| next.first()).map_or(period.ends_at, |(_, start)| *start);
        let [start, end] = [*start, end].map(|time| encoded(&time.to_string()).to_string());
        let url = format!("/console/orders?created_at%5Bgte%5D={start}&created_at%5Blt%5D={end}");
        let mut point = Point { from: first.to_string(), to: last.to_string(), value: 0, orders: 0, url };
        while let Some(row) = rows.next_if(|row| row.key.as_ref().is_none_or(|day| *day <= point.to)) {
            point.value = point.value.saturating_add(row.figures.total);
            point.orders += row.figures.orders;
        }
        points.push(point);
    }
    Ok(points)
}
