//! Tests rules that hold after any sequence of events: rules about stock, money, numbers and queues.
//!
//! A failure prints the smallest sequence of steps that shows it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::{Just, ProptestConfig, Strategy, any, prop_oneof};
use proptest::test_runner::RngSeed;
use storage::{MemoryEngine, Read, SledEngine, Span};

use crate::actor::Caller;
use crate::broker::Events;
use crate::catalog::{Sku, Skus};
use crate::event::Event;
use crate::ids::{LocationId, OrderId, PaymentId, RefundId};
use crate::inventory::{self, AdjustStock, CreateLocation, Levels, SetStock, Stock, TransferStock};
use crate::invoice::IssueOn;
use crate::money::{Currency, Money};
use crate::order::downloads::Access;
use crate::order::guest_holds::GuestHolds;
use crate::order::testing::{
    Desk, card, edit, fence, hosted, lines, refund, refund_report, report, session, sku,
};
use crate::order::{
    self, CancelOrder, CancelUnits, EditOrder, ExpireOrder, FulfilOrder, Hold, Order, Orders, OrdersByStatus,
    PlaceOrder, Status,
};
use crate::payment::gift_card::{GiftCards, GiftCode};
use crate::payment::{
    self, CaptureMode, Choice, FailedRefunds, IndexFailedRefunds, IndexStates, IssueGiftCard, IssueRefund,
    MarkPaid, MarkSending, Observe, OpenAttempt, PaymentStatus, PaymentWork, PaymentsByState, Provider,
    RefundOrder, RefundState, RefundStatus, Report, ReportAbsent, ReportKeptError, ReportNoAnswer,
    ReportRefused, RequestCapture, RequestRefund, RequestVoid, Source, State, Step, has_failed_refund,
    next_step,
};
use crate::pricing::{Occasion, Rules};
use crate::testing::Harness;
use crate::version::{BALANCE_SINCE, VERSIONS};

const SKUS: [&str; 3] = ["TEA-1", "POT-1", "CUP-1"];

/// How the provider responds to a call.
#[derive(Debug, Clone, Copy)]
enum Answer {
    Says(PaymentStatus),
    Silence,
    /// An error that the provider stores under the call's key, whether it executed the call or not.
    KeptError,
    Refusal,
    /// The worker crashes before it reports.
    Crash,
}

#[derive(Debug, Clone)]
enum Action {
    Place {
        wanted: Vec<(usize, u32)>,
        manual_capture: bool,
        by_hand: bool,
    },
    /// Executes the next payment step of an order.
    Work(usize, Answer),
    /// Delivers a webhook, perhaps an old one.
    Hear {
        order: usize,
        attempt: u8,
        status: PaymentStatus,
        poll: bool,
    },
    HearRefund {
        order: usize,
        refund: u8,
        status: RefundStatus,
    },
    Cancel(usize),
    Pay(usize),
    /// Pays an order on the provider's page, or places one that is paid there.
    PayHosted(Option<usize>),
    GiveUp(usize),
    PayByHand(usize),
    /// Issues a gift card with this amount.
    Issue(i64),
    /// Pays an order with the newest gift card, or places one with it.
    PayByGiftCard(Option<usize>),
    RefundOrder(usize, Option<i64>),
    Capture(usize, Option<i64>),
    Void(usize),
    Refund(usize, Option<i64>),
    Ship(usize, Option<(u16, u32)>),
    CancelUnits(usize, Option<(u16, u32)>),
    /// Adds units of a SKU, and removes units of a line.
    Edit(usize, Option<(usize, u32)>, Option<(u16, u32)>),
    /// Refunds shipped and unshipped units.
    RefundUnits(usize, Option<(u16, u32)>, Option<(u16, u32)>, Option<bool>),
    /// Places an order that is paid at once, so that later actions often find one.
    Buy,
    Set(usize, i64),
    Adjust(usize, i64),
    Transfer(usize, i64),
    /// Gives the pot another SKU, or its first one again.
    Rename,
    Wait(u64),
    /// Raises the active version by one, up to the highest that this release supports.
    Upgrade,
    /// Executes one step of filling the indexes of payments by state and of failed refunds.
    Index(u32),
}

fn status() -> impl Strategy<Value = PaymentStatus> {
    prop_oneof![
        1 => Just(PaymentStatus::Processing),
        1 => Just(PaymentStatus::RequiresAction),
        1 => Just(PaymentStatus::Declined),
        1 => Just(PaymentStatus::Authorized),
        1 => Just(PaymentStatus::Canceled),
        3 => Just(PaymentStatus::Captured),
    ]
}

fn answer() -> impl Strategy<Value = Answer> {
    prop_oneof![
        4 => status().prop_map(Answer::Says),
        1 => Just(Answer::Silence),
        1 => Just(Answer::KeptError),
        1 => Just(Answer::Refusal),
        1 => Just(Answer::Crash),
    ]
}

fn action() -> impl Strategy<Value = Action> {
    let order = || 0..6usize;
    let some = || proptest::option::of(1..5_000i64);
    let units = || proptest::option::of((0..3u16, 1..3u32));
    let refund_status =
        prop_oneof![Just(RefundStatus::Pending), Just(RefundStatus::Succeeded), Just(RefundStatus::Failed)];
    prop_oneof![
        4 => (vec((0..3usize, 1..4u32), 1..4), any::<bool>(), proptest::bool::weighted(0.1))
            .prop_map(|(wanted, manual_capture, by_hand)| Action::Place { wanted, manual_capture, by_hand }),
        10 => (order(), answer()).prop_map(|(order, answer)| Action::Work(order, answer)),
        3 => (order(), 1..3u8, status(), any::<bool>())
            .prop_map(|(order, attempt, status, poll)| Action::Hear { order, attempt, status, poll }),
        2 => (order(), 1..3u8, refund_status)
            .prop_map(|(order, refund, status)| Action::HearRefund { order, refund, status }),
        2 => order().prop_map(Action::Cancel),
        2 => order().prop_map(Action::Pay),
        3 => proptest::option::of(order()).prop_map(Action::PayHosted),
        1 => order().prop_map(Action::GiveUp),
        1 => order().prop_map(Action::PayByHand),
        1 => (order(), some()).prop_map(|(order, amount)| Action::Capture(order, amount)),
        1 => order().prop_map(Action::Void),
        2 => (1..4_000i64).prop_map(Action::Issue),
        3 => proptest::option::of(order()).prop_map(Action::PayByGiftCard),
        1 => (order(), some()).prop_map(|(order, amount)| Action::RefundOrder(order, amount)),
        1 => (order(), some()).prop_map(|(order, amount)| Action::Refund(order, amount)),
        2 => (order(), proptest::option::of((0..3u16, 1..4u32))).prop_map(|(order, part)| Action::Ship(order, part)),
        2 => (order(), proptest::option::of((0..3u16, 1..4u32)))
            .prop_map(|(order, part)| Action::CancelUnits(order, part)),
        5 => (order(), proptest::option::of((0..3usize, 1..4u32)), units())
            .prop_map(|(order, add, remove)| Action::Edit(order, add, remove)),
        3 => (order(), units(), units(), any::<Option<bool>>())
            .prop_map(|(order, shipped, unshipped, restock)| Action::RefundUnits(order, shipped, unshipped, restock)),
        2 => Just(Action::Buy),
        1 => (0..3usize, 0..15i64).prop_map(|(sku, on_hand)| Action::Set(sku, on_hand)),
        1 => (0..3usize, -5..5i64).prop_map(|(sku, by)| Action::Adjust(sku, by)),
        1 => (0..3usize, 1..5i64).prop_map(|(sku, units)| Action::Transfer(sku, units)),
        2 => prop_oneof![Just(1_000u64), Just(60_000), Just(31 * 60_000), Just(24 * 3_600_000)].prop_map(Action::Wait),
        1 => Just(Action::Rename),
        1 => Just(Action::Upgrade),
        2 => (1..4u32).prop_map(Action::Index),
    ]
}

/// The active version at the beginning: in half of the cases the newest.
fn version() -> impl Strategy<Value = u32> {
    prop_oneof![1 => VERSIONS.least..VERSIONS.most, 1 => Just(VERSIONS.most)]
}

struct World {
    desk: Desk,
    second: LocationId,
    orders: Vec<OrderId>,
    gift_cards: u32,
}

impl World {
    fn new(active_version: u32) -> Self {
        let mut desk = Desk::new();
        desk.harness.active_version = active_version;
        desk.settings(|settings| {
            settings.manual_payments = true;
            settings.guest_hold_units = (active_version >= 10).then_some(6);
        });
        if active_version >= 9 {
            desk.issue_invoices(IssueOn::Payment);
        }
        let outcome = desk.harness.ok(CreateLocation { name: "Second".into() });
        let crate::Outcome::Inventory(inventory::Outcome::LocationCreated(second)) = outcome else {
            panic!("{outcome:?}")
        };
        Self { desk, second: second.id, orders: Vec::new(), gift_cards: 0 }
    }

    /// Runs a command, and checks that a rejection changes nothing.
    fn run(&mut self, command: impl Into<crate::Command>) -> Option<crate::Outcome> {
        let before = self.desk.harness.store.digest();
        match self.desk.harness.run(command) {
            Ok(outcome) => Some(outcome),
            Err(_) => {
                assert_eq!(before, self.desk.harness.store.digest(), "a refused command changed the state");
                None
            }
        }
    }

    fn act(&mut self, action: &Action) {
        let order_at =
            |orders: &[OrderId], position: usize| orders.get(position % orders.len().max(1)).copied();
        let first = |order| PaymentId::of(order, 1);
        match action {
            Action::Place { wanted, manual_capture, by_hand } => {
                let wanted: Vec<(&str, u32)> = wanted.iter().map(|(at, units)| (SKUS[*at], *units)).collect();
                let mut command = lines(&wanted);
                let capture = if *manual_capture { CaptureMode::Manual } else { CaptureMode::Automatic };
                let mut choice = card(capture);
                if *by_hand {
                    choice.provider = Provider::Manual;
                    choice.method = String::new();
                }
                command.payment = Some(choice);
                let actor = self.desk.harness.actor;
                if wanted.first().is_some_and(|(_, units)| units % 2 == 1) {
                    self.desk.harness.actor = crate::Actor::Guest;
                }
                let placed = self.run(command);
                self.desk.harness.actor = actor;
                if let Some(crate::Outcome::Order(order::Outcome::Order(id, _))) = placed {
                    self.orders.push(id);
                }
            }
            Action::Wait(millis) => self.desk.harness.pass_millis(*millis),
            Action::Upgrade => {
                let version = &mut self.desk.harness.active_version;
                *version = (*version + 1).min(VERSIONS.most);
            }
            Action::Index(orders) => {
                self.run(IndexStates { fence: fence(), orders: *orders });
                self.run(IndexFailedRefunds { fence: fence(), orders: *orders });
            }
            Action::Set(at, on_hand) => {
                self.run(SetStock {
                    sku: sku(SKUS[*at]),
                    location: None,
                    on_hand: *on_hand,
                    if_on_hand: None,
                });
            }
            Action::Rename if self.desk.harness.active_version < 9 => {}
            Action::Rename => {
                let is_first =
                    crate::catalog::sku(&self.desk.harness.view(), &sku("POT-1")).expect("a read").is_some();
                let (old, new) = if is_first { ("POT-1", "POT-2") } else { ("POT-2", "POT-1") };
                self.desk.rename(old, new);
            }
            Action::Adjust(at, by) => {
                self.run(AdjustStock { sku: sku(SKUS[*at]), location: None, by: *by, reason: None });
            }
            Action::Transfer(at, quantity) => {
                let from = self.desk.location;
                let to = self.second;
                self.run(TransferStock { sku: sku(SKUS[*at]), from, to, quantity: *quantity });
            }
            Action::Work(at, answer) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.work(order, *answer);
                }
            }
            Action::Hear { order, attempt, status, poll } => {
                if let Some(order) = order_at(&self.orders, *order) {
                    let source = if *poll { Source::Poll } else { Source::Webhook };
                    self.hear(PaymentId::of(order, *attempt), *status, source);
                }
            }
            Action::HearRefund { order, refund, status } => {
                if let Some(order) = order_at(&self.orders, *order) {
                    self.hear_refund(RefundId::of(order, *refund), *status);
                }
            }
            Action::Cancel(at) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(CancelOrder { order, caller: Caller::Staff });
                }
            }
            Action::Pay(at) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    let choice = card(CaptureMode::Automatic);
                    self.run(OpenAttempt { order, caller: Caller::Staff, choice });
                }
            }
            Action::PayHosted(at) => {
                let order = at.and_then(|at| order_at(&self.orders, at));
                self.pay(order, hosted(CaptureMode::Automatic));
            }
            Action::GiveUp(at) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(payment::CancelAttempt { order, caller: Caller::Staff });
                }
            }
            Action::PayByHand(at) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(MarkPaid { order });
                }
            }
            Action::Issue(amount) => {
                self.gift_cards += 1;
                let hash = self.gift_cards.to_string();
                let amount = Money::new(*amount, Currency::EUR);
                self.run(IssueGiftCard {
                    code: GiftCode { hash, ending: "ABCD".into() },
                    amount,
                    expires_at: None,
                });
            }
            Action::PayByGiftCard(at) => self.pay_by_gift_card(at.and_then(|at| order_at(&self.orders, at))),
            Action::RefundOrder(at, amount) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(RefundOrder { order, amount: *amount, items: Default::default() });
                }
            }
            Action::Capture(at, amount) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(RequestCapture { payment: first(order), amount: *amount });
                }
            }
            Action::Void(at) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(RequestVoid { payment: first(order) });
                }
            }
            Action::Refund(at, amount) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(RequestRefund { payment: first(order), amount: *amount });
                }
            }
            Action::CancelUnits(at, part) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.cancel_units(order, *part);
                }
            }
            Action::Buy => {
                if let Ok(order) = self.desk.try_place(lines(&[(SKUS[0], 2), (SKUS[2], 2)])) {
                    self.desk.pay(order);
                    self.orders.push(order);
                }
            }
            Action::Edit(at, add, remove) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    let add = Vec::from_iter(add.map(|(at, units)| (SKUS[at], units)));
                    self.edit(edit(order, &add, remove.as_slice()));
                }
            }
            Action::RefundUnits(at, shipped, unshipped, restock) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    let command = refund(order, shipped.as_slice(), unshipped.as_slice());
                    self.refund_units(IssueRefund { restock: *restock, ..command });
                }
            }
            Action::Ship(at, part) => {
                if let Some(order) = order_at(&self.orders, *at) {
                    self.run(FulfilOrder::new(order, part.iter().copied().collect()));
                }
            }
        }
    }

    fn pay_by_gift_card(&mut self, order: Option<OrderId>) {
        let choice =
            Choice { provider: Provider::GiftCard, method: self.gift_cards.to_string(), capture: None };
        self.pay(order, choice);
    }

    fn pay(&mut self, order: Option<OrderId>, choice: Choice) {
        let outcome = match order {
            Some(order) => self.run(OpenAttempt { order, caller: Caller::Staff, choice }),
            None => self.run(PlaceOrder { payment: Some(choice), ..lines(&[(SKUS[0], 2)]) }),
        };
        if let Some(crate::Outcome::Order(order::Outcome::Order(id, _))) = outcome {
            self.orders.push(id);
        }
    }

    /// Cancels units, and checks the refund: it never exceeds their price, or what was not yet refunded.
    fn cancel_units(&mut self, order: OrderId, part: Option<(u16, u32)>) {
        let before = self.desk.order(order);
        if self.run(CancelUnits { order, lines: part.into_iter().collect() }).is_none() {
            return;
        }
        let after = self.desk.order(order);
        if after.status == Status::Canceled || after.cancel_wanted {
            return;
        }
        let cheaper = before.totals.total - after.totals.total;
        let returned = after.refunding() - before.refunding();
        let kept = before.captured() - before.refunding();
        // From version 9 on, what staff have refunded stays the customer's on top.
        let by_staff = before.refunds.iter().filter(|refund| {
            let counts =
                refund.cause == payment::RefundCause::Requested && refund.state != RefundState::Failed;
            counts && self.desk.harness.active_version >= 9
        });
        if !after.edits.is_empty() {
            return assert_eq!(
                returned,
                (cheaper - before.due().max(0)).clamp(0, kept),
                "{before:?}\n{after:?}"
            );
        }
        let owes = (after.totals.total - by_staff.map(|refund| refund.amount).sum::<i64>()).max(0);
        assert_eq!(returned, cheaper.min(kept - owes).max(0), "{before:?}\n{after:?}");
    }

    /// Edits an order, and checks that the difference is refunded or due, exactly as the plan has said.
    fn edit(&mut self, command: EditOrder) {
        let id = command.order;
        let harness = &self.desk.harness;
        let before = self.desk.order(id);
        let occasion = Occasion {
            now: harness.now(),
            active_version: harness.active_version,
            actor: crate::Actor::System,
        };
        let plan = command.plan(&harness.view(), &Rules::default(), occasion, &before);
        if self.run(command).is_none() {
            return;
        }
        let plan = plan.expect("an edit has a plan");
        let after = self.desk.order(id);
        let balance = before.due().max(0) + after.totals.total - before.totals.total;
        let returned = after.refunding() - before.refunding();
        assert_eq!(
            (after.due().max(0), returned),
            (balance.max(0), (-balance).clamp(0, before.refundable()))
        );
        let planned: i64 = plan.refunds.iter().map(|(_, amount)| amount).sum();
        // The planned order has no refunds yet, so it may be overpaid.
        let due = [&plan.order, &after].map(|order| order.due().max(0));
        assert_eq!((plan.order.totals, due[0], planned), (after.totals, due[1], returned));
    }

    /// Refunds units, and checks that the amount is the planned one.
    fn refund_units(&mut self, command: IssueRefund) {
        let id = command.refund.order;
        let before = self.desk.order(id);
        let plan = command.plan(&before, self.desk.harness.active_version);
        if self.run(command).is_some() {
            let returned = self.desk.order(id).refunding() - before.refunding();
            assert_eq!(returned, plan.expect("a refund has a plan").total, "{before:?}");
        }
    }

    /// Runs one pass of a payment worker.
    fn work(&mut self, order: OrderId, answer: Answer) {
        let Some(step) = next_step(order, &self.desk.order(order), self.desk.harness.now()) else {
            return;
        };
        let call = match &step {
            Step::Wait { .. } => return,
            Step::Expire => {
                let expired = self.run(ExpireOrder { fence: fence(), order });
                assert!(expired.is_some(), "an order that is due did not expire");
                return;
            }
            Step::LookUp { call, .. } => *call,
            _ => {
                let call = step.sends().expect("a call");
                let sent = self.run(MarkSending { fence: fence(), call });
                assert!(sent.is_some(), "the next call was refused: {call}");
                call
            }
        };
        let looking = matches!(step, Step::LookUp { .. });
        match (&step, answer) {
            (_, Answer::Crash) => {}
            (_, Answer::Silence | Answer::KeptError) if looking => {
                self.run(ReportAbsent { fence: fence(), call });
            }
            (_, Answer::Silence) => {
                self.run(ReportNoAnswer { fence: fence(), call });
            }
            // Below its version the report is rejected.
            (_, Answer::KeptError) => {
                self.run(ReportKeptError { fence: fence(), call });
            }
            (_, Answer::Refusal) => {
                self.run(ReportRefused { fence: fence(), call, code: "refused".into() });
            }
            (
                Step::Refund { refund, .. } | Step::LookUp { refund: Some(refund), .. },
                Answer::Says(status),
            ) => {
                let status = match status {
                    PaymentStatus::Captured | PaymentStatus::Authorized => RefundStatus::Succeeded,
                    PaymentStatus::Declined => RefundStatus::Failed,
                    _ => RefundStatus::Pending,
                };
                self.hear_refund(*refund, status);
            }
            (_, Answer::Says(status)) => {
                self.hear(call.payment, status, if looking { Source::Poll } else { Source::Answer });
            }
        }
    }

    fn hear(&mut self, payment: PaymentId, status: PaymentStatus, source: Source) {
        let order = self.desk.order(payment.order());
        let Some(attempt) = payment::queries::attempt(&order, payment) else { return };
        if attempt.provider == Provider::Manual {
            return;
        }
        if attempt.in_session().is_some() && source != Source::Webhook {
            self.run(session(payment, status, attempt.amount, source));
            return;
        }
        let report = report(payment, status, attempt.amount);
        self.run(Observe { fence: None, provider: Provider::Sandbox, source, report });
        let is_unpaid = !matches!(status, PaymentStatus::Authorized | PaymentStatus::Captured);
        if attempt.in_session().is_some() && !attempt.is_clearing() && is_unpaid {
            assert_eq!(
                self.desk.order(payment.order()),
                order,
                "a payment without money changed its session"
            );
        }
    }

    fn hear_refund(&mut self, refund: RefundId, status: RefundStatus) {
        let order = self.desk.order(refund.order());
        let Some(found) = payment::queries::refund(&order, refund) else { return };
        let report = refund_report(refund, status, found.amount);
        let report = Report::Refund(match report {
            Report::Refund(report) => report,
            Report::Payment(_) => unreachable!(),
        });
        self.run(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
    }

    fn check(&self) {
        let view = self.desk.harness.view();
        let orders: BTreeMap<OrderId, Order> =
            view.scan(Span::<Orders>::all()).map(|found| found.expect("an order")).collect();
        check_feed(&self.desk.harness, &orders);
        check_stock(&self.desk.harness, &orders);
        check_gift_cards(&view, &orders);
        for (id, order) in &orders {
            check_money(*id, order);
            check_given_back_once(*id, order);
            check_queues(&view, *id, order);
            check_invoices(order, &self.desk.documents(*id));
        }
        let indexed = view.scan(Span::<OrdersByStatus>::all()).count();
        assert_eq!(indexed, orders.len(), "an order is listed under two statuses");
        check_states(&self.desk.harness, &orders);
        check_failed_refunds(&self.desk.harness, &orders);
    }
}

/// Checks that a line's files need money that the shop has kept, and that nothing but a refund takes them away.
fn check_access(order: &Order, granted: &mut BTreeSet<(u64, u16)>) {
    for (position, line) in (0..).zip(&order.lines).filter(|(_, line)| !line.downloads.is_empty()) {
        let is_sold = matches!(order.status, Status::Open | Status::Completed)
            && !order.cancel_wanted
            && order.refunded_units(position) < order.priced_units(line);
        if is_sold && order.is_paid() {
            granted.insert((order.number, position));
        }
        let expected =
            is_sold && granted.contains(&(order.number, position)) && order.captured() > order.refunding();
        assert_eq!(
            order.download_access(position) == Access::Granted,
            expected,
            "line {position} of {order:?}"
        );
        assert!(
            !(expected && line.is_download()) || line.outstanding() == 0,
            "a download waits to ship: {order:?}"
        );
    }
}

/// Checks that the documents of a paid order add up to its money, less what failed refunds still owe.
fn check_invoices(order: &Order, documents: &[crate::invoice::Invoice]) {
    let invoiced: i64 = documents.iter().map(|it| it.total().amount * it.kind.sign()).sum();
    let kept = order.captured() - order.refunding();
    if matches!(order.status, Status::Canceled | Status::Expired) {
        assert_eq!(invoiced, 0, "{order:?}");
    } else if order.refunds.iter().any(|refund| refund.state == RefundState::Failed) {
        assert!(invoiced <= kept + order.due().max(0), "{order:?}");
    } else if order.is_paid() && !documents.is_empty() {
        assert_eq!(invoiced, kept, "{order:?}");
    }
}

/// Checks that sequence numbers and order numbers have no gaps, and that the events about money match the
/// orders.
fn check_feed(harness: &Harness, orders: &BTreeMap<OrderId, Order>) {
    let view = harness.view();
    let mut next_seq = 1;
    let mut captured: BTreeMap<OrderId, i64> = BTreeMap::new();
    let mut refunds: BTreeMap<OrderId, usize> = BTreeMap::new();
    let mut numbers = Vec::new();
    for entry in view.scan(Span::<Events>::all()) {
        let (seq, batch) = entry.expect("a batch");
        assert_eq!(seq, next_seq, "the feed has a gap");
        next_seq += batch.events.len() as u64;
        assert_eq!(batch.counters.next_seq, next_seq);
        for event in &batch.events {
            match event {
                Event::Order(order::Event::Placed(placed)) => numbers.push(placed.number),
                Event::Payment(payment::Event::Captured { order_id, amount, .. }) => {
                    *captured.entry(*order_id).or_default() += amount.amount;
                }
                Event::Payment(payment::Event::RefundCreated { order_id, .. }) => {
                    *refunds.entry(*order_id).or_default() += 1;
                }
                _ => {}
            }
        }
    }
    let expected: Vec<u64> = (1001..1001 + orders.len() as u64).collect();
    assert_eq!(numbers, expected, "order numbers have a gap");
    for (id, order) in orders {
        assert_eq!(order.captured(), captured.get(id).copied().unwrap_or(0), "money was told otherwise");
        assert_eq!(order.refunds.len(), refunds.get(id).copied().unwrap_or(0), "refunds were told otherwise");
    }
}

/// Checks that each row is the sum of its opening levels and its movements, that its claims match the orders,
/// and that no missing unit is sold.
pub(crate) fn check_stock(harness: &Harness, orders: &BTreeMap<OrderId, Order>) {
    let view = harness.view();
    let mut moved: BTreeMap<(Sku, LocationId), (Levels, u64)> = BTreeMap::new();
    for recorded in view.scan(Span::<Events>::all()) {
        let (first, batch) = recorded.expect("a batch");
        for (seq, event) in (first..).zip(&batch.events) {
            if let Event::Inventory(inventory::Event::Moved(movement)) = event {
                let row = moved.entry((movement.sku.clone(), movement.location_id)).or_default();
                assert_eq!(movement.previous, row.1, "a movement does not lead to the one before");
                let sum = row.0.plus(movement.change).expect("levels in bounds");
                assert_eq!(sum, movement.after);
                *row = (sum, seq);
            }
        }
    }
    let mut claimed: BTreeMap<(Sku, LocationId), Levels> = BTreeMap::new();
    for order in orders.values() {
        for line in &order.lines {
            for allocation in &line.allocations {
                let sku = line.current_sku(&view).expect("a SKU");
                let levels = claimed.entry((sku, allocation.location)).or_default();
                match order.hold {
                    Hold::Active { .. } => levels.held += i64::from(allocation.outstanding()),
                    Hold::Committed => levels.committed += i64::from(allocation.outstanding()),
                    Hold::Released | Hold::Expired => panic!("a released order has stock"),
                }
            }
        }
    }
    for entry in view.scan(Span::<Stock>::all()) {
        let (place, row) = entry.expect("a row");
        let (sum, last) = moved.get(&place).copied().unwrap_or_default();
        assert_eq!((row.levels, row.last_movement), (sum, last), "{place:?} is not the sum of its movements");
        let claims = claimed.remove(&place).unwrap_or_default();
        assert_eq!((row.levels.held, row.levels.committed), (claims.held, claims.committed), "{place:?}");
        if place.0.as_str() != "CUP-1" {
            assert!(row.available() >= 0, "{place:?} is oversold: {row:?}");
        }
    }
    assert!(claimed.is_empty(), "orders claim stock that is nowhere: {claimed:?}");
    check_guest_holds(harness, orders);
}

/// Checks that the units that count against the limit for guests are the sum over unpaid orders.
fn check_guest_holds(harness: &Harness, orders: &BTreeMap<OrderId, Order>) {
    let mut sums: BTreeMap<_, i64> = BTreeMap::new();
    for order in orders.values() {
        for (variant, units) in &order.guest_holds {
            assert!(
                order.status == Status::PendingPayment || order.manual_payment_due().is_some(),
                "{order:?}"
            );
            *sums.entry(*variant).or_default() += i64::from(*units);
        }
    }
    let view = harness.view();
    let stored: BTreeMap<_, _> = view
        .scan(Span::<GuestHolds>::all())
        .map(|entry| entry.expect("a sum"))
        .map(|(variant, held)| (variant, held.0))
        .collect();
    assert_eq!(stored, sums);
}

/// Checks an order's money. It captures at most what is authorised, and refunds at most what is captured. At
/// most one attempt is not final. A canceled or expired order keeps no money that it could refund, unless it
/// `waits` to do so.
fn check_money(id: OrderId, order: &Order) {
    payment::check_invariants(order).expect("money is conserved");
    let failed = order.refunds.iter().any(|refund| refund.state == RefundState::Failed);
    if matches!(order.status, Status::Canceled | Status::Expired) && !failed {
        assert_eq!(order.captured(), order.refunding(), "order {id} is over and keeps money: {order:?}");
    }
    if matches!(order.status, Status::Open | Status::Completed) && order.cancel_wanted {
        assert!(order.open_attempt().is_some(), "a cancellation was forgotten: {order:?}");
    }
    if order.status == Status::Completed {
        assert!(order.is_paid() && order.all_shipped());
    }
    let sum = |part: fn(&order::Line) -> i64| order.lines.iter().map(part).sum();
    let sums = order::Totals {
        subtotal: sum(|line| line.subtotal),
        discount: sum(|line| line.discount),
        tax: sum(|line| line.tax),
        shipping: 0,
        total: sum(|line| line.total),
    };
    assert_eq!(order.totals, sums, "{order:?}");
    let by_staff = order.refunds.iter().any(|refund| refund.cause == payment::RefundCause::Requested);
    if !order.edits.is_empty() && !order.cancel_wanted && !failed && !by_staff {
        let kept = order.captured() - order.refunding();
        assert_eq!(kept + order.due().max(0), order.totals.total, "an edit has lost money: {order:?}");
    }
    for (position, line) in (0..).zip(&order.lines) {
        assert!(order.refunded_units(position) <= line.quantity, "a unit was refunded twice: {order:?}");
        let purposes = order.refunds.iter().filter_map(|refund| refund.purpose.as_ref());
        let restocked = purposes.flat_map(|purpose| &purpose.restocked).filter(|(at, _)| *at == position);
        assert!(restocked.map(|(_, units)| units).sum::<u32>() <= line.shipped(), "{order:?}");
        let units = line.shipped() + line.outstanding() + order.canceled_units(line);
        assert!(order.status == Status::Expired || units == line.quantity, "{order:?}");
    }
}

/// Checks that each gift card has what it had at first, less what orders have kept of it.
fn check_gift_cards(view: &storage::View<'_>, orders: &BTreeMap<OrderId, Order>) {
    let mut kept: BTreeMap<&str, i64> = BTreeMap::new();
    for (id, order) in orders {
        for (ordinal, attempt) in (1..).zip(&order.attempts) {
            let refunds = order.refunds.iter().filter(|refund| refund.payment == PaymentId::of(*id, ordinal));
            *kept.entry(&attempt.method).or_default() +=
                attempt.captured - refunds.map(|refund| refund.amount).sum::<i64>();
        }
    }
    for entry in view.scan(Span::<GiftCards>::all()) {
        let (id, card) = entry.expect("a card");
        let spent = kept.get(id.to_string().as_str()).copied().unwrap_or(0);
        assert!(
            card.balance.amount >= 0 && card.balance.amount + spent == card.amount.amount,
            "{spent} of {card:?}"
        );
    }
}

/// Checks that a cancellation refunds no more than was captured. Failed refunds count too, because staff
/// repeat those.
fn check_given_back_once(id: OrderId, order: &Order) {
    for (ordinal, attempt) in (1..).zip(&order.attempts) {
        let for_this = |refund: &&payment::Refund| {
            refund.payment == PaymentId::of(id, ordinal)
                && refund.cause == payment::RefundCause::OrderCanceled
        };
        let tried: i64 = order.refunds.iter().filter(for_this).map(|refund| refund.amount).sum();
        assert!(tried <= attempt.captured, "given back twice: {order:?}");
    }
}

/// Checks that every order with work left is in the queue of a worker.
fn check_queues(view: &storage::View<'_>, id: OrderId, order: &Order) {
    assert!(view.contains::<OrdersByStatus>(&(order.status.key(), id)).expect("an index"));
    let work = next_step(id, order, crate::Timestamp::default()).is_some();
    let by_hand = order.open_attempt().is_some_and(|(_, attempt)| attempt.provider == Provider::Manual);
    if order.status == Status::PendingPayment {
        assert!(work || by_hand, "an order is stuck: {order:?}");
    }
    let queued = view.contains::<PaymentWork>(&id).expect("a queue");
    assert_eq!(queued, work && order.status != Status::PendingPayment, "the work queue is wrong: {order:?}");
}

/// Checks that the index of payments by state matches the orders, and that the lists find them.
fn check_states(harness: &Harness, orders: &BTreeMap<OrderId, Order>) {
    let view = harness.view();
    let listed: BTreeSet<(u8, OrderId)> =
        view.scan(Span::<PaymentsByState>::all()).map(|entry| entry.expect("an entry").0).collect();
    let is_queued = |order: &Order, state| match state {
        State::Created => matches!(order.status, Status::PendingPayment | Status::Open),
        State::Sending => order.status == Status::PendingPayment,
        _ => false,
    };
    let states = |order: &Order| order.attempts.iter().map(|attempt| attempt.state).collect::<Vec<_>>();
    let said: BTreeSet<(u8, OrderId)> = orders
        .iter()
        .flat_map(|(id, order)| states(order).into_iter().map(move |state| (*id, order, state)))
        .filter(|(_, order, state)| !is_queued(order, *state))
        .map(|(id, _, state)| (state.key(), id))
        .collect();
    assert_eq!(listed, said);
    let ended = [State::Captured, State::Voided, State::Canceled, State::Declined];
    for state in State::OPEN.into_iter().chain(ended) {
        let mut found = Vec::new();
        let mut after = None;
        loop {
            let piece = payment::queries::orders_with(&view, state, after, 2).expect("a piece");
            found.extend(piece.items.iter().map(|(id, _)| *id));
            after = piece.next;
            if after.is_none() {
                break;
            }
        }
        let newest_first = orders.iter().rev().filter(|(_, order)| states(order).contains(&state));
        let expected: Vec<OrderId> = newest_first.map(|(id, _)| *id).collect();
        assert_eq!(found, expected, "{state:?}");
    }
}

/// Checks that the list of failed refunds is complete at any time, and that its index has no other orders.
fn check_failed_refunds(harness: &Harness, orders: &BTreeMap<OrderId, Order>) {
    let view = harness.view();
    let said: Vec<OrderId> =
        orders.iter().filter(|(_, order)| has_failed_refund(order)).map(|(id, _)| *id).collect();
    let filter = order::queries::Filter { refund_failed: true, ..Default::default() };
    let found = order::queries::list(&view, filter, None, 100).expect("a piece");
    assert_eq!(found.items.iter().map(|(id, _)| *id).collect::<Vec<_>>(), said);
    for entry in view.scan(Span::<FailedRefunds>::all()) {
        let (id, _) = entry.expect("an entry");
        assert!(harness.active_version >= 8 && said.contains(&id), "{id} is listed for nothing");
    }
}

#[test]
fn a_late_payment_does_not_take_the_items_of_a_failed_refund() {
    let captured = |attempt| Action::Hear { order: 0, attempt, status: PaymentStatus::Captured, poll: false };
    let actions = [
        Action::Place { wanted: vec![(0, 1)], manual_capture: false, by_hand: false },
        Action::Work(0, Answer::Says(PaymentStatus::Canceled)),
        Action::Pay(0),
        captured(1),
        Action::Cancel(0),
        Action::Work(0, Answer::Refusal),
        captured(2),
        Action::Refund(0, None),
    ];
    let refunded_units = |version| {
        let mut world = World::new(version);
        actions.iter().for_each(|action| world.act(action));
        let refunds = world.desk.order(world.orders[0]).refunds.into_iter();
        let labels = refunds.filter(|it| it.state != RefundState::Failed).filter_map(|it| it.purpose);
        labels.flat_map(|label| label.lines).map(|line| line.quantity).sum::<u32>()
    };
    assert_eq!(refunded_units(BALANCE_SINCE), 1);
    assert_eq!(refunded_units(BALANCE_SINCE - 1), 2, "old logs keep their result");
}

proptest::proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(12), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn whatever_happens_files_follow_the_money(actions in vec(action(), 1..60)) {
        let mut world = World::new(VERSIONS.most);
        let mut granted = BTreeSet::new();
        for (name, needs_shipping) in [("TEA-1", false), ("CUP-1", true)] {
            let mut record = world.desk.harness.view().get::<Skus>(&sku(name)).expect("a read").expect("a SKU");
            record.details.needs_shipping = needs_shipping;
            record.details.downloads = vec!["guide".parse().expect("a key")];
            world.desk.write::<Skus>(&sku(name), &record);
        }
        for action in &actions {
            world.act(action);
            world.check();
            world.orders.iter().for_each(|id| check_access(&world.desk.order(*id), &mut granted));
        }
    }

    #[test]
    fn whatever_happens_stock_and_money_add_up(actions in vec(action(), 1..80), version in version()) {
        let mut world = World::new(version);
        for action in &actions {
            world.act(action);
            world.check();
        }
    }
}

proptest::proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(12), ..ProptestConfig::with_cases(8) })]

    #[test]
    fn the_same_log_gives_the_same_digest_on_any_engine_in_any_runs(
        actions in vec(action(), 40..120),
        run in 2..70usize,
        version in version(),
    ) {
        let mut world = World::new(version);
        actions.iter().for_each(|action| world.act(action));
        let harness = &world.desk.harness;
        let expected = harness.store.digest();
        let memory = Harness::replay(&harness.log, Arc::new(MemoryEngine::new()), run);
        proptest::prop_assert_eq!(memory.digest(), expected.clone());
        let directory = tempfile::tempdir().expect("a directory");
        let engine = SledEngine::open(directory.path(), 8 << 20).expect("an engine");
        let sled = Harness::replay(&harness.log, Arc::new(engine), run);
        proptest::prop_assert_eq!(sled.digest(), expected);
    }
}
