//! The records that a node publishes about itself, built from its configuration.

use raft::NodeInfo;

use crate::config::Config;

/// The file with the host's name on Linux.
const HOST_NAME: &str = "/proc/sys/kernel/hostname";

/// Returns the replicated record of a node with this configuration, reachable at `address`.
pub fn own_record(config: &Config, address: &str) -> shop::cluster::NodeInfo {
    shop::cluster::NodeInfo {
        name: config.node.name.clone().unwrap_or_default(),
        zone: config.node.zone.clone(),
        cluster: address.to_owned(),
        http: config.http.public_base(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    }
}

/// Returns the addresses and the zone of a node with this configuration.
pub fn node_info(config: &Config) -> NodeInfo {
    NodeInfo {
        name: node_name(config),
        cluster: config.cluster.advertised(None),
        http: config.http.public_base(),
        zone: config.node.zone.clone(),
    }
}

/// Returns the node's name in logs: the configured one, else the host's name.
pub fn node_name(config: &Config) -> String {
    match &config.node.name {
        Some(name) => name.clone(),
        None => std::fs::read_to_string(HOST_NAME)
            .map(|name| name.trim().to_owned())
            .unwrap_or_else(|_| "shopnode".to_owned()),
    }
}
