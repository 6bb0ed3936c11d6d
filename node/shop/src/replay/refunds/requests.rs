//! The refunds that staff ask for.

use super::adopt::assign_matching;
use super::repetition::{self, Repeat};
use super::settle::{give_back_of_all, owed_for, refundable_of_all};
use super::{Refundable, assign, classification, record_purpose};
use crate::command::Execute;
use crate::ids::RefundId;
use crate::inventory;
use crate::order::record::Draft;
use crate::order::{CancelUnits, Order};
use crate::payment::settle::{give_back, refundable};
use crate::payment::{
    self, Classification, ClassifyRefund, IssueRefund, Purpose, RefundCause, RefundClass, RefundItems,
    RefundOrder, RefundPlan, RefundReason, RequestRefund, has_failed_refund, value_of,
};
use crate::version::PAYMENT_CORRECTIONS_SINCE;
use crate::{Code, Ctx, Detail, Halt, Money, Outcome, Rejection, detail};

impl RefundOrder {
    pub(crate) fn issue_without_account(
        &self,
        ctx: &mut Ctx<'_, '_>,
        reason: Option<RefundReason>,
    ) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        let left = refundable_of_all(&draft);
        let first = draft.order.refunds.len();
        let has_items = self.items != RefundItems::default();
        let wanted = self.with_delivery(&draft.order, left)?;
        let mut items = has_items.then(|| Purpose::of_items(&draft.order, &wanted)).transpose()?;
        let amount = self.amount.or(items.as_ref().map(Purpose::total)).unwrap_or(left);
        let assigned = match &mut items {
            Some(items) => assign(ctx, &mut draft, amount, RefundCause::Requested, items)?,
            None if self.amount.is_some() && draft.order.has_unassigned_refund(amount) => {
                let mut plain = Purpose::default();
                let found =
                    Refundable::of(&draft.order, ctx.active_version).by_amount().assign(amount, &plain);
                assign_matching(ctx, &mut draft, found, RefundCause::Requested, &mut plain)?
            }
            None => 0,
        };
        if !(1..=left + assigned).contains(&amount) {
            let detail = detail!(
                "for order {order}, only {left} can be refunded",
                order = self.order.to_string(),
                left = Money::new(left, draft.order.currency)
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let owed: i64 = repetition::still_owed(&draft.order).iter().map(Purpose::total).sum();
        // Goodwill comes on top of what failed refunds owe, as long as the payments can cover both.
        let is_on_top = reason == Some(RefundReason::Goodwill)
            && ctx.active_version >= PAYMENT_CORRECTIONS_SINCE
            && (1..=left - amount).contains(&owed);
        let (purpose, how) = match items {
            Some(items) => (Some(items), Repeat::Items),
            None if is_on_top => (Some(Purpose::default()), Repeat::Goodwill),
            None => (Purpose::of_amount(&draft.order, amount, amount == left), Repeat::Amount),
        };
        give_back_of_all(ctx, &mut draft, amount - assigned, RefundCause::Requested, purpose)?;
        repetition::record(&mut draft.order, first, how);
        let (id, order) = draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Refund(RefundId::of(id, order.refunds.len() as u8), order)))
    }
}

impl RequestRefund {
    pub(crate) fn execute_without_account(
        &self,
        ctx: &mut Ctx<'_, '_>,
        mut draft: Draft,
        position: usize,
    ) -> Result<Outcome, Halt> {
        if self.amount.is_some_and(|amount| draft.order.has_unassigned_refund(amount)) {
            return payment::RefundOrder { order: draft.id, amount: self.amount, items: Default::default() }
                .execute(ctx);
        }
        let left = refundable(&draft, position);
        let amount = self.amount.unwrap_or(left);
        if !(1..=left).contains(&amount) {
            let left = Money::new(left, draft.order.currency);
            let detail = detail!(
                "for payment {payment}, only {left} can be refunded",
                payment = self.payment.to_string(),
                left
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let purpose = Purpose::of_amount(&draft.order, amount, amount == refundable_of_all(&draft));
        let first = draft.order.refunds.len();
        let refund = give_back(ctx, &mut draft, position, amount, RefundCause::Requested)?;
        record_purpose(ctx, &mut draft.order, first, purpose);
        repetition::record(&mut draft.order, first, Repeat::Amount);
        let (_, order) = draft.save(ctx)?;
        Ok(match refund {
            Some(refund) => Outcome::Payment(payment::Outcome::Refund(refund, order)),
            None => Outcome::Done,
        })
    }
}

impl ClassifyRefund {
    pub(crate) fn execute_without_account(
        &self,
        ctx: &mut Ctx<'_, '_>,
        mut draft: Draft,
    ) -> Result<Outcome, Halt> {
        let position = usize::from(self.refund.ordinal()).wrapping_sub(1);
        let Some(refund) = draft.order.refunds.get_mut(position) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no refund {}", self.refund)).into());
        };
        if refund.is_unassigned() || refund.unused() != 0 {
            let used = refund.classification.map_or(0, |earlier| earlier.used);
            refund.classification = Some(Classification { class: self.class, used });
        } else if self.class == RefundClass::Goodwill && draft.order.is_matched_with_items(position) {
            classification::take_over_match(&mut draft.order, position)?;
        } else {
            let detail =
                detail!("only a refund at the payment provider that has no items yet can be classified");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        Ok(Outcome::Payment(payment::Outcome::Refund(self.refund, draft.save(ctx)?.1)))
    }
}

impl IssueRefund {
    pub(crate) fn execute_without_account(
        &self,
        ctx: &mut Ctx<'_, '_>,
        before: &Order,
        plan: RefundPlan,
    ) -> Result<Outcome, Halt> {
        let id = self.refund.order;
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
            .issue_without_account(ctx, self.reason)?;
        }
        let (restocked, rows) = match self.restock {
            Some(true) => self.returned(before, &self.refund.items.lines, ctx.active_version),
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

    /// Returns what the command would do to this order.
    pub(crate) fn plan_without_account(
        &self,
        order: &Order,
        active_version: u32,
    ) -> Result<RefundPlan, Rejection> {
        let RefundOrder { amount, items, .. } = &self.refund;
        let money = |minor| Money::new(minor, order.currency);
        let wrong = |detail: Detail| Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
        Purpose::of_items(order, items)?;
        let mut payments = Refundable::of(order, active_version);
        let most = payments.left();
        let mut plan = RefundPlan::default();
        let mut after = order.clone();
        if !self.unshipped.is_empty() {
            let owed =
                match self.plan_cancellation_without_account(order, &mut after, active_version, &mut plan)? {
                    Some(units) => payments.after_assigning(owed_for(&after, &units, active_version), &units),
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
        Ok(RefundPlan { refunds: payments.planned, requested_items: items, ..plan })
    }

    /// Takes the unshipped units out of `after`, and returns their price, unless that cancels the whole order.
    fn plan_cancellation_without_account(
        &self,
        order: &Order,
        after: &mut Order,
        active_version: u32,
        plan: &mut RefundPlan,
    ) -> Result<Option<Purpose>, Rejection> {
        let Some(mut canceled) = self.take_out(order, after, plan)? else { return Ok(None) };
        after.cancel_delivery(&mut canceled);
        after.cancel_unused_shipping(&mut canceled, order.updated_at, active_version);
        plan.shipping = canceled.shipping;
        Ok(Some(canceled))
    }
}

impl Purpose {
    /// Returns the purpose of a refund for which staff name only the amount. `is_all` means that the order keeps
    /// nothing after it.
    pub(crate) fn of_amount(order: &Order, amount: i64, is_all: bool) -> Option<Self> {
        let failed = order.refunds.iter().rfind(|refund| refund.has_failed());
        match failed.filter(|failed| amount <= failed.amount && has_failed_refund(order)) {
            Some(repeated) => repeated.purpose.clone(),
            // From active version 10, giving back a part payment leaves the items sold.
            None if is_all && (order.is_paid() || order.ledger.is_empty()) => Some(Self::of_rest(order)),
            None => Some(Self::default()),
        }
    }
}
