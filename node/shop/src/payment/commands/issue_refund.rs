use serde::{Deserialize, Serialize};

use super::RefundOrder;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::inventory::{self, Outstanding};
use crate::money::Money;
use crate::order::record::Draft;
use crate::order::{self, CancelUnits, Order, Status, Totals};
use crate::outcome::Outcome;
use crate::payment::request::Request;
use crate::payment::{self, Payout, Provider, Purpose, RefundItems, RefundReason};
use crate::pricing::half_up;
use crate::rejection::{Halt, Rejection};
use crate::{Detail, detail};

/// Refunds shipped units, unshipped units, shipping and goodwill at once, and changes the stock. It is a [`CancelUnits`]
/// and a [`RefundOrder`], of which both happen or neither.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueRefund {
    /// Its `amount` includes what goes back for `unshipped`.
    pub refund: RefundOrder,
    /// The position of each line, and its units to cancel.
    #[serde(with = "crate::order::position")]
    pub unshipped: Vec<(u16, u32)>,
    /// Whether the units are for sale again. `None`: only those that have not shipped.
    pub restock: Option<bool>,
    pub reason: Option<RefundReason>,
    /// The minor units that staff were shown.
    pub expected: Option<i64>,
    pub if_revision: Option<u64>,
}

/// What a refund would do, in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RefundPlan {
    /// The value of the units.
    pub items: Totals,
    /// With tax.
    pub shipping: i64,
    pub shipping_tax: i64,
    pub total: i64,
    /// The provider and the amount of each refund that is sent. `total` also has what is withheld.
    pub refunds: Vec<(Provider, i64)>,
    /// The part of `total` that waits for an answer or for a dispute.
    pub waiting: i64,
    /// Whether the order has no other units, and is canceled.
    pub cancels_order: bool,
    /// The part that is not for unshipped units.
    pub(crate) request: Option<Request>,
    /// The same below active version 12, and what it is for.
    pub(crate) requested: i64,
    pub(crate) requested_items: RefundItems,
    pub(crate) released: Outstanding,
}

impl Execute for IssueRefund {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let id = self.refund.order;
        let before = Draft::load(ctx, id)?.order;
        order::check_revision(&before, self.if_revision)?;
        let plan = self.plan(&before, ctx.active_version)?;
        if let Some(expected) = self.expected.filter(|expected| *expected != plan.total) {
            let [total, expected] = [plan.total, expected].map(|minor| Money::new(minor, before.currency));
            let detail = detail!("the refund is {total}, not {expected}", total, expected);
            return Err(Rejection::at(Code::TotalChanged, "/expected_amount", detail).into());
        }
        if before.account.is_none() {
            return self.execute_without_account(ctx, &before, plan);
        }
        if !self.unshipped.is_empty() {
            CancelUnits { order: id, lines: self.unshipped.clone() }.execute(ctx)?;
        }
        let (restocked, rows) = match self.restock {
            Some(true) => {
                self.returned(&before, &plan.newly_refunded(&self.refund.items), ctx.active_version)
            }
            Some(false) => {
                (Vec::new(), plan.released.into_iter().map(|(row, units)| (row, -units)).collect())
            }
            None => (Vec::new(), Vec::new()),
        };
        let mut draft = Draft::load(ctx, id)?;
        if let Some(mut request) = plan.request {
            request.credit.restocked.clone_from(&restocked);
            request.send(ctx, &mut draft)?;
        }
        inventory::adjust_for_refund(ctx, id, rows)?;
        let mut restocked = Some(restocked);
        let opened = draft.order.refunds.iter_mut().skip(before.refunds.len());
        for label in opened.rev().filter_map(|refund| refund.purpose.as_mut()) {
            label.reason = self.reason.or(label.reason);
            label.restocked = restocked.take().unwrap_or_default();
        }
        Ok(payment::Outcome::of_refund(draft.save(ctx)?, before.refunds.len()))
    }
}

impl RefundPlan {
    fn add(&mut self, order: &Order, payout: &Payout, withheld: i64) {
        self.total += payout.refunded() + withheld;
        self.waiting += payout.waiting;
        self.refunds.extend(payout.refunds(order));
    }

    /// Returns the units of each of these lines that no failed refund has counted.
    fn newly_refunded(&self, items: &RefundItems) -> Vec<(u16, u32)> {
        let credited = || self.request.iter().flat_map(|request| &request.credit.lines);
        let units = |line: u16| credited().filter(|it| it.line == line).map(|it| it.quantity).sum();
        items.lines.iter().map(|&(line, _)| (line, units(line))).collect()
    }
}

impl IssueRefund {
    /// Returns what the command would do to this order.
    pub fn plan(&self, order: &Order, active_version: u32) -> Result<RefundPlan, Rejection> {
        let order = &*order.at_version(active_version);
        let mut plan = match order.account {
            Some(_) => self.plan_credits(order)?,
            None => self.plan_without_account(order, active_version)?,
        };
        let charge = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
        plan.shipping_tax = charge.map_or(0, |charge| half_up(charge.tax, plan.shipping, charge.total));
        Ok(plan)
    }

    fn plan_credits(&self, order: &Order) -> Result<RefundPlan, Rejection> {
        let wrong = |detail: Detail| Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
        let mut plan = RefundPlan::default();
        let mut after = order.clone();
        let mut rest = self.refund.clone();
        if !self.unshipped.is_empty() {
            self.plan_cancellation(order, &mut after, &mut plan)?;
            // The cancellation may have given back the delivery already.
            rest.items.shipping = (rest.items.shipping - plan.shipping).max(0);
            rest.amount = rest.amount.map(|amount| amount - plan.total);
        }
        let least = i64::from(!rest.items.lines.is_empty());
        if rest.amount.is_some_and(|amount| amount < least) {
            let least = Money::new(plan.total + least, order.currency);
            return wrong(detail!("the refund for these items must be at least {least}", least));
        }
        let has_rest = rest.items != RefundItems::default() || rest.amount.is_some_and(|amount| amount > 0);
        if has_rest || self.unshipped.is_empty() {
            let request = Request::of(&after, &rest, self.reason)?;
            plan.items = request
                .items(&after, &rest.items)
                .into_iter()
                .fold(plan.items, |sum, value| sum.plus(value).unwrap_or(sum));
            plan.shipping += if rest.items.lines.is_empty() {
                rest.items.shipping
            } else {
                rest.items.shipping.max(request.label().shipping)
            };
            let payout = request.credit_to(&mut after)?;
            plan.add(order, &payout, payout.withheld);
            plan.request = Some(request);
        }
        if plan.total == 0 {
            return wrong(detail!("nothing was paid for these items, so there is nothing to refund").into());
        }
        Ok(plan)
    }

    /// Changes `after` as [`CancelUnits`] would.
    fn plan_cancellation(
        &self,
        order: &Order,
        after: &mut Order,
        plan: &mut RefundPlan,
    ) -> Result<(), Rejection> {
        let payout = match self.take_out(order, after, plan)? {
            Some(mut canceled) => {
                after.credit_canceled(&mut canceled, true);
                plan.shipping = canceled.shipping;
                Payout::since(&order.balance(), after)
            }
            None => {
                after.status = Status::Canceled;
                order.cancellation_payout()
            }
        };
        plan.add(order, &payout, if plan.cancels_order { payout.waiting } else { payout.withheld });
        payout.assume(self.refund.order, after);
        Ok(())
    }

    /// Takes the unshipped units out of `after`, and returns their price, unless that cancels the whole order.
    pub(crate) fn take_out(
        &self,
        order: &Order,
        after: &mut Order,
        plan: &mut RefundPlan,
    ) -> Result<Option<Purpose>, Rejection> {
        if order.status != Status::Open || order.cancel_wanted {
            return Err(Rejection::at(
                Code::Conflict,
                "/unshipped",
                "the order has no units that can be canceled",
            ));
        }
        payment::check_at_rest(self.refund.order, order)?;
        let (released, canceled) =
            order::take_out(after, &self.unshipped).map_err(|refused| refused.of_lines_in("/unshipped"))?;
        plan.released = released;
        for ((position, line), left) in (0..).zip(&order.lines).zip(&after.lines) {
            let value = order.adjusted_value(
                position,
                line.outstanding() - left.outstanding(),
                order.canceled_units(line),
            );
            plan.items = plan.items.plus(value).unwrap_or(plan.items);
        }
        plan.cancels_order = after.all_shipped() && !after.any_shipped();
        if plan.cancels_order {
            plan.shipping = order.refundable_shipping();
            return Ok(None);
        }
        Ok(Some(canceled))
    }

    /// Returns the shipped units that go back into stock, by line and by stock row. Those of a failed refund are there already.
    /// `new` has the units of each line that become refunded.
    pub(crate) fn returned(
        &self,
        order: &Order,
        new: &[(u16, u32)],
        active_version: u32,
    ) -> (Vec<(u16, u32)>, Outstanding) {
        let mut lines = Vec::new();
        let mut rows = Outstanding::new();
        for (&(position, named), &(_, new)) in self.refund.items.lines.iter().zip(new) {
            let earlier = order.restocked_units(position);
            let units = (order.refunded_units(position) + new).saturating_sub(earlier).min(named);
            if units > 0 && order.lines.get(usize::from(position)).is_some_and(|line| !line.is_gift_card()) {
                lines.push((position, units));
                order.add_to_sources(&mut rows, position, units, active_version);
            }
        }
        (lines, rows)
    }
}
