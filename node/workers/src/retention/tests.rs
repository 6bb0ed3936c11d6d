//! Tests of retention. A shop is filled, stopped for longer than any record is kept, and filled again: one
//! sweep deletes the old records. Another test completes the indexes of orders.

use std::time::{Duration, Instant};

use shop::actor::Caller;
use shop::broker::Events;
use shop::calendar::UtcOffsets;
use shop::cart::{self, Carts, CreateCart};
use shop::catalog::{Backorder, Content, CreateCategory, CreateProduct, Status, VariantContent};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::email::{Delivery, Enqueue, Item, Kind, Notifications, QUEUE as MAILS, Report};
use shop::idempotency::{Replies, RepliesByEpoch};
use shop::ids::{CartId, OrderId, RequestId};
use shop::inventory::CreateLocation;
use shop::invoice::SetUtcOffsets;
use shop::lease::{Fence, TakeLease, lease};
use shop::order::{self, CancelOrder, GuestOrders, guest_orders_are_indexed};
use shop::payment::{self, PaymentsByState, State};
use shop::settings::{Settings, UpdateSettings};
use shop::version::{FIRST_VERSION, VERSIONS};
use shop::{Actor, Command, Currency, Money, Outcome, Timestamp};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Config;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::testing::{Cluster, LIMIT, until};
use shopnode_telemetry::Metrics;
use storage::{Read, Span};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::{INDEXED_PER_STEP, QUEUE, Retention};
use crate::WorkerContext;
use crate::fixtures::order_by_card;
use crate::supervisor::Supervisor;

/// Longer than the longest retention period, which is 30 days.
const AWAY_MILLIS: i64 = 40 * 24 * 60 * 60 * 1_000;

/// The records that a sweep reads.
#[derive(Debug, PartialEq, Eq)]
struct Kept {
    /// When each response was given.
    replies: Vec<Timestamp>,
    carts: Vec<CartId>,
    notifications: Vec<u64>,
    /// The first sequence number of each batch.
    events: Vec<u64>,
}

fn kept(replica: &Replica) -> Kept {
    let view = replica.store.view().in_scope(STORE);
    let mut replies: Vec<Timestamp> =
        view.scan::<Replies>(Span::all()).map(|reply| reply.unwrap().1.at).collect();
    replies.sort_unstable();
    Kept {
        replies,
        carts: view.scan::<Carts>(Span::all()).map(|cart| cart.unwrap().0).collect(),
        notifications: view.scan::<Notifications>(Span::all()).map(|mail| mail.unwrap().0).collect(),
        events: view.scan::<Events>(Span::all()).map(|batch| batch.unwrap().0).collect(),
    }
}

async fn run(replica: &Replica, command: impl Into<Command>) -> Outcome {
    replica.proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap()
}

async fn make_cart(replica: &Replica) -> CartId {
    let cart = CreateCart { owner: None, currency: Currency::EUR, items: Vec::new() };
    match run(replica, cart).await {
        Outcome::Cart(cart::Outcome::Cart(id, _)) => id,
        other => panic!("{other:?}"),
    }
}

/// Causes one event and returns its sequence number.
async fn tell(replica: &Replica, slug: &str) -> u64 {
    run(
        replica,
        CreateCategory { slug: slug.parse().unwrap(), title: slug.to_owned(), details: Box::default() },
    )
    .await;
    kept(replica).events.last().copied().unwrap()
}

/// Queues mails for these events. The last one stays pending.
async fn make_mails(replica: &Replica, seqs: &[u64]) {
    let fence = || Fence { queue: MAILS.to_owned(), epoch: 1 };
    let item = |seq: &u64| Item { seq: *seq, kind: Kind::Confirmed, order: OrderId([1; 16]) };
    let (pending, sent) = seqs.split_last().unwrap();
    let items = seqs.iter().map(item).collect();
    run(replica, Enqueue { fence: fence(), up_to: *pending, items }).await;
    let results = sent.iter().map(|seq| (*seq, Delivery::Sent)).collect();
    run(replica, Report { fence: fence(), results }).await;
}

/// Starts the node's worker.
fn start(cluster: &Cluster, replica: &Replica) -> (CancellationToken, JoinHandle<()>) {
    let metrics = Metrics::new().unwrap();
    replica.peers.set_condition(|| Condition { works: true, unready: Vec::new(), ..Condition::starting() });
    let stop = CancellationToken::new();
    let context = WorkerContext::new(replica.clone(), cluster.clock(1), metrics, Config::default().workers);
    let supervisor = Supervisor::for_test(1, replica, context, &stop);
    (stop, tokio::spawn(supervisor.run(Box::<Retention>::default())))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_is_old_goes_and_what_is_not_stays() {
    let mut cluster = Cluster::over_quic(1).await;
    let replica = cluster.replica(1).clone();
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(&replica, RaiseActiveVersion { to, program: "test".into() }).await;
    }
    run(&replica, TakeLease { queue: MAILS.to_owned(), holder: 1, after_epoch: 0 }).await;
    make_cart(&replica).await;
    let first = tell(&replica, "first").await;
    let second = tell(&replica, "second").await;
    make_mails(&replica, &[first, second]).await;
    drop(replica);

    cluster.stop(1).await;
    cluster.restart_with_clock(1, AWAY_MILLIS).await;
    let replica = cluster.replica(1).clone();
    replica.ready(LIMIT).await.unwrap();
    let before = kept(&replica);
    let cart = make_cart(&replica).await;
    let third = tell(&replica, "third").await;
    let fourth = tell(&replica, "fourth").await;
    make_mails(&replica, &[third, fourth]).await;
    let filled = kept(&replica);
    assert!(filled.replies.len() > before.replies.len() && before.replies.len() > 3, "{filled:?}");
    assert_eq!((filled.carts.len(), filled.notifications.len()), (2, 4));

    let (stop, supervisor) = start(&cluster, &replica);
    // Events go last. The events of the sent mails form batches of their own after the second and the fourth.
    let is_young = |seq: &u64| *seq >= third;
    until("old events stay", || kept(&replica).events.iter().all(is_young)).await;
    stop.cancel();
    supervisor.await.unwrap();

    let young = Kept {
        replies: filled.replies[before.replies.len()..].to_vec(),
        carts: vec![cart],
        // A mail that was never sent stays, however old it is.
        notifications: vec![second, third, fourth],
        events: filled.events.into_iter().filter(is_young).collect(),
    };
    assert_eq!(kept(&replica), young);
    drop(replica);
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_goes_after_a_doubtful_leap_until_the_clock_is_confirmed() {
    let mut cluster = Cluster::over_quic(1).await;
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(cluster.replica(1), RaiseActiveVersion { to, program: "test".into() }).await;
    }
    let oldest = kept(cluster.replica(1)).replies[0];
    cluster.stop(1).await;
    cluster.restart_with(1, SystemClock::ahead_by(AWAY_MILLIS / 2).assume_synchronized(false)).await;
    let replica = cluster.replica(1).clone();
    replica.ready(LIMIT).await.unwrap();

    let (stop, supervisor) = start(&cluster, &replica);
    let has_lease = || lease(&replica.store.view().in_scope(STORE), QUEUE).unwrap().is_some();
    until("the worker does not start", has_lease).await;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(kept(&replica).replies.contains(&oldest));
    replica.host.confirm_clock();
    until("old responses stay", || !kept(&replica).replies.contains(&oldest)).await;
    stop.cancel();
    supervisor.await.unwrap();
    drop(replica);
    cluster.close().await;
}

/// Submits a command with an idempotency key of the client.
async fn ask(replica: &Replica, hash: u8) {
    let dedupe = Dedupe::Key { scope: [hash; 32], fingerprint: [0; 32] };
    let slug = format!("asked-{hash}");
    let command = CreateCategory { slug: slug.parse().unwrap(), title: slug, details: Box::default() }.into();
    let envelope = replica.proposer.envelope(RequestId([hash; 16]), Actor::System, dedupe, command);
    replica.proposer.submit(&envelope, Instant::now() + LIMIT).await.unwrap().result.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_replies_by_epoch_go_and_young_ones_stay() {
    let mut cluster = Cluster::over_quic(1).await;
    let replica = cluster.replica(1).clone();
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(&replica, RaiseActiveVersion { to, program: "0.7.0".into() }).await;
    }
    ask(&replica, 2).await;
    drop(replica);

    cluster.stop(1).await;
    cluster.restart_with_clock(1, AWAY_MILLIS).await;
    let replica = cluster.replica(1).clone();
    replica.ready(LIMIT).await.unwrap();
    ask(&replica, 1).await;
    let hashes = || {
        let view = replica.store.view().in_scope(STORE);
        let rows = view.scan::<RepliesByEpoch>(Span::all()).map(|reply| reply.unwrap().0.1[0]);
        rows.collect::<Vec<u8>>()
    };
    assert_eq!(hashes(), [1, 2]);
    let (stop, supervisor) = start(&cluster, &replica);
    until("the old one stays", || hashes() == [1]).await;
    stop.cancel();
    supervisor.await.unwrap();
    drop(replica);
    cluster.close().await;
}

/// Places an order that waits for its payment by card.
async fn place(replica: &Replica) -> OrderId {
    match run(replica, order_by_card()).await {
        Outcome::Order(order::Outcome::Order(id, _)) => id,
        other => panic!("{other:?}"),
    }
}

async fn open_shop(replica: &Replica) {
    run(replica, CreateLocation { name: "Main".into() }).await;
    let variant = VariantContent {
        sku: "TEA-1".parse().unwrap(),
        options: Vec::new(),
        prices: vec![Money::new(999, Currency::EUR)],
        backorder: Backorder::Allow,
        details: Default::default(),
    };
    let content = Content {
        title: "Tea".into(),
        slug: "tea".parse().unwrap(),
        description: String::new(),
        status: Status::Published,
        category: None,
        category_title: None,
        vendor: None,
        tags: Vec::new(),
        options: Vec::new(),
        variants: vec![variant],
        images: Vec::new(),
        details: Default::default(),
    };
    run(replica, CreateProduct { content }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_unpaid_order_is_anonymized_and_a_young_one_is_not() {
    let mut cluster = Cluster::over_quic(1).await;
    let replica = cluster.replica(1).clone();
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(&replica, RaiseActiveVersion { to, program: "test".into() }).await;
    }
    open_shop(&replica).await;
    let settings = Settings { anonymize_unpaid_after_days: Some(30), ..Settings::default() };
    run(&replica, UpdateSettings { if_revision: None, settings }).await;
    let old = place(&replica).await;
    run(&replica, CancelOrder { order: old, caller: Caller::Staff }).await;
    let young = place(&replica).await;
    drop(replica);

    cluster.stop(1).await;
    cluster.restart_with_clock(1, AWAY_MILLIS).await;
    let replica = cluster.replica(1).clone();
    replica.ready(LIMIT).await.unwrap();
    run(&replica, CancelOrder { order: young, caller: Caller::Staff }).await;
    let has_buyer = |id: OrderId| {
        let order = order::queries::get(&replica.store.view().in_scope(STORE), id).unwrap();
        order.unwrap().personal.is_some()
    };
    let (stop, supervisor) = start(&cluster, &replica);
    until("the old order keeps its buyer", || !has_buyer(old)).await;
    stop.cancel();
    supervisor.await.unwrap();
    assert!(has_buyer(young));
    drop(replica);
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_from_before_the_index_are_added_to_it_when_the_version_is_raised() {
    let cluster = Cluster::over_quic(1).await;
    let replica = cluster.replica(1).clone();
    open_shop(&replica).await;
    // More orders than one step indexes.
    for _ in 0..INDEXED_PER_STEP {
        place(&replica).await;
    }
    let order = place(&replica).await;
    run(&replica, CancelOrder { order, caller: Caller::Staff }).await;
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(&replica, RaiseActiveVersion { to, program: "0.4.0".into() }).await;
    }
    let is_indexed = || {
        let view = replica.store.view().in_scope(STORE);
        payment::queries::failed_refunds_are_indexed(&view).unwrap()
            && guest_orders_are_indexed(&view).unwrap()
            && order::ledgers_are_opened(&view).unwrap()
            && shop::email::pre_orders::are_listed(&view).unwrap()
    };
    assert!(!is_indexed());

    let (stop, supervisor) = start(&cluster, &replica);
    until("not all are indexed", is_indexed).await;
    stop.cancel();
    supervisor.await.unwrap();
    let view = replica.store.view().in_scope(STORE);
    let listed: Vec<_> = view.scan::<PaymentsByState>(Span::all()).map(|entry| entry.unwrap().0).collect();
    assert_eq!(listed, [(State::Canceled.key(), order)]);
    let of_guests = view.scan::<GuestOrders>(Span::all()).count();
    assert_eq!(of_guests, INDEXED_PER_STEP as usize + 1);
    drop(view);
    drop(replica);
    cluster.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_rules_of_the_time_zone_are_committed_unasked() {
    let cluster = Cluster::over_quic(1).await;
    let replica = cluster.replica(1).clone();
    for to in FIRST_VERSION + 1..=VERSIONS.most {
        run(&replica, RaiseActiveVersion { to, program: "test".into() }).await;
    }
    let settings = Settings { time_zone: Some("Asia/Tokyo".into()), ..Settings::default() };
    run(&replica, UpdateSettings { if_revision: None, settings }).await;
    let former = (Timestamp::default(), 8 * 3_600);
    run(&replica, SetUtcOffsets { offsets: UtcOffsets(vec![former]) }).await;

    let stored = || UtcOffsets::read(&replica.store.view().in_scope(STORE)).unwrap().0;
    let (stop, worker) = start(&cluster, &replica);
    until("the offsets stay as they were", || stored().len() == 2).await;
    stop.cancel();
    worker.await.unwrap();
    assert_eq!((stored()[0], stored()[1].1), (former, 9 * 3_600));
    drop(replica);
    cluster.close().await;
}
