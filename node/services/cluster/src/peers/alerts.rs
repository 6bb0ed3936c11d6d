//! Exchanges the ledger of alerts with other nodes.
//!
//! The request is a version byte and a [`Ledger`] as JSON. The response is a [`Response`] as JSON.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use net::NodeId;
use tokio::time::Instant;

use super::{Peers, Shared, kind};
use crate::alerts::{AlertState, Ledger, Presence, Side};

const VERSION: u8 = 1;
const LIMIT: Duration = Duration::from_secs(2);

type Response = (Option<Presence>, Ledger);

impl Peers {
    /// Only the first call has an effect.
    pub fn set_alerts(&self, alerts: Arc<AlertState>) {
        self.0.alerts.get_or_init(|| alerts);
    }

    /// Merges this node's ledger with those of all members that respond.
    pub async fn exchange_alerts(&self, own: &AlertState) -> Side {
        let ledger = serde_json::to_vec(&*own.ledger()).unwrap_or_default();
        let body = Bytes::from([vec![VERSION], ledger].concat());
        let members = self.0.host.status().members;
        let asked = Vec::from_iter(members.iter().map(|member| self.exchange(member.id, own, body.clone())));
        Side(join_all(asked).await.into_iter().flatten().collect())
    }

    async fn exchange(&self, node: NodeId, own: &AlertState, body: Bytes) -> Option<(NodeId, Presence)> {
        if node == self.node() {
            return Some((node, own.presence()?));
        }
        let response = self.call(node, kind::ALERTS, body, Instant::now() + LIMIT).await.ok()?;
        let (presence, ledger): Response = serde_json::from_slice(&response).ok()?;
        merge(&self.0, own, ledger);
        Some((node, presence?))
    }
}

pub(super) fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = body.strip_prefix(&[VERSION]).ok_or("unknown version of a ledger of alerts")?;
    let ledger = serde_json::from_slice(request).map_err(|error| error.to_string())?;
    let own = shared.alerts.get().ok_or("this node is not serving yet")?;
    merge(shared, own, ledger);
    let response: Response = (own.presence(), own.ledger().clone());
    serde_json::to_vec(&response).map(Bytes::from).map_err(|error| error.to_string())
}

fn merge(shared: &Shared, own: &AlertState, mut received: Ledger) {
    // A time from a clock that was ahead would keep circulating, and hide outages.
    received.quorum_at = received.quorum_at.min(Some(shared.clock.now()));
    own.ledger().merge(received);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Response;

    #[test]
    fn the_format_is_pinned() {
        let at = shop::Timestamp::from_millis(1);
        let incident = json!({
            "code": "c", "node": 1, "cause": "w", "command": "x", "began_at": at, "ended_at": at,
            "delivered": {"a": "nothing", "b": "beginning", "c": "end"},
        });
        let attempt = json!({"number": 2, "at": at, "node": 1, "failures": 1, "error": "e"});
        let pinned = json!([
            {"rank": {"since": at, "node": 1}, "lowest_reached": null, "destinations": ["a"]},
            {"incidents": {"c (node 1)": incident}, "attempts": {"a": attempt}, "quorum_at": at},
        ]);
        assert_eq!(json!(serde_json::from_str::<Response>(&pinned.to_string()).unwrap()), pinned);
    }
}
