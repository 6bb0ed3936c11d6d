//! Tests of an endpoint on loopback against hostile peers.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use quinn::{ClientConfig, Connection, Endpoint, crypto::rustls::QuicClientConfig};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use rustls::{RootCertStore, version::TLS13};
use tokio::time::timeout;
use x509_parser::parse_x509_certificate;

use super::{
    PROTOCOLS, QuicConfig, QuicTransport,
    endpoint::{ALPN, JOIN_ALPN, crypto_provider},
    hello::{Hello, send_hello},
};
use crate::{
    identity::{Authority, ClusterId, Identity, Validity, node_name},
    join::Registrar,
    transport::{BoxFuture, GroupId, Transport},
};

const CLUSTER: ClusterId = ClusterId([5; 16]);
const LIMIT: Duration = Duration::from_secs(10);

pub(super) fn validity() -> Validity {
    Validity { from_ms: 1_600_000_000_000, until_ms: 4_000_000_000_000 }
}

pub(super) fn authority() -> Authority {
    Authority::generate(CLUSTER, validity()).unwrap()
}

/// Returns the same identity with other trusted authorities.
fn trusting(identity: &Identity, authorities: &[&Authority]) -> Identity {
    let authorities = authorities.iter().map(|authority| authority.certificate().to_vec()).collect();
    let certificate = identity.certificate().to_vec();
    let key = identity.key_der().to_vec();
    Identity::from_der(CLUSTER, authorities, certificate, key).unwrap()
}

/// Never answers.
struct Silent;

impl Registrar for Silent {
    fn register(&self, _from: SocketAddr, _request: Bytes) -> BoxFuture<'_, Bytes> {
        Box::pin(std::future::pending())
    }
}

/// Starts node 2 with this identity.
pub(super) async fn two(identity: Identity) -> (QuicTransport, SocketAddr) {
    let two = QuicTransport::new(QuicConfig::new(identity, ([127, 0, 0, 1], 0).into()));
    two.set_registrar(Arc::new(Silent));
    two.start().await.unwrap();
    let address = two.local_address().unwrap();
    (two, address)
}

/// Connects to node 2, whose authority is `of_two`: as `peer`, or without a certificate.
pub(super) async fn dial(address: SocketAddr, of_two: &Authority, peer: Option<&Identity>) -> Connection {
    let mut roots = RootCertStore::empty();
    roots.add(of_two.certificate().clone()).unwrap();
    let tls = rustls::ClientConfig::builder_with_provider(crypto_provider())
        .with_protocol_versions(&[&TLS13])
        .unwrap()
        .with_root_certificates(roots);
    let (mut tls, protocol) = match peer {
        Some(peer) => (tls.with_client_auth_cert(peer.chain(), peer.private_key()).unwrap(), ALPN),
        None => (tls.with_no_client_auth(), JOIN_ALPN),
    };
    tls.alpn_protocols = vec![protocol.to_vec()];
    let config = ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls).unwrap()));
    let endpoint = Endpoint::client(([127, 0, 0, 1], 0).into()).unwrap();
    endpoint.connect_with(config, address, &node_name(CLUSTER, 2)).unwrap().await.unwrap()
}

/// Sends the hello of node 1. Returns the reason for which the connection then closes.
async fn greeted_and_closed(connection: Connection) -> String {
    let hello = Hello { cluster: CLUSTER, node: 1, protocol: *PROTOCOLS.end(), group: GroupId::FIRST };
    // The hello may be accepted before the connection is closed.
    let _ = timeout(LIMIT, send_hello(&connection, 2, hello, &PROTOCOLS)).await.unwrap();
    timeout(LIMIT, connection.closed()).await.expect("it stays connected").to_string()
}

#[tokio::test]
async fn a_late_hello_is_checked_against_the_current_authorities() {
    let old = authority();
    let new = authority();
    let identity = trusting(&new.issue(2, validity()).unwrap(), &[&old, &new]);
    let (two, address) = two(identity.clone()).await;
    let one = old.issue(1, validity()).unwrap();
    let connection = dial(address, &new, Some(&one)).await;
    two.renew(trusting(&identity, &[&new])).unwrap();
    let why = greeted_and_closed(connection).await;
    assert!(why.contains("no longer trusted"), "{why}");
    assert!(two.connected().is_empty());
    two.stop().await;
}

/// Waits until `one` has a connection to node 2.
async fn connects(one: &QuicTransport) {
    let connected = async {
        while one.connected() != [2] {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(LIMIT, connected).await.expect("it is not connected");
}

/// An authority stays trusted after its ten years, because it is trusted by its key. (RFC 5280, section 6.1.1
/// (d): the validity of a trust anchor is not checked.) Only the certificates of nodes expire.
#[tokio::test]
async fn an_expired_authority_is_still_trusted() {
    let past = Validity { from_ms: 1_400_000_000_000, until_ms: 1_500_000_000_000 };
    let old = Authority::generate(CLUSTER, past).unwrap();
    let (two, address) = two(old.issue(2, validity()).unwrap()).await;
    let identity = old.issue(1, validity()).unwrap();
    let one = QuicTransport::new(QuicConfig::new(identity, ([127, 0, 0, 1], 0).into()));
    one.start().await.unwrap();
    one.add_peer_address(2, &address.to_string());
    connects(&one).await;
    one.stop().await;
    two.stop().await;
}

/// All other sources still name the old address.
#[tokio::test]
async fn a_moved_peer_is_found_at_its_new_address() {
    let authority = authority();
    let (two, address) = two(authority.issue(2, validity()).unwrap()).await;
    let identity = authority.issue(1, validity()).unwrap();
    let one = QuicTransport::new(QuicConfig::new(identity, ([127, 0, 0, 1], 0).into()));
    one.add_peer_address(2, &address.to_string());
    // A free port: the test bound it a moment ago.
    let before = std::net::UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    one.add_peer_address(2, &before.to_string());
    one.start().await.unwrap();
    connects(&one).await;
    one.stop().await;
    two.stop().await;
}

/// Anybody with an authority's key can create another authority with any name.
#[tokio::test]
async fn an_intermediate_with_the_name_of_an_authority_is_not_trusted() {
    let old = authority();
    let new = authority();
    let (_, parsed) = parse_x509_certificate(new.certificate()).unwrap();
    let name = parsed.subject().iter_common_name().next().unwrap().as_str().unwrap();
    let mut params = CertificateParams::new(Vec::new()).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.distinguished_name.push(DnType::CommonName, name);
    let key = KeyPair::generate().unwrap();
    let key_of_old = KeyPair::try_from(old.key_der()).unwrap();
    let signer = Issuer::from_ca_cert_der(old.certificate(), &key_of_old).unwrap();
    let between = params.signed_by(&key, &signer).unwrap().der().to_vec();
    let borrowed = Authority::from_der(CLUSTER, between, &key.serialize_der()).unwrap();

    let (two, address) = two(trusting(&new.issue(2, validity()).unwrap(), &[&old, &new])).await;
    let connection = dial(address, &new, Some(&borrowed.issue(1, validity()).unwrap())).await;
    let why = greeted_and_closed(connection).await;
    assert!(why.contains("no longer trusted"), "{why}");
    assert!(two.connected().is_empty());
    two.stop().await;
}

#[tokio::test]
async fn unread_streams_of_an_unidentified_peer_are_bounded() {
    let of_two = authority();
    let (two, address) = two(of_two.issue(2, validity()).unwrap()).await;
    let connection = dial(address, &of_two, None).await;
    let mut streams = Vec::new();
    let mut taken = 0;
    // The first stream is the one that is read. It must be short and must not end.
    for length in [1].into_iter().chain([1 << 20; 8]) {
        let (mut tx, rx) = connection.open_bi().await.unwrap();
        let mut left = vec![0; length];
        while !left.is_empty()
            && let Ok(written) = timeout(Duration::from_millis(100), tx.write(&left)).await
        {
            let written = written.unwrap();
            taken += written;
            left.drain(..written);
        }
        streams.push((tx, rx));
    }
    assert!((1..=256 << 10).contains(&taken), "{taken} bytes were taken");
    assert!(connection.close_reason().is_none());
    drop(streams);
    two.stop().await;
}
