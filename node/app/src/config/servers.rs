//! Keeps an API key from pointing the nodes at their own machines or networks.

use std::net::IpAddr;
use std::time::Duration;

use shop::cluster::SharedValue;
use shopnode_base::config::Outbound;
use shopnode_base::config::shared::server_url;
use shopnode_gateway::App;
use shopnode_integrations::guarded::{GuardedClient, RequestError};

const LOOKUP_LIMIT: Duration = Duration::from_secs(3);

/// Checks a new value that names a server. A name may resolve differently later, so it needs TLS: no server of the machine
/// has a certificate for an intruder's name.
pub(super) async fn check(app: &App, key: &str, value: Option<&SharedValue>) -> Result<(), String> {
    let Some(url) = server_url(key, value) else { return Ok(()) };
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    if url.scheme() == "http" && host != "localhost" && host.parse::<IpAddr>().is_err() {
        return Err("a server that is given by name needs https://".to_owned());
    }
    let guard = GuardedClient::new(Outbound { enabled: true, ..app.connections.config.outbound.clone() });
    match tokio::time::timeout(LOOKUP_LIMIT, guard.addresses(host)).await {
        Ok(Err(error @ RequestError::NotPublic)) => Err(format!("{error} in each node's file")),
        _ => Ok(()),
    }
}
