//! The real transport over slow, long and lossy links, in simulated time.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use net::{
    Authority, BoxFuture, Channel, ClusterId, GroupId, Kind, Lane, NodeId, Route, Service, Transport,
    Validity,
    sim::{Link, PacketNetwork},
};
use tokio::time::{Instant, sleep};

const ROUTE: Route = Route { peer: 2, group: GroupId::FIRST, kind: Kind(1) };
const LENGTH: Duration = Duration::from_secs(15);

/// Answers calls, and counts the bytes of channels.
#[derive(Default)]
struct Sink(AtomicU64);

impl Service for Sink {
    fn call(&self, _: NodeId, _: Kind, body: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async { Ok(body) })
    }

    fn channel(&self, _: NodeId, _: Kind, mut channel: Channel) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            while let Ok(Some(frame)) = channel.receiver.receive().await {
                self.0.fetch_add(frame.len() as u64, Ordering::Relaxed);
            }
        })
    }
}

#[derive(Debug)]
struct Figures {
    /// The share of the link's rate that the transfer got, in percent.
    used: u64,
    /// The share of the sent bytes that did not arrive, in percent.
    lost: u64,
    /// The time within which nine of ten calls were answered meanwhile.
    call: Duration,
}

/// Sends as much as possible on a channel, and makes small calls beside it.
async fn transfer(link: Link, lane: Lane) -> Figures {
    let validity = Validity { from_ms: 1_600_000_000_000, until_ms: 4_000_000_000_000 };
    let authority = Authority::generate(ClusterId([5; 16]), validity).unwrap();
    let network = PacketNetwork::new(1);
    let sink = Arc::new(Sink::default());
    let [one, two] = [1, 2].map(|node| network.transport(authority.issue(node, validity).unwrap()));
    network.connect(1, 2, link);
    two.serve(GroupId::FIRST, sink.clone());
    for (transport, peer) in [(&one, 2), (&two, 1)] {
        transport.start().await.unwrap();
        transport.add_peer_address(peer, &PacketNetwork::address(peer).to_string());
    }
    let end = Instant::now() + LENGTH;
    let mut channel = one.open(ROUTE, lane, end).await.unwrap();
    let frame = Bytes::from(vec![7; 32 << 10]);
    tokio::spawn(async move { while channel.sender.send(frame.clone()).await.is_ok() {} });
    let mut calls = Vec::new();
    while Instant::now() < end {
        let one = one.clone();
        calls.push(tokio::spawn(async move {
            let began = Instant::now();
            let answer = one.call(ROUTE, Bytes::new(), began + LENGTH).await;
            answer.map_or(LENGTH, |_| began.elapsed())
        }));
        sleep(Duration::from_millis(50)).await;
    }
    let used = sink.0.load(Ordering::Relaxed) * 8 / (link.megabits * 10_000 * LENGTH.as_secs());
    let mut times = Vec::new();
    for call in calls {
        times.push(call.await.unwrap());
    }
    times.sort();
    let lost = 100 - 100 * two.peer_stats()[0].received_bytes / one.peer_stats()[0].sent_bytes;
    one.stop().await;
    two.stop().await;
    let figures = Figures { used, lost, call: times[times.len() * 9 / 10] };
    println!("{link:?}, {lane:?}: {figures:?}");
    figures
}

#[tokio::test(start_paused = true)]
async fn random_loss_leaves_most_of_a_long_link() {
    for link in [Link::new(80, 20, 0), Link::new(150, 20, 10), Link::new(80, 20, 20)] {
        let figures = transfer(link, Lane::Bulk).await;
        assert!(figures.used >= 60, "{link:?}: {figures:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn calls_pass_a_transfer_and_a_long_queue_stays_empty() {
    let link = Link { queue: Duration::from_secs(2), ..Link::new(80, 2, 0) };
    for lane in [Lane::Bulk, Lane::Steady] {
        let figures = transfer(link, lane).await;
        assert!(figures.used >= 60 && figures.call < link.round_trip * 3, "{lane:?}: {figures:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_link_with_hardly_a_queue_is_not_flooded() {
    let figures =
        transfer(Link { queue: Duration::from_millis(5), ..Link::new(80, 20, 0) }, Lane::Bulk).await;
    assert!(figures.lost <= 10, "{figures:?}");
}
