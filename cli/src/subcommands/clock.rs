//! `shopctl clock`: compares the nodes' clocks, confirms one of them, and sets the shop's time back.

use serde::Deserialize;
use shopnode_api_types::Reference;
use shopnode_operations as op;

use crate::table::{Cell, Table, Tone};
use crate::verb::{Layout, Verb, View};

pub const NOUN: Verb = noun! {
    /// Compare the nodes' clocks, confirm one, or return the shop to the real date
    "clock":

    /// Show each node's clock next to the shop's time
    "list" => read(op::ListClocks).shows(CLOCKS);
    /// Confirm that a node's clock is correct, and make that node the leader. Use this when the cluster
    /// returns `clock_ahead`. Orders and invoices keep the dates that they get
    "confirm"(
        /// The node's id or name
        node: Reference<u64> => path,
    ) => change(op::ConfirmClock).says("the shop now uses the clock of node {$node}").shows(CLOCKS);
    /// Set the shop's time back to the nodes' clocks, after a clock that was ahead. Lists the orders and
    /// invoices that keep a date in the future
    "rewind"(
        /// Trust the clocks although no time service agrees with them
        --unsynchronized: bool => "unsynchronized",
    ) => change(op::RewindTime).says("the shop's time is now {now}").shows(FUTURE_RECORDS);
    /// List the orders and invoices that are dated in the future
    "future" => read(op::GetFutureRecords).shows(FUTURE_RECORDS);
};

const FUTURE_RECORDS: View =
    &[ORDERS.of("orders"), INVOICES.of("invoices"), Layout::several(typed!(omission))];

const ORDERS: Layout = table! {
    "ORDER": number("number"),
    "ID": text("id"),
    "DATED": time("created_at"),
};

const INVOICES: Layout = table! {
    "INVOICE": text("number"),
    "ORDER ID": text("order_id"),
    "DATED": time("issued_at"),
};

#[derive(Debug, Deserialize)]
struct FutureRecords {
    has_more: bool,
}

fn omission(records: &FutureRecords) -> Vec<Table> {
    let advice = Cell::text(
        "there are more: list them all with `shopctl order list --from DAY` and `shopctl invoice list`",
    );
    Vec::from_iter(records.has_more.then(|| Table::details([("incomplete", advice)])))
}

const CLOCKS: View = &[Layout::several(typed!(tables))];

#[derive(Debug, Deserialize)]
struct Clocks {
    shop_time: String,
    leader: Option<u64>,
    clocks: Vec<NodeClock>,
}

#[derive(Debug, Deserialize)]
struct NodeClock {
    node: u64,
    votes: bool,
    time: Option<String>,
    ahead_ms: Option<i64>,
    agreed: Option<bool>,
    synchronized: Option<bool>,
}

fn tables(clocks: &Clocks) -> Vec<Table> {
    let mut table =
        Table::new(&["NODE", "ROLE", "CLOCK", "AHEAD OF THE SHOP", "SYNCHRONIZED", "MAJORITY AGREES"]);
    for clock in &clocks.clocks {
        let role = match (clock.votes, clocks.leader == Some(clock.node)) {
            (true, true) => "voter, leader",
            (true, false) => "voter",
            (false, _) => "learner",
        };
        table.row(vec![
            Cell::number(clock.node),
            Cell::text(role),
            Cell::text(clock.time.as_deref().unwrap_or("does not respond")),
            Cell::text(clock.ahead_ms.map_or_else(|| "-".to_owned(), span)),
            verdict(clock.synchronized),
            verdict(clock.agreed),
        ]);
    }
    vec![Table::details([("shop's time", Cell::text(&clocks.shop_time))]), table]
}

fn verdict(is_good: Option<bool>) -> Cell {
    match is_good {
        Some(true) => Cell::text("yes").tone(Tone::Good),
        Some(false) => Cell::text("no").tone(Tone::Bad),
        None => Cell::text("-"),
    }
}

/// Returns a signed length of time, in the largest unit that is precise enough.
fn span(ahead_ms: i64) -> String {
    let sign = if ahead_ms < 0 { "-" } else { "" };
    let seconds = ahead_ms.unsigned_abs() / 1_000;
    let (count, unit) = match seconds {
        0..=119 => (seconds, "s"),
        120..=7_199 => (seconds / 60, "min"),
        7_200..=172_799 => (seconds / 3_600, "h"),
        _ => (seconds / 86_400, "days"),
    };
    format!("{sign}{count} {unit}")
}

#[cfg(test)]
mod tests {
    use super::{Clocks, FutureRecords, omission, span, tables};

    #[test]
    fn who_is_alone_with_a_time_is_seen() {
        let clocks: Clocks = serde_json::from_value(serde_json::json!({
            "shop_time": "2026-01-01T00:00:00.000Z", "leader": 1, "clocks": [
                {"node": 1, "votes": true, "time": "2028-01-01T00:00:00.000Z", "ahead_ms": 63_072_000_000i64, "agreed": false},
                {"node": 2, "votes": true, "time": null, "ahead_ms": null, "agreed": false},
            ]
        }))
        .unwrap();
        let text: String = tables(&clocks).iter().map(|table| table.render(None, false)).collect();
        for part in ["2026-01-01", "voter, leader", "730 days", "does not respond"] {
            assert!(text.contains(part), "{part} in {text}");
        }
        let alone = text.lines().find(|line| line.contains("730 days")).unwrap();
        assert!(alone.trim_end().ends_with(" no"), "{text}");
    }

    #[test]
    fn a_list_that_is_cut_says_so() {
        assert!(omission(&FutureRecords { has_more: false }).is_empty());
        assert!(
            omission(&FutureRecords { has_more: true })[0].render(None, false).contains("there are more")
        );
    }

    #[test]
    fn spans_are_short() {
        let check = |ahead_ms, expect: &str| assert_eq!(span(ahead_ms), expect);
        check(0, "0 s");
        check(-1_500, "-1 s");
        check(180_000, "3 min");
        check(7_200_000, "2 h");
        check(-2_592_000_000, "-30 days");
    }
}
