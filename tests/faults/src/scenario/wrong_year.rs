//! All clocks leap far ahead, the shop sells, and an admin returns it to the real date.
//!
//! This comes last in a run, because such a leap ends the idempotency keys that the other checks rely on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};

use super::Scenario;
use super::operator::RECOVER_WITHIN;
use crate::invariants::{Evidence, each, is_alive, one_charge};
use crate::platform::Platform;
use crate::trade::text;

/// The count of these runs.
pub const REWIND: &str = "rewind";
/// Long enough for the leader to cancel overdue orders, if it would.
const WRONG_FOR: Duration = Duration::from_secs(5);

impl<P: Platform> Scenario<P> {
    pub(super) async fn return_from_a_wrong_year(&mut self) -> Result<()> {
        let before = self.orders().await?;
        let view = self.view().await?;
        let voters = Vec::from_iter(each(&view, "nodes").filter(|node| node["role"] == "voter"));
        let ahead_ms = self.far_leap_ms();
        self.restart_with_clocks(&self.members(), ahead_ms)?;
        self.until_all_serve().await?;
        if let [voter] = voters[..] {
            // Its admin confirms the wrong clock, which also lets overdue orders end.
            let path = format!("/admin/v1/cluster/nodes/{}/confirm-clock", voter["id"]);
            self.write(&path, json!({})).await?;
        }
        let misdated = self.buy("automatic").await?;
        self.wait(WRONG_FOR).await?;

        self.recover().await?;
        let future = self.rewind().await?;
        // An earlier jump of a clock may have put other orders hours ahead.
        let is_ahead = |order: &&Value| text(order, "created_at") > text(&future, "now");
        let ahead = before.values().chain([&misdated]).filter(is_ahead);
        let expected = BTreeSet::from_iter(ahead.map(|order| text(order, "id")));
        let listed = BTreeSet::from_iter(each(&future, "orders").map(|order| text(order, "id")));
        ensure!(listed == expected, "{expected:?} are dated in the future, but the list is {future}");
        let next = self.buy("automatic").await?;
        ensure!(
            text(&next, "created_at")[..7] < text(&misdated, "created_at")[..7],
            "an order is still dated in the future: {next}"
        );

        let after = self.orders().await?;
        let clock = self.insist(Method::GET, "/admin/v1/cluster/clocks/future-records", Value::Null).await?;
        let clock = clock.expect(200)?;
        for (id, was) in before {
            let order = after.get(&id).with_context(|| format!("no_write_lost: {id} is lost"))?;
            let is_due = was["held_until"].as_str().is_some_and(|until| until <= text(&clock, "now"));
            ensure!(
                is_alive(order) == is_alive(&was) || is_due || voters.len() == 1,
                "a doubtful leap has ended an order: {was} has become {order}"
            );
        }
        self.trade.count(REWIND, 1);
        Ok(())
    }

    /// Repeats the command while it is rejected for a call to a provider, as the manual says.
    async fn rewind(&mut self) -> Result<Value> {
        let mut last = Value::Null;
        let waited = self.until("the rewind", RECOVER_WITHIN, async |scenario| {
            let response =
                scenario.insist(Method::POST, "/admin/v1/cluster/clocks/rewind", json!({})).await?;
            last = response.json();
            Ok(response.status == 200)
        });
        waited.await.with_context(|| last.to_string())?;
        Ok(last)
    }

    /// Returns the orders by ID, and checks that none was charged twice.
    async fn orders(&mut self) -> Result<BTreeMap<String, Value>> {
        let mut evidence = Evidence::begin(&self.trade.any_node()?, &self.providers).await?;
        // A restore may have lost orders.
        evidence.ledger.retain(|id, _| evidence.orders.iter().any(|order| order["id"] == *id));
        one_charge::check(&evidence)?;
        Ok(evidence.orders.into_iter().map(|order| (text(&order, "id").to_owned(), order)).collect())
    }
}
