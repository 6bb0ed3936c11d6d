//! Kept answers: they end with the change of what they show, and say how they were found.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use axum::response::IntoResponse;
use http::{HeaderMap, StatusCode};
use serde_json::json;
use shopnode_gateway::steps::cache::{Asked, serve};
use shopnode_gateway::steps::route::RouteName;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const TEA: &str = "GET /store/v1/products/tea";
const LIST: &str = "GET /store/v1/products?limit=5";
const HIT: &str = "shopnode; hit";
const STORED: &str = "shopnode; fwd=miss; stored";

/// Publishes a product at this price, and returns its path for staff.
async fn sell(harness: &Harness, amount: u64) -> String {
    let body = json!({
        "title": "Tea", "slug": "tea", "status": "published", "description": "green ".repeat(200),
        "variants": [{"sku": "TEA-1", "prices": [{"amount": amount, "currency": "EUR"}]}],
    });
    let made = harness.admin("POST /admin/v1/products", &[], &body.to_string()).await.expect(201);
    format!("/admin/v1/products/{}", made["id"].as_str().unwrap())
}

async fn set_price(harness: &Harness, path: &str, amount: u64) -> TestResponse {
    let body = json!({"variants": [{"sku": "TEA-1", "prices": [{"amount": amount, "currency": "EUR"}]}]});
    harness.admin(&format!("PATCH {path}"), &["if-match: *"], &body.to_string()).await
}

fn price(answer: &TestResponse) -> u64 {
    let body = answer.json();
    let product = if body["data"].is_array() { &body["data"][0] } else { &body };
    product["variants"][0]["prices"][0]["amount"].as_u64().unwrap_or_else(|| panic!("{}", answer.text))
}

#[tokio::test]
async fn an_answer_is_kept_until_what_it_shows_changes() {
    let harness = Harness::new();
    let path = sell(&harness, 100).await;
    for line in [TEA, LIST] {
        for status in [STORED, HIT, HIT] {
            let answer = harness.call(line, &[], "").await;
            assert_eq!((answer.header("cache-status"), price(&answer)), (status, 100), "{line}");
        }
    }
    // A change of something else ends no answer of this product. The index goes on all the same.
    let other = r#"{"title": "Cups"}"#;
    let made = harness.admin("POST /admin/v1/categories", &[], other).await;
    let answer = harness.call(TEA, &[], "").await;
    assert_eq!((made.status.as_u16(), answer.header("cache-status")), (201, HIT), "{}", made.text);
    assert_eq!(answer.header("shopnode-index"), made.header("shopnode-index"));

    set_price(&harness, &path, 200).await.expect(200);
    for line in [TEA, LIST] {
        let answer = harness.call(line, &[], "").await;
        assert_eq!((answer.header("cache-status"), price(&answer)), (STORED, 200), "{line}");
    }
    let archived = r#"{"status": "archived"}"#;
    harness.admin(&format!("PATCH {path}"), &["if-match: *"], archived).await.expect(200);
    assert_eq!(harness.call(TEA, &[], "").await.status, 404);
}

/// The readers use several threads, so that they meet changes in every state.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn nobody_sees_an_old_price_after_its_change_was_answered() {
    const READERS: usize = 16;
    const CHANGES: u64 = 200;
    let harness = Arc::new(Harness::new());
    let path = sell(&harness, 1).await;
    let least = Arc::new(AtomicU64::new(1));
    let is_over = Arc::new(AtomicBool::new(false));
    let read = |number: usize| {
        let harness = harness.clone();
        let least = least.clone();
        let is_over = is_over.clone();
        async move {
            let mut hits = 0;
            let mut line = [TEA, LIST].into_iter().cycle().skip(number);
            while !is_over.load(Ordering::Acquire) {
                let least = least.load(Ordering::Acquire);
                let answer = harness.call(line.next().unwrap(), &[], "").await;
                assert!(price(&answer) >= least, "{} after {least}", answer.text);
                hits += usize::from(answer.header("cache-status") == HIT);
                tokio::task::yield_now().await;
            }
            hits
        }
    };
    let readers: Vec<_> = (0..READERS).map(|number| tokio::spawn(read(number))).collect();
    for amount in 2..=CHANGES {
        set_price(&harness, &path, amount).await.expect(200);
        least.store(amount, Ordering::Release);
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    is_over.store(true, Ordering::Release);
    let mut hits = 0;
    for reader in readers {
        hits += reader.await.unwrap();
    }
    assert!(hits > 0, "no answer came from the cache");
}

#[tokio::test]
async fn credentials_limits_and_freshness_hold_for_kept_answers() {
    let harness = Harness::with(|config| {
        config.rate_limit.enabled = true;
        config.rate_limit.read.per_minute = 1;
        config.rate_limit.read.burst = 4;
    });
    sell(&harness, 100).await;
    harness.call(TEA, &[], "").await.expect(200);
    assert_eq!(harness.admin(TEA, &[], "").await.header("cache-status"), HIT);
    let stranger = harness.call(TEA, &["authorization: Bearer sk_nobody"], "").await;
    assert_eq!(stranger.verdict(), (401, "unauthenticated".to_owned()));
    assert!(stranger.header("shopnode-request-id").starts_with("req_"));
    let late = harness.call(TEA, &["shopnode-min-index: 999999"], "").await;
    assert_eq!(late.verdict(), (503, "index_not_reached".to_owned()));
    let hit = harness.call(TEA, &[], "").await;
    assert_eq!((hit.header("cache-status"), hit.header("shopnode-lag"), hit.header("age")), (HIT, "7", "0"));
    assert!(hit.header("shopnode-request-id").starts_with("req_"));
    assert!(!hit.header("ratelimit").is_empty());
    harness.call(TEA, &[], "").await.expect(200);
    assert_eq!(harness.call(TEA, &[], "").await.verdict(), (429, "rate_limited".to_owned()));
}

#[tokio::test]
async fn an_overloaded_node_still_shows_what_it_has() {
    let harness = Harness::new();
    sell(&harness, 100).await;
    harness.call(TEA, &[], "").await.expect(200);
    let all = harness.app.admission.available_permits() as u32;
    let _slots = harness.app.admission.clone().acquire_many_owned(all).await.unwrap();
    assert_eq!(harness.call(LIST, &[], "").await.verdict(), (503, "overloaded".to_owned()));
    assert_eq!(price(&harness.call(TEA, &[], "").await), 100);
}

#[tokio::test]
async fn requests_for_one_answer_wait_for_one_builder() {
    let harness = Harness::new();
    let built = AtomicU64::new(0);
    let request = || {
        let asked = Asked {
            key: "/slow".to_owned(),
            route: RouteName("/slow".into()),
            is_stateful: false,
            conditions: HeaderMap::new(),
        };
        serve(&harness.app, asked, async {
            built.fetch_add(1, Ordering::Relaxed);
            // Until the answer is there, all other requests for it arrive.
            tokio::task::yield_now().await;
            "slow".into_response()
        })
    };
    let answers = futures::future::join_all((0..20).map(|_| request())).await;
    assert!(answers.iter().all(|answer| answer.status() == StatusCode::OK));
    let metrics = &harness.app.metrics.cache;
    assert_eq!((built.into_inner(), metrics.misses.get(), metrics.collapsed.get()), (1, 1, 19));
}

#[tokio::test]
async fn fields_tell_other_caches_what_they_may_do() {
    let harness = Harness::new();
    let path = sell(&harness, 100).await;
    let stock = shopnode_cluster::replica::changes::stock_tag(&"TEA-1".parse().unwrap());
    let tags = format!("{} {stock}", path.rsplit('/').next().unwrap());
    for _ in 0..2 {
        let answer = harness.call(TEA, &[], "").await;
        for (name, value) in [
            ("cache-control", "no-cache"),
            ("cdn-cache-control", ""),
            ("surrogate-key", tags.as_str()),
            ("content-type", "application/json"),
            ("content-length", &answer.text.len().to_string()),
        ] {
            assert_eq!(answer.header(name), value, "{name}");
        }
        let varies = Vec::from_iter(answer.headers.get_all("vary"));
        assert_eq!(varies, ["accept-encoding", "origin"]);
        let known = format!("if-none-match: {}", answer.header("etag"));
        let again = harness.call(TEA, &[&known], "").await;
        assert_eq!((again.status.as_u16(), again.text.as_str()), (304, ""));
        assert_eq!((again.header("surrogate-key"), again.header("content-type")), (tags.as_str(), ""));
        let head = harness.call("HEAD /store/v1/products/tea", &[], "").await;
        assert_eq!((head.status.as_u16(), head.text.as_str()), (200, ""));
        assert_eq!(head.header("content-length"), answer.header("content-length"));
    }
    let harness = Harness::with(|config| {
        config.cache.shared_max_age_s = 30;
        config.cache.cdn_max_age_s = 600;
    });
    sell(&harness, 100).await;
    let answer = harness.call(TEA, &[], "").await;
    assert_eq!(answer.header("cache-control"), "public, max-age=0, s-maxage=30");
    let cdn = "public, max-age=600, stale-while-revalidate=60, stale-if-error=86400";
    assert_eq!(answer.header("cdn-cache-control"), cdn);
}

#[tokio::test]
async fn answers_that_are_wanted_again_are_kept_compressed() {
    let harness = Harness::new();
    sell(&harness, 100).await;
    let plain = harness.call(TEA, &[], "").await;
    let quick_tag = format!("W/{}", plain.header("etag"));
    for _ in 0..500 {
        let answer = harness.call(TEA, &["accept-encoding: gzip"], "").await;
        let text = std::io::read_to_string(flate2::read::GzDecoder::new(&answer.bytes[..])).unwrap();
        assert!(text == plain.text && answer.bytes.len() < text.len());
        if answer.header("etag") != quick_tag {
            assert!(answer.header("etag").ends_with("-gzip\""), "{}", answer.header("etag"));
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("no compressed answer was kept");
}

#[tokio::test]
async fn operators_see_and_empty_the_cache() {
    let harness = Harness::new();
    sell(&harness, 100).await;
    harness.call(TEA, &[], "").await.expect(200);
    harness.call(TEA, &[], "").await.expect(200);
    let view = harness.admin("GET /admin/v1/cache", &[], "").await.expect(200);
    let counts =
        ["node", "entries", "hits", "misses", "limit_bytes"].map(|name| view[name].as_u64().unwrap());
    assert_eq!(counts, [1, 1, 1, 1, 64 << 20], "{view:#}");
    assert_eq!(harness.call("DELETE /admin/v1/cache", &[], "").await.status, 401);
    assert_eq!(harness.admin("DELETE /admin/v1/cache", &[], "").await.status, 204);
    assert_eq!(harness.admin("GET /admin/v1/cache", &[], "").await.json()["entries"], 0);
    assert_eq!(harness.call(TEA, &[], "").await.header("cache-status"), STORED);
}

#[tokio::test]
async fn a_node_without_memory_for_answers_makes_each_anew() {
    let harness = Harness::with(|config| config.cache.memory_mb = 0);
    sell(&harness, 100).await;
    for _ in 0..3 {
        let answer = harness.call(TEA, &[], "").await;
        assert_eq!((answer.header("cache-status"), price(&answer)), ("shopnode; fwd=miss", 100));
    }
}
