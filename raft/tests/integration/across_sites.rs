//! Nodes on the real transport, over long, slow and lossy links, in simulated time.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use futures::future::join_all;
use net::{
    Authority, ClusterId, NodeId, Validity,
    sim::{Link, PacketNetwork},
};
use raft::{Config, Consistency, Host, LogDisk, MAX_COMMAND_BYTES, NodeInfo, Timings};
use storage::MemoryDisk;
use tokio::time::{Instant, sleep};

use crate::over_quic::{FixedClock, Keeper};

const FAR: Link = Link::new(150, 20, 10);
const ORDER: Bytes = Bytes::from_static(&[1; 600]);

fn seconds(count: u64) -> Instant {
    Instant::now() + Duration::from_secs(count)
}

struct Sites {
    network: PacketNetwork,
    hosts: Vec<Host>,
}

impl Sites {
    /// Starts a voter for each profile, with this link between any two. Node 1 leads.
    async fn start(profiles: &[Timings], link: Link) -> Sites {
        let seed = std::env::var("RAFT_SEED").map_or(1, |seed| seed.parse().unwrap());
        raft::seed_this_thread(seed);
        let validity = Validity { from_ms: 1_600_000_000_000, until_ms: 4_000_000_000_000 };
        let authority = Authority::generate(ClusterId([1; 16]), validity).unwrap();
        let network = PacketNetwork::new(seed);
        let mut hosts = Vec::new();
        for (id, timings) in (1..).zip(profiles) {
            (1..id).for_each(|other| network.connect(id, other, link));
            let host = Host::start_simulated(
                Config { timings: *timings, ..Config::new(id, "sites") },
                Keeper,
                Arc::new(MemoryDisk::new().open().unwrap()),
                LogDisk::new(Duration::from_millis(3)).open(),
                network.transport(authority.issue(id, validity).unwrap()),
                Arc::new(FixedClock),
            );
            hosts.push(host.await.unwrap());
            let info = NodeInfo { cluster: PacketNetwork::address(id).to_string(), ..NodeInfo::default() };
            if id == 1 {
                hosts[0].bootstrap(info).await.unwrap();
            } else {
                hosts[0].add_learner(id, info, seconds(10)).await.unwrap();
            }
            hosts[0].submit(ORDER, seconds(10)).await.unwrap();
        }
        sleep(Duration::from_secs(3)).await;
        hosts[0].set_voters(hosts.iter().map(Host::node).collect(), seconds(10)).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        Sites { network, hosts }
    }

    fn terms(&self) -> Vec<u64> {
        self.hosts.iter().map(|host| host.status().term).collect()
    }

    fn cut(&self, node: NodeId, others: &[NodeId]) {
        for other in others {
            self.network.cut_one_way(node, *other);
            self.network.cut_one_way(*other, node);
        }
    }

    /// Submits an order to node 1 every 50 ms. Returns the time of each, shortest first.
    async fn order(&self, count: u32) -> Vec<Duration> {
        let orders = (0..count).map(async |number| {
            sleep(Duration::from_millis(50) * number).await;
            let began = Instant::now();
            self.hosts[0].submit(ORDER, seconds(4)).await.unwrap();
            began.elapsed()
        });
        let mut times = join_all(orders).await;
        times.sort();
        times
    }

    /// Returns how long it takes until a node other than 1 has committed an order.
    async fn fail_over(&self) -> Duration {
        let began = Instant::now();
        let deadline = seconds(30);
        loop {
            for host in self.hosts[1..].iter().filter(|host| host.leader() == Some(host.node())) {
                if host.submit(ORDER, seconds(1)).await.is_ok() {
                    println!("fail-over: {:?}", began.elapsed());
                    return began.elapsed();
                }
            }
            assert!(Instant::now() < deadline, "no other node takes over");
            sleep(Duration::from_millis(5)).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_defaults_keep_their_leader() {
    // With two voters, no other link makes up for a lost packet.
    for (voters, link) in [(3, Link::new(60, 20, 10)), (2, Link::new(150, 20, 20))] {
        let sites = Sites::start(&vec![Timings::LAN; voters], link).await;
        let terms = sites.terms();
        sleep(Duration::from_secs(120)).await;
        sites.order(1).await;
        assert_eq!(sites.terms(), terms, "{link:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn each_of_many_orders_takes_one_round_trip() {
    let link = Link::new(150, 20, 0);
    let times = Sites::start(&[Timings::LAN; 3], link).await.order(100).await;
    assert!(times[99] < link.round_trip * 5 / 4, "{times:?}");
}

#[tokio::test(start_paused = true)]
async fn orders_succeed_between_the_largest_commands() {
    let slow = Link { queue: Duration::from_secs(2), ..Link::new(80, 2, 0) };
    for (timings, link) in [(Timings::WAN, Link::new(80, 20, 20)), (Timings::LAN, FAR), (Timings::LAN, slow)]
    {
        let sites = Sites::start(&[timings; 3], link).await;
        let terms = sites.terms();
        let import = async {
            for _ in 0..10 {
                sites.hosts[0].submit(vec![2; MAX_COMMAND_BYTES].into(), seconds(10)).await.unwrap();
            }
        };
        let ((), times) = tokio::join!(import, sites.order(100));
        println!("{link:?}: median {:?}, longest {:?}", times[50], times[99]);
        assert_eq!(sites.terms(), terms, "{link:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_follower_catches_up_over_a_slow_link() {
    let sites = Sites::start(&[Timings::LAN; 3], Link::LAN).await;
    sites.cut(3, &[1, 2]);
    // As one append, these would take half a minute.
    for _ in 0..16 {
        sites.hosts[0].submit(vec![2; MAX_COMMAND_BYTES].into(), seconds(10)).await.unwrap();
    }
    sleep(Duration::from_secs(12)).await;
    sites.network.connect(1, 3, Link::new(80, 1, 10));
    let last = sites.hosts[0].status().applied_index;
    sites.hosts[2].read(Consistency::Local, Some(last), seconds(60)).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_lost_leader_is_replaced_whatever_the_profiles() {
    let lan = Timings::LAN;
    let fast = Timings::FAST;
    let wan = Timings::WAN;
    for (profiles, link, limit_ms) in [
        ([lan; 3], Link::LAN, 900),
        ([lan; 3], FAR, 4_000),
        ([wan, wan, lan], FAR, 8_000),
        ([wan, fast, fast], Link::new(80, 20, 10), 3_000),
    ] {
        let sites = Sites::start(&profiles, link).await;
        let terms = sites.terms();
        sleep(Duration::from_secs(10)).await;
        assert_eq!(sites.terms(), terms, "{profiles:?}");
        sites.cut(1, &[2, 3]);
        assert!(sites.fail_over().await.as_millis() < limit_ms, "{profiles:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_lease_ends_before_followers_with_a_faster_profile_elect() {
    let sites = Sites::start(&[Timings::WAN, Timings::LAN, Timings::LAN], Link::LAN).await;
    sites.cut(1, &[2, 3]);
    sites.fail_over().await;
    sites.hosts[0].read(Consistency::Lease, None, seconds(1)).await.unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_hears_nobody_is_replaced() {
    let sites = Sites::start(&[Timings::LAN; 3], FAR).await;
    sites.network.cut_one_way(2, 1);
    sites.network.cut_one_way(3, 1);
    assert!(sites.fail_over().await < Duration::from_secs(10));
}

#[tokio::test(start_paused = true)]
async fn a_leader_without_a_majority_releases_its_last_follower() {
    let sites = Sites::start(&[Timings::LAN, Timings::WAN, Timings::LAN, Timings::LAN], Link::LAN).await;
    sites.cut(1, &[3, 4]);
    assert!(sites.fail_over().await < Duration::from_secs(10));
}

#[tokio::test(start_paused = true)]
async fn leadership_is_transferred_to_a_far_node() {
    let sites = Sites::start(&[Timings::LAN; 3], Link::new(150, 20, 0)).await;
    let all_stay_in_touch = async {
        for _ in 0..500 {
            assert!(sites.hosts.iter().all(Host::is_in_touch));
            sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::join!(sites.hosts[0].transfer_leader(2, seconds(1)), all_stay_in_touch).0.unwrap();
    sites.hosts[1].submit(ORDER, seconds(1)).await.unwrap();
}
