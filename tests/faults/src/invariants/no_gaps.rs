//! The numbers of orders, invoices and events have no gaps, and an event never changes.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::{Evidence, number};
use crate::trade::{History, text};

const FIRST_ORDER: i64 = 1_001;

/// Checks a page of the feed, also against all earlier ones.
pub fn check_events(seen: &mut BTreeMap<u64, Value>, after: u64, page: &[Value]) -> Result<()> {
    for (seq, event) in (after + 1..).zip(page) {
        ensure!(event["seq"] == seq, "no_gaps: in place of event {seq}, the feed has {event}");
        let first = seen.entry(seq).or_insert_with(|| event.clone());
        ensure!(first == event, "no_gaps: event {first} has become {event}");
    }
    Ok(())
}

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    check_events(&mut history.events.clone(), 0, &evidence.events)?;
    ensure!(history.events.len() <= evidence.events.len(), "the feed has become shorter");
    let placed = evidence.events.iter().filter(|event| event["type"] == "shopnode.order.placed.v1").count();
    ensure!(placed == evidence.orders.len(), "{placed} events announce {} orders", evidence.orders.len());
    let mut series = BTreeMap::from([("orders", Vec::new())]);
    series.insert(
        "orders",
        evidence.orders.iter().map(|order| number(order, "number") - FIRST_ORDER + 1).collect(),
    );
    for invoice in &evidence.invoices {
        let (prefix, count) = text(invoice, "number").rsplit_once('-').context("an invoice number")?;
        series.entry(prefix).or_default().push(count.parse()?);
    }
    for (name, mut numbers) in series {
        numbers.sort_unstable();
        let wrong = (1..).zip(numbers).find(|(expected, found)| expected != found);
        ensure!(
            wrong.is_none(),
            "in the series of {name}, the expected and the actual position are {wrong:?}"
        );
    }
    Ok(())
}
