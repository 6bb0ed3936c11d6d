//! Reads the parameters of searches.

use shop::ids::OrderId;
use shop::{Code, Timestamp};
use shopnode_api_types::Reference;
use shopnode_api_types::telemetry::SearchQuery;
use shopnode_base::clock::wall_us;
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::store::{Condition, Kind, Query, Wanted};

use crate::names::Nameable;

const MAX_RECORDS: usize = 1_000;
/// Where a search without an end stops. Later records are from a clock that was ahead, and would hide the newest ones.
const MAX_AHEAD_US: u64 = 86_400_000_000;

/// Returns the query without the conditions of [`subject_conditions`].
pub fn store_query(params: &SearchQuery, kind: Kind) -> Result<Query, Problem> {
    let limit = params.limit.unwrap_or(100);
    if !(1..=MAX_RECORDS).contains(&limit) {
        return Err(invalid("limit", &limit.to_string(), "a number from 1 to 1000"));
    }
    let mut query = Query::newest(kind, limit);
    query.since_us = moment("since", &params.since)?.unwrap_or(query.since_us);
    query.until_us = moment("until", &params.until)?.unwrap_or_else(|| wall_us() + MAX_AHEAD_US);
    if params.oldest_first == Some(true) {
        query.wanted = Wanted::Oldest(limit);
        query.since_us = query.since_us.max(params.cursor.map_or(0, |last_us| last_us.saturating_add(1)));
    } else {
        query.until_us = query.until_us.min(params.cursor.unwrap_or(u64::MAX));
    }
    for (field, id) in [("request_id", &params.request_id), ("trace_id", &params.trace_id)] {
        query.conditions.extend(given(id).map(|id| Condition::equals(field, id.to_ascii_lowercase())));
    }
    query.conditions.extend(given(&params.text).map(Condition::mentions));
    Ok(query)
}

/// Returns the conditions for the order and the SKU.
pub async fn subject_conditions(app: &App, params: &SearchQuery) -> Result<Vec<Condition>, Problem> {
    let mut conditions = Vec::from_iter(given(&params.sku).map(|sku| Condition::equals("sku", sku)));
    if let Some(text) = given(&params.order) {
        let unknown = || invalid("order", text, "the id or the number of an order");
        conditions.push(Condition::equals("order", order_id(app, text).await?.ok_or_else(unknown)?));
    }
    Ok(conditions)
}

/// Returns the order that an id or a number such as `#1043` means.
pub async fn order_id(app: &App, text: &str) -> Result<Option<OrderId>, Problem> {
    let Ok(Reference::<OrderId>::Name(name)) = text.parse() else { return Ok(text.parse().ok()) };
    Ok(app.read_local(move |view| Ok(OrderId::named(view, &name)?)).await?.value.pop())
}

fn given(text: &Option<String>) -> Option<&str> {
    text.as_deref().map(str::trim).filter(|text| !text.is_empty())
}

pub fn invalid(name: &str, value: &str, wanted: &str) -> Problem {
    Problem::new(Code::InvalidParameter, format!("{name}: {value:?} is not {wanted}"))
}

/// Reads a time, or how long ago it was.
pub(crate) fn moment(name: &str, text: &Option<String>) -> Result<Option<u64>, Problem> {
    let Some(text) = given(text) else { return Ok(None) };
    let time_us = time_us(text).or_else(|| Some(wall_us().saturating_sub(duration_us(text)?)));
    time_us.map(Some).ok_or_else(|| invalid(name, text, "a time like 2026-12-01T10:00:00Z, 15m or 7d"))
}

/// Reads RFC 3339 to the microsecond, or a date as its midnight in UTC.
pub fn time_us(text: &str) -> Option<u64> {
    if let Ok(time) = text.parse::<jiff::Timestamp>() {
        return Some(time.as_microsecond().try_into().unwrap_or(0));
    }
    let time = text.parse::<Timestamp>().or_else(|_| format!("{text}T00:00:00Z").parse());
    time.ok().map(|time| time.millis() * 1_000)
}

pub(crate) fn timestamp(time_us: u64) -> Timestamp {
    Timestamp::from_millis(time_us / 1_000)
}

/// Reads a duration as Go and Prometheus write it: `250ms`, `1.5s`, `1h30m`, `7d`.
pub fn duration_us(text: &str) -> Option<u64> {
    let mut rest = text;
    let mut sum = None;
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        let (unit, tail) = tail.split_at(tail.find(|c: char| c.is_ascii_digit()).unwrap_or(tail.len()));
        let unit_us = match unit.trim() {
            "us" | "µs" => 1.0,
            "ms" => 1e3,
            "s" => 1e6,
            "m" | "min" => 60e6,
            "h" => 3_600e6,
            "d" => 86_400e6,
            "w" => 604_800e6,
            _ => return None,
        };
        *sum.get_or_insert(0.0) += number.parse::<f64>().ok()? * unit_us;
        rest = tail;
    }
    sum.map(|sum: f64| sum as u64)
}

#[cfg(test)]
mod tests {
    use super::{Kind, MAX_AHEAD_US, SearchQuery, duration_us, store_query, wall_us};

    #[test]
    fn records_of_a_wrong_date_are_found_only_on_request() {
        let until_us = |until: Option<&str>| {
            let params = SearchQuery { until: until.map(str::to_owned), ..SearchQuery::default() };
            store_query(&params, Kind::Logs).unwrap().until_us
        };
        let wrong_us = wall_us() + 20 * MAX_AHEAD_US;
        assert!(until_us(None) < wrong_us);
        assert!(until_us(Some("2999-01-01")) > wrong_us);
    }

    #[test]
    fn a_duration_has_a_unit_for_each_number() {
        for (text, millis) in [("250ms", 250), ("1.5s", 1_500), ("1h30m", 5_400_000), ("15 min", 900_000)] {
            assert_eq!(duration_us(text), Some(millis * 1_000), "{text}");
        }
        for text in ["", "15", "m", "-1s", "1h30", "1..2s", "5ä"] {
            assert_eq!(duration_us(text), None, "{text}");
        }
    }
}
