//! Proxies between a node and a server: one breaks once, another adds TLS.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustls_pki_types::PrivateKeyDer;
use tokio::io::{AsyncReadExt, copy, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

/// Forwards to `port`, and breaks once, in the middle of the first connection that carries this many bytes.
/// Returns the proxy's port.
pub async fn breaking_once(port: u16, after_bytes: u64) -> u16 {
    let (listener, own) = listener().await;
    let broken = Arc::new(AtomicBool::new(false));
    tokio::spawn(async move {
        loop {
            let (mut client, _) = listener.accept().await.unwrap();
            let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.unwrap();
            let broken = broken.clone();
            tokio::spawn(async move {
                let (mut from, mut back) = client.split();
                let (mut answers, mut to) = server.split();
                let mut first = (&mut from).take(after_bytes);
                let there = async {
                    copy(&mut first, &mut to).await?;
                    if first.limit() > 0 || !broken.swap(true, Ordering::SeqCst) {
                        return std::io::Result::Ok(());
                    }
                    copy(first.into_inner(), &mut to).await.map(drop)
                };
                tokio::select! {
                    done = there => done,
                    done = copy(&mut answers, &mut back) => done.map(drop),
                }
            });
        }
    });
    own
}

/// Forwards to `port` and serves TLS as `localhost`. Returns the proxy's port and its authority's certificate
/// (PEM).
pub async fn tls(port: u16) -> (u16, String) {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let provider = Arc::new(tokio_rustls::rustls::crypto::aws_lc_rs::default_provider());
    let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
    let config = config.with_no_client_auth().with_single_cert(vec![made.cert.der().clone()], key).unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let (listener, own) = listener().await;
    tokio::spawn(async move {
        loop {
            let (client, _) = listener.accept().await.unwrap();
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                let mut client = acceptor.accept(client).await?;
                let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
                copy_bidirectional(&mut client, &mut server).await
            });
        }
    });
    (own, made.cert.pem())
}

async fn listener() -> (TcpListener, u16) {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, port)
}
