//! Reads during faults. A node may refuse any of them, but what it returns must be right.

use std::time::Duration;

use anyhow::Result;
use reqwest::Method;
use shopnode_tests::api::{Answer, answer};

use super::{Acknowledged, Trade, text};
use crate::invariants::{digests_agree, fresh_reads, no_gaps, one_leader};

/// Short, so that a node that is cut off does not keep a reader from the others.
const PATIENCE: Duration = Duration::from_millis(500);
const LOCAL: (&str, &str) = ("Consistency", "local");

impl Trade {
    /// Returns `None` if the node does not serve the request.
    pub(super) async fn try_get(&self, path: &str, headers: &[(&str, &str)]) -> Result<Option<Answer>> {
        let request = self.any_node()?.request(Method::GET, path).timeout(PATIENCE);
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        Ok(answer(request).await.ok().filter(|response| response.status < 500))
    }

    pub(super) async fn read(&self) -> Result<()> {
        match self.between(0, 9) {
            0..=1 => self.watch_cluster().await,
            2 => self.follow_feed().await,
            _ => self.read_order().await,
        }
    }

    async fn read_order(&self) -> Result<()> {
        let Some(order) = self.recent(if self.chance(70) { 2 } else { 200 }, Acknowledged::is_order) else {
            return Ok(());
        };
        let newest = self.history.borrow().newest_index;
        let newest_text = newest.to_string();
        let (headers, floor) = match self.between(0, 4) {
            0 => (vec![("Consistency", "linearizable")], newest),
            1..=2 => (vec![("Consistency", "lease")], newest),
            3 => (vec![LOCAL, ("Shopnode-Min-Index", &newest_text)], newest),
            _ => (vec![LOCAL], 0),
        };
        let path = format!("/admin/v1/orders/{}", text(&order.response, "id"));
        let Some(response) = self.try_get(&path, &headers).await? else { return Ok(()) };
        self.count("read", 1);
        fresh_reads::check(&order, floor, &response)
            .map_err(|error| error.context(format!("with {headers:?}")))
    }

    pub async fn watch_cluster(&self) -> Result<()> {
        let Some(view) = self.try_get("/admin/v1/cluster", &[]).await? else { return Ok(()) };
        let view = view.expect(200)?;
        let mut history = self.history.borrow_mut();
        one_leader::check(&mut history.leaders, &view)?;
        digests_agree::check(&mut history.digests, &view)
    }

    async fn follow_feed(&self) -> Result<()> {
        // The pages overlap, so that two nodes show the same events.
        let after = self.history.borrow().events.last_key_value().map_or(0, |(seq, _)| seq.saturating_sub(5));
        let path = format!("/admin/v1/events?after={after}&limit=50");
        let Some(page) = self.try_get(&path, &[LOCAL]).await?.filter(|page| page.status == 200) else {
            return Ok(());
        };
        let events = page.json()["data"].as_array().cloned().unwrap_or_default();
        no_gaps::check_events(&mut self.history.borrow_mut().events, after, &events)
    }
}
