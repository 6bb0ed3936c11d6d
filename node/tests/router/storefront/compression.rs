//! All text is compressed from the first request on, unless its length could give away a secret.

use std::collections::BTreeSet;
use std::io;

use axum::body::{Body, to_bytes};
use axum::response::Response;
use flate2::read::GzDecoder;
use futures::{StreamExt, stream};
use serde_json::json;
use shopnode_gateway::steps::compress::compress;
use shopnode_gateway::testing::TestResponse;

use super::{Shop, has};

const GZIP: &str = "accept-encoding: gzip, br";

fn decode(bytes: &[u8]) -> io::Result<String> {
    io::read_to_string(GzDecoder::new(bytes))
}

#[track_caller]
fn text_of(response: &TestResponse) -> String {
    assert_eq!(response.header("content-encoding"), "gzip");
    assert_eq!(response.headers.get_all("vary").iter().filter(|name| *name == "accept-encoding").count(), 1);
    assert!(!response.headers.contains_key("content-length"), "the server counts the compressed bytes");
    decode(&response.bytes).unwrap()
}

#[tokio::test]
async fn the_first_view_of_a_page_is_compressed_and_can_be_revalidated() {
    let shop = Shop::open().await;
    let first = shop.harness.call("GET /products/tea", &[GZIP], "").await;
    let plain = shop.harness.call("GET /products/tea", &[], "").await;
    assert_eq!(text_of(&first), plain.text);
    assert!(first.bytes.len() < plain.bytes.len() / 2);
    assert_eq!(first.header("etag"), format!("W/{}", plain.header("etag")));
    let known = format!("if-none-match: {}", first.header("etag"));
    let again = shop.harness.call("GET /products/tea", &[GZIP, &known], "").await;
    assert_eq!((again.status.as_u16(), again.header("content-encoding"), again.bytes.len()), (304, "", 0));
}

#[tokio::test]
async fn a_cart_is_compressed_unless_another_site_has_asked_for_it() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let cookies = Vec::from_iter(browser.cookies.iter().map(|(name, value)| format!("{name}={value}")));
    let cookies = format!("cookie: {}", cookies.join("; "));
    let own = [GZIP, &cookies, "sec-fetch-site: same-origin"];
    let other = [GZIP, &cookies, "sec-fetch-site: cross-site"];
    for line in ["GET /cart", "GET /checkout"] {
        has(&text_of(&shop.harness.call(line, &own, "").await), &["Tea", "</html>"]);
        has(&shop.harness.call(line, &other, "").await.text, &["Tea", "</html>"]);
    }
    has(&text_of(&shop.harness.call("GET /products/tea", &other, "").await), &["</html>"]);
}

#[tokio::test]
async fn the_tag_of_a_compressed_record_is_still_its_revision() {
    let shop = Shop::open().await;
    let path = format!("/admin/v1/products/{}", shop.shirt["id"].as_str().unwrap());
    let read = shop.harness.admin(&format!("GET {path}"), &[GZIP], "").await;
    has(&text_of(&read), &["Shirt"]);
    let condition = format!("if-match: {}", read.header("etag"));
    let change = json!({"title": "Blouse"}).to_string();
    shop.harness
        .admin(&format!("PATCH {path}"), &[&condition, "idempotency-key: rename"], &change)
        .await
        .expect(200);
}

#[tokio::test]
async fn equal_bodies_get_different_lengths() {
    let mut lengths = BTreeSet::new();
    for _ in 0..20 {
        let body = compress(Response::new(Body::from("tea"))).await.into_body();
        lengths.insert(to_bytes(body, usize::MAX).await.unwrap().len());
    }
    assert!(lengths.len() > 1);
}

#[tokio::test]
async fn a_large_body_comes_back_whole() {
    let text = String::from_iter((0..50_000).map(|number| format!("{number},")));
    let body = compress(Response::new(Body::from(text.clone()))).await.into_body();
    assert!(decode(&to_bytes(body, usize::MAX).await.unwrap()).unwrap() == text);
}

#[tokio::test]
async fn a_stream_that_fails_does_not_end_as_if_complete() {
    let source = stream::iter([Ok("<item>"), Ok(""), Err(io::Error::other("the catalogue cannot be read"))]);
    let body = compress(Response::new(Body::from_stream(source))).await.into_body();
    let chunks: Vec<_> = body.into_data_stream().collect().await;
    assert!(chunks.last().unwrap().is_err());
    let sent: Vec<u8> = chunks.into_iter().flatten().flatten().collect();
    assert!(!sent.is_empty() && decode(&sent).is_err());
}
