//! Leads clients away from this node while it cannot sell: by the floating address, a relay, or refused connections.

use std::sync::Arc;
use std::time::Duration;

use shopnode_cluster::floating::{Holder, Readiness};
use shopnode_gateway::App;
use shopnode_gateway::steps::balance::FRESH;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::Node;

const CHECK_EVERY: Duration = Duration::from_millis(250);
/// How long a node must be cut off before it acts. Requests simply wait for an election.
const PATIENCE: Duration = Duration::from_secs(1);

/// Competes for the floating address. Returns when the node stops and has given it up, or at once without one.
pub(super) async fn hold_address(node: Arc<Node>) {
    if let Some(holder) = Holder::new(&node.config, node.replica.peers.clone(), node.metrics.clone()) {
        holder.run(|| readiness(&node)).await;
    }
}

fn readiness(node: &Node) -> Readiness {
    let lacks_certificate = node.config.http.is_tls() && node.metrics.tls.certificate_expiry_ms().is_none();
    match node.why_unready().len() {
        _ if node.shutdown.is_announced() => Readiness::Stopping,
        0 if lacks_certificate => Readiness::LastResort,
        0 => Readiness::Ready,
        1 if node.membership.is_draining() => Readiness::LastResort,
        _ => Readiness::Unready,
    }
}

/// Points the relay at the ready peers while this node is cut off, and sets `refuses` while there are none. Runs until
/// dropped.
pub(super) async fn watch_contact(node: Arc<Node>, app: App, refuses: watch::Sender<bool>) {
    let peers = &node.replica.peers;
    // The reports of peers are refreshed only while a subscription exists.
    let _subscription = peers.watch();
    let mut last_contact = Instant::now();
    let mut last_usable = last_contact;
    let mut relays = false;
    loop {
        let is_cut_off = is_cut_off(&node);
        let mut targets = ready_peers(&node);
        if !is_cut_off {
            last_contact = Instant::now();
        }
        if !is_cut_off || !targets.is_empty() {
            last_usable = Instant::now();
        }
        if last_contact.elapsed() < PATIENCE {
            targets.clear();
        }
        match (relays, targets.is_empty()) {
            (false, false) => tracing::warn!(peers = ?targets, "this node is cut off, and relays requests"),
            (true, true) => tracing::info!("this node no longer relays requests"),
            _ => {}
        }
        relays = !targets.is_empty();
        app.balancer.relay.set_targets(peers, targets);
        let refuse = node.config.balance.refuse_when_cut_off && last_usable.elapsed() >= PATIENCE;
        refuses.send_if_modified(|before| std::mem::replace(before, refuse) != refuse);
        sleep(CHECK_EVERY).await;
    }
}

/// A node that hears its leader but cannot reach it counts as stalled.
fn is_cut_off(node: &Node) -> bool {
    let replica = &node.replica;
    (!replica.host.is_in_touch() || replica.health.unready().is_some()) && !node.why_unready().is_empty()
}

/// Their order is stable, so that one node counts all requests of a client.
fn ready_peers(node: &Node) -> Vec<u64> {
    let loads = node.replica.peers.loads().into_iter();
    loads.filter(|(_, load)| load.serves && load.at.elapsed() < FRESH).map(|(peer, _)| peer).collect()
}
