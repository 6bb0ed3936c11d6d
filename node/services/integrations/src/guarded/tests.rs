//! Every address here belongs to a server that the test runs on loopback.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::Router;
use axum::response::Redirect;
use axum::routing::get;
use shopnode_base::config::Outbound;
use tokio::net::TcpListener;

use super::{GuardedClient, RequestError};

async fn serve(address: &str, router: Router) -> SocketAddr {
    let listener = TcpListener::bind((address, 0)).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, router).await });
    address
}

#[tokio::test]
async fn a_download_stays_within_the_allowed_networks_and_its_limits() {
    let requests = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&requests);
    let count = move || std::future::ready(counted.fetch_add(1, Ordering::Relaxed).to_string());
    let inner = serve("127.0.0.2", Router::new().fallback(count)).await;
    let by_name = format!("http://inner.test:{}/", inner.port());
    let by_address = format!("http://{inner}/");
    let to = |url: &str| {
        let redirect = Redirect::temporary(url);
        get(move || std::future::ready(redirect.clone()))
    };
    let router = Router::new()
        .route("/file", get(async || "12345"))
        .route("/large", get(async || "123456"))
        .route("/silent", get(std::future::pending::<()>))
        .route("/moved", to("file"))
        .route("/loop", to("/loop"))
        .route("/ftp", to("ftp://outer.test/"))
        .route("/name", to(&by_name))
        .route("/address", to(&by_address));
    let outer = serve("127.0.0.1", router).await;
    let hosts = BTreeMap::from([
        ("outer.test".to_owned(), vec![outer.ip()]),
        ("inner.test".to_owned(), vec![inner.ip()]),
        ("both.test".to_owned(), vec![inner.ip(), outer.ip()]),
    ]);
    let settings = Outbound { enabled: true, allowed_networks: vec!["127.0.0.1".parse().unwrap()] };
    let client = GuardedClient::with_hosts(settings.clone(), hosts.clone());
    let at = |path: &str| format!("http://outer.test:{}{path}", outer.port());
    let limit = Duration::from_secs(60);

    for url in [at("/file"), at("/moved"), format!("http://{outer}/file")] {
        assert_eq!(client.download(&url, "*/*", 5, limit).await.unwrap(), "12345", "{url}");
    }
    for (url, error) in [
        (at("/large"), RequestError::TooLarge(5)),
        (at("/missing"), RequestError::Status(404)),
        (at("/loop"), RequestError::Redirects),
        (at("/ftp"), RequestError::InvalidUrl),
        (at("/name"), RequestError::NotPublic),
        (at("/address"), RequestError::NotPublic),
        (by_name, RequestError::NotPublic),
        (by_address, RequestError::NotPublic),
        (format!("http://0x7f.2:{}/", inner.port()), RequestError::NotPublic),
        (format!("http://[::ffff:127.0.0.2]:{}/", inner.port()), RequestError::NotPublic),
        ("http://unknown.test/".to_owned(), RequestError::UnknownHost),
    ] {
        assert_eq!(client.download(&url, "*/*", 5, limit).await, Err(error), "{url}");
    }
    assert_eq!(client.guard.addresses("both.test").await, Ok(vec![outer.ip()]));
    assert_eq!(requests.load(Ordering::Relaxed), 0);
    let silent = client.download(&at("/silent"), "*/*", 5, Duration::from_millis(50)).await;
    assert_eq!(silent, Err(RequestError::Timeout));

    let disabled = Outbound { enabled: false, ..settings };
    for (settings, error) in
        [(Outbound::default(), RequestError::NotPublic), (disabled, RequestError::Disabled)]
    {
        let client = GuardedClient::with_hosts(settings, hosts.clone());
        assert_eq!(client.download(&at("/file"), "*/*", 5, limit).await, Err(error));
    }
}
