//! Two gateways with different states, so that a response shows which one it is from.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::BoxFuture;
use net::NodeId;
use shopnode_base::config;
use shopnode_cluster::peers::{NotRead, PeerLoad, ReadRequest, ReadResponse};
use shopnode_cluster::testing::Cluster;
use shopnode_gateway::steps::balance::{CHECK_EVERY, FRESH, ForPeers, Others, serve_relayed};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::Harness;

const TEA: &str = r#"{"title": "Tea", "slug": "tea", "status": "published", "variants": [{"sku": "TEA-1"}]}"#;
const PRODUCT: &str = "GET /store/v1/products/tea";

/// The way in which the other nodes answer.
#[derive(Clone, Copy)]
enum Manner {
    Well,
    Never,
    With(u16),
}

struct OtherNodes {
    loads: Mutex<Vec<(NodeId, PeerLoad)>>,
    manner: Mutex<Manner>,
    asked: AtomicUsize,
    for_peers: ForPeers,
}

impl Others for OtherNodes {
    fn loads(&self) -> Vec<(NodeId, PeerLoad)> {
        self.loads.lock().unwrap().clone()
    }

    fn read<'a>(
        &'a self,
        _: NodeId,
        question: &'a ReadRequest,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<ReadResponse, NotRead>> {
        self.asked.fetch_add(1, Ordering::Relaxed);
        let manner = *self.manner.lock().unwrap();
        Box::pin(async move {
            match manner {
                Manner::Well => self.for_peers.answer(question.clone()).await.map_err(NotRead::Refused),
                Manner::Never => {
                    tokio::time::sleep_until(deadline).await;
                    Err(NotRead::Late)
                }
                Manner::With(status) => Ok(ReadResponse {
                    load_per_mille: 0,
                    status,
                    fields: Vec::new(),
                    body: bytes::Bytes::new(),
                }),
            }
        })
    }
}

/// The node that gets the requests, and another node with a product that the first one lacks.
struct Pair {
    here: Harness,
    there: Harness,
    others: Arc<OtherNodes>,
    following: Option<AbortOnDropHandle<()>>,
}

/// A report that stays fresh for as long as a test may take.
fn load(load_per_mille: u32) -> PeerLoad {
    let at = Instant::now() + Duration::from_secs(600);
    PeerLoad { at, load_per_mille, serves: true, disk: None }
}

impl Pair {
    async fn new(change: impl FnOnce(&mut config::Balance)) -> Pair {
        let mut busy = false;
        let here = Harness::with(|config| {
            config.balance.busy_per_mille = 0;
            config.balance.margin_per_mille = 0;
            config.balance.timeout_ms = 100;
            change(&mut config.balance);
            busy = config.balance.busy_per_mille == 0 && config.balance.spill_reads;
        });
        let there = Harness::new();
        there.admin("POST /admin/v1/products", &[], TEA).await.expect(201);
        let others = Arc::new(OtherNodes {
            loads: Mutex::new(vec![(2, load(0))]),
            manner: Mutex::new(Manner::Well),
            asked: AtomicUsize::new(0),
            for_peers: ForPeers::new(there.app.clone()),
        });
        let mut pair = Pair { here, there, others, following: None };
        pair.follow().await;
        if busy {
            pair.until_it_spills(true).await;
        }
        pair
    }

    async fn follow(&mut self) {
        let following = self.here.app.balancer.clone().follow(self.others.clone());
        self.following = Some(AbortOnDropHandle::new(tokio::spawn(following)));
        tokio::time::sleep(CHECK_EVERY * 2).await;
    }

    /// Waits until the node has noticed how busy it is.
    async fn until_it_spills(&self, expected: bool) {
        let noticed = async {
            while self.here.app.balancer.spills() != expected {
                tokio::time::sleep(CHECK_EVERY).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), noticed)
            .await
            .expect("the node did not notice its load");
    }

    fn behave(&self, manner: Manner) {
        *self.others.manner.lock().unwrap() = manner;
    }

    fn set_loads(&self, all: Vec<(NodeId, PeerLoad)>) {
        *self.others.loads.lock().unwrap() = all;
    }

    fn asked(&self) -> usize {
        self.others.asked.load(Ordering::Relaxed)
    }
}

#[tokio::test]
async fn a_busy_node_lets_another_answer() {
    let pair = Pair::new(|_| {}).await;
    let seen = pair.here.call(PRODUCT, &[], "").await;
    assert_eq!((seen.status.as_u16(), seen.header("shopnode-node")), (200, "2"), "{}", seen.text);
    assert_eq!(seen.header("shopnode-lag"), "7");
    let etag = format!("if-none-match: {}", seen.header("etag"));
    let again = pair.here.call(PRODUCT, &[&etag], "").await;
    assert_eq!((again.status.as_u16(), again.text.as_str()), (304, ""));

    // Problems have the request id of the node that got the request.
    let missing = pair.here.call("GET /store/v1/products/coffee", &[], "").await;
    assert_eq!(missing.verdict(), (404, "not_found".to_owned()));
    assert_eq!(missing.json()["request_id"], missing.header("shopnode-request-id"));
    assert_eq!(missing.header("shopnode-node"), "2");
    let text = pair.there.app.metrics.render().unwrap();
    assert!(text.contains(r#"shopnode_reads_for_peers_total{outcome="answered"} 3"#), "{text}");
    let text = pair.here.app.metrics.render().unwrap();
    assert!(text.contains(r#"shopnode_reads_spilled_total{outcome="answered"} 3"#), "{text}");
}

#[tokio::test]
async fn what_must_be_answered_here_is() {
    let pair = Pair::new(|_| {}).await;
    for line in ["GET /livez", "GET /readyz", "GET /metrics", "GET /openapi.json", "GET /admin/v1/cluster"] {
        assert_eq!(pair.here.admin(line, &[], "").await.status, 200, "{line}");
    }
    pair.here.admin("POST /admin/v1/products", &[], TEA).await.expect(201);
    // The node that got the request rejects callers without permission.
    assert_eq!(pair.here.call("GET /admin/v1/products", &[], "").await.status, 401);
    // This node answers requests with a body, and requests for an index that it has not reached.
    assert_eq!(pair.here.call(PRODUCT, &[], "{}").await.header("shopnode-node"), "");
    let late = pair.here.call(PRODUCT, &["shopnode-min-index: 999999"], "").await;
    assert_eq!(late.verdict(), (503, "index_not_reached".to_owned()));
    assert_eq!(pair.asked(), 0);
}

#[tokio::test]
async fn nobody_is_shown_an_older_state_than_this_node_has() {
    let pair = Pair::new(|_| {}).await;
    while pair.here.core.applied_now() <= pair.there.core.applied_now() {
        pair.here.key(None, shop::user::Scopes::EVERY);
    }
    let seen = pair.here.call(PRODUCT, &[], "").await;
    assert_eq!((seen.status.as_u16(), seen.header("shopnode-node"), pair.asked()), (404, "", 1));
}

#[tokio::test]
async fn callers_are_counted_once_and_known_again() {
    let mut pair = Pair::new(|_| {}).await;
    pair.there.admin = pair.there.key(None, shop::user::Scopes::EVERY);
    // This node accepts the key. The other node does not know it, and its state is newer.
    let refused = pair.here.admin("GET /admin/v1/orders", &[], "").await;
    assert_eq!((refused.verdict(), refused.header("shopnode-node")), ((401, "unauthenticated".into()), "2"));
}

#[tokio::test]
async fn what_is_passed_on_is_not_passed_on_again() {
    let pair = Pair::new(|_| {}).await;
    let question = ReadRequest {
        remaining: Duration::from_secs(1),
        least_index: 0,
        request: [7; 16],
        address: "192.0.2.1".parse().unwrap(),
        target: "/store/v1/products/tea".into(),
        fields: Vec::new(),
    };
    let answer = ForPeers::new(pair.here.app.clone()).answer(question.clone()).await.unwrap();
    assert_eq!((answer.status, pair.asked()), (404, 0));
    let strange = ReadRequest { target: "no path".into(), ..question };
    assert!(ForPeers::new(pair.here.app.clone()).answer(strange).await.is_err());
}

#[tokio::test]
async fn whatever_fails_there_is_answered_here_and_the_node_is_set_aside() {
    for (manner, outcome) in
        [(Manner::Never, "late"), (Manner::With(503), "failed"), (Manner::With(0), "too_long")]
    {
        let pair = Pair::new(|balance| balance.outlier_failures = 3).await;
        pair.set_loads(vec![(2, load(0)), (3, load(1_000))]);
        pair.behave(manner);
        for _ in 0..6 {
            let seen = pair.here.call(PRODUCT, &[], "").await;
            assert_eq!((seen.status.as_u16(), seen.header("shopnode-node")), (404, ""), "{outcome}");
        }
        // A response that is too long does not count as a failure.
        let expected = if outcome == "too_long" { (6, 0) } else { (3, 1) };
        tokio::time::sleep(CHECK_EVERY * 2).await;
        let metrics = &pair.here.app.metrics;
        assert_eq!((pair.asked(), metrics.balance.set_aside.get()), expected, "{outcome}");
        let text = metrics.render().unwrap();
        let line = format!(r#"shopnode_reads_spilled_total{{outcome="{outcome}"}} {}"#, expected.0);
        assert!(text.contains(&line), "{line}\n{text}");
        assert_eq!(metrics.balance.waiting.get(), 0);
    }
}

#[tokio::test]
async fn stale_unready_and_busier_nodes_are_not_chosen() {
    let pair = Pair::new(|_| {}).await;
    let stale = PeerLoad { at: Instant::now() - FRESH, ..load(0) };
    for others in [vec![(2, stale)], vec![(2, PeerLoad { serves: false, ..load(0) })], vec![]] {
        pair.set_loads(vec![(2, load(0))]);
        pair.until_it_spills(true).await;
        pair.set_loads(others);
        // There is no node to pass a read on to.
        pair.until_it_spills(false).await;
    }
    pair.set_loads(vec![(2, load(1))]);
    pair.until_it_spills(true).await;
    assert_eq!(pair.here.call(PRODUCT, &[], "").await.status, 404);
    assert_eq!(pair.asked(), 0);
    let text = pair.here.app.metrics.render().unwrap();
    assert!(text.contains(r#"shopnode_reads_spilled_total{outcome="kept"} 1"#), "{text}");
}

#[tokio::test]
async fn an_idle_node_and_one_that_shall_not_give_nothing_away() {
    let pair = Pair::new(|balance| balance.busy_per_mille = 1).await;
    assert!(!pair.here.app.balancer.spills());
    pair.here.app.metrics.http.in_flight.set(100);
    pair.until_it_spills(true).await;
    // Requests that other nodes work on do not make this node busy.
    pair.here.app.metrics.balance.waiting.set(100);
    pair.until_it_spills(false).await;
    let pair = Pair::new(|balance| balance.spill_reads = false).await;
    assert!(!pair.here.app.balancer.spills());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relayed_write_reaches_at_most_one_node() {
    let cluster = Cluster::over_quic(3).await;
    let Pair { here, there, .. } = Pair::new(|balance| balance.spill_reads = false).await;
    let peers = |node| &cluster.replica(node).peers;
    let write = || here.call("POST /store/v1/carts", &[], r#"{"currency": "EUR"}"#);
    here.app.balancer.relay.set_targets(peers(1), vec![2, 3]);

    // Like an earlier release, neither peer accepts requests yet.
    here.call(PRODUCT, &[], "").await.expect(404);
    write().await.expect(201);

    let serving = AbortOnDropHandle::new(tokio::spawn(serve_relayed(there.app.clone(), peers(3))));
    let before = (here.core.applied_now(), there.core.applied_now());
    assert_eq!(here.call(PRODUCT, &[], "").await.expect(200)["title"], "Tea");
    write().await.expect(201);

    // Node 2 takes requests, and loses their responses.
    let mut channels = peers(2).accept_relays();
    let losing = AbortOnDropHandle::new(tokio::spawn(async move {
        while let Some(mut channel) = channels.recv().await {
            channel.sender.send(vec![1].into()).await.unwrap();
            channel.receiver.receive().await.unwrap();
        }
    }));
    assert_eq!(write().await.verdict(), (503, "outcome_unknown".to_owned()));
    here.call(PRODUCT, &[], "").await.expect(404);
    assert_eq!((here.core.applied_now(), there.core.applied_now()), (before.0, before.1 + 1));
    drop((here, serving, losing));
    cluster.close().await;
}
