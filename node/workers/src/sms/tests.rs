//! Tests of the text message worker: a shop of one node, and the catcher over real HTTP. The catcher accepts
//! texts, refuses them, or drops its responses.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use reqwest::Url;
use secrecy::SecretString;
use shop::catalog::CreateProduct;
use shop::cluster::{NodeInfo, RegisterNode};
use shop::ids::OrderId;
use shop::inventory::{CreateLocation, SetStock};
use shop::lease::{Fence, TakeLease};
use shop::order::testing::Desk;
use shop::order::{self, FulfilOrder, Tracking};
use shop::settings::{Settings, UpdateSettings};
use shop::sms::{Kind, Message, Messages, MessagesByStatus, QUEUE, State, Status};
use shop::tables::Present;
use shop::{Actor, Command, Outcome, email};
use shopnode_base::config::Config;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::testing::{Cluster, until};
use shopnode_fakes::sms_catcher::{self, Fault};
use shopnode_integrations::sms::{Sender, Twilio, TwilioConfig};
use shopnode_telemetry::Metrics;
use storage::{Read, Span};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{Sms, due_look_ups, handle};
use crate::WorkerContext;
use crate::context::WorkerError;
use crate::fixtures::{Log, free_sample, order_of_sample};
use crate::retention::seen_by_all;
use crate::supervisor::{Reconciler, Supervisor};

const PHONE: &str = "+49 30 901820";

type Due = Vec<(u64, Message)>;

struct Harness {
    cluster: Cluster,
    replica: Replica,
    catcher: sms_catcher::Handle,
}

/// A running worker.
struct Worker {
    stop: CancellationToken,
    task: tokio::task::JoinHandle<()>,
}

impl Harness {
    /// Starts a shop with a free product.
    async fn new() -> Harness {
        let cluster = Cluster::over_quic(1).await;
        let replica = cluster.replica(1).clone();
        replica.peers.set_condition(|| Condition {
            works: true,
            unready: Vec::new(),
            ..Condition::starting()
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let catcher = sms_catcher::serve(listener, "AC1".into(), SecretString::from("secret")).unwrap();
        let harness = Harness { cluster, replica, catcher };
        harness.run(CreateLocation { name: "Main".into() }).await;
        let settings = Settings { store_name: "Tea".into(), ..Settings::default() };
        harness.run(UpdateSettings { if_revision: None, settings }).await;
        harness.run(CreateProduct { content: free_sample() }).await;
        let sku = "sample-1".parse().unwrap();
        harness.run(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None }).await;
        harness
    }

    async fn run(&self, command: impl Into<Command>) -> Outcome {
        self.replica.proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap()
    }

    /// Places an order and ships it in one parcel.
    async fn ship(&self, phone: Option<&str>) -> OrderId {
        let Outcome::Order(order::Outcome::Order(order, _)) = self.run(order_of_sample(phone)).await else {
            panic!("no order")
        };
        let url = Some("https://dhl.example/1".into());
        let tracking = Some(Tracking { carrier: "DHL".into(), number: "1".into(), url });
        self.run(FulfilOrder { tracking, ..FulfilOrder::new(order, Vec::new()) }).await;
        order
    }

    fn twilio(&self) -> Arc<Twilio> {
        let config = TwilioConfig {
            base_url: Url::parse(&self.catcher.base_url()).unwrap(),
            account: "AC1".into(),
            token: SecretString::from("secret"),
            sender: Sender::From("+15005550006".into()),
            total_timeout: Duration::from_secs(30),
        };
        Arc::new(Twilio::new(config).unwrap())
    }

    fn context(&self) -> WorkerContext {
        let mut settings = Config::default().workers;
        settings.interval_ms = 100;
        WorkerContext::new(self.replica.clone(), self.cluster.clock(1), Metrics::new().unwrap(), settings)
    }

    fn work(&self) -> Worker {
        self.work_at(self.context())
    }

    fn work_at(&self, context: WorkerContext) -> Worker {
        let stop = CancellationToken::new();
        let supervisor = Supervisor::for_test(1, &self.replica, context, &stop);
        let task = tokio::spawn(supervisor.run(Box::new(Sms::new(Some(self.twilio())))));
        Worker { stop, task }
    }

    fn messages(&self) -> Due {
        let view = self.replica.store.view().in_scope(STORE);
        view.scan::<Messages>(Span::all()).map(Result::unwrap).collect()
    }

    fn count(&self, status: Status) -> usize {
        self.messages().iter().filter(|(_, message)| message.state.status() == status).count()
    }

    /// Takes the lease without a worker.
    async fn lease(&self) -> Fence {
        self.run(TakeLease { queue: QUEUE.into(), holder: 1, after_epoch: 0 }).await;
        Fence { queue: QUEUE.into(), epoch: 1 }
    }

    /// Queues a text message and returns it as a worker reads it.
    async fn pending(&self, fence: &Fence) -> Due {
        self.ship(Some(PHONE)).await;
        let mut worker = Sms::new(Some(self.twilio()));
        worker.derive(&self.context(), fence).await.unwrap();
        let found: Vec<(u64, Message)> = self.messages();
        assert_eq!(found.len(), 1);
        found
    }

    async fn end(self) {
        self.catcher.shutdown().await;
        drop(self.replica);
        self.cluster.close().await;
    }
}

impl Worker {
    async fn stop(self) {
        self.stop.cancel();
        self.task.await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_with_a_number_gets_one_text_about_a_parcel() {
    let harness = Harness::new().await;
    harness.ship(None).await;
    harness.ship(Some(" ")).await;
    let worker = harness.work();
    // The same number as people in Berlin write it.
    harness.ship(Some("030 901820")).await;
    until("the text is not sent", || harness.count(Status::Sent) == 1).await;
    harness.ship(Some(PHONE)).await;
    until("the other is not sent", || harness.count(Status::Sent) == 2).await;
    worker.stop().await;
    let texts = harness.catcher.texts();
    assert_eq!(texts.len(), 2, "{texts:?}");
    for text in &texts {
        assert_eq!((text.to.as_str(), text.from.as_str()), ("+4930901820", "+15005550006"));
    }
    assert_eq!(texts[0].body, "Tea: parcel 1 of order 1003 is on its way. https://dhl.example/1");
    assert_eq!(harness.messages().len(), 2);
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_see_that_a_number_gets_no_texts() {
    let harness = Harness::new().await;
    // An order from before the shop checked phone numbers.
    harness.ship(Some("ask my neighbour")).await;
    let worker = harness.work();
    until("nobody is told", || harness.count(Status::Failed) == 1).await;
    worker.stop().await;
    let messages = harness.messages();
    let State::Failed { reason, .. } = &messages[0].1.state else { panic!("{messages:?}") };
    assert!(reason.contains("phone number of the shipping address"), "{reason}");
    assert!(harness.catcher.texts().is_empty());
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_answer_is_followed_by_what_it_proves() {
    let harness = Harness::new().await;
    for fault in [Fault::Refuse, Fault::RateLimit, Fault::DropBefore, Fault::DropAfter, Fault::ErrorAfter] {
        harness.catcher.next(fault);
        harness.ship(Some(PHONE)).await;
    }
    let worker = harness.work();
    // The text that was not accepted is sent later, and those accepted without a response are found.
    until("three texts are not sent", || harness.count(Status::Sent) == 3).await;
    worker.stop().await;
    // The text that never arrived is still looked for.
    let rest =
        (harness.count(Status::Failed), harness.count(Status::Sending), harness.count(Status::Pending));
    assert_eq!(rest, (1, 1, 0));
    let texts = harness.catcher.texts();
    let bodies: BTreeSet<_> = texts.iter().map(|text| &text.body).collect();
    assert_eq!((texts.len(), bodies.len()), (3, 3), "{texts:?}");
    harness.end().await;
}

// Runs on one thread, so that the test captures the worker's log.
#[tokio::test]
async fn an_account_problem_loses_no_text_sends_none_twice_and_is_logged_once() {
    let harness = Harness::new().await;
    for _ in 0..20 {
        harness.catcher.next(Fault::Answer { status: 403, code: 20403 });
    }
    for _ in 0..3 {
        harness.ship(Some(PHONE)).await;
    }
    let (log, _logged) = Log::begin();
    let mut context = harness.context();
    context.settings.retry_min_ms = 1;
    context.settings.retry_max_ms = 2;
    let worker = harness.work_at(context);
    until("not all texts are sent", || harness.count(Status::Sent) == 3).await;
    worker.stop().await;
    let tries: u32 = harness.messages().iter().map(|(_, message)| message.tries).sum();
    assert!(tries >= 23, "each refusal was met: {tries}");
    let texts = harness.catcher.texts();
    let bodies: BTreeSet<_> = texts.iter().map(|text| &text.body).collect();
    assert_eq!((texts.len(), bodies.len()), (3, 3), "{texts:?}");
    assert_eq!((log.count("20403"), log.count("sending has resumed")), (1, 1));
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_region_that_is_not_enabled_delays_no_other_text() {
    let harness = Harness::new().await;
    harness.catcher.next(Fault::Answer { status: 400, code: 21408 });
    harness.ship(Some(PHONE)).await;
    let mut context = harness.context();
    context.settings.retry_min_ms = 60_000;
    context.settings.retry_max_ms = 60_000;
    let worker = harness.work_at(context);
    until("the first is not tried", || harness.messages().iter().any(|(_, message)| message.tries == 1))
        .await;
    harness.ship(Some(PHONE)).await;
    until("the other is not sent", || harness.count(Status::Sent) == 1).await;
    worker.stop().await;
    assert_eq!(harness.count(Status::Pending), 1);
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_text_that_left_before_a_crash_is_found_and_not_sent_again() {
    let harness = Harness::new().await;
    harness.catcher.next(Fault::Slow { delay_ms: 60_000 });
    let worker = harness.work();
    harness.ship(Some(PHONE)).await;
    until("the text does not leave", || harness.catcher.texts().len() == 1).await;
    // The worker ends before the response, and cannot report what it sent.
    worker.task.abort();
    let _ = worker.task.await;
    assert_eq!(harness.count(Status::Sending), 1);
    let worker = harness.work();
    until("the text is not found", || harness.count(Status::Sent) == 1).await;
    worker.stop().await;
    assert_eq!(harness.catcher.texts().len(), 1);
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_that_does_not_see_what_it_began_sends_nothing_again() {
    let harness = Harness::new().await;
    let fence = harness.lease().await;
    let pending = harness.pending(&fence).await;
    harness.catcher.next(Fault::DropAfter);
    let twilio = harness.twilio();
    let context = harness.context();
    for _ in 0..3 {
        handle(&twilio, &context, &fence, pending[0].0, &pending[0].1).await.unwrap();
    }
    assert_eq!((harness.catcher.texts().len(), harness.count(Status::Sending)), (1, 1));
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_whose_lease_is_over_sends_nothing() {
    let harness = Harness::new().await;
    let fence = harness.lease().await;
    let pending = harness.pending(&fence).await;
    harness.run(TakeLease { queue: QUEUE.into(), holder: 2, after_epoch: 1 }).await;
    let twilio = harness.twilio();
    let context = harness.context();
    let (seq, message) = &pending[0];
    let sent = handle(&twilio, &context, &fence, *seq, message).await.err();
    assert!(matches!(sent, Some(WorkerError::LeaseOver)), "{sent:?}");
    assert_eq!((harness.catcher.texts().len(), harness.count(Status::Pending)), (0, 1));

    // A result whose report fails is kept for the next one.
    let newer = Fence { epoch: 2, ..fence.clone() };
    let ended = handle(&twilio, &context, &newer, *seq, message).await.unwrap().result.unwrap();
    let mut worker = Sms { fence: Some(fence), unreported: vec![ended], ..Sms::new(None) };
    assert!(matches!(worker.report(&context).await, Err(WorkerError::LeaseOver)));
    assert!(worker.is_busy(QUEUE));
    worker.fence = Some(newer);
    worker.report(&context).await.unwrap();
    assert_eq!((worker.is_busy(QUEUE), harness.count(Status::Sent)), (false, 1));
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_text_that_came_with_a_backup_is_looked_for_first() {
    let harness = Harness::new().await;
    let fence = harness.lease().await;
    let pending = harness.pending(&fence).await;
    let info = NodeInfo {
        name: "a".into(),
        zone: String::new(),
        cluster: "127.0.0.1:1".into(),
        http: String::new(),
        version: "0.1.0".into(),
    };
    harness.run(RegisterNode { info, key_sha256: [1; 32] }).await;
    handle(&harness.twilio(), &harness.context(), &fence, pending[0].0, &pending[0].1).await.unwrap();
    assert_eq!((harness.catcher.texts().len(), harness.count(Status::Sending)), (0, 1));
    harness.ship(Some(PHONE)).await;
    let mut worker = Sms::new(Some(harness.twilio()));
    worker.derive(&harness.context(), &fence).await.unwrap();
    assert_eq!(harness.messages().len(), 2);
    harness.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_are_kept_until_texts_have_been_derived_from_them() {
    let harness = Harness::new().await;
    let seen = || seen_by_all(&harness.replica.store.view().in_scope(STORE)).unwrap();
    harness.run(TakeLease { queue: email::QUEUE.into(), holder: 1, after_epoch: 0 }).await;
    let mails = Fence { queue: email::QUEUE.into(), epoch: 1 };
    harness.run(email::Enqueue { fence: mails, up_to: 1_000, items: Vec::new() }).await;
    // Until a worker has begun to derive texts, no events are kept for them.
    assert_eq!(seen(), 1_000);
    let fence = harness.lease().await;
    let text = harness.pending(&fence).await[0].0;
    assert!((text..1_000).contains(&seen()), "{}", seen());
    harness.end().await;
}

#[test]
fn an_outage_finds_a_due_look_up_behind_a_page_of_later_ones() {
    let mut desk = Desk::new();
    let now = desk.harness.now();
    for seq in 1..=101_u64 {
        let look_up_at = if seq == 1 { now } else { now.plus_millis(1) };
        let state = State::Sending { attempt: seq, since: now, look_up_at, look_ups: 0 };
        let text =
            Message { kind: Kind::Shipped(0), order: OrderId([1; 16]), created_at: now, tries: 0, state };
        desk.write::<Messages>(&seq, &text);
        desk.write::<MessagesByStatus>(&(Status::Sending.key(), seq), &Present);
    }
    assert_eq!(due_look_ups(&desk.harness.view(), now).unwrap(), [1]);
}
