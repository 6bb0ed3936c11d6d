//! Shares the storefront's hits with another node.
//!
//! The request is a version byte and a [`TrafficRequest`] as JSON. The response is empty.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use shopnode_telemetry::traffic::{Traffic, TrafficRequest};
use tokio::time::Instant;

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
const SHARE_LIMIT: Duration = Duration::from_millis(500);

impl Peers {
    /// Only the first call has an effect.
    pub fn set_traffic(&self, traffic: Arc<Traffic>) {
        self.0.traffic.get_or_init(|| traffic);
    }

    /// A node that misses the request does not get it again.
    pub async fn traffic(&self, node: NodeId, request: &TrafficRequest) {
        let body = [vec![VERSION], serde_json::to_vec(request).unwrap_or_default()].concat();
        let _ = self.call(node, kind::TRAFFIC, body.into(), Instant::now() + SHARE_LIMIT).await;
    }
}

pub(super) fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = body.strip_prefix(&[VERSION]).ok_or("unknown version of a traffic request")?;
    let request = serde_json::from_slice(request).map_err(|error| error.to_string())?;
    shared.traffic.get().ok_or("this node is not serving yet")?.receive(request);
    Ok(Bytes::new())
}
