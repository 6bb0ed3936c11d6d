//! Accepts connections. A handler can close its connection without a response, which simulates a lost response.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::{Extension, Router};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

/// With a latency, each call in progress has a connection of its own.
const MAX_CONNECTIONS: usize = 8_192;
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);

/// Closes the connection of a request.
#[derive(Clone, Default)]
pub(crate) struct Disconnect {
    wanted: Arc<Notify>,
    pub(crate) client: Option<SocketAddr>,
}

impl Disconnect {
    /// Closes the connection without a response. Never returns: the request ends with its connection.
    pub(crate) async fn now<T>(&self) -> T {
        self.wanted.notify_one();
        std::future::pending().await
    }
}

/// Serves until `stop` is cancelled, then closes every connection.
pub(crate) async fn accept(listener: TcpListener, router: Router, stop: CancellationToken) {
    let places = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let Ok(place) = places.clone().acquire_owned().await else { return };
        let stream = tokio::select! {
            () = stop.cancelled() => return,
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => stream,
                Err(error) => {
                    // The process probably has no free file descriptors; it may have some a moment later.
                    tracing::warn!(%error, "sandbox cannot accept a connection");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                    continue;
                }
            },
        };
        let connection = serve_connection(stream, router.clone(), stop.clone());
        tokio::spawn(async move {
            connection.await;
            drop(place);
        });
    }
}

async fn serve_connection(stream: TcpStream, router: Router, stop: CancellationToken) {
    let disconnect = Disconnect { wanted: Arc::default(), client: stream.peer_addr().ok() };
    let service = TowerToHyperService::new(router.layer(Extension(disconnect.clone())));
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    tokio::select! {
        () = stop.cancelled() => {}
        () = disconnect.wanted.notified() => {}
        // Errors of a client's connection are ignored.
        _ = connection => {}
    }
}
