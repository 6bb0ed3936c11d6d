//! Detects two processes that run as the same node because a directory was copied. Raft relies on one vote for each node, so
//! only the process that the cluster reaches may continue.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use net::{Identity, QuicConfig, QuicTransport, Transport};
use shop::cluster;
use shopnode_base::config::Config;
use shopnode_base::exit_error::ExitError;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::namesake;
use storage::{Fault, Store};

use super::Node;

/// The time between two checks.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// Refuses to start a node that already runs, on this machine or another. Must be called before this process votes.
///
/// # Errors
/// When another process answers as this node. The text has the possible next steps.
pub async fn refuse(config: &Config, store: &Store, proof: Identity) -> anyhow::Result<()> {
    let node = proof.node();
    let advertised = config.cluster.advertised(None);
    let places = elsewhere([recorded(store, node)?, Some(advertised)], None).await;
    if places.is_empty() {
        return Ok(());
    }
    let any: IpAddr = match config.cluster.listen.is_ipv4() {
        true => Ipv4Addr::UNSPECIFIED.into(),
        false => Ipv6Addr::UNSPECIFIED.into(),
    };
    let endpoint = QuicTransport::new(QuicConfig::new(proof, SocketAddr::new(any, 0)));
    endpoint.start().await?;
    let other = first(&endpoint, &places, |_| true).await;
    endpoint.stop().await;
    other.map_or(Ok(()), |place| Err(runs_elsewhere(node, &place).into()))
}

/// Returns once another process answers as this node, if that process started earlier, or if the cluster reaches it and
/// not this one.
pub async fn watch(node: &Node) -> anyhow::Error {
    let id = node.identity.node;
    let started_ms = node.replica.peers.started_ms();
    loop {
        tokio::time::sleep(CHECK_EVERY).await;
        let advertised = node.cluster_address();
        // If the state cannot be read, other code ends the node.
        let recorded = recorded(&node.replica.store, id).unwrap_or_default();
        let is_reached = node.replica.host.is_in_touch();
        if is_reached && recorded.as_ref() == Some(&advertised) {
            continue;
        }
        let places = elsewhere([recorded, Some(advertised)], node.endpoint.local_address()).await;
        if let Some(place) =
            first(&node.endpoint, &places, |other| other < started_ms || other != started_ms && !is_reached)
                .await
        {
            return runs_elsewhere(id, &place).into();
        }
    }
}

/// Returns the first address where a process answers as this node and `counts` accepts its start time.
async fn first(endpoint: &QuicTransport, places: &[String], counts: impl Fn(u64) -> bool) -> Option<String> {
    for place in places {
        if namesake(endpoint, place).await.is_some_and(&counts) {
            return Some(place.clone());
        }
    }
    None
}

/// Returns this node's address in the replicated records.
fn recorded(store: &Store, node: u64) -> Result<Option<String>, Fault> {
    let nodes = cluster::nodes(&store.view().in_scope(STORE))?;
    Ok(nodes.into_iter().find(|(id, _)| *id == node).map(|(_, record)| record.cluster))
}

/// Returns the addresses at which another process may run: those of other machines, and the ports of this machine that are
/// in use. `own` is the address at which this process listens.
async fn elsewhere(places: [Option<String>; 2], own: Option<SocketAddr>) -> Vec<String> {
    let is_own = |address: &SocketAddr| {
        own.is_some_and(|own| own == *address || own.ip().is_unspecified() && own.port() == address.port())
    };
    let is_taken = |address: &SocketAddr| {
        UdpSocket::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
    };
    let mut found: Vec<String> = Vec::new();
    for place in places.into_iter().flatten().filter(|place| !place.is_empty()) {
        let Ok(addresses) = tokio::net::lookup_host(&place).await else { continue };
        let here: Vec<SocketAddr> = addresses.filter(is_here).collect();
        let place = match here.iter().find(|address| !is_own(address) && is_taken(address)) {
            Some(taken) => reachable(*taken).to_string(),
            None if here.is_empty() => place,
            None => continue,
        };
        if !found.contains(&place) {
            found.push(place);
        }
    }
    found
}

fn is_here(address: &SocketAddr) -> bool {
    UdpSocket::bind((address.ip(), 0)).is_ok()
}

/// Returns the address at which this machine reaches a process that listens at `address`.
fn reachable(address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => (Ipv4Addr::LOCALHOST, address.port()).into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => (Ipv6Addr::LOCALHOST, address.port()).into(),
        _ => address,
    }
}

fn runs_elsewhere(node: u64, place: &str) -> ExitError {
    let machine = if place.parse().is_ok_and(|address| is_here(&address)) { "this" } else { "another" };
    let text = format!(
        "node {node} is already running on {machine} machine, at {place}: this directory is a copy of that \
         node's data directory. To run another node here, move the directory away and join (`shopctl token \
         create`, then `shopnode join`); to run node {node} here, stop the other process first"
    );
    ExitError { code: "node_runs_elsewhere", text }
}

#[cfg(test)]
mod tests {
    use std::net::UdpSocket;

    use super::{elsewhere, reachable};

    #[tokio::test]
    async fn only_other_processes_are_asked() {
        let places = |place: &str| [Some(place.to_owned()), Some(place.to_owned())];
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        let taken = address.to_string();
        assert_eq!(elsewhere(places(&taken), None).await, [taken.as_str()]);
        assert_eq!(reachable(([0, 0, 0, 0], address.port()).into()), address);
        assert!(elsewhere(places(&taken), Some(address)).await.is_empty());
        assert!(elsewhere(places("127.0.0.1:0"), None).await.is_empty());
        assert!(elsewhere([None, Some(String::new())], None).await.is_empty());
        // An address for documentation (RFC 5737), which no machine has. The test sends nothing to it.
        assert_eq!(elsewhere(places("192.0.2.1:7080"), None).await, ["192.0.2.1:7080"]);
    }
}
