//! SQL on every node shows the orders of the state.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{Evidence, number};
use crate::trade::{History, text};

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    let mut sums = BTreeMap::<&str, [i64; 3]>::new();
    for order in &evidence.orders {
        let [count, numbers, totals] = sums.entry(text(order, "status")).or_default();
        *count += 1;
        *numbers += number(order, "number");
        *totals += number(order, "total");
    }
    let rows: Value = sums
        .iter()
        .map(|(status, [count, numbers, totals])| json!([status, count, numbers, totals]))
        .collect();
    ensure!(
        evidence.read_models.iter().all(|own| *own == rows),
        "the state has {rows}, and SQL {}",
        json!(evidence.read_models)
    );
    Ok(())
}
