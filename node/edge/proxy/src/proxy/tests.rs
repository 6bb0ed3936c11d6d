use std::convert::Infallible;
use std::io::Read;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::response::Builder;
use http::{Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpSocket};

use crate::{Body, Client, Error, Proxy, Settings};

/// An upstream that answers with a number that grows, and these directives.
async fn upstream(control: &'static str) -> (SocketAddr, Arc<AtomicUsize>) {
    upstream_with(move |_| Response::builder().header("cache-control", control)).await
}

/// As [`upstream`], with the status and the fields that `head` gives for a request.
async fn upstream_with(
    head: impl Fn(&Request<Incoming>) -> Builder + Clone + Send + 'static,
) -> (SocketAddr, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let count = Arc::new(AtomicUsize::new(0));
    let counted = count.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let count = counted.clone();
            let head = head.clone();
            let service = service_fn(move |request| {
                let number = count.fetch_add(1, Ordering::Relaxed);
                let body = Full::new(Bytes::from(number.to_string()));
                let answer = head(&request).body(body);
                async { Ok::<_, Infallible>(answer.unwrap()) }
            });
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    (address, count)
}

fn proxy(addresses: &[SocketAddr]) -> Proxy {
    let addresses = addresses.iter().map(|address| format!("http://{address}")).collect();
    Proxy::new(Settings { addresses, timeout: Duration::from_secs(5), ..Settings::default() }).unwrap()
}

fn sendable<F: Future + Send>(future: F) -> F {
    future
}

async fn ask(proxy: &Proxy, method: Method, fields: &[(&str, &str)]) -> Result<(StatusCode, String), Error> {
    let answer = exchange(proxy, method, fields, Bytes::new()).await?;
    Ok((answer.status(), String::from_utf8(answer.body().to_vec()).unwrap()))
}

async fn exchange(
    proxy: &Proxy,
    method: Method,
    fields: &[(&str, &str)],
    body: Bytes,
) -> Result<Response<Bytes>, Error> {
    let client = Client { address: [127, 0, 0, 1].into(), scheme: "http", host: "shop.example".to_owned() };
    let mut request = Request::builder().method(method).uri("/page");
    for (name, value) in fields {
        request = request.header(*name, value.as_bytes());
    }
    // The node's own bodies are `Send` only, and its handlers have to be `Send`.
    let body = Full::new(body).map_err(Into::into).boxed_unsync();
    let answer = sendable(proxy.answer::<Body>(request.body(body).unwrap(), &client)).await?;
    let (head, body) = answer.into_parts();
    Ok(Response::from_parts(head, body.collect().await.unwrap().to_bytes()))
}

#[tokio::test]
async fn a_fresh_answer_comes_from_the_cache_until_a_change() {
    let (address, count) = upstream("max-age=60").await;
    let proxy = proxy(&[address]);
    let ok = |text: &str| Ok((StatusCode::OK, text.to_owned()));
    assert_eq!(ask(&proxy, Method::GET, &[]).await, ok("0"));
    assert_eq!(ask(&proxy, Method::GET, &[]).await, ok("0"));
    assert_eq!(ask(&proxy, Method::HEAD, &[]).await, ok(""));
    assert_eq!(count.load(Ordering::Relaxed), 1);
    assert_eq!(ask(&proxy, Method::POST, &[]).await, ok("1"));
    assert_eq!(ask(&proxy, Method::GET, &[]).await, ok("2"));
    let part = ask(&proxy, Method::GET, &[("range", "bytes=0-0")]).await;
    assert_eq!(part, Ok((StatusCode::PARTIAL_CONTENT, "2".to_owned())));
    proxy.empty();
    assert_eq!(ask(&proxy, Method::GET, &[]).await, ok("3"));
}

#[tokio::test]
async fn a_read_goes_to_another_upstream_when_one_is_gone() {
    let (alive, count) = upstream("no-store").await;
    // It does not listen, and keeps other tests from getting its port.
    let gone = TcpSocket::new_v4().unwrap();
    gone.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let proxy = proxy(&[gone.local_addr().unwrap(), alive]);
    for _ in 0..20 {
        assert!(ask(&proxy, Method::GET, &[]).await.is_ok());
    }
    assert_eq!(count.load(Ordering::Relaxed), 20);
    assert_eq!(proxy.counts().upstreams_available, 1);
}

/// An upstream that answers with these fields, and with the request's body or else with `PAGE`.
async fn echo(status: u16, fields: &'static [(&str, &str)]) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let service = service_fn(move |request: Request<Incoming>| async move {
        let sent = request.into_body().collect().await.unwrap().to_bytes();
        let head = Response::builder().status(status);
        let head = fields.iter().fold(head, |head, (name, value)| head.header(*name, *value));
        head.body(Full::new(if sent.is_empty() { Bytes::from_static(PAGE) } else { sent }))
    });
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    address
}

const PAGE: &[u8] = &[b'a'; 2_000];

#[tokio::test]
async fn only_idempotent_requests_are_repeated_with_their_bodies() {
    let upstreams = [echo(503, &[]).await, echo(200, &[]).await];
    for (method, bytes, expect) in
        [(Method::PUT, 9, 200), (Method::DELETE, 9, 200), (Method::POST, 9, 503), (Method::PUT, 70_000, 503)]
    {
        let sent = Bytes::from(vec![b'x'; bytes]);
        let answer = exchange(&proxy(&upstreams), method.clone(), &[], sent.clone()).await.unwrap();
        assert_eq!((answer.status().as_u16(), answer.body()), (expect, &sent), "{method} {bytes}");
    }
}

#[tokio::test]
async fn a_page_for_all_is_compressed() {
    const SHARED: [(&str, &str); 3] =
        [("cache-control", "public, max-age=60"), ("content-type", "text/html"), ("etag", "\"a\"")];
    let get = async |proxy: &Proxy, fields: &[(&str, &str)]| {
        exchange(proxy, Method::GET, fields, Bytes::new()).await.unwrap()
    };
    let gzip = ("accept-encoding", "gzip");
    let shared = proxy(&[echo(200, &SHARED).await]);
    for _miss_and_hit in 0..2 {
        let answer = get(&shared, &[gzip]).await;
        let mut page = Vec::new();
        flate2::read::GzDecoder::new(&answer.body()[..]).read_to_end(&mut page).unwrap();
        assert_eq!(page, PAGE);
        let fields =
            ["content-encoding", "vary", "etag", "content-length"].map(|name| &answer.headers()[name]);
        assert_eq!(fields, ["gzip", "accept-encoding", "W/\"a\"", &answer.body().len().to_string()]);
    }
    assert_eq!(get(&shared, &[]).await.body(), PAGE);
    assert_eq!(get(&shared, &[gzip, ("range", "bytes=0-2")]).await.body(), "aaa");
    assert_eq!(get(&shared, &[gzip, ("if-none-match", "W/\"a\"")]).await.status(), 304);
    for fields in [
        &[SHARED[0], SHARED[1], ("vary", "cookie")],
        &[SHARED[0], SHARED[1], ("set-cookie", "a=b")],
        &[SHARED[0], SHARED[1], ("cache-control", "no-transform")],
        &[SHARED[0], SHARED[1], ("cache-control", "private")],
        &[SHARED[0], SHARED[2], ("content-type", "image/png")],
    ] {
        assert_eq!(get(&proxy(&[echo(200, fields).await]), &[gzip]).await.body(), PAGE, "{fields:?}");
    }
}

#[tokio::test]
async fn websockets_are_refused() {
    let (address, _) = upstream("no-store").await;
    let asked = ask(&proxy(&[address]), Method::GET, &[("upgrade", "websocket")]).await;
    assert_eq!(asked, Err(Error::Upgrade));
}

#[tokio::test]
async fn requests_at_the_same_moment_share_only_what_the_cache_may_share() {
    for (control, asked, waits_next_time) in [("max-age=60", 1, true), ("private, max-age=60", 3, false)] {
        let (address, count) = upstream(control).await;
        let proxy = proxy(&[address]);
        let read = || ask(&proxy, Method::GET, &[]);
        let answers: [_; 3] = tokio::join!(read(), read(), read()).into();
        let bodies = std::collections::BTreeSet::from(answers.map(|answer| answer.unwrap().1));
        assert_eq!((count.load(Ordering::Relaxed), bodies.len()), (asked, asked), "{control}");
        assert_eq!(!proxy.0.store.is_unshared("http://shop.example/page"), waits_next_time, "{control}");
    }
}

#[tokio::test]
async fn a_head_does_not_put_one_visitor_s_fields_into_the_cache() {
    for (control, field, is_shared) in [
        ("max-age=60", "x-other", true),
        ("max-age=60", "set-cookie", false),
        ("private, max-age=60", "x-other", false),
    ] {
        let (address, _) = upstream_with(move |request| {
            let head = Response::builder().header("etag", "\"a\"");
            match *request.method() {
                Method::HEAD => head.header("cache-control", control).header(field, "sid=a"),
                _ => head.header("cache-control", "max-age=0"),
            }
        })
        .await;
        let proxy = proxy(&[address]);
        for method in [Method::GET, Method::HEAD] {
            ask(&proxy, method, &[]).await.unwrap();
        }
        let (_, body) = ask(&proxy, Method::GET, &[]).await.unwrap();
        assert_eq!(body == "0", is_shared, "{control}, {field}");
    }
}

#[tokio::test]
async fn an_upstream_gets_nothing_while_its_health_path_fails() {
    let is_healthy = Arc::new(AtomicBool::new(false));
    let seen = is_healthy.clone();
    let (ill, _) = upstream_with(move |request| match request.uri().path() {
        "/health" => Response::builder().status(if seen.load(Ordering::Relaxed) { 200 } else { 500 }),
        _ => Response::builder().status(202),
    })
    .await;
    let (well, _) = upstream("no-store").await;
    let proxy = Proxy::new(Settings {
        addresses: vec![format!("http://{ill}"), format!("http://{well}")],
        health_path: Some("/health".to_owned()),
        health_interval: Duration::from_millis(10),
        ..Settings::default()
    })
    .unwrap();
    for (available, answered_by_the_ill) in [(1, 0), (2, 5)] {
        let checked = async {
            while proxy.counts().upstreams_available != available {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), checked).await.unwrap();
        let mut answered = 0;
        for _ in 0..10 {
            answered += u32::from(ask(&proxy, Method::POST, &[]).await.unwrap().0 == 202);
        }
        assert_eq!(answered, answered_by_the_ill);
        is_healthy.store(true, Ordering::Relaxed);
    }
}

/// A body that never sends anything.
struct Stalled;

impl hyper::body::Body for Stalled {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        self: std::pin::Pin<&mut Self>,
        _: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Option<Result<hyper::body::Frame<Bytes>, Infallible>>> {
        std::task::Poll::Pending
    }
}

#[tokio::test]
async fn clients_cannot_hold_connections_without_limit() {
    let proxy = Proxy::new(Settings {
        addresses: vec![format!("http://{}", echo(200, &[("cache-control", "no-store")]).await)],
        upload_pause: Duration::from_millis(50),
        outlier_failures: 1,
        connections: 1,
        ..Settings::default()
    })
    .unwrap();
    let client = Client { address: [127, 0, 0, 1].into(), scheme: "http", host: "shop.example".to_owned() };
    let stalled = proxy.answer(Request::post("/").body(Stalled).unwrap(), &client).await;
    assert_eq!(stalled.err(), Some(Error::Body));
    assert_eq!(proxy.counts().upstreams_available, 1, "it is no failure of the upstream");

    let unread = proxy.answer(Request::new(Full::<Bytes>::default()), &client).await.unwrap();
    assert_eq!(ask(&proxy, Method::GET, &[]).await, Err(Error::Busy));
    drop(unread);
    assert!(ask(&proxy, Method::GET, &[]).await.is_ok());
}

#[tokio::test]
async fn an_upstream_gets_all_cookies_in_one_field() {
    let (address, _) =
        upstream_with(|request| Response::builder().header("x-seen", &request.headers()["cookie"])).await;
    let cookies = [("cookie", "a=1"), ("cookie", "city=Köln")];
    let answer = exchange(&proxy(&[address]), Method::GET, &cookies, Bytes::new()).await.unwrap();
    assert_eq!(answer.headers()["x-seen"], "a=1; city=Köln");
}
