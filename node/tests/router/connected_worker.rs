//! The payment worker of a real node, with a connected provider that remembers no key and sends no webhook.

use std::sync::{Arc, Mutex, MutexGuard};

use shop::catalog::{self, CreateProduct};
use shop::ids::{OrderId, PaymentId};
use shop::inventory::CreateLocation;
use shop::order::testing::{Desk, lines, sku};
use shop::order::{self, Order, PlaceOrder, Status};
use shop::payment::{
    Choice, CurrencyRule, Dispute, DisputeStatus, Provider, RefundState, RequestRefund, Rules, State,
};
use shop::providers::{Account, Connection, RemoveConnection, SetConnection};
use shop::{Actor, Command, Currency, Outcome, Timestamp};
use shopnode_auth::GuestTokens;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::testing::{Cluster, LIMIT, until};
use shopnode_integrations::payment::{
    Call, CallError, Capture, CreateSession, Hint, HostedPayments, NextAction, Observed, ObservedRefund,
    ObservedSession, PaymentStatus, Refund, RefundStatus, Retrieve,
};
use shopnode_workers::fixtures::connected_payments;
use tokio_util::task::AbortOnDropHandle;

#[derive(Default)]
struct Wallet(Mutex<Books>);

#[derive(Default)]
struct Books {
    /// A payment's id is its position. The buyer approves each at once.
    payments: Vec<Observed>,
    captures: usize,
    disputes: Vec<Dispute>,
    /// The payments that are listed as refunded.
    refunded: Vec<Hint>,
    /// Whether the next refund never arrives.
    drops_refund: bool,
    fails_next_look_up: bool,
    is_silent: bool,
    /// Whether sweeps learn nothing.
    hides_changes: bool,
}

impl Books {
    fn payment(&mut self, id: &str) -> &mut Observed {
        &mut self.payments[id.parse::<usize>().unwrap()]
    }
}

impl Wallet {
    fn books(&self) -> MutexGuard<'_, Books> {
        self.0.lock().unwrap()
    }
}

fn lost<T: 'static>() -> Call<'static, T> {
    Box::pin(async { Err(CallError::Unknown { code: "connection_lost".into(), detail: String::new() }) })
}

/// Every capture and refund loses its response.
impl HostedPayments for Wallet {
    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession> {
        assert!(request.email.is_none(), "it may not see personal data");
        let mut books = self.books();
        let id = books.payments.len().to_string();
        let attempt = Some(request.attempt_id.clone());
        let payment = Observed::new(id, attempt, PaymentStatus::Authorized, request.amount);
        books.payments.push(payment.clone().with_refunds(Vec::new()));
        if books.is_silent {
            return Box::pin(std::future::pending());
        }
        let next_action = NextAction::Redirect { url: "http://127.0.0.1/pay".into() };
        Box::pin(async move {
            Ok(Observed { status: PaymentStatus::RequiresAction { next_action }, ..payment }.into())
        })
    }

    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession> {
        Box::pin(async move { Ok(self.retrieve(request).await?.into()) })
    }

    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed> {
        if std::mem::take(&mut self.books().fails_next_look_up) {
            return lost();
        }
        Box::pin(async move { Ok(self.books().payment(&request.provider_id).clone()) })
    }

    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed> {
        let mut books = self.books();
        books.captures += 1;
        let payment = books.payment(&request.provider_id);
        payment.status = PaymentStatus::Captured;
        payment.captured_minor = payment.amount.amount;
        lost()
    }

    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund> {
        let mut books = self.books();
        if !std::mem::take(&mut books.drops_refund) {
            let refunds = &mut books.payment(&request.provider_id).refunds;
            let id = refunds.len().to_string();
            let ours = Some(request.refund_id.clone());
            refunds.push(ObservedRefund::new(id, ours, RefundStatus::Succeeded, request.amount));
        }
        lost()
    }

    fn disputes<'a>(&'a self, _: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        Box::pin(async move { Ok(self.books().disputes.clone()) })
    }

    fn changed_since(&self, _: Timestamp) -> Call<'_, Vec<Hint>> {
        let books = self.books();
        let listed = books.disputes.iter().filter(|_| !books.hides_changes);
        let hints = listed.map(|_| Hint::Reference("0".into())).collect();
        Box::pin(async move { Ok(hints) })
    }

    fn refunded_since(&self, _: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async move { Ok(self.books().refunded.clone()) })
    }
}

fn dispute(amount: shop::Money) -> Dispute {
    let status = DisputeStatus::NeedsResponse;
    Dispute { object: "d".into(), status, amount, reason: "other".into(), respond_by: None }
}

struct Node {
    cluster: Cluster,
    wallet: Arc<Wallet>,
    silent: Arc<Wallet>,
    worker: Option<AbortOnDropHandle<()>>,
}

impl Node {
    async fn new() -> Self {
        let cluster = Cluster::over_quic(1).await;
        let mut node = Self { cluster, wallet: Arc::default(), silent: Arc::default(), worker: None };
        node.silent.books().is_silent = true;
        for to in node.cluster.replica(1).host.active_version() + 1..=shop::VERSIONS.most {
            node.run(shop::cluster::RaiseActiveVersion { to, program: "0.4.0".into() }.into()).await;
        }
        let desk = Desk::new();
        let cup = catalog::sku(&desk.harness.view(), &sku("CUP-1")).unwrap().unwrap().product;
        let content = catalog::product(&desk.harness.view(), cup).unwrap().unwrap().content();
        node.run(CreateLocation { name: "Main".into() }.into()).await;
        node.run(
            CreateProduct { content: catalog::Content { category: None, category_title: None, ..content } }
                .into(),
        )
        .await;
        for name in ["wallet", "silent"] {
            let mut connection =
                Connection::new(name.parse().unwrap(), "extension", name, Account::default());
            let currencies = vec![CurrencyRule { currency: Currency::EUR, minimum: 1, step: 1 }];
            connection.payments = Some(Rules { shop_captures: true, currencies, ..Rules::default() });
            connection.sees_personal_data = false;
            node.run(SetConnection { if_revision: None, connection: Box::new(connection) }.into()).await;
        }
        node.work();
        node
    }

    fn work(&mut self) {
        let clients: [Arc<dyn HostedPayments>; 2] = [self.wallet.clone(), self.silent.clone()];
        let guests =
            GuestTokens::new(&SealKey::create(tempfile::tempdir().unwrap().path()).unwrap()).unwrap();
        self.worker = Some(connected_payments(
            &self.cluster,
            guests,
            Arc::new(move |stored| Ok(clients[usize::from(stored.title == "silent")].clone())),
        ));
    }

    async fn stop(&mut self) {
        self.worker = None;
        self.cluster.stop(1).await;
    }

    /// Starts the node again when no earlier call can still take effect.
    async fn resume_later(&mut self) {
        self.resume_after(11).await;
    }

    async fn resume_after(&mut self, minutes: i64) {
        self.cluster.restart_with_clock(1, minutes * 60_000).await;
        self.cluster.replica(1).ready(LIMIT).await.unwrap();
        self.work();
    }

    async fn run(&self, command: Command) -> Outcome {
        self.cluster.replica(1).proposer.run(Actor::System, command).await.unwrap().result.unwrap()
    }

    async fn place(&self, name: &str) -> OrderId {
        let payment = Some(Choice { provider: Provider::Connected, method: name.into(), capture: None });
        match self.run(PlaceOrder { payment, ..lines(&[("CUP-1", 4)]) }.into()).await {
            Outcome::Order(order::Outcome::Order(id, _)) => id,
            other => panic!("{other:?}"),
        }
    }

    async fn buy(&self) -> OrderId {
        let id = self.place("wallet").await;
        until("the order is paid", || self.order(id).status == Status::Open).await;
        id
    }

    async fn refund(&self, id: OrderId, amount: i64, state: RefundState) {
        self.run(RequestRefund { payment: PaymentId::of(id, 1), amount: Some(amount) }.into()).await;
        let is_there = || self.order(id).refunds.iter().any(|it| (it.amount, it.state) == (amount, state));
        until(&format!("the refund of {amount} is {state:?}"), is_there).await;
    }

    fn connection(&self) -> Connection {
        let view = self.cluster.replica(1).store.view().in_scope(STORE);
        shop::providers::connection(&view, "wallet").unwrap().unwrap()
    }

    fn order(&self, id: OrderId) -> Order {
        order::queries::get(&self.cluster.replica(1).store.view().in_scope(STORE), id).unwrap().unwrap()
    }
}

#[tokio::test]
async fn money_moves_once_although_responses_are_lost() {
    let mut node = Node::new().await;
    let id = node.buy().await;
    let amount = shop::Money::new(50, Currency::EUR);
    let in_dashboard = ObservedRefund::new("by-hand".into(), None, RefundStatus::Succeeded, amount);
    node.wallet.books().payment("0").refunds.push(in_dashboard);
    node.refund(id, 50, RefundState::Succeeded).await;
    node.refund(id, 100, RefundState::Succeeded).await;
    node.wallet.books().drops_refund = true;
    node.refund(id, 200, RefundState::Unknown).await;

    node.stop().await;
    node.wallet.books().disputes.push(dispute(amount));
    node.wallet.books().hides_changes = true;
    node.resume_later().await;
    // The disputed money waits.
    let is_sent =
        || node.order(id).refunds.iter().any(|it| (it.amount, it.state) == (150, RefundState::Succeeded));
    until("the refund is sent again", is_sent).await;
    let refunds = Vec::from_iter(node.wallet.books().payment("0").refunds.iter().map(|it| it.amount.amount));
    assert_eq!(
        (node.wallet.books().captures, refunds, node.order(id).is_test()),
        (1, vec![50, 100, 150], true)
    );

    let mut connection = Box::new(node.connection());
    connection.account.is_live = true;
    let removal = RemoveConnection { name: connection.name.clone() };
    for (change, amount) in
        [(SetConnection { if_revision: None, connection }.into(), 30), (removal.into(), 40)]
    {
        node.run(change).await;
        node.refund(id, amount, RefundState::Failed).await;
        assert_eq!(node.order(id).refunds.pop().unwrap().failure.as_deref(), Some("connection_removed"));
    }
    node.stop().await;
}

#[tokio::test]
async fn no_refund_is_sent_before_the_provider_has_listed_its_own() {
    let mut node = Node::new().await;
    let id = node.buy().await;
    let amount = shop::Money::new(50, Currency::EUR);
    let in_dashboard = ObservedRefund::new("by-hand".into(), None, RefundStatus::Succeeded, amount);
    node.wallet.books().payment("0").refunds.push(in_dashboard);
    node.wallet.books().fails_next_look_up = true;
    node.refund(id, 50, RefundState::Succeeded).await;
    assert!(!node.wallet.books().fails_next_look_up);
    assert_eq!(node.wallet.books().payment("0").refunds.len(), 1);
    node.stop().await;
}

#[tokio::test]
async fn a_sweep_finds_a_refund_from_the_dashboard_and_a_dispute() {
    let mut node = Node::new().await;
    let id = node.buy().await;
    node.stop().await;
    let amount = shop::Money::new(50, Currency::EUR);
    let in_dashboard = ObservedRefund::new("by-hand".into(), None, RefundStatus::Succeeded, amount);
    node.wallet.books().payment("0").refunds.push(in_dashboard);
    node.wallet.books().refunded.push(Hint::Attempt(PaymentId::of(id, 1)));

    node.resume_later().await;
    until("the refund is found", || node.order(id).refunds.iter().any(|it| it.amount == 50)).await;
    node.stop().await;
    node.wallet.books().refunded.clear();
    node.wallet.books().disputes.push(dispute(amount));

    node.resume_after(22).await;
    until("the dispute is found", || node.order(id).disputes().count() == 1).await;
    node.stop().await;
}

#[tokio::test]
async fn a_silent_or_wrong_provider_delays_only_its_own_payments() {
    let mut node = Node::new().await;
    for _ in 0..20 {
        node.place("silent").await;
    }
    until("its calls hang", || node.silent.books().payments.len() >= 9).await;
    node.buy().await;
    assert!(node.silent.books().payments.len() < 20, "the others still wait");

    let id = node.place("wallet").await;
    until("the page exists", || node.wallet.books().payments.len() == 2).await;
    node.wallet.books().payment("1").provider_id = "0".into();
    let is_reported = || {
        let failures = node.connection().failures;
        assert!(!failures.contains_key("payment.capture"), "one lost response is no finding");
        failures.values().any(|it| it.message.contains("is about another payment"))
    };
    until("the connection shows the failure", is_reported).await;
    assert_ne!(node.order(id).attempts[0].state, State::Captured);
    node.stop().await;
}

#[tokio::test]
async fn an_open_order_gets_the_refund_that_a_restore_has_lost() {
    let mut node = Node::new().await;
    let id = node.buy().await;
    let moment = node.order(id).created_at;
    node.run(shop::restore::RecordRestore { moment, report: String::new() }.into()).await;
    node.stop().await;
    let ours = shop::ids::RefundId::of(id, 1).to_string();
    let amount = shop::Money::new(50, Currency::EUR);
    let refund = ObservedRefund::new("lost".into(), Some(ours), RefundStatus::Succeeded, amount);
    node.wallet.books().payment("0").refunds.push(refund);

    node.resume_later().await;
    until("the refund is found", || node.order(id).refunds.iter().any(|it| it.amount == 50)).await;
    node.stop().await;
    node.wallet.books().refunded.clear();
    node.wallet.books().disputes.push(dispute(amount));

    node.resume_after(22).await;
    until("the dispute is found", || node.order(id).disputes().count() == 1).await;
    node.stop().await;
}
