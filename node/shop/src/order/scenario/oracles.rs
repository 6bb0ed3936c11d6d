//! Books that agree can still agree on a wrong price. These tests compare it with figures from outside the ledger.

use std::collections::BTreeMap;

use super::products::line;
use super::{Scenario, Step};
use crate::ids::OrderId;
use crate::invoice::IssueOn;
use crate::order::testing::{Desk, edit};
use crate::order::{EditOrder, Line, LineRequest, Order, PlaceOrder, Wanted};
use crate::payment::MarkPaid;
use crate::pricing::{Occasion, RulesCache, half_up};
use crate::testing::{assert_finds, plant_requested_bug};
use crate::{Outcome, VERSIONS, user};

const REPEATED_BY_EDITS: &[&str] =
    &["product_price", "product_percentage", "product_amount", "order_percentage"];
/// The further items of an exchange are a new order: it has no code, and must reach a minimum by itself.
const REPEATED_BY_EXCHANGES: &[&str] = &["product_price", "product_percentage"];

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("SCENARIOS").map_or(50, |count| count.parse().unwrap())
}

struct World {
    desk: Desk,
    scenario: Scenario,
    placed: PlaceOrder,
    id: OrderId,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut desk = Desk::new();
        desk.harness.active_version = VERSIONS.most;
        desk.issue_invoices(IssueOn::Payment);
        let mut scenario = Scenario::new(seed);
        let outcomes = Vec::from_iter(scenario.setup().into_iter().map(|command| desk.harness.ok(command)));
        let Some(Outcome::User(user::Outcome::Customer { id, .. })) = outcomes.last() else {
            panic!("no buyer")
        };
        let placed = scenario.order(*id);
        Self { id: desk.place(placed.clone()), desk, scenario, placed }
    }

    fn order(&self) -> Order {
        self.desk.order(self.id)
    }

    /// Returns what the last `added` lines cost in a quote, with only these promotions.
    fn quote(&self, lines: Vec<LineRequest>, added: usize, promotions: &[&str]) -> i64 {
        let harness = &self.desk.harness;
        let occasion = Occasion { now: harness.now(), active_version: VERSIONS.most, actor: harness.actor };
        let rules = RulesCache::default().get(&harness.view()).unwrap();
        let cart = PlaceOrder {
            wanted: Wanted::Lines { currency: self.order().currency, lines },
            ..self.placed.clone()
        };
        let quote = cart.quote(&harness.view(), &rules, occasion).unwrap().breakdown;
        let counts = |at: u16| promotions.contains(&quote.promotions[usize::from(at)].name.as_str());
        let costs = quote.lines.iter().rev().take(added).map(|line| {
            let shares = line.discounts.iter().filter(|share| counts(share.promotion));
            line.subtotal - shares.map(|share| share.amount).sum::<i64>()
        });
        costs.sum()
    }

    /// Removes units in random steps, with payments and passing additions between them. Returns the number of steps.
    fn remove(&mut self, mut units: Vec<(u16, u32)>) -> i64 {
        let mut steps = 0;
        for _ in 0..200 {
            units.retain(|(_, units)| *units > 0);
            if units.is_empty() {
                return steps;
            }
            let order = self.order();
            let at = self.scenario.below(units.len() as u32) as usize;
            let part = self.scenario.some_of(units[at].0, units[at].1).unwrap();
            let is_swap = steps < 3 && self.scenario.one_in(4);
            let step = match is_swap {
                true => {
                    Step::Edit(EditOrder { add: vec![line("BAG-L", 2, &[])], ..edit(self.id, &[], &[part]) })
                }
                false => self.scenario.removal(self.id, part),
            };
            if self.desk.harness.run(step).is_ok() {
                units[at].1 -= part.1;
                let lines = (0..).zip(self.order().lines).skip(order.lines.len());
                units.extend(lines.map(|(position, line)| (position, line.quantity)));
                steps += 1;
            }
            let order = self.order();
            if order.due() > 0 && self.scenario.one_in(4) {
                self.desk.harness.ok(self.scenario.payment(self.id, &order));
            }
        }
        panic!("{units:?} cannot be removed");
    }
}

/// Returns the lines that would order again what the buyer keeps.
fn kept(order: &Order) -> Vec<LineRequest> {
    let lines = (0..).zip(&order.lines).map(|(position, sold)| LineRequest {
        fields: order.line_values(position),
        ..line(
            sold.sku.as_str(),
            order.priced_units(sold).saturating_sub(order.refunded_units(position)),
            &[],
        )
    });
    lines.filter(|line| line.quantity > 0).collect()
}

#[test]
fn added_units_cost_at_most_their_quote() {
    plant_requested_bug();
    let mut accepted = BTreeMap::<&str, u32>::new();
    for seed in seeds() {
        let mut world = World::new(seed);
        for _ in 0..12 {
            let before = world.order();
            let step = world.scenario.step(world.id, &before);
            if world.desk.harness.run(step.clone()).is_err() {
                continue;
            }
            *accepted.entry(step.name()).or_default() += 1;
            let after = world.order();
            let mut cart = kept(&after);
            let (added, promotions) = match &step {
                Step::Edit(edit) if !edit.add.is_empty() => {
                    (after.lines[before.lines.len()..].to_vec(), REPEATED_BY_EDITS)
                }
                Step::Exchange(_) => {
                    let settlement = after.returns.last().unwrap().settlement.as_ref().unwrap();
                    let new = world.desk.order(settlement.exchange.unwrap());
                    cart.extend(kept(&new));
                    (new.lines, REPEATED_BY_EXCHANGES)
                }
                _ => continue,
            };
            let cost: i64 = added.iter().map(|line| line.subtotal - line.discount).sum();
            let quoted = world.quote(cart, added.len(), promotions);
            // A quote spreads one rounded discount over its lines, and an even swap keeps its cents.
            let rounding = 3 * added.len() as i64;
            assert!(
                cost <= quoted + rounding,
                "seed {seed}: {cost} is above the quote of {quoted}: {step:?} gave {added:?}"
            );
        }
    }
    assert!(
        accepted.len() == 8 && accepted.values().all(|count| *count >= 5),
        "some steps hardly happen: {accepted:?}"
    );
}

#[test]
fn the_same_remaining_goods_cost_the_same() {
    plant_requested_bug();
    for seed in seeds() {
        let mut world = World::new(seed);
        if world.order().due() > 0 && world.scenario.one_in(2) {
            world.desk.harness.ok(MarkPaid { order: world.id });
        }
        let placed = world.order();
        let goods = (0..).zip(&placed.lines).filter(|(_, line)| !line.is_download());
        let mut removed =
            Vec::from_iter(goods.filter_map(|(at, line)| world.scenario.some_of(at, line.quantity)));
        if placed.has_only(&removed) {
            removed[0].1 -= 1;
        }
        let sold = |at: u16| -> &Line { &placed.lines[usize::from(at)] };
        let value =
            |&(at, units): &(u16, u32)| half_up(sold(at).total, units.into(), sold(at).quantity.into());
        let has_parcel = removed.iter().any(|&(at, units)| units < sold(at).quantity);
        let whole =
            if has_parcel { placed.totals.total } else { placed.lines.iter().map(|line| line.total).sum() };
        let expected = whole - removed.iter().map(value).sum::<i64>();

        let steps = world.remove(removed);
        let order = world.order();
        let cost = order.captured() - order.refunding() + order.due().max(0);
        assert!(
            (cost - expected).abs() <= steps,
            "seed {seed}: the rest costs {cost}, and not {expected}: {order:?}"
        );
    }
}

#[test]
fn each_oracle_finds_its_planted_bug() {
    for (bug, test, text) in [
        ("edit-ignores-kept-units", "added_units_cost_at_most_their_quote", "is above the quote"),
        ("edit-keeps-unused-shipping", "the_same_remaining_goods_cost_the_same", "the rest costs"),
    ] {
        assert_finds(bug, &format!("order::scenario::oracles::{test}"), text);
    }
}
