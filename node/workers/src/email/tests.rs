//! Tests of the mail worker: a shop of one node, and a real SMTP server that fails on demand.

use std::sync::Arc;

use shop::actor::Caller;
use shop::catalog::{Backorder, CreateProduct};
use shop::cluster::RaiseActiveVersion;
use shop::email::{Kind, Notification, Notifications as Records, RetryNotification, Status};
use shop::ids::{PaymentId, RefundId};
use shop::inventory::{CreateLocation, SetStock};
use shop::lease::{Fence, TakeLease};
use shop::order::{self, CancelOrder};
use shop::payment::{
    Choice, IndexFailedRefunds, Observe, PaymentReport, PaymentStatus, Provider, RefundReport, RefundStatus,
    Report, RequestRefund, Source,
};
use shop::settings::{Settings, UpdateSettings};
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::user::{self, RequestSignInCode};
use shop::{Actor, Command, Currency, Money, Outcome};
use shopnode_auth::{AccountMail, AccountMailKeys, Message};
use shopnode_base::config::Config;
use shopnode_base::language::Language;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::peers::Condition;
use shopnode_cluster::testing::{Cluster, LIMIT, until};
use shopnode_integrations::email::smtp::testing::{Protection, Script, Scripted};
use shopnode_integrations::email::{Mailer, MailerConfig, Security};
use shopnode_telemetry::Metrics;
use storage::{Read, Span};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::rush::{DELAY_MILLIS, Rush};
use super::send::{MAX_UNANSWERED, MIN_TRIES, PATIENCE_MILLIS};
use super::{Notifications, derive};
use crate::backlog::for_findings;
use crate::fixtures::{Log, free_sample, order_by_card, order_of_sample};
use crate::supervisor::Supervisor;
use crate::{Mail, WorkerContext};

const HOUR: u64 = 60 * 60 * 1_000;

struct Harness {
    cluster: Cluster,
    server: Scripted,
    metrics: Metrics,
    keys: AccountMailKeys,
}

impl Harness {
    /// Starts a shop with this many orders, each of which has a mail due, and a server that answers by the
    /// script.
    async fn new(orders: usize, script: Script) -> Harness {
        let server = Scripted::start(Protection::None, script).await;
        let directory = tempfile::tempdir().unwrap();
        let keys = AccountMailKeys::new(Arc::new(SealKey::create(directory.path()).unwrap())).unwrap();
        let cluster = Cluster::over_quic(1).await;
        let metrics = Metrics::new().unwrap();
        let harness = Harness { cluster, server, metrics, keys };
        for to in 2..=shop::VERSIONS.most {
            harness.run(RaiseActiveVersion { to, program: "x".into() }).await;
        }
        harness.run(CreateLocation { name: "Main".into() }).await;
        harness.run(CreateProduct { content: free_sample() }).await;
        let sku = "sample-1".parse().unwrap();
        harness.run(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None }).await;
        for _ in 0..orders {
            harness.run(order_of_sample(None)).await;
        }
        harness
    }

    async fn run(&self, command: impl Into<Command>) -> Outcome {
        let proposer = &self.cluster.replica(1).proposer;
        proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap()
    }

    /// Reports what a webhook says.
    async fn hear(&self, report: Report) {
        let provider = Provider::Sandbox;
        let source = Source::Webhook;
        self.run(Observe { fence: None, provider, source, report }).await;
    }

    /// Places an order of 9.99 EUR that is paid by card.
    async fn paid_order(&self) -> PaymentId {
        let mut content = free_sample();
        content.title = "Tea".into();
        content.slug = "tea".parse().unwrap();
        content.variants[0].sku = "TEA-1".parse().unwrap();
        content.variants[0].prices = vec![Money::new(999, Currency::EUR)];
        content.variants[0].backorder = Backorder::Allow;
        self.run(CreateProduct { content }).await;
        let placed = self.run(order_by_card()).await;
        let Outcome::Order(order::Outcome::Order(order, _)) = placed else { panic!("{placed:?}") };
        let payment = PaymentId::of(order, 1);
        let paid = PaymentReport {
            payment: Some(payment),
            object: "pi_1".into(),
            status: PaymentStatus::Captured,
            amount: Money::new(999, Currency::EUR),
            authorized: 999,
            captured: 999,
            next_action: None,
            failure: None,
            capture_before: None,
            card_country: None,
            is_test: false,
        };
        self.hear(Report::Payment(paid)).await;
        payment
    }

    /// A context with short pauses between tries.
    fn context(&self) -> WorkerContext {
        let mut settings = Config::default().workers;
        settings.interval_ms = 50;
        settings.retry_min_ms = 1;
        settings.retry_max_ms = 2;
        WorkerContext::new(
            self.cluster.replica(1).clone(),
            self.cluster.clock(1),
            self.metrics.clone(),
            settings,
        )
    }

    fn worker(&self) -> Notifications {
        let from = "shop@shop.example";
        let config = MailerConfig::new("127.0.0.1", self.server.port, Security::Plain, from);
        let mailer = Arc::new(Mailer::new(&config).unwrap());
        let mail = Mail {
            mailer,
            domain: "shop.example".into(),
            public_base: "https://shop.example".into(),
            console_base: "https://shop.example".into(),
            is_public: true,
            guests: None,
            downloads: None,
            themes: Arc::default(),
            fonts: Arc::new(|_| Err(std::io::ErrorKind::NotFound.into())),
        };
        Notifications::new(Arc::new(move |_| Ok(Some(mail.clone()))), self.keys.clone())
    }

    fn work(&self) -> (CancellationToken, JoinHandle<()>) {
        self.start(self.worker())
    }

    fn start(&self, worker: Notifications) -> (CancellationToken, JoinHandle<()>) {
        let replica = self.cluster.replica(1);
        replica.peers.set_condition(|| Condition {
            works: true,
            unready: Vec::new(),
            ..Condition::starting()
        });
        let stop = CancellationToken::new();
        let supervisor = Supervisor::for_test(1, replica, self.context(), &stop);
        (stop, tokio::spawn(supervisor.run(Box::new(worker))))
    }

    /// Restarts the node with its clock this much ahead of the start.
    async fn away(&mut self, ahead_ms: u64) {
        self.cluster.stop(1).await;
        self.cluster.restart_with_clock(1, ahead_ms as i64).await;
        self.cluster.replica(1).ready(LIMIT).await.unwrap();
    }

    /// Requests a sign-in code. Each `person` has an own limit.
    async fn request_code(&self, person: u8, to: &str) {
        let message = Message::SignInCode("12345678".into());
        let mail =
            self.keys.seal(&AccountMail { to: to.into(), language: Language::GERMAN, message }).unwrap();
        let address = [person; 32];
        let device = [person; 16];
        let tag = [person; 32];
        self.run(RequestSignInCode { address, device, is_known: false, tag, mail }).await;
    }

    /// Returns how often the server has heard this line.
    fn heard(&self, line: &str) -> usize {
        self.server.said().iter().filter(|said| *said == line).count()
    }

    fn notifications(&self) -> Vec<(u64, Notification)> {
        let view = self.cluster.replica(1).store.view().in_scope(STORE);
        view.scan::<Records>(Span::all()).map(Result::unwrap).collect()
    }

    fn count(&self, status: Status) -> usize {
        self.notifications().iter().filter(|(_, found)| found.state.status() == status).count()
    }

    fn tries(&self) -> u32 {
        self.notifications().iter().map(|(_, found)| found.tries).sum()
    }

    fn is_held_back(&self) -> bool {
        self.metrics.render().unwrap().contains(r#"shopnode_effects_held_back{kind="mail"} 1"#)
    }
}

async fn end((stop, worker): (CancellationToken, JoinHandle<()>)) {
    stop.cancel();
    worker.await.unwrap();
}

#[tokio::test]
async fn a_long_waiting_list_gets_one_email_each() {
    let harness = Harness::new(0, Vec::new()).await;
    let mut settings = Box::<StorefrontSettings>::default();
    settings.forms.back_in_stock = true;
    harness.run(UpdateStorefront { if_revision: None, settings, password: None }).await;
    let stock =
        |on_hand| SetStock { sku: "sample-1".parse().unwrap(), location: None, on_hand, if_on_hand: None };
    harness.run(stock(0)).await;
    // More than one command releases.
    let addresses = Vec::from_iter((0..105).map(|number| format!("fan{number}@example.com")));
    for email in addresses.iter().cloned().map(shop::Private) {
        harness
            .run(shop::subscriber::RequestStockNotice { email, language: "en".into(), sku: stock(0).sku })
            .await;
    }
    let worker = harness.work();
    harness.run(stock(1)).await;
    let emails = |to: &String| harness.heard(&format!("RCPT TO:<{to}>"));
    until("somebody is not notified", || addresses.iter().all(|to| emails(to) > 0)).await;
    end(worker).await;
    assert_eq!(addresses.iter().map(emails).sum::<usize>(), addresses.len());
}

// Runs on one thread, so that the test captures the worker's log.
#[tokio::test]
async fn a_server_that_accepts_nothing_loses_no_mail_and_is_logged_once() {
    let mut harness = Harness::new(40, vec![("connect", "554 no service for you")]).await;
    let (log, _logged) = Log::begin();
    let worker = harness.work();
    until("the server is not tried again", || harness.server.connections() >= 20).await;
    assert!(harness.is_held_back());
    end(worker).await;
    // The outage lasts over a weekend.
    harness.away(72 * HOUR).await;
    assert_eq!(harness.count(Status::Pending), 40);
    assert!(harness.notifications().iter().any(|(_, found)| found.tries == 0), "not all are tried in vain");
    assert_eq!((log.count("sending is paused"), log.count("554")), (1, 1), "once, and no line a mail");

    harness.server.answer(vec![("RCPT", "550 5.4.5 Daily user sending limit exceeded")]);
    let worker = harness.work();
    let before = harness.server.connections();
    until("the quota is not met", || harness.server.connections() >= before + 20).await;
    assert_eq!(
        (harness.count(Status::Pending), log.count("sending is paused")),
        (40, 2),
        "another reason is news"
    );
    harness.server.answer(Vec::new());
    until("not all mails are sent", || harness.count(Status::Sent) == 40).await;
    end(worker).await;
    assert_eq!((log.count("sending is paused"), log.count("sending has resumed")), (2, 1));
    assert!(!harness.is_held_back());
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_rate_limit_with_a_permanent_code_loses_no_mail() {
    let harness = Harness::new(3, vec![(".", "550 Too many requests.")]).await;
    let worker = harness.work();
    until("the emails are not tried again", || harness.heard(".") > 3).await;
    harness.server.answer(Vec::new());
    until("not all emails are sent", || harness.count(Status::Sent) == 3).await;
    end(worker).await;
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_deferred_mail_is_tried_for_a_month_and_again_when_staff_ask() {
    let mut harness = Harness::new(1, vec![("RCPT", "451 4.7.1 greylisted")]).await;
    let worker = harness.work();
    until("it is not tried often", || harness.tries() >= MIN_TRIES).await;
    end(worker).await;
    assert_eq!((harness.count(Status::Pending), harness.tries()), (1, MIN_TRIES), "now the pauses are long");
    assert!(!harness.is_held_back(), "others may leave");

    harness.away(PATIENCE_MILLIS - HOUR).await;
    let worker = harness.work();
    until("it is not tried again", || harness.tries() > MIN_TRIES).await;
    end(worker).await;
    assert_eq!(harness.count(Status::Pending), 1);

    harness.away(PATIENCE_MILLIS + HOUR).await;
    let worker = harness.work();
    until("it is not given up", || harness.count(Status::Failed) == 1).await;
    let seq = harness.notifications()[0].0;
    harness.server.answer(vec![("RCPT", "451 4.7.1 greylisted for a moment")]);
    harness.run(RetryNotification { seq }).await;
    until("it is not tried again for staff", || harness.tries() >= 2).await;
    harness.server.answer(Vec::new());
    until("it is not sent", || harness.count(Status::Sent) == 1).await;
    end(worker).await;
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_mail_that_the_server_never_confirms_is_not_sent_for_ever() {
    let harness = Harness::new(1, vec![("connect", "554 no service for you")]).await;
    let worker = harness.work();
    // Tries from before, which the server refused, do not count.
    until("it is not tried often", || harness.tries() >= MIN_TRIES).await;
    harness.server.answer(vec![(".", "hang up")]);
    until("it is not given up", || harness.count(Status::Failed) == 1).await;
    let given = harness.server.said().iter().filter(|line| *line == ".").count();
    assert_eq!(given, MAX_UNANSWERED as usize);
    end(worker).await;
    harness.cluster.close().await;
}

#[tokio::test]
async fn an_outage_ends_no_mail_however_long_it_is() {
    let mut harness = Harness::new(1, vec![("connect", "554 no service for you")]).await;
    let worker = harness.work();
    until("it is not tried often", || harness.tries() >= MIN_TRIES).await;
    end(worker).await;
    harness.away(PATIENCE_MILLIS + HOUR).await;
    let before = harness.tries();
    let worker = harness.work();
    until("it is not tried again", || harness.tries() > before).await;
    assert_eq!(harness.count(Status::Pending), 1);
    harness.server.answer(Vec::new());
    until("it is not sent", || harness.count(Status::Sent) == 1).await;
    end(worker).await;
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_emails_of_an_open_storefront_wait_for_a_mail_server() {
    use shop::storefront::{Access, StorefrontSettings, UpdateStorefront};

    let harness = Harness::new(1, Vec::new()).await;
    for (access, kept) in [(Access::Off, 0), (Access::Open, 1)] {
        let settings = Box::new(StorefrontSettings { access, ..StorefrontSettings::default() });
        harness.run(UpdateStorefront { if_revision: None, settings, password: None }).await;
        let view = harness.cluster.replica(1).store.view().in_scope(STORE);
        let now = harness.cluster.clock(1).now();
        let (found, _) = super::agenda::news(&view, None, 0, now, shop::VERSIONS.most).unwrap();
        assert_eq!(found.items.len(), kept);
    }
    harness.cluster.close().await;
}

#[tokio::test]
async fn an_email_waits_three_days_for_a_mail_server() {
    let mut harness = Harness::new(1, Vec::new()).await;
    let access = shop::storefront::Access::Open;
    let settings = Box::new(StorefrontSettings { access, ..StorefrontSettings::default() });
    harness.run(UpdateStorefront { if_revision: None, settings, password: None }).await;
    for status in [Status::Pending, Status::Failed] {
        if status == Status::Failed {
            harness.away(derive::NEWS_MILLIS + HOUR).await;
        }
        let worker = harness.start(Notifications::new(Arc::new(|_| Ok(None)), harness.keys.clone()));
        until("the email has another status", || harness.count(status) == 1).await;
        end(worker).await;
    }
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_failed_refund_is_logged_once_for_the_operator() {
    let harness = Harness::new(0, Vec::new()).await;
    let payment = harness.paid_order().await;
    let order = payment.order();
    harness.run(CancelOrder { order, caller: Caller::Staff }).await;
    let failed = RefundReport {
        payment: None,
        refund: Some(RefundId::of(order, 1)),
        object: "re_1".into(),
        status: RefundStatus::Failed,
        amount: Money::new(999, Currency::EUR),
        failure: Some("expired_or_canceled_card".into()),
    };
    harness.hear(Report::Refund(failed)).await;
    let (log, _logged) = Log::begin();
    let counted = || harness.metrics.render().unwrap().contains("shopnode_refunds_failed_total 1\n");
    for _ in ["the first worker", "and the one that takes over"] {
        let worker = harness.work();
        until("it is not counted", counted).await;
        until("the mails are not sent", || harness.count(Status::Sent) >= 1).await;
        end(worker).await;
        let sentence = format!("`shopctl order get {order}` shows the command");
        assert_eq!((log.count("a refund failed"), log.count(&sentence)), (1, 1));
        assert_eq!(log.count(&format!("order={order}")), 1);
    }

    let waiting = || {
        let view = harness.cluster.replica(1).store.view().in_scope(STORE);
        for_findings(&view, harness.cluster.clock(1).now()).unwrap().refunds_failed
    };
    assert_eq!(waiting(), 0, "nothing is known without an index");
    harness.run(TakeLease { queue: "retention".into(), holder: 1, after_epoch: 0 }).await;
    let fence = Fence { queue: "retention".into(), epoch: 1 };
    harness.run(IndexFailedRefunds { fence, orders: 100 }).await;
    assert_eq!(waiting(), 1);
    harness.run(RequestRefund { payment, amount: None }).await;
    assert_eq!(waiting(), 0, "it is sent again");
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_customer_hears_that_a_confirmed_order_is_canceled() {
    let harness = Harness::new(0, Vec::new()).await;
    let paid = harness.paid_order().await.order();
    let Outcome::Order(order::Outcome::Order(waiting, _)) = harness.run(order_by_card()).await else {
        panic!("no order")
    };
    for order in [paid, waiting] {
        harness.run(CancelOrder { order, caller: Caller::Staff }).await;
    }
    let follows = || {
        let view = harness.cluster.replica(1).store.view().in_scope(STORE);
        let (found, _) =
            derive::after(&view, 0, harness.cluster.clock(1).now(), shop::VERSIONS.most, 100).unwrap();
        found.items.iter().map(|item| (item.kind, item.order)).collect::<Vec<_>>()
    };
    assert_eq!(
        follows(),
        [(Kind::Confirmed, paid), (Kind::Canceled, paid)],
        "nobody waits for the other one"
    );

    let worker = harness.work();
    until("the mails are not sent", || harness.count(Status::Sent) == 2).await;
    end(worker).await;
    let is_subject = |line: &&String| line.starts_with("Subject:") && line.ends_with("canceled");
    assert_eq!(harness.server.said().iter().filter(is_subject).count(), 1, "{:?}", harness.server.said());
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_prepayment_brings_one_reminder_and_one_notice_for_each_address() {
    let mut harness = Harness::new(0, Vec::new()).await;
    let mut content = free_sample();
    content.title = "Tea".into();
    content.slug = "tea".parse().unwrap();
    content.variants[0].sku = "TEA-1".parse().unwrap();
    content.variants[0].prices = vec![Money::new(999, Currency::EUR)];
    content.variants[0].backorder = Backorder::Allow;
    harness.run(CreateProduct { content }).await;
    let method = serde_json::json!([{"id": "transfer", "kind": "prepayment", "title": "Transfer"}]);
    let offline_methods = serde_json::from_value(method).unwrap();
    let settings = Settings { manual_payments: true, offline_methods, ..Settings::default() };
    harness.run(UpdateSettings { if_revision: None, settings }).await;
    let order_emails = vec!["a@shop.example".into(), "b@shop.example".into()];
    let settings = Box::new(StorefrontSettings { order_emails, ..Default::default() });
    harness.run(UpdateStorefront { if_revision: None, settings, password: None }).await;
    let payment = Some(Choice { provider: Provider::Manual, method: "transfer".into(), capture: None });
    harness.run(order::PlaceOrder { payment, ..order_by_card() }).await;

    let worker = harness.work();
    until("the mails are not sent", || harness.count(Status::Sent) == 3).await;
    end(worker).await;
    harness.away(4 * 24 * HOUR).await;
    let worker = harness.work();
    until("the reminder is not sent", || harness.count(Status::Sent) == 4).await;
    end(worker).await;
    let said = harness.server.said();
    let count = |start: &str| said.iter().filter(|line| line.starts_with(start)).count();
    assert_eq!(["To: a@", "To: b@", "To: ada@", "Subject: Shop: payment reminder"].map(count), [1, 1, 2, 1]);
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_rush_that_does_not_end_only_delays_emails() {
    let mut harness = Harness::new(3, Vec::new()).await;
    let worker = harness.start(Notifications { rush: Rush::endless(), ..harness.worker() });
    until("the emails are not queued", || harness.notifications().len() == 3).await;
    harness.request_code(1, "eve@example.com").await;
    until("the code waits too", || harness.heard(".") > 0).await;
    end(worker).await;
    assert_eq!((harness.heard("."), harness.count(Status::Pending)), (1, 3));

    harness.away(DELAY_MILLIS).await;
    let worker = harness.start(Notifications { rush: Rush::endless(), ..harness.worker() });
    until("the delayed emails are not sent", || harness.count(Status::Sent) == 3).await;
    end(worker).await;
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_code_has_the_design_of_the_other_emails() {
    let harness = Harness::new(0, Vec::new()).await;
    harness.request_code(1, "eve@example.com").await;
    let worker = harness.work();
    until("the code is not sent", || harness.heard(".") == 1).await;
    end(worker).await;
    // The HTML is quoted-printable.
    let sent = harness.server.said().join("\n").replace("=\n", "").replace("=3D", "=");
    for part in ["class=\"card\"", "center\">12345678</p>", "/login/code#c=12345678</a>"] {
        assert!(sent.contains(part), "no {part} in {sent}");
    }
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_code_goes_first_a_stop_reports_what_runs_and_throttling_costs_no_try() {
    let harness = Harness::new(3, vec![("RCPT", "451 4.7.1 greylisted")]).await;
    harness.request_code(1, "eve@example.com").await;
    let waiting = || {
        let view = harness.cluster.replica(1).store.view().in_scope(STORE);
        user::account_mails(&view, 9).unwrap().len()
    };
    let worker = harness.work();
    let first = || harness.server.said().into_iter().find(|line| line.starts_with("RCPT"));
    until("the code is not tried", || first().is_some()).await;
    let first = first().unwrap();
    assert!(first.contains("eve@example.com") && waiting() == 1, "{first}");
    harness.server.answer(Vec::new());
    until("the code is not sent", || waiting() == 0).await;
    until("the mails are not sent", || harness.count(Status::Sent) == 3).await;
    end(worker).await;
    assert_eq!(harness.heard("12345678"), 1, "{:?}", harness.server.said());

    // The window is full of emails that the server is slow to accept, and more wait.
    harness.server.answer(vec![(".", "wait")]);
    for _ in 0..20 {
        harness.run(order_of_sample(None)).await;
    }
    let tries = harness.tries();
    let (log, _logged) = Log::begin();
    let worker = harness.work();
    until("emails are not sent side by side", || harness.heard(".") == 4 + 8).await;
    harness.request_code(2, "bob@example.com").await;
    until("the code waits for the backlog", || harness.heard("12345678") == 2).await;
    worker.0.cancel();
    tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    assert!(!worker.1.is_finished(), "the worker stops before it knows the results");
    harness.server.answer(Vec::new());
    end(worker).await;
    assert_eq!((waiting(), harness.count(Status::Sent) + 2), (0, harness.heard(".")));

    for _ in 0..4 {
        harness.run(order_of_sample(None)).await;
    }
    harness.server.answer(vec![(".", "wait")]);
    harness.server.limit_connections(3);
    let before = harness.server.connections();
    let worker = harness.work();
    until("no connection is refused", || harness.server.connections() > before + 3).await;
    harness.server.answer(Vec::new());
    until("the backlog is not sent", || harness.count(Status::Sent) == 27).await;
    end(worker).await;
    assert_eq!((harness.heard("."), harness.tries() - tries), (27 + 2, 24), "each email once");
    assert_eq!(log.count("sending is paused"), 0);
    harness.cluster.close().await;
}
