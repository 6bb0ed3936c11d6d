//! Puts the cache in front of one server: `cargo run -p shopnode-proxy --example proxy -- 127.0.0.1:8080 http://127.0.0.1:3000`.

use std::convert::Infallible;

use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use shopnode_proxy::{Body, Client, Proxy, Settings};
use tokio::net::TcpListener;

#[tokio::main]
async fn main() -> Result<(), shopnode_proxy::BoxError> {
    let mut arguments = std::env::args().skip(1);
    let (Some(listen), Some(upstream)) = (arguments.next(), arguments.next()) else {
        return Err("usage: proxy LISTEN http://HOST:PORT".into());
    };
    let proxy = Proxy::new(Settings { addresses: vec![upstream], ..Settings::default() })?;
    let listener = TcpListener::bind(listen).await?;
    loop {
        let (stream, peer) = listener.accept().await?;
        let proxy = proxy.clone();
        let service = service_fn(move |request: Request<Incoming>| {
            let proxy = proxy.clone();
            async move {
                let host = request.headers().get("host").and_then(|host| host.to_str().ok());
                let host = host.unwrap_or_default().to_owned();
                let client = Client { address: peer.ip(), scheme: "http", host };
                let answered = proxy.answer(request, &client).await;
                Ok::<Response<Body>, Infallible>(answered.unwrap_or_else(|error| refusal(&error)))
            }
        });
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

fn refusal(error: &shopnode_proxy::Error) -> Response<Body> {
    let text = Full::new(format!("{error}\n").into());
    let mut response = Response::new(text.map_err(|never| match never {}).boxed_unsync());
    *response.status_mut() = match error {
        shopnode_proxy::Error::Timeout | shopnode_proxy::Error::NotCached => StatusCode::GATEWAY_TIMEOUT,
        shopnode_proxy::Error::Upgrade => StatusCode::NOT_IMPLEMENTED,
        _ => StatusCode::BAD_GATEWAY,
    };
    response
}
