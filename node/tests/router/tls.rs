//! TLS and the redirect from plain HTTP, over real sockets.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use http::Request;
use http::header::STRICT_TRANSPORT_SECURITY;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Config;
use shopnode_gateway::connection::tls::testing::{Files, HOST, issue};
use shopnode_gateway::{CertificateWatch, Listener};
use shopnode_telemetry::Metrics;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::sockets::{CLOSE, Server, check, read_all};

const HSTS: &str = "max-age=86400";

/// Returns a gateway with TLS, and the roots that trust its certificate.
async fn start(change: impl FnOnce(&mut Config)) -> (Server, RootCertStore) {
    let issued = issue(2020, 2040);
    let files = Files::of(&issued);
    let mut http = Config::default().http;
    http.tls = files.settings();
    let begun = CertificateWatch::begin(&http, SystemClock::start(), Metrics::new().unwrap());
    let (tls, _) = begun.unwrap().unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(issued.cert.der().clone()).unwrap();
    (Server::start_as(|socket| Listener::https(socket, tls), change).await, roots)
}

pub(super) async fn handshake(server: &Server, roots: &RootCertStore, alpn: &str) -> TlsStream<TcpStream> {
    let mut config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots.clone())
        .with_no_client_auth();
    config.alpn_protocols = vec![alpn.as_bytes().to_vec()];
    let name = ServerName::try_from(HOST).unwrap();
    let stream = TlsConnector::from(Arc::new(config)).connect(name, server.connect().await).await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(alpn.as_bytes()));
    stream
}

#[tokio::test]
async fn http_1_and_2_are_served_over_tls_with_hsts() {
    let (server, roots) = start(|_| {}).await;
    let mut stream = handshake(&server, &roots, "http/1.1").await;
    stream.write_all(format!("GET /livez HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await.unwrap();
    let answer = read_all(&mut stream).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    assert!(answer.contains(&format!("strict-transport-security: {HSTS}\r\n")), "{answer}");

    let stream = TokioIo::new(handshake(&server, &roots, "h2").await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = Request::builder().uri("https://shop.example/livez").body(Body::empty()).unwrap();
    let answer = client.send_request(request).await.unwrap();
    assert_eq!(answer.status(), 200);
    assert_eq!(answer.headers()[STRICT_TRANSPORT_SECURITY], HSTS);
    drop(client);
    connection.await.unwrap().unwrap();
}

#[tokio::test]
async fn a_silent_handshake_ends_with_the_time_for_a_first_request() {
    let (server, roots) = start(|config| {
        config.http.connections = 1;
        config.http.header_timeout_ms = 500;
    })
    .await;
    let mut silent = server.connect().await;
    // A part of a record: the client has started its handshake and stops.
    silent.write_all(&[22, 3, 1]).await.unwrap();
    let mut next = tokio::time::timeout(Duration::from_secs(20), handshake(&server, &roots, "http/1.1"))
        .await
        .expect("the silent handshake has ended");
    next.write_all(format!("GET /livez HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await.unwrap();
    assert!(read_all(&mut next).await.starts_with("HTTP/1.1 200"));
    assert_eq!(silent.read(&mut [0; 16]).await.unwrap_or(0), 0, "it was closed");
    assert_eq!(server.harness.app.metrics.tls.handshakes_failed.get(), 1);
}

#[tokio::test]
async fn plain_http_on_the_port_of_https_is_refused() {
    let (server, _) = start(|_| {}).await;
    let probe = server.exchange(format!("GET /livez HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
    assert!(probe.starts_with("HTTP/1.1 200"), "load balancers may check without TLS: {probe}");
    let answer = server.exchange(format!("GET /store/v1/products HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
    check(&answer, "400", "bad_request");
    assert!(answer.contains("https://") && !answer.contains("strict-transport-security"), "{answer}");
}

#[tokio::test]
async fn plain_http_is_redirected_except_for_probes() {
    let server = Server::start_as(Listener::redirect, |config| {
        config.http.public_url = Some("https://shop.example".parse().unwrap());
    })
    .await;
    for line in ["GET /store/v1/products?limit=1", "POST /store/v1/products?limit=1", "GET /metrics"] {
        let path = line.split_once(' ').unwrap().1;
        let answer = server.exchange(format!("{line} HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
        assert!(answer.starts_with("HTTP/1.1 308"), "{answer}");
        assert!(answer.contains(&format!("location: https://shop.example{path}\r\n")), "{answer}");
        assert!(!answer.contains("strict-transport-security"), "{answer}");
    }
    for probe in ["/livez", "/readyz"] {
        let answer = server.exchange(format!("GET {probe} HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
        assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    }
    let answer = server.exchange(format!("GET /a//b HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
    check(&answer, "400", "bad_request");
}
