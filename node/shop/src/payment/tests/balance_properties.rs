//! Mixes all that can happen to the money of one order. The provider and the credits are kept apart from the shop, to check it.

use proptest::collection::vec;
use proptest::prelude::{Just, ProptestConfig, Strategy, any, prop_oneof};
use proptest::test_runner::RngSeed;

use super::account::{Bought, Way};
use crate::VERSIONS;
use crate::actor::Caller;
use crate::ids::RefundId;
use crate::invoice::tests::goodwill;
use crate::ledger::{self, Standing, Subject};
use crate::order::testing::{dashboard_refund, edit, refund};
use crate::order::{AdjustOrder, AdjustmentKind, CancelOrder};
use crate::payment::{
    DisputeStatus, MarkRefundSent, Operation, Purpose, RefundClass, RefundOrigin, RefundReport, RefundState,
    RefundStatus, Step, next_step, still_owed,
};

/// The books and the lamp have shipped, and so have two of four cups.
const TOTAL: i64 = 2 * 10_700 + 11_900 + 4 * 2_000 + 490;

#[derive(Debug, Clone)]
enum Action {
    Return(u16, Way),
    RefundShipped(u16),
    CancelCup,
    Goodwill(i64),
    Reduce(Option<u16>, i64),
    CorrectTax,
    CancelExchange,
    /// Staff refund in the dashboard, and know what for. The shop does not hear of it yet.
    Dashboard(i64, RefundClass),
    OpenDispute(i64),
    Decide(DisputeStatus),
    /// One webhook arrives, not necessarily the oldest.
    Hear(usize),
    Answer,
    /// The worker sends one refund, which the provider accepts or not.
    Send(bool),
    /// A refund fails after it has succeeded.
    Fail(usize),
    Retry {
        by_transfer: bool,
    },
    /// Only for the conversion of older orders.
    Swap,
}

fn action() -> impl Strategy<Value = Action> {
    let amount = || prop_oneof![Just(2_000), Just(11_900), 1..15_000i64];
    let way = prop_oneof![Just(Way::Card), Just(Way::GiftCard), Just(Way::Exchange)];
    let class = prop_oneof![Just(RefundClass::Items), Just(RefundClass::Goodwill)];
    prop_oneof![
        4 => (0..3u16, way).prop_map(|(line, way)| Action::Return(line, way)),
        1 => (0..3u16).prop_map(Action::RefundShipped),
        2 => Just(Action::CancelCup),
        1 => amount().prop_map(Action::Goodwill),
        1 => (proptest::option::of(0..3u16), 1..2_000i64).prop_map(|(line, amount)| Action::Reduce(line, amount)),
        1 => Just(Action::CorrectTax),
        1 => Just(Action::CancelExchange),
        3 => (amount(), class).prop_map(|(amount, class)| Action::Dashboard(amount, class)),
        1 => prop_oneof![Just(TOTAL), amount()].prop_map(Action::OpenDispute),
        1 => prop_oneof![Just(DisputeStatus::Lost), Just(DisputeStatus::Won)].prop_map(Action::Decide),
        3 => any::<usize>().prop_map(Action::Hear),
        2 => Just(Action::Answer),
        4 => proptest::bool::weighted(0.7).prop_map(Action::Send),
        1 => any::<usize>().prop_map(Action::Fail),
        1 => any::<bool>().prop_map(|by_transfer| Action::Retry { by_transfer }),
    ]
}

/// A refund as the provider has it.
struct Made {
    report: RefundReport,
    /// `None` for one of the shop.
    class: Option<RefundClass>,
    is_heard: bool,
    is_answered: bool,
}

struct World {
    bought: Bought,
    made: Vec<Made>,
    dispute: Option<(i64, DisputeStatus)>,
    is_dispute_heard: bool,
    /// The value of all that staff have entered or called goodwill, as the previews have shown it.
    credits: i64,
}

impl World {
    fn new(version: u32) -> Self {
        let bought = Bought::at_version(version, &[("BOOK", 2), ("LAMP", 1), ("CUP", 4)]);
        let bought = bought.ship(&[(0, 2), (1, 1), (2, 2)]);
        Self { bought, made: Vec::new(), dispute: None, is_dispute_heard: true, credits: 0 }
    }

    fn refunded_at_provider(&self) -> i64 {
        let made = self.made.iter().filter(|made| made.report.status != RefundStatus::Failed);
        made.map(|made| made.report.amount.amount).sum()
    }

    fn taken_by_bank(&self) -> i64 {
        self.dispute.filter(|(_, status)| *status != DisputeStatus::Won).map_or(0, |(amount, _)| amount)
    }

    fn left_at_provider(&self) -> i64 {
        TOTAL - self.refunded_at_provider() - self.taken_by_bank()
    }

    /// Returns all that the buyer has had, in whichever way.
    fn received(&self) -> i64 {
        let elsewhere = self.bought.order().refunds.into_iter().filter(|refund| refund.destination.is_some());
        self.refunded_at_provider()
            + self.taken_by_bank()
            + elsewhere.map(|refund| refund.amount).sum::<i64>()
    }

    /// Returns what the buyer is owed in all. A full refund in the dashboard credits everything.
    fn entitled(&self) -> i64 {
        self.credits.min(TOTAL)
    }

    fn look_up(&mut self) {
        (0..=self.made.len()).for_each(|at| self.hear(at));
    }

    fn hear(&mut self, at: usize) {
        if let Some(made) = self.made.get_mut(at).filter(|made| !made.is_heard) {
            made.is_heard = true;
            self.bought.report(&made.report);
            let order = self.bought.order();
            let has_exchange = order.refunds.iter().any(|it| it.to_order().is_some() && it.amount > 0);
            if made.class.is_some() && order.refunding() >= TOTAL && !has_exchange {
                self.credits = self.credits.max(TOTAL);
            }
        } else if let Some((amount, status)) = self.dispute.filter(|_| !self.is_dispute_heard) {
            self.is_dispute_heard = true;
            self.bought.dispute(amount, status);
        }
    }

    /// Runs a step that may give something back permanently, after a look-up, and checks that it stays within the balance.
    fn give(&mut self, step: impl FnOnce(&mut Self)) {
        self.look_up();
        let before = self.received();
        step(self);
        let after = self.received();
        // The old rules did pay twice.
        let is_old = self.bought.order().account.is_none();
        assert!(
            is_old || after <= before || after <= self.entitled(),
            "{after} went back for credits of {}",
            self.credits
        );
    }

    fn adjust(&mut self, command: AdjustOrder) {
        if self.bought.desk.harness.run(command).is_ok() {
            self.credits += self.bought.order().adjustments.last().unwrap().amount;
        }
    }

    fn refund_items(&mut self, shipped: &[(u16, u32)], unshipped: &[(u16, u32)]) {
        let command = refund(self.bought.id, shipped, unshipped);
        let before = self.bought.order();
        let plan = command.plan(&before, self.bought.desk.harness.active_version);
        let is_done = self.bought.desk.harness.run(command).is_ok();
        assert!(before.account.is_none() || is_done == plan.is_ok());
        let (Ok(plan), after) = (plan, self.bought.order()) else { return };
        let opened = after.refunds.iter().skip(before.refunds.len()).map(|refund| refund.amount);
        assert!(after.account.is_none() || opened.eq(plan.refunds.iter().map(|(_, amount)| *amount)));
        // Otherwise it has repeated a failed refund.
        if shipped.iter().all(|(line, _)| after.refunded_units(*line) > before.refunded_units(*line)) {
            // It may also have repeated the rest of another unit's price.
            let repeats =
                after.refunds.iter().skip(before.refunds.len()).flat_map(|it| it.repeats.iter().flatten());
            self.credits += plan.items.total - repeats.map(|(_, part)| part.total()).sum::<i64>();
        }
    }

    fn act(&mut self, action: &Action) {
        let id = self.bought.id;
        let order = self.bought.order();
        match *action {
            Action::Return(line, way) => {
                let enter = |world: &mut Self| {
                    world.credits += world.bought.take_back(line, way).map_or(0, |plan| plan.items.total);
                };
                if way == Way::Card { enter(self) } else { self.give(enter) }
            }
            Action::RefundShipped(line) => self.refund_items(&[(line, 1)], &[]),
            Action::CancelCup => self.refund_items(&[], &[(2, 1)]),
            Action::Goodwill(amount) => {
                if self.bought.desk.harness.run(goodwill(id, Some(amount))).is_ok() {
                    let is_all = amount == order.refundable() && order.paid_in_advance() == 0;
                    self.credits += if is_all { TOTAL } else { (amount - order.balance().owed).max(0) };
                }
            }
            Action::Reduce(line, amount) => {
                self.adjust(self.bought.adjustment(AdjustmentKind::PriceReduction { line, amount }));
            }
            Action::CorrectTax => self.adjust(self.bought.tax_correction()),
            Action::CancelExchange => {
                for order in order.returns.iter().filter_map(|one| one.settlement.as_ref()?.exchange).take(1)
                {
                    _ = self.bought.desk.harness.run(CancelOrder { order, caller: Caller::Staff });
                }
            }
            Action::Dashboard(amount, class) if amount <= self.left_at_provider() => {
                let report =
                    dashboard_refund(self.bought.payment(), &format!("re_{}", self.made.len()), amount);
                self.made.push(Made { report, class: Some(class), is_heard: false, is_answered: false });
            }
            Action::OpenDispute(amount) if self.dispute.is_none() && self.left_at_provider() > 0 => {
                self.dispute = Some((amount.min(self.left_at_provider()), DisputeStatus::NeedsResponse));
                self.is_dispute_heard = false;
            }
            Action::Decide(status) => {
                if let Some((_, known @ DisputeStatus::NeedsResponse)) = &mut self.dispute {
                    *known = status;
                    self.is_dispute_heard = false;
                }
            }
            Action::Hear(at) => self.hear(at % (self.made.len() + 1)),
            Action::Answer => self.answer(),
            Action::Send(is_accepted) => self.give(|world| world.send(is_accepted)),
            Action::Fail(at) => {
                let at = at % self.made.len().max(1);
                if let Some(made) = self.made.get_mut(at).filter(|made| made.is_heard) {
                    made.report.status = RefundStatus::Failed;
                    self.bought.report(&made.report);
                }
            }
            Action::Retry { by_transfer: false } if order.balance().owed > 0 => {
                _ = self.bought.desk.harness.run(goodwill(id, Some(order.balance().owed)));
                if order.balance().owed == order.refundable() && order.paid_in_advance() == 0 {
                    self.credits += TOTAL;
                }
            }
            Action::Retry { by_transfer: true } => self.give(|world| {
                if let Some(at) = order.refunds.iter().rposition(|refund| refund.state == RefundState::Failed)
                {
                    _ = world
                        .bought
                        .desk
                        .harness
                        .run(MarkRefundSent { refund: RefundId::of(id, at as u8 + 1) });
                }
            }),
            Action::Swap => _ = self.bought.desk.harness.run(edit(id, &[("LAMP", 1)], &[(2, 1)])),
            Action::Dashboard(..) | Action::OpenDispute(_) | Action::Retry { .. } => {}
        }
    }

    fn answer(&mut self) {
        let is_open = |made: &&mut Made| made.is_heard && !made.is_answered && made.class.is_some();
        let Some(made) = self.made.iter_mut().find(is_open) else { return };
        made.is_answered = true;
        let order = self.bought.order();
        let at = order.refunds.iter().position(|it| it.object.as_ref() == Some(&made.report.object));
        let (Some(at), Some(class)) = (at, made.class) else { return };
        let refund = RefundId::of(self.bought.id, at as u8 + 1);
        if self.bought.desk.harness.run(crate::payment::ClassifyRefund { refund, class }).is_ok()
            && class == RefundClass::Goodwill
        {
            self.credits += made.report.amount.amount;
        }
    }

    fn send(&mut self, is_accepted: bool) {
        let bought = &mut self.bought;
        let step = next_step(bought.id, &bought.order(), bought.desk.harness.now());
        let Some(Step::Refund { call, refund, amount, .. }) = step else { return };
        bought.desk.send(call.payment, Operation::Refund, call.sequence);
        if !is_accepted || amount.amount > self.left_at_provider() {
            return self.bought.desk.refuse(call.payment, Operation::Refund, call.sequence);
        }
        let object = format!("re_{}", self.made.len());
        let report =
            RefundReport { refund: Some(refund), ..dashboard_refund(call.payment, &object, amount.amount) };
        self.bought.report(&report);
        self.made.push(Made { report, class: None, is_heard: true, is_answered: true });
    }

    fn check(&self) {
        let order = self.bought.order();
        assert_eq!(order.due().max(0), 0, "the buyer is asked for money");
        assert!(order.refunds.iter().all(|it| it.origin != RefundOrigin::Assigned && !it.is_replaced()));
        assert_eq!(self.bought.invoiced(), ledger::total(&ledger::balance(&order.ledger)));
    }

    /// Decides the dispute, answers all questions, and sends all that is owed.
    fn finish(&mut self, decision: DisputeStatus) {
        self.act(&Action::Decide(decision));
        self.look_up();
        (0..self.made.len()).for_each(|_| self.answer());
        self.act(&Action::Retry { by_transfer: false });
        while self.bought.order().refunds.iter().any(|refund| refund.state == RefundState::Created) {
            self.act(&Action::Send(true));
        }
    }
}

/// `SCENARIOS` sets the number of cases, for a longer run.
fn config() -> ProptestConfig {
    let cases = std::env::var("SCENARIOS").map_or(200, |cases| cases.parse().unwrap());
    ProptestConfig { rng_seed: RngSeed::Fixed(12), ..ProptestConfig::with_cases(cases) }
}

proptest::proptest! {
    #![proptest_config(config())]

    #[test]
    fn the_buyer_gets_what_is_owed_and_the_shop_sends_no_more(actions in vec(action(), 1..30), is_won: bool) {
        let mut world = World::new(VERSIONS.most);
        for action in &actions {
            world.act(action);
            world.check();
        }
        world.finish(if is_won { DisputeStatus::Won } else { DisputeStatus::Lost });
        world.check();
        let order = world.bought.order();
        let balance = order.balance();
        assert_eq!((balance.owed, balance.waiting, balance.unexplained), (0, 0, 0));
        let excess = world.received() - world.entitled();
        assert!(excess >= 0, "the buyer lacks {}", -excess);
        // The bank's part of the excess is a loss in the ledger, and the dashboard's is shown.
        let loss = TOTAL - world.entitled() - world.bought.invoiced();
        assert!((0..=world.taken_by_bank()).contains(&loss), "{loss} are lost");
        assert_eq!(excess, loss + order.uncredited());
    }

    #[test]
    fn an_older_order_converts_without_a_change_of_its_ledger(
        actions in vec(prop_oneof![20 => action(), 1 => Just(Action::Swap)], 1..20),
    ) {
        check_conversion(&actions);
    }
}

/// Plays the actions at version 11, and converts the order after each.
fn check_conversion(actions: &[Action]) {
    let mut world = World::new(11);
    for action in actions {
        world.act(action);
        let old = world.bought.order();
        let new = old.at_version(VERSIONS.most);
        let booked = ledger::balance(&old.ledger);
        let shipping = old.ledger[0].postings.iter().filter(|posting| posting.subject == Subject::Shipping);
        let converted = Standing::of(&new).postings(&new, &Vec::from_iter(shipping.cloned()), &booked);
        assert_eq!(ledger::difference(&booked, converted), []);
        assert!(new.due().max(0) <= old.due().max(0));
        assert!(new.balance().owed <= still_owed(&old).iter().map(Purpose::total).sum());
        assert!((0..3).all(|line| new.returnable_units(line) <= old.returnable_units(line)));
    }
}

#[test]
fn an_older_order_converts_after_a_lost_dispute_has_lowered_its_tax_correction() {
    check_conversion(&[
        Action::OpenDispute(2_000),
        Action::Decide(DisputeStatus::Lost),
        Action::Dashboard(11_900, RefundClass::Items),
        Action::Return(2, Way::GiftCard),
        Action::CorrectTax,
    ]);
}

#[test]
fn an_older_order_with_an_amount_due_converts_after_a_lost_dispute_has_paid_its_failed_refund() {
    check_conversion(&[
        Action::OpenDispute(11_900),
        Action::Dashboard(3_079, RefundClass::Items),
        Action::RefundShipped(2),
        Action::Reduce(Some(0), 1_827),
        Action::Decide(DisputeStatus::Lost),
        Action::Swap,
        Action::RefundShipped(0),
        Action::Dashboard(11_900, RefundClass::Items),
        Action::Dashboard(11_900, RefundClass::Items),
        Action::Send(false),
    ]);
}
