//! Opens the ports for clients, and serves on them.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use futures::future::{BoxFuture, join_all};
use net::explain_bind_error;
use shopnode_base::exit_error::ExitError;
use shopnode_gateway::{App, CertificateWatch, IssuedCertificate, Listener, Tls};
use tokio::net::{TcpListener, TcpSocket};
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::task::AbortOnDropHandle;

use super::Node;
use super::shutdown::Shutdown;

/// All ports for clients, with their certificate.
pub struct ClientListeners {
    /// The address of `http.listen`, with the port that the system has assigned.
    pub address: SocketAddr,
    listeners: Vec<Listener>,
    kafka: Option<shopnode_kafka::Port>,
    /// Keeps the certificate up to date.
    watch: Option<BoxFuture<'static, ()>>,
}

impl ClientListeners {
    /// Opens the ports that the configuration names.
    ///
    /// # Errors
    /// When a port cannot be opened, or the certificate cannot be used.
    pub fn open(node: &Node) -> Result<ClientListeners> {
        let http = &node.config.http;
        let begun = begin_tls(node).context("http.tls")?;
        let socket = listen(http.listen, "http.listen")?;
        let address = socket.local_addr()?;
        let kafka = node.config.kafka.listen.map(|address| listen(address, "kafka.listen")).transpose()?;
        let kafka = kafka.map(|socket| shopnode_kafka::Port {
            socket,
            tls: begun.as_ref().map(|(tls, _)| tls.clone()),
            replica: node.replica.clone(),
        });
        let (first, watch) = match begun {
            Some((tls, watch)) => (Listener::https(socket, tls), Some(watch)),
            None => (Listener::http(socket), None),
        };
        let mut listeners = vec![first];
        if let Some(redirect) = http.tls.redirect_listen {
            listeners.push(Listener::redirect(listen(redirect, "http.tls.redirect_listen")?));
        }
        Ok(ClientListeners { address, listeners, kafka, watch })
    }

    /// Serves until a shutdown starts. Then requests in flight finish.
    pub async fn serve(self, app: App, shutdown: Shutdown) {
        let _watch = self.watch.map(|watch| AbortOnDropHandle::new(tokio::spawn(watch)));
        let _kafka = self.kafka.map(|port| AbortOnDropHandle::new(tokio::spawn(port.serve(app.clone()))));
        let serve = |listener| shopnode_gateway::serve(listener, app.clone(), shutdown.begun());
        join_all(self.listeners.into_iter().map(serve)).await;
    }
}

/// Returns the server side of TLS, with the task that keeps its certificate up to date. `None` without TLS.
fn begin_tls(node: &Node) -> Result<Option<(Tls, BoxFuture<'static, ()>)>> {
    let http = &node.config.http;
    if http.tls.acme.enabled {
        let store = node.replica.store.clone();
        let (tls, issued) = IssuedCertificate::begin(store, node.seal.clone(), node.metrics.clone())?;
        let watch: BoxFuture<'static, ()> = Box::pin(issued.run(node.replica.host.applied()));
        return Ok(Some((tls, watch)));
    }
    let begun = CertificateWatch::begin(http, node.clock, node.metrics.clone())?;
    let hangups = signal(SignalKind::hangup())?;
    Ok(begun.map(|(tls, watch)| (tls, Box::pin(watch.run(hangups)) as BoxFuture<'static, ()>)))
}

fn listen(address: SocketAddr, key: &str) -> Result<TcpListener, ExitError> {
    bind(address).map_err(|error| ExitError {
        code: "http_listen_failed",
        text: format!("cannot listen on {address} ({key}): {}", explain_bind_error(&error)),
    })
}

/// As [`TcpListener::bind`], which lets only 128 connections wait. In a rush the kernel would drop the others, and each client
/// would try again after a second or more.
fn bind(address: SocketAddr) -> std::io::Result<TcpListener> {
    /// The kernel cuts it to `net.core.somaxconn` (listen(2)).
    const BACKLOG: u32 = 65_535;
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

#[cfg(test)]
mod tests {
    use std::net::TcpStream;
    use std::time::Duration;

    #[tokio::test]
    async fn a_crowd_waits_until_it_is_accepted() {
        let listener = super::bind(([127, 0, 0, 1], 0).into()).unwrap();
        // A connection stays in the queue after its client has closed it.
        for _ in 0..500 {
            TcpStream::connect_timeout(&listener.local_addr().unwrap(), Duration::from_secs(10)).unwrap();
        }
    }
}
