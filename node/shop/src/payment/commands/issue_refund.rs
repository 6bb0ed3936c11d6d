use serde::{Deserialize, Serialize};

use super::RefundOrder;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::RefundId;
use crate::inventory::{self, Outstanding};
use crate::money::Money;
use crate::order::record::Draft;
use crate::order::{self, CancelUnits, Order, Status, Totals};
use crate::outcome::Outcome;
use crate::payment::purpose::value_of;
use crate::payment::{self, Provider, Purpose, RefundItems, RefundReason, Refundable};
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
    /// The provider and the amount of each refund that is sent. `total` also has those that are only assigned.
    pub refunds: Vec<(Provider, i64)>,
    /// Whether the order has no other units, and is canceled.
    pub cancels_order: bool,
    /// The part that is not for unshipped units.
    requested: i64,
    /// What that part is for.
    requested_items: RefundItems,
    released: Outstanding,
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
        if !self.unshipped.is_empty() {
            CancelUnits { order: id, lines: self.unshipped.clone() }.execute(ctx)?;
        }
        if plan.requested > 0 {
            let is_all = self.refund.amount.is_none() && plan.requested_items == RefundItems::default();
            RefundOrder {
                order: id,
                amount: (!is_all).then_some(plan.requested),
                items: plan.requested_items,
            }
            .issue(ctx, self.reason)?;
        }
        let (restocked, rows) = match self.restock {
            Some(true) => self.returned(&before, ctx.active_version),
            Some(false) => {
                (Vec::new(), plan.released.into_iter().map(|(row, units)| (row, -units)).collect())
            }
            None => (Vec::new(), Vec::new()),
        };
        inventory::adjust_for_refund(ctx, id, rows)?;

        let mut draft = Draft::load(ctx, id)?;
        let mut restocked = Some(restocked);
        let opened = draft.order.refunds.iter_mut().skip(before.refunds.len());
        for purpose in opened.rev().filter_map(|refund| refund.purpose.as_mut()) {
            purpose.reason = self.reason.or(purpose.reason);
            purpose.restocked = restocked.take().unwrap_or_default();
        }
        let (_, order) = draft.save(ctx)?;
        let last = RefundId::of(id, order.refunds.len() as u8);
        Ok(Outcome::Payment(payment::Outcome::Refund(last, order)))
    }
}

impl IssueRefund {
    /// Returns what the command would do to this order.
    pub fn plan(&self, order: &Order, active_version: u32) -> Result<RefundPlan, Rejection> {
        let RefundOrder { amount, items, .. } = &self.refund;
        let money = |minor| Money::new(minor, order.currency);
        let wrong = |detail: Detail| Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
        Purpose::of_items(order, items)?;
        let mut payments = Refundable::of(order, active_version);
        let most = payments.left();
        let mut plan = RefundPlan::default();
        let mut after = order.clone();
        if !self.unshipped.is_empty() {
            let owed = match self.plan_cancellation(order, &mut after, active_version, &mut plan)? {
                Some(units) => {
                    payments.after_assigning(payment::owed_for(&after, &units, active_version), &units)
                }
                None => order.refundable(),
            };
            payments.take(owed);
        }
        let mut items = self.refund.with_delivery(&after, payments.left())?;
        if !plan.cancels_order {
            // The cancellation may have given back the delivery already.
            items.shipping = (items.shipping - plan.shipping).clamp(0, after.refundable_shipping());
            plan.shipping += items.shipping;
        }
        let mut priced = items.shipping;
        for (position, units) in &items.lines {
            let value = value_of(&after, *position, *units);
            plan.items = plan.items.plus(value).unwrap_or(plan.items);
            priced += value.total;
        }
        let for_unshipped = payments.total();
        let has_items = items != RefundItems::default();
        plan.requested = match amount {
            Some(amount) => amount - for_unshipped,
            None if plan.cancels_order => 0,
            None if has_items || !self.unshipped.is_empty() => priced,
            None => most,
        };
        let to_send = if has_items {
            payments.after_assigning(plan.requested, &Purpose::of_items(&after, &items).unwrap_or_default())
        } else if amount.is_some() && order.has_unassigned_refund(plan.requested) {
            payments = payments.by_amount();
            payments.after_matching(plan.requested, &Purpose::default())
        } else {
            plan.requested
        };
        if to_send > payments.left() || most + payments.assigned == 0 {
            return wrong(detail!("only {left} can be refunded", left = money(most)));
        }
        if plan.requested < 0 || (plan.requested == 0 && !items.lines.is_empty() && priced > 0) {
            let least = for_unshipped + i64::from(!items.lines.is_empty());
            return wrong(detail!(
                "the refund for these items must be at least {least}",
                least = money(least)
            ));
        }
        payments.take(to_send);
        plan.total = payments.total();
        if plan.total == 0 {
            return wrong(detail!("nothing was paid for these items, so there is nothing to refund").into());
        }
        let charge = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
        plan.shipping_tax = charge.map_or(0, |charge| half_up(charge.tax, plan.shipping, charge.total));
        Ok(RefundPlan { refunds: payments.planned, requested_items: items, ..plan })
    }

    /// Takes the unshipped units out of `after`, and returns their price, unless that cancels the whole order.
    fn plan_cancellation(
        &self,
        order: &Order,
        after: &mut Order,
        active_version: u32,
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
        let (released, mut canceled) =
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
        after.cancel_delivery(&mut canceled);
        after.cancel_unused_shipping(&mut canceled, order.updated_at, active_version);
        plan.shipping = canceled.shipping;
        Ok(Some(canceled))
    }

    /// Returns the shipped units that go back into stock, by line and by stock row. Those of a failed refund are there already.
    fn returned(&self, order: &Order, active_version: u32) -> (Vec<(u16, u32)>, Outstanding) {
        let mut lines = Vec::new();
        let mut rows = Outstanding::new();
        for &(position, units) in &self.refund.items.lines {
            let earlier = order.restocked_units(position);
            let units = (order.refunded_units(position) + units).saturating_sub(earlier).min(units);
            if units > 0 && order.lines.get(usize::from(position)).is_some_and(|line| !line.is_gift_card()) {
                lines.push((position, units));
                order.add_to_sources(&mut rows, position, units, active_version);
            }
        }
        (lines, rows)
    }
}
