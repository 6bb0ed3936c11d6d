//! Limits of size, rate and number.

use axum::body::Body;
use http::Request;
use shopnode_gateway::connection::serve::Peer;
use shopnode_gateway::steps::limits::MAX_CONCURRENT_REQUESTS;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

async fn from(harness: &Harness, peer: &str, line: &str, fields: &[(&str, &str)]) -> TestResponse {
    let (method, path) = line.split_once(' ').unwrap();
    let mut request = Request::builder().method(method).uri(path).header("host", "shop");
    for (name, value) in fields {
        request = request.header(*name, *value);
    }
    let mut request = request.body(Body::empty()).unwrap();
    request.extensions_mut().insert(Peer(format!("{peer}:1234").parse().unwrap()));
    harness.send(request).await
}

fn strict() -> Harness {
    Harness::with(|config| {
        config.rate_limit.enabled = true;
        for class in [&mut config.rate_limit.read, &mut config.rate_limit.auth] {
            class.per_minute = 1;
            class.burst = 2;
        }
        config.http.trusted_proxies = vec!["10.0.0.0/8".parse().unwrap()];
    })
}

const LIST: &str = "GET /store/v1/products";

#[tokio::test]
async fn guests_are_limited_by_address() {
    let harness = strict();
    let first = from(&harness, "192.0.2.1", LIST, &[]).await;
    assert_eq!(first.status, 200);
    assert_eq!(
        (first.header("ratelimit-policy"), first.header("ratelimit")),
        ("\"read\";q=2;w=120", "\"read\";r=1;t=60")
    );
    assert_eq!(from(&harness, "192.0.2.1", LIST, &[]).await.status, 200);
    let third = from(&harness, "192.0.2.1", LIST, &[("x-forwarded-for", "203.0.113.5")]).await;
    assert_eq!(third.verdict(), (429, "rate_limited".into()), "an address cannot be made up");
    assert!(third.header("retry-after").parse::<u64>().unwrap() >= 1);
    assert_eq!(third.header("ratelimit-policy"), "\"read\";q=2;w=120");
    assert_eq!(from(&harness, "192.0.2.2", LIST, &[]).await.status, 200);
    for _ in 0..5 {
        assert_eq!(
            from(&harness, "192.0.2.1", "GET /livez", &[]).await.status,
            200,
            "probes are not limited"
        );
    }
}

#[tokio::test]
async fn a_trusted_proxy_speaks_for_its_clients() {
    let harness = strict();
    for (told, expect) in
        [("203.0.113.5", 200), ("203.0.113.5", 200), ("203.0.113.5", 429), ("203.0.113.6", 200)]
    {
        let answer = from(&harness, "10.0.0.1", LIST, &[("x-forwarded-for", told)]).await;
        assert_eq!(answer.status.as_u16(), expect, "{told}");
    }
}

#[tokio::test]
async fn clients_have_no_limit_and_made_up_credentials_do() {
    let harness = strict();
    let authorization = format!("Bearer {}", harness.admin);
    for _ in 0..20 {
        assert_eq!(from(&harness, "192.0.2.1", LIST, &[("authorization", &authorization)]).await.status, 200);
    }
    for expect in [401, 401, 429] {
        let answer = from(&harness, "192.0.2.1", LIST, &[("authorization", "Bearer made-up")]).await;
        assert_eq!(answer.status.as_u16(), expect);
    }
    assert_eq!(from(&harness, "192.0.2.1", LIST, &[("authorization", &authorization)]).await.status, 200);
    let token = from(&harness, "192.0.2.1", "POST /oauth/token", &[]).await;
    assert_eq!(
        token.verdict(),
        (429, "rate_limited".into()),
        "who guesses does not get to guess at the token endpoint"
    );
}

#[tokio::test]
async fn a_key_that_nobody_knows_is_paid_for_before_it_is_waited_for() {
    let harness = strict();
    let strange = Harness::new().key(None, "catalog:read".parse().unwrap());
    let authorization = format!("Bearer {strange}");
    let ask = |fields: Vec<(&'static str, String)>| {
        let harness = &harness;
        async move {
            let fields: Vec<(&str, &str)> =
                fields.iter().map(|(name, value)| (*name, value.as_str())).collect();
            from(harness, "192.0.2.1", LIST, &fields).await.status.as_u16()
        }
    };
    // Credentials that may be invalid must not make the node wait for an index that is never reached.
    let never = ("shopnode-min-index", u64::MAX.to_string());
    assert_eq!(ask(vec![("authorization", authorization.clone()), never.clone()]).await, 401);
    assert_eq!(ask(vec![("authorization", authorization.clone())]).await, 401);
    assert_eq!(ask(vec![("authorization", authorization), never.clone()]).await, 429);
    let known = format!("Bearer {}", harness.admin);
    assert_eq!(ask(vec![("authorization", known), never]).await, 503);
    // The limit of waiting requests is reached.
    let waiting = harness.app.unknown_callers.try_acquire_many(64).unwrap();
    let authorization = format!("Bearer {}", Harness::new().key(None, "catalog:read".parse().unwrap()));
    assert_eq!(from(&harness, "192.0.2.9", LIST, &[("authorization", &authorization)]).await.status, 503);
    drop(waiting);
    assert_eq!(from(&harness, "192.0.2.9", LIST, &[("authorization", &authorization)]).await.status, 401);
}

#[tokio::test]
async fn a_client_has_a_limit_of_all_and_of_a_class() {
    let harness = Harness::with(|config| {
        config.rate_limit.enabled = true;
        let all = &mut config.rate_limit.client;
        let reads = &mut config.rate_limit.client_read;
        all.per_minute = 1;
        all.burst = 4;
        reads.per_minute = 1;
        reads.burst = 2;
    });
    let body = r#"{"name": "till", "scopes": ["catalog:read", "orders:place"]}"#;
    let made = harness.admin("POST /admin/v1/clients", &[], body).await.expect(201);
    let client = made["client_id"].as_str().unwrap().parse().unwrap();
    let key = harness.key(Some(client), "catalog:read orders:place".parse().unwrap());
    let authorization = format!("authorization: Bearer {key}");
    let ask = async |line: &str| harness.call(line, &[&authorization], "").await;
    assert_eq!(ask(LIST).await.header("ratelimit-policy"), "\"client_read\";q=2;w=120");
    assert_eq!(ask(LIST).await.status, 200);
    let third = ask(LIST).await;
    assert_eq!(third.verdict(), (429, "rate_limited".into()));
    assert_eq!(third.header("ratelimit-policy"), "\"client_read\";q=2;w=120");
    // Another class has its own limit, and rejected requests do not use up the limit for all classes.
    for expect in
        [(415, "\"client\";q=4;w=240"), (415, "\"client\";q=4;w=240"), (429, "\"client\";q=4;w=240")]
    {
        let answer = ask("POST /store/v1/carts").await;
        assert_eq!((answer.status.as_u16(), answer.header("ratelimit-policy")), expect, "{}", answer.text);
    }
}

#[tokio::test]
async fn one_request_too_many_is_told_so_and_probes_are_not() {
    let harness = Harness::new();
    let all = harness.app.admission.clone().try_acquire_many_owned(MAX_CONCURRENT_REQUESTS as u32).unwrap();
    let answer = harness.call(LIST, &[], "").await;
    assert_eq!((answer.verdict(), answer.header("retry-after")), ((503, "overloaded".into()), "1"));
    assert_eq!(harness.call("GET /readyz", &[], "").await.status, 200);
    drop(all);
    assert_eq!(harness.call(LIST, &[], "").await.status, 200);
}

#[tokio::test]
async fn a_request_is_answered_by_its_deadline() {
    let harness = Harness::with(|config| config.http.request_timeout_ms = 100);
    let _closed = harness.core.gate.clone().write_owned().await;
    let answer = harness.admin("POST /admin/v1/categories", &[], r#"{"title": "Tea"}"#).await;
    assert_eq!(answer.verdict(), (504, "gateway_timeout".into()));
}

#[tokio::test]
async fn a_crowd_of_guests_is_counted_although_each_read_is_quick() {
    let harness = Harness::with(|config| {
        config.rate_limit.enabled = false;
        config.cache.memory_mb = 0;
    });
    let harness = std::sync::Arc::new(harness);
    let mut crowd = tokio::task::JoinSet::new();
    for harness in std::iter::repeat_n(harness, 1_000) {
        crowd.spawn(async move { harness.call("GET /store/v1/products/tea", &[], "").await.status.as_u16() });
    }
    assert_eq!(std::collections::BTreeSet::from_iter(crowd.join_all().await), [404, 503].into());
}
