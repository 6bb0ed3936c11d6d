//! Shares the storefront's hits with another node, and asks it for its counts.
//!
//! The request is a version byte and a [`TrafficRequest`] as JSON. The response is a [`TrafficResult`] as JSON.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use shopnode_telemetry::traffic::{Sums, Traffic, TrafficRequest};
use tokio::time::Instant;

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
const SHARE_LIMIT: Duration = Duration::from_millis(500);
const SUM_LIMIT: Duration = Duration::from_secs(2);

/// A node's counts, or why there are none. The reason continues "node 2 …".
pub type TrafficResult = Result<Sums, String>;

impl Peers {
    /// Only the first call has an effect.
    pub fn set_traffic(&self, traffic: Arc<Traffic>) {
        self.0.traffic.get_or_init(|| traffic);
    }

    pub async fn traffic(&self, node: NodeId, request: &TrafficRequest) -> TrafficResult {
        let limit = if matches!(request, TrafficRequest::Share(_)) { SHARE_LIMIT } else { SUM_LIMIT };
        let body = [vec![VERSION], serde_json::to_vec(request).unwrap_or_default()].concat();
        let answer = self.call(node, kind::TRAFFIC, body.into(), Instant::now() + limit).await;
        let answer = answer.map_err(|error| format!("did not send its counts: {error}"))?;
        serde_json::from_slice(&answer).map_err(|error| format!("responded in an unknown format: {error}"))?
    }
}

pub(super) async fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = body.strip_prefix(&[VERSION]).ok_or("unknown version of a traffic request")?;
    let request = serde_json::from_slice(request).map_err(|error| error.to_string())?;
    let traffic = shared.traffic.get().ok_or("this node is not serving yet")?.clone();
    let answer = tokio::task::spawn_blocking(move || serde_json::to_vec(&traffic.answer(request))).await;
    answer.map_err(|error| error.to_string())?.map(Bytes::from).map_err(|error| error.to_string())
}
