//! No customer has ever held more units than the limit per customer, and each can still buy exactly the rest.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, is_added, is_alive, number};
use crate::trade::{History, LIMIT, LIMITED, text};

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    replay(evidence)?;
    for (customer, quote) in &evidence.quotes_above_limit {
        let orders = Vec::from_iter(evidence.orders.iter().filter(|order| order["customer_id"] == *customer));
        let kept = |order: &&Value| {
            let closed = evidence
                .returns
                .iter()
                .filter(|one| one["order_id"] == order["id"] && one["status"] == "closed");
            let returned = units(closed.flat_map(|one| each(one, "lines")), "received");
            units(each(order, "lines"), "quantity") - units(each(order, "lines"), "canceled") - returned
        };
        let left = LIMIT - orders.iter().filter(|order| is_alive(order)).map(kept).sum::<i64>();
        let agrees =
            each(quote, "obstacles").any(|it| text(it, "detail").ends_with(&format!("has {left} left")));
        ensure!(agrees, "{customer} has {left} left, but a quote has {}", quote["obstacles"]);
    }
    Ok(())
}

/// Follows the customers' orders through the event feed, so that an excess shows even if it has ended.
fn replay(evidence: &Evidence) -> Result<()> {
    let [orders, returns] = [&evidence.orders, &evidence.returns]
        .map(|records| BTreeMap::from_iter(records.iter().map(|record| (text(record, "id"), record))));
    let mut customers = BTreeMap::<&str, BTreeMap<&str, i64>>::new();
    for event in &evidence.events {
        let data = &event["data"];
        let returned = returns.get(text(data, "return_id")).copied().unwrap_or(data);
        let Some(order) = orders.get(text(returned, "order_id")) else { continue };
        let Some(customer) = order["customer_id"].as_str() else { continue };
        let held = customers.entry(customer).or_default();
        let own = held.entry(text(order, "id")).or_default();
        *own = match text(event, "type").trim_start_matches("shopnode.").trim_end_matches(".v1") {
            "order.placed" | "order.reopened" => {
                units(each(order, "lines").filter(|line| !is_added(line)), "quantity")
            }
            "order.canceled" | "order.expired" => 0,
            "order.edited" => {
                let added =
                    each(order, "lines").filter(|line| is_added(line)).nth(number(data, "edit") as usize - 1);
                *own + units(added.into_iter(), "quantity") - number(data, "removed_units")
            }
            // Some of these may be of another product.
            "order.units_canceled" => (*own - number(data, "units")).max(0),
            "return.closed" => *own - units(each(returned, "lines"), "received"),
            _ => continue,
        };
        ensure!(
            held.values().sum::<i64>() <= LIMIT,
            "a customer holds more than {LIMIT}: {held:?} after {event}"
        );
    }
    Ok(())
}

fn units<'a>(lines: impl Iterator<Item = &'a Value>, member: &str) -> i64 {
    lines.filter(|line| LIMITED.contains(&text(line, "sku"))).map(|line| number(line, member)).sum()
}
