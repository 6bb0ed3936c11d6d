//! Asks a node about its configuration.
//!
//! The request is a version byte and a [`ConfigRequest`] as JSON. The response is a [`ConfigResponse`] as JSON.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use serde::{Deserialize, Serialize};
use shop::cluster::{ConfigChanges, SharedConfig};
use shopnode_base::config::Listing;
use tokio::time::{Instant, timeout_at};

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
const REPORT_LIMIT: Duration = Duration::from_millis(500);
/// A check loads the system's certificates for each client.
const CHECK_LIMIT: Duration = Duration::from_secs(5);

/// Answers a request. It blocks.
pub(super) type OnConfig = Arc<dyn Fn(&ConfigRequest) -> Result<ConfigResponse, String> + Send + Sync>;

/// Each has the cluster's configuration, because the node may not have applied it yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum ConfigRequest {
    Report(SharedConfig),
    /// As `Report`, but the node also tries the secrets and creates the clients.
    Check(SharedConfig),
    /// Asks for the changes that would give the cluster the values of the node's file.
    Export(SharedConfig),
}

#[derive(Debug, Serialize, Deserialize)]
pub enum ConfigResponse {
    Report(ConfigReport),
    Export(Result<ConfigChanges, String>),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConfigReport {
    pub running: Listing,
    /// What a restart would give with the present file, or why it would fail.
    pub next: Result<Listing, String>,
}

impl Peers {
    /// Only the first call has an effect.
    pub fn on_config(&self, answer: OnConfig) {
        self.0.on_config.get_or_init(|| answer);
    }

    /// # Errors
    /// Why the node, which may be this one, gave no answer.
    pub async fn config(&self, node: NodeId, request: &ConfigRequest) -> Result<ConfigResponse, String> {
        let limit = if matches!(request, ConfigRequest::Report(_)) { REPORT_LIMIT } else { CHECK_LIMIT };
        let deadline = Instant::now() + limit;
        let body = [vec![VERSION], serde_json::to_vec(request).unwrap_or_default()].concat();
        let response = match node == self.node() {
            true => {
                timeout_at(deadline, answer(&self.0, &body)).await.map_err(|error| error.to_string())??
            }
            false => self
                .call(node, kind::CONFIG, body.into(), deadline)
                .await
                .map_err(|error| error.to_string())?,
        };
        serde_json::from_slice(&response)
            .map_err(|error| format!("its response has an unknown format: {error}"))
    }
}

pub(super) async fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let request = body.strip_prefix(&[VERSION]).ok_or("unknown version of a configuration request")?;
    let request = serde_json::from_slice(request).map_err(|error| error.to_string())?;
    let answer = shared.on_config.get().ok_or("this node is starting")?.clone();
    let response =
        tokio::task::spawn_blocking(move || answer(&request)).await.map_err(|error| error.to_string())??;
    serde_json::to_vec(&response).map(Bytes::from).map_err(|error| error.to_string())
}
