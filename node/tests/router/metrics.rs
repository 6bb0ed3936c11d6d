//! Who may read the metrics, which count orders and refunds.

use std::net::SocketAddr;

use axum::body::Body;
use http::Request;
use shopnode_gateway::connection::serve::Peer;

use crate::Harness;

async fn status(harness: &Harness, peer: &str, fields: &[(&str, &str)]) -> u16 {
    let mut request = Request::builder().uri("/metrics").header("host", "shop.example");
    for (name, value) in fields {
        request = request.header(*name, *value);
    }
    let mut request = request.body(Body::empty()).unwrap();
    request.extensions_mut().insert(Peer(SocketAddr::new(peer.parse().unwrap(), 1234)));
    harness.send(request).await.status.as_u16()
}

#[tokio::test]
async fn metrics_need_no_token_only_straight_from_a_private_network() {
    let harness = Harness::with(|config| config.http.trusted_proxies = vec!["10.0.0.0/8".parse().unwrap()]);
    for peer in ["127.0.0.1", "10.0.0.7", "192.168.1.2", "100.64.0.1", "::1", "fd00::1", "::ffff:10.0.0.7"] {
        assert_eq!(status(&harness, peer, &[]).await, 200, "{peer}");
        for field in [
            ("x-forwarded-for", "203.0.113.9"),
            ("x-forwarded-for", "10.0.0.8"),
            ("forwarded", "for=203.0.113.9"),
            ("x-real-ip", "203.0.113.9"),
            ("via", "1.1 proxy"),
        ] {
            assert_eq!(status(&harness, peer, &[field]).await, 401, "{peer} {field:?}");
        }
    }
    for peer in ["203.0.113.9", "100.128.0.1", "2001:db8::1", "::ffff:203.0.113.9"] {
        assert_eq!(status(&harness, peer, &[]).await, 401, "{peer}");
    }
}

#[tokio::test]
async fn a_visitor_behind_a_tcp_proxy_is_known_by_the_shop_s_name() {
    for (url, expected) in [("https://shop.example", 401), ("https://other.example", 200)] {
        let harness = Harness::with(|config| config.http.public_url = Some(url.parse().unwrap()));
        assert_eq!(status(&harness, "172.17.0.1", &[]).await, expected, "{url}");
    }
}

#[tokio::test]
async fn a_token_with_the_scope_reads_metrics_from_anywhere() {
    let harness = Harness::new();
    for (scope, expected) in [("cluster:read", 200), ("catalog:read", 401)] {
        let bearer = format!("Bearer {}", harness.client(scope).1);
        let fields = [("authorization", bearer.as_str()), ("x-forwarded-for", "203.0.113.9")];
        assert_eq!(status(&harness, "203.0.113.1", &fields).await, expected, "{scope}");
    }
}
