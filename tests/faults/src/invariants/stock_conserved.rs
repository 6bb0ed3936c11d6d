//! Every unit is on hand or shipped, and none is promised twice.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, is_alive, number};
use crate::trade::{History, STOCK};

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    for ((sku, first), level) in STOCK.into_iter().zip(&evidence.stock) {
        let sum = |records: &mut dyn Iterator<Item = &Value>, units: fn(&Value) -> i64| -> i64 {
            records
                .flat_map(|record| each(record, "lines"))
                .filter(|line| line["sku"] == sku)
                .map(units)
                .sum()
        };
        let requests = history.acknowledged.iter().map(|write| &write.request.body);
        let added: i64 = requests.filter(|body| body["sku"] == sku).map(|body| number(body, "by")).sum();
        let shipped = sum(&mut evidence.orders.iter(), |line| number(line, "shipped"));
        let returned = sum(&mut evidence.returns.iter(), |line| number(line, "restocked"));
        let promised = sum(&mut evidence.orders.iter().filter(|order| is_alive(order)), |line| {
            number(line, "quantity") - number(line, "canceled") - number(line, "shipped")
        });
        let on_hand = i64::from(first) + added - shipped + returned;
        let found = (number(level, "on_hand"), number(level, "held") + number(level, "committed"));
        ensure!(found == (on_hand, promised), "{on_hand} should be on hand and {promised} promised: {level}");
        ensure!(promised <= on_hand, "this is oversold: {level}");
    }
    Ok(())
}
