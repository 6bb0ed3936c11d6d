//! A storefront behind the node: which requests reach it, and how slow they may be.

use std::convert::Infallible;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::routing::get;
use futures::StreamExt;
use http::{HeaderMap, Uri};
use shopnode_base::config::Config;
use shopnode_gateway::Listener;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::time::sleep;

use super::sign_in::{OWN_PAGE, browser, harness_with};
use super::sockets::{CLOSE, Server, read_all};

/// Longer than each timeout of [`impatient`], and than the time that an idle connection gets to close.
const PAUSE: Duration = Duration::from_secs(4);

/// Starts a storefront, and returns its address. Most of its pages repeat the request.
async fn storefront() -> String {
    let pausing = || {
        Body::from_stream(futures::stream::iter([Duration::ZERO, PAUSE]).then(async |pause| {
            sleep(pause).await;
            Ok::<_, Infallible>(format!("data: {}\n\n", pause.as_secs()))
        }))
    };
    let events = move |control: &'static str| {
        get(async move || ([("content-type", "text/event-stream"), ("cache-control", control)], pausing()))
    };
    let routes = Router::new()
        .route("/events", events("no-cache"))
        .route("/public-events", events("max-age=60"))
        .route("/stalled", get(async move || ([("cache-control", "no-store")], pausing())))
        .route("/silent", axum::routing::post(async |_: Bytes| std::future::pending::<()>().await))
        .fallback(async |uri: Uri, headers: HeaderMap, body: Bytes| {
            format!("{uri} {:?} {}", headers.get("authorization"), String::from_utf8_lossy(&body))
        });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, routes).await });
    address
}

async fn impatient() -> Server {
    let address = storefront().await;
    let change = |config: &mut Config| {
        config.edge.upstream.addresses = vec![address];
        config.edge.upstream.timeout_ms = 1_000;
        config.http.request_timeout_ms = 2_000;
        config.http.idle_timeout_ms = 1_000;
    };
    Server::start_as(Listener::http, change).await
}

#[tokio::test]
async fn the_shop_keeps_only_its_own_assets_and_error_pages() {
    let address = storefront().await;
    let harness = harness_with(|config| config.edge.upstream.addresses = vec![address]);
    for line in
        ["GET /assets/app.js", "GET /assets/app.js?v=3", "POST /assets/upload", "GET /errors/404.html?a=b"]
    {
        let answer = harness.call(line, &[], "").await;
        assert!(answer.text.starts_with(line.split_once(' ').unwrap().1), "{line}: {}", answer.text);
    }
    let page = harness.call("GET /login", &[], "").await.text.replace("&#x2f;", "/");
    let own = page.split('"').find(|part| part.starts_with("/assets/style-")).unwrap();
    let style = harness.call(&format!("GET {own}"), &[], "").await;
    assert_eq!(style.header("content-type"), "text/css; charset=utf-8");
    assert_eq!(harness.call("GET /errors/not_found", &[], "").await.json()["status"], 404);
}

#[tokio::test]
async fn a_form_of_the_storefront_works_after_the_shop_s_session_has_ended() {
    let address = storefront().await;
    let harness = harness_with(|config| config.edge.upstream.addresses = vec![address]);
    let session = browser(&harness, "ada@example.com").await;
    let fields = [session.as_str(), OWN_PAGE];
    harness.call("DELETE /store/v1/session", &fields, "").await.expect(204);
    assert_eq!(harness.call("POST /newsletter", &fields, "{}").await.text, "/newsletter None {}");
    assert_eq!(harness.call("POST /store/v1/carts", &fields, "{}").await.status, 401);
}

#[tokio::test]
async fn the_storefront_gets_a_password_only_with_the_other_credentials() {
    for (forwards, expect) in [(false, "/ None "), (true, "/ Some(\"Basic eDp5\") ")] {
        let address = storefront().await;
        let harness = harness_with(|config| {
            config.edge.upstream.addresses = vec![address];
            config.edge.upstream.forward_credentials = forwards;
        });
        assert_eq!(harness.call("GET /", &["authorization: Basic eDp5"], "").await.text, expect);
    }
}

#[tokio::test]
async fn a_slow_upload_arrives() {
    let server = impatient().await;
    let mut stream = server.connect().await;
    let head = format!("POST /upload HTTP/1.1\r\n{CLOSE}Content-Length: 10\r\n\r\nfirst");
    stream.write_all(head.as_bytes()).await.unwrap();
    sleep(PAUSE).await;
    stream.write_all(b" last").await.unwrap();
    let answer = read_all(&mut stream).await;
    assert!(answer.starts_with("HTTP/1.1 200") && answer.ends_with("first last"), "{answer}");

    let silent = format!("POST /silent HTTP/1.1\r\n{CLOSE}Content-Length: 1\r\n\r\na");
    let answer = server.exchange(silent.as_bytes()).await;
    assert!(answer.contains("upstream_timeout"), "{answer}");
}

#[tokio::test]
async fn an_event_stream_may_pause_and_a_page_may_not() {
    let server = impatient().await;
    let get =
        async |path: &str| server.exchange(format!("GET {path} HTTP/1.1\r\n{CLOSE}\r\n").as_bytes()).await;
    let (events, public, stalled) = tokio::join!(get("/events"), get("/public-events"), get("/stalled"));
    for answer in [events, public] {
        assert!(answer.contains("data: 0") && answer.contains("data: 4"), "{answer}");
    }
    assert!(stalled.contains("data: 0") && !stalled.contains("data: 4"), "{stalled}");
}
