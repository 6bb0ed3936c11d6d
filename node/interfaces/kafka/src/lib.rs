//! Serves the event feed to Kafka consumers. See `README.md`.

mod connection;
mod fetch;
mod groups;
mod metadata;
mod offsets;
mod request;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use shopnode_base::terms::{Consistency, READ_TIMEOUT};
use shopnode_cluster::peers::LiveMembers;
use shopnode_cluster::replica::Replica;
use shopnode_gateway::{App, Tls};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;

use self::groups::Groups;

/// They come out of the file descriptors that the node keeps from its HTTP clients.
const MAX_CONNECTIONS: usize = 256;
/// How often groups are checked for silent members and due rebalances.
const TICK: Duration = Duration::from_millis(200);

/// An open port that is not served yet.
pub struct Port {
    pub socket: TcpListener,
    pub tls: Option<Tls>,
    pub replica: Replica,
}

/// What all connections share.
struct Broker {
    app: App,
    replica: Replica,
    tls: Option<Tls>,
    members: watch::Receiver<LiveMembers>,
    groups: Mutex<Groups>,
}

impl Port {
    /// Serves until the future is dropped, which closes all connections. Their consumers continue on other nodes.
    pub async fn serve(self, app: App) {
        let Port { socket, tls, replica } = self;
        let broker =
            Arc::new(Broker { app, members: replica.peers.watch(), replica, tls, groups: Mutex::default() });
        let mut connections = JoinSet::new();
        let mut ticks = tokio::time::interval(TICK);
        loop {
            tokio::select! {
                accepted = socket.accept() => match accepted {
                    Ok((stream, peer)) if connections.len() < MAX_CONNECTIONS => {
                        connections.spawn(connection::serve(broker.clone(), stream, peer));
                    }
                    Ok((_, peer)) => tracing::debug!(%peer, "refused a Kafka client: too many connections"),
                    Err(error) => {
                        tracing::warn!(%error, "cannot accept a Kafka client");
                        tokio::time::sleep(TICK).await;
                    }
                },
                Some(_) = connections.join_next() => {}
                _ = ticks.tick() => {
                    let mut groups = broker.groups();
                    if groups.is_empty() || broker.is_coordinator() {
                        groups.advance(Instant::now());
                    } else {
                        *groups = Groups::default();
                    }
                }
            }
        }
    }
}

impl Broker {
    fn groups(&self) -> MutexGuard<'_, Groups> {
        self.groups.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until this node has all that the cluster has committed. Returns whether it has.
    async fn catch_up(&self) -> bool {
        self.app.core.barrier(Consistency::Linearizable, None, Instant::now() + READ_TIMEOUT).await.is_ok()
    }
}
