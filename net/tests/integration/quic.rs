//! Tests of two real endpoints on loopback: calls, channels, reconnects, and peers that are refused.
use std::{
    net::SocketAddr,
    ops::RangeInclusive,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use net::{
    Authority, BoxFuture, Channel, ClusterId, GroupId, Identity, Kind, Lane, NetError, NodeId, PeerStats,
    QuicConfig, QuicTransport, Route, Service, Transport, Validity,
};
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use rustls::pki_types::PrivatePkcs8KeyDer;
use tokio::{
    net::UdpSocket,
    task::JoinHandle,
    time::{Instant, sleep, timeout},
};

const CLUSTER: ClusterId = ClusterId([5; 16]);

/// Answers with the caller's id and what was sent; kind 8 never answers, kind 9 refuses.
struct Echo;

impl Service for Echo {
    fn call(&self, from: NodeId, kind: Kind, body: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            match kind {
                Kind(8) => std::future::pending().await,
                Kind(9) => Err("not here".into()),
                _ => Ok([&from.to_be_bytes(), body.as_ref()].concat().into()),
            }
        })
    }

    fn channel(&self, _from: NodeId, kind: Kind, mut channel: Channel) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            while let Ok(Some(frame)) = channel.receiver.receive().await {
                if kind == Kind(9) || channel.sender.send(frame).await.is_err() {
                    return;
                }
            }
            let _ = channel.sender.finish().await;
        })
    }
}

/// Certificates with a long validity, so that they are valid while the tests run.
fn authority(cluster: ClusterId) -> Authority {
    Authority::generate(cluster, validity()).unwrap()
}

fn validity() -> Validity {
    Validity { from_ms: 1_600_000_000_000, until_ms: 4_000_000_000_000 }
}

fn loopback() -> SocketAddr {
    ([127, 0, 0, 1], 0).into()
}

async fn endpoint(identity: Identity) -> (Arc<QuicTransport>, String) {
    started(QuicConfig::new(identity, loopback())).await
}

async fn started(config: QuicConfig) -> (Arc<QuicTransport>, String) {
    let transport = Arc::new(QuicTransport::new(config));
    transport.serve(GroupId::FIRST, Arc::new(Echo));
    transport.start().await.unwrap();
    let address = transport.local_address().unwrap().to_string();
    (transport, address)
}

/// Restarts a node at its previous address.
async fn started_again(identity: Identity, address: &str) -> QuicTransport {
    let again = QuicTransport::new(QuicConfig::new(identity, address.parse().unwrap()));
    again.serve(GroupId::FIRST, Arc::new(Echo));
    let deadline = soon();
    // The socket is free only when its last task has ended, which may be a moment after `stop`.
    while again.start().await.is_err() {
        assert!(Instant::now() < deadline, "the address stays in use");
        sleep(Duration::from_millis(5)).await;
    }
    again
}

async fn pair() -> (Arc<QuicTransport>, Arc<QuicTransport>) {
    let authority = authority(CLUSTER);
    let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
    let (two, address) = endpoint(authority.issue(2, validity()).unwrap()).await;
    one.add_peer_address(2, &address);
    (one, two)
}

fn to_two(kind: u8) -> Route {
    Route { peer: 2, group: GroupId::FIRST, kind: Kind(kind) }
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(10)
}

#[tokio::test]
async fn calls_are_answered_by_the_certified_node() {
    let (one, two) = pair().await;
    let answer = one.call(to_two(1), Bytes::from_static(b"hello"), soon()).await.unwrap();
    assert_eq!(answer, [&1u64.to_be_bytes(), b"hello".as_slice()].concat());
    let refused = one.call(to_two(9), Bytes::new(), soon()).await;
    assert_eq!(refused, Err(NetError::Refused { peer: 2, why: "not here".into() }));
    let elsewhere = Route { group: GroupId(7), ..to_two(1) };
    assert_eq!(one.call(elsewhere, Bytes::new(), soon()).await.unwrap_err().code(), "net_refused");
    let large = Bytes::from(vec![7; 1 << 20]);
    assert_eq!(one.call(to_two(1), large.clone(), soon()).await.unwrap().slice(8..), large);
    let silent = one.call(to_two(8), Bytes::new(), Instant::now() + Duration::from_millis(50)).await;
    assert_eq!(silent.unwrap_err().code(), "net_timeout");
    one.stop().await;
    two.stop().await;
}

#[tokio::test]
async fn channels_keep_order_and_say_how_they_end() {
    let (one, two) = pair().await;
    for lane in [Lane::Steady, Lane::Bulk] {
        let mut channel = one.open(to_two(1), lane, soon()).await.unwrap();
        for n in 0..200u32 {
            channel.sender.send(Bytes::copy_from_slice(&n.to_be_bytes())).await.unwrap();
        }
        channel.sender.finish().await.unwrap();
        for n in 0..200u32 {
            assert_eq!(channel.receiver.receive().await.unwrap().unwrap(), n.to_be_bytes().as_slice());
        }
        assert_eq!(channel.receiver.receive().await.unwrap(), None);

        // A peer that gives up differs from one that has finished.
        let mut abandoned = one.open(to_two(9), lane, soon()).await.unwrap();
        abandoned.sender.send(Bytes::from_static(b"x")).await.unwrap();
        assert_eq!(abandoned.receiver.receive().await.unwrap_err().code(), "net_lost");
    }
    one.stop().await;
    two.stop().await;
}

#[tokio::test]
async fn bulk_channels_share_a_connection_that_closes_after_them() {
    let (one, two) = pair().await;
    one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
    let until = soon();
    let mut open = Vec::new();
    for _ in 0..3 {
        let mut channel = one.open(to_two(1), Lane::Bulk, soon()).await.unwrap();
        channel.sender.send(Bytes::from_static(b"x")).await.unwrap();
        channel.receiver.receive().await.unwrap().unwrap();
        open.push(channel);
    }
    let connections = |at: &QuicTransport, peer| {
        at.peer_stats().iter().find(|stats| stats.peer == peer).unwrap().connections
    };
    assert_eq!(connections(&one, 2), 2, "one beside the steady one");
    let Channel { sender, mut receiver } = open.pop().unwrap();
    drop(sender);
    assert_eq!(receiver.receive().await.unwrap(), None, "its other half goes on");
    drop((receiver, open));
    while connections(&one, 2) > 1 {
        assert!(Instant::now() < until, "it stays open");
        sleep(Duration::from_millis(5)).await;
    }
    one.stop().await;
    two.stop().await;
}

#[tokio::test]
async fn dropping_a_receive_future_loses_nothing() {
    let (one, two) = pair().await;
    let mut channel = one.open(to_two(1), Lane::Steady, soon()).await.unwrap();
    let frame = Bytes::from(vec![3; 3 << 20]);
    channel.sender.send(frame.clone()).await.unwrap();
    let deadline = soon();
    let received = loop {
        // Much less time than the frame takes.
        if let Ok(received) = timeout(Duration::from_micros(200), channel.receiver.receive()).await {
            break received.unwrap().unwrap();
        }
        assert!(Instant::now() < deadline);
    };
    assert_eq!(received, frame);
    one.stop().await;
    two.stop().await;
}

#[tokio::test]
async fn a_restarted_peer_is_reconnected() {
    let authority = authority(CLUSTER);
    let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
    let second = authority.issue(2, validity()).unwrap();
    let (two, address) = endpoint(second.clone()).await;
    one.add_peer_address(2, &address);
    one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
    two.stop().await;
    drop(two);
    let deadline = soon();
    while one.call(to_two(1), Bytes::new(), soon()).await.is_ok() {
        assert!(Instant::now() < deadline);
        sleep(Duration::from_millis(5)).await;
    }
    let again = started_again(second, &address).await;
    while one.call(to_two(1), Bytes::new(), soon()).await.is_err() {
        assert!(Instant::now() < deadline);
        sleep(Duration::from_millis(5)).await;
    }
    one.stop().await;
    again.stop().await;
}

/// Kills the process of node 2 without a goodbye and restarts it. Returns the error of the first call to it
/// afterwards. Node 1 is connected again when this returns.
fn first_word_after_a_kill(authority: &Authority, before: Identity, after: Identity) -> NetError {
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let mortal = runtime();
    let (two, address) = mortal.block_on(endpoint(before));
    let (die, death) = tokio::sync::oneshot::channel::<()>();
    let life = std::thread::spawn(move || {
        let _ = mortal.block_on(death);
        // The killed process sends nothing more.
        mortal.shutdown_background();
    });
    runtime().block_on(async {
        let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
        one.add_peer_address(2, &address);
        one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
        die.send(()).unwrap();
        life.join().unwrap();
        drop(two);
        let again = started_again(after, &address).await;
        assert!(stats(&one, 2).connected, "it went with a word");
        let heard = one.call(to_two(1), Bytes::new(), soon()).await.unwrap_err();
        until("it is not found again", || stats(&one, 2).reconnects > 0).await;
        one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
        one.stop().await;
        again.stop().await;
        heard
    })
}

#[test]
fn a_restarted_node_resets_old_connections() {
    let authority = authority(CLUSTER);
    let two = authority.issue(2, validity()).unwrap();
    let heard = first_word_after_a_kill(&authority, two.clone(), two).to_string();
    assert!(heard.contains("reset by peer"), "{heard}");
}

/// With another key, the restarted node cannot send valid resets. Node 1 replaces the silent connection once
/// a new one succeeds, long before the idle timeout.
#[test]
fn a_silent_connection_is_replaced() {
    let authority = authority(CLUSTER);
    let before = authority.issue(2, validity()).unwrap();
    let after = authority.issue(2, validity()).unwrap();
    let heard = first_word_after_a_kill(&authority, before, after).to_string();
    assert!(heard.ends_with(": closed"), "{heard}");
}

/// A UDP relay to a node that can be blocked. It holds packets while blocked, and forwards them in order once
/// a new handshake begins.
struct Detour {
    address: String,
    blocked: Arc<AtomicBool>,
    task: JoinHandle<()>,
}

impl Detour {
    async fn to(node: &str) -> Self {
        let near = UdpSocket::bind(loopback()).await.unwrap();
        let far = UdpSocket::bind(loopback()).await.unwrap();
        far.connect(node).await.unwrap();
        let address = near.local_addr().unwrap().to_string();
        let blocked = Arc::new(AtomicBool::new(false));
        let task = tokio::spawn(Self::carry(near, far, blocked.clone()));
        Self { address, blocked, task }
    }

    async fn carry(near: UdpSocket, far: UdpSocket, blocked: Arc<AtomicBool>) {
        let mut buffers = [[0; 1 << 16]; 2];
        let [from_near, from_far] = &mut buffers;
        let mut caller = None;
        let mut waiting = Vec::new();
        loop {
            tokio::select! {
                Ok((length, from)) = near.recv_from(from_near) => {
                    caller = Some(from);
                    // Only packets of a handshake have a long header (RFC 9000, section 17.2).
                    if from_near[0] & 0x80 != 0 {
                        blocked.store(false, Ordering::Relaxed);
                    }
                    waiting.push((true, from_near[..length].to_vec()));
                }
                Ok(length) = far.recv(from_far) => waiting.push((false, from_far[..length].to_vec())),
            }
            if blocked.load(Ordering::Relaxed) {
                continue;
            }
            for (away, packet) in waiting.drain(..) {
                match (away, caller) {
                    (true, _) => drop(far.send(&packet).await),
                    (false, Some(caller)) => drop(near.send_to(&packet, caller).await),
                    (false, None) => {}
                }
            }
        }
    }
}

#[tokio::test]
async fn a_slow_peer_keeps_its_connection() {
    let authority = authority(CLUSTER);
    let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
    let (two, address) = endpoint(authority.issue(2, validity()).unwrap()).await;
    let way = Detour::to(&address).await;
    one.add_peer_address(2, &way.address);
    one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
    let before = stats(&one, 2);
    way.blocked.store(true, Ordering::Relaxed);
    one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
    assert!(!way.blocked.load(Ordering::Relaxed), "nobody dialled beside");
    // A handshake alone takes more than two packets of 1,200 bytes.
    until("it did not come", || stats(&one, 2).sent_bytes > before.sent_bytes + 2_400).await;
    until("it stays", || stats(&one, 2).connections == 1).await;
    one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
    assert_eq!(stats(&one, 2).reconnects, 0);
    way.task.abort();
    one.stop().await;
    two.stop().await;
}

/// Returns the statistics of a peer whose address `transport` knows.
fn stats(transport: &QuicTransport, peer: NodeId) -> PeerStats {
    transport.peer_stats().into_iter().find(|stats| stats.peer == peer).unwrap()
}

/// Waits up to ten seconds until the condition holds.
async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let deadline = soon();
    while !is_so() {
        assert!(Instant::now() < deadline, "{what}");
        sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn a_reconnect_is_counted_once() {
    let scenario = async {
        let authority = authority(CLUSTER);
        let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
        let second = authority.issue(2, validity()).unwrap();
        let (two, address) = endpoint(second.clone()).await;
        one.add_peer_address(2, &address);
        one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
        let before = stats(&one, 2);
        assert!(before.connected && before.sent_bytes > 0 && before.received_bytes > 0, "{before:?}");
        assert_eq!((before.reconnects, before.failures, before.in_flight), (0, 0, 0));

        two.stop().await;
        drop(two);
        until("the loss goes unnoticed", || !stats(&one, 2).connected).await;
        one.call(to_two(1), Bytes::new(), soon()).await.unwrap_err();
        assert_eq!(stats(&one, 2).reconnects, 0, "nothing answers there");

        let again = started_again(second, &address).await;
        until("it is not found again", || stats(&one, 2).reconnects > 0).await;
        one.call(to_two(1), Bytes::new(), soon()).await.unwrap();
        let after = stats(&one, 2);
        assert!(after.connected, "{after:?}");
        assert_eq!((after.reconnects, after.failures), (1, 1), "{after:?}");
        // The statistics include the first connection.
        assert!(after.sent_bytes > before.sent_bytes && after.received_bytes > before.received_bytes);
        one.stop().await;
        again.stop().await;
    };
    timeout(Duration::from_secs(60), scenario).await.unwrap();
}

#[tokio::test]
async fn two_nodes_use_the_newest_common_protocol() {
    let check = async |ones: RangeInclusive<u16>, twos: RangeInclusive<u16>, expect: Option<u16>| {
        let authority = authority_of_two();
        let speaking = |node, protocols| QuicConfig {
            protocols,
            ..QuicConfig::new(authority.issue(node, validity()).unwrap(), loopback())
        };
        let (one, address_of_one) = started(speaking(1, ones.clone())).await;
        let (two, address_of_two) = started(speaking(2, twos.clone())).await;
        one.add_peer_address(2, &address_of_two);
        let called = one.call(to_two(1), Bytes::new(), soon()).await;
        match expect {
            Some(protocol) => {
                called.unwrap();
                assert_eq!(stats(&one, 2).protocol, Some(protocol), "{ones:?} dials {twos:?}");
                // The answering side records the protocol too.
                two.add_peer_address(1, &address_of_one);
                until("the other side does not", || stats(&two, 1).protocol == Some(protocol)).await;
            }
            None => {
                let error = called.unwrap_err();
                assert_eq!(error.code(), "net_refused");
                assert!(error.to_string().contains("upgrade the older"), "{error}");
                assert_eq!(stats(&one, 2).protocol, None);
            }
        }
        one.stop().await;
        two.stop().await;
    };
    let all = async {
        check(1..=1, 1..=2, Some(1)).await;
        check(1..=2, 1..=1, Some(1)).await;
        check(1..=2, 1..=2, Some(2)).await;
        check(3..=3, 1..=1, None).await;
        check(1..=1, 3..=3, None).await;
    };
    timeout(Duration::from_secs(60), all).await.unwrap();
}

/// Answers hellos as the first programs did, which accepted only their own protocol. Returns the protocols
/// that were proposed.
fn first_program(identity: &Identity) -> (String, Arc<Mutex<Vec<u16>>>) {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut tls = rustls::ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![identity.certificate().clone()],
            PrivatePkcs8KeyDer::from(identity.key_der().to_vec()).into(),
        )
        .unwrap();
    tls.alpn_protocols = vec![b"shopnode-cluster/1".to_vec()];
    let tls = Arc::new(QuicServerConfig::try_from(tls).unwrap());
    let server = quinn::Endpoint::server(quinn::ServerConfig::with_crypto(tls), loopback()).unwrap();
    let address = server.local_addr().unwrap().to_string();
    let said = Arc::new(Mutex::new(Vec::new()));
    let heard = said.clone();
    tokio::spawn(async move {
        while let Some(incoming) = server.accept().await {
            let connection = incoming.await.unwrap();
            let (mut tx, mut rx) = connection.accept_bi().await.unwrap();
            let mut hello = [0; 31];
            rx.read_exact(&mut hello).await.unwrap();
            let protocol = u16::from_be_bytes([hello[25], hello[26]]);
            heard.lock().unwrap().push(protocol);
            let status = if protocol == 1 { 0 } else { 3 };
            tx.write_all(&[1, status, 0, 1]).await.unwrap();
            tx.finish().unwrap();
            // Wait until the client has read the answer.
            let _ = tx.stopped().await;
            tokio::spawn(async move { connection.closed().await });
        }
    });
    (address, said)
}

#[tokio::test]
async fn a_program_without_negotiation_is_dialled_again_with_its_protocol() {
    let authority = authority_of_two();
    let check = async |protocols: RangeInclusive<u16>, said: &[u16], expect: Option<u16>| {
        let (address, heard) = first_program(&authority.issue(2, validity()).unwrap());
        let identity = authority.issue(1, validity()).unwrap();
        let (one, _) = started(QuicConfig { protocols, ..QuicConfig::new(identity, loopback()) }).await;
        one.add_peer_address(2, &address);
        match expect {
            Some(_) => until("no connection", || stats(&one, 2).connected).await,
            None => {
                let error = one.call(to_two(1), Bytes::new(), soon()).await.unwrap_err();
                assert!(error.to_string().contains("the peer uses protocol 1"), "{error}");
            }
        }
        assert_eq!(stats(&one, 2).protocol, expect);
        assert!(heard.lock().unwrap().starts_with(said), "{heard:?}");
        one.stop().await;
    };
    let all = async {
        check(1..=1, &[1], Some(1)).await;
        check(1..=3, &[3, 1], Some(1)).await;
        check(2..=3, &[3], None).await;
    };
    timeout(Duration::from_secs(60), all).await.unwrap();
}

/// Calls node 2, which has a valid identity, as `stranger`. The call must fail, and not by a timeout.
async fn turned_away(stranger: Identity) -> NetError {
    let (two, address) = endpoint(authority_of_two().issue(2, validity()).unwrap()).await;
    let (one, _) = endpoint(stranger).await;
    one.add_peer_address(2, &address);
    let error = one.call(to_two(1), Bytes::new(), soon()).await.unwrap_err();
    one.stop().await;
    two.stop().await;
    assert_ne!(error.code(), "net_timeout");
    error
}

/// One authority for several tests, so that it can sign strangers too.
fn authority_of_two() -> &'static Authority {
    static AUTHORITY: std::sync::OnceLock<Authority> = std::sync::OnceLock::new();
    AUTHORITY.get_or_init(|| authority(CLUSTER))
}

#[tokio::test]
async fn another_authority_is_refused() {
    let stranger = authority(CLUSTER).issue(1, validity()).unwrap();
    turned_away(stranger).await;
}

#[tokio::test]
async fn another_cluster_is_refused_even_under_the_same_authority() {
    let signer = authority_of_two();
    let other = ClusterId([6; 16]);
    let signer = Authority::from_der(other, signer.certificate().to_vec(), &signer.key_der()).unwrap();
    turned_away(signer.issue(1, validity()).unwrap()).await;
}

#[tokio::test]
async fn an_expired_certificate_is_refused() {
    let expired = Validity { from_ms: 1_500_000_000_000, until_ms: 1_500_000_001_000 };
    turned_away(authority_of_two().issue(1, expired).unwrap()).await;
}

#[tokio::test]
async fn another_node_at_the_address_is_not_taken_for_the_peer() {
    let authority = authority(CLUSTER);
    let (one, _) = endpoint(authority.issue(1, validity()).unwrap()).await;
    let (three, address) = endpoint(authority.issue(3, validity()).unwrap()).await;
    one.add_peer_address(2, &address);
    let error = one.call(to_two(1), Bytes::new(), soon()).await.unwrap_err();
    assert_eq!(error.code(), "net_unreachable");
    one.stop().await;
    three.stop().await;
}

#[tokio::test]
async fn without_a_certificate_nothing_is_answered() {
    let (two, address) = endpoint(authority_of_two().issue(2, validity()).unwrap()).await;
    let mut roots = rustls::RootCertStore::empty();
    roots.add(authority_of_two().certificate().clone()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    tls.alpn_protocols = vec![b"shopnode-cluster/1".to_vec()];
    let mut client = quinn::Endpoint::client(loopback()).unwrap();
    let tls = Arc::new(QuicClientConfig::try_from(tls).unwrap());
    client.set_default_client_config(quinn::ClientConfig::new(tls));
    let name = format!("n2.{CLUSTER}.shopnode.internal");
    let refused = async {
        // The client's side of the handshake may succeed. The server must still answer nothing.
        let connection = client.connect(address.parse().unwrap(), &name).unwrap().await?;
        let (mut tx, mut rx) = connection.open_bi().await?;
        let hello = [[1].as_slice(), &CLUSTER.0, &1u64.to_be_bytes(), &[0, 1], &[0, 0, 0, 1]].concat();
        let _ = tx.write_all(&hello).await;
        let answer = rx.read_to_end(100).await;
        assert!(answer.is_err(), "a stranger was answered: {answer:?}");
        Err::<(), quinn::ConnectionError>(connection.closed().await)
    };
    let error = timeout(Duration::from_secs(10), refused).await.unwrap().unwrap_err();
    assert!(matches!(error, quinn::ConnectionError::ApplicationClosed(_)), "{error:?}");
    two.stop().await;
}
