//! Refunds that the provider has made and the order does not know: those from its dashboard, and those that a restore has lost.
//!
//! The provider does not say what a refund was for. It counts as money at once, and staff are asked for its reason.

use serde::{Deserialize, Serialize};

use crate::event::Event;
use crate::ids::{PaymentId, RefundId};
use crate::order::record::Draft;
use crate::order::{Order, Status};
use crate::payment::payout::{has_room, lower_unsent, release};
use crate::payment::settle::{append, refundable_of};
use crate::payment::{
    self, CreditSource, MAX_REFUNDS, Operation, Payout, Purpose, Refund, RefundCause, RefundOrigin,
    RefundReason, RefundReport, RefundState, queries,
};
use crate::version::BALANCE_SINCE;
use crate::{Code, Ctx, Halt, Rejection, detail};

// Append-only.
/// What a refund at the payment provider was for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundClass {
    /// For returns, cancellations or reductions that are entered in the shop, before or after it. They refund that much less.
    Items,
    /// It comes on top of those.
    Goodwill,
}

/// Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideRefund {
    /// Its position among the order's refunds.
    pub refund: u8,
    pub amount: i64,
    pub answer: Option<RefundClass>,
    /// The part that entered credits cover if it was for items.
    pub used: i64,
    /// Whether the ledger has it as goodwill already, as it has each such refund from before active version 12.
    pub is_booked: bool,
    pub has_failed: bool,
}

impl OutsideRefund {
    /// Returns the part for which no credit has been entered, unless it was goodwill.
    pub fn unused(&self) -> i64 {
        if self.has_failed || self.answer == Some(RefundClass::Goodwill) {
            0
        } else {
            self.amount - self.used
        }
    }
}

impl Order {
    /// Returns what is known of the refund at this position, if it is from the dashboard and its reason still matters.
    pub fn outside_refund(&self, position: usize) -> Option<OutsideRefund> {
        if self.refunds.get(position)?.origin != RefundOrigin::Provider {
            return None;
        }
        let order = self.at_version(BALANCE_SINCE);
        let mut all = order.outside_refunds().iter().copied();
        all.find(|it| usize::from(it.refund) == position).filter(|_| !order.is_settled_either_way())
    }

    fn outside_refunds(&self) -> &[OutsideRefund] {
        self.account.as_ref().map_or(&[], |account| &account.outside)
    }

    pub(super) fn questions(&self) -> impl Iterator<Item = &OutsideRefund> {
        self.outside_refunds().iter().filter(|it| it.answer.is_none() && !self.is_settled_either_way())
    }

    /// Returns whether all of the sale is credited, so that no answer would change anything.
    fn is_settled_either_way(&self) -> bool {
        self.sale() == 0 && self.refunding() <= self.captured() && !self.pays_for_exchange()
    }

    fn pays_for_exchange(&self) -> bool {
        self.refunds.iter().any(|it| it.to_order().is_some() && it.amount > 0 && !self.has_passed_back(it))
    }

    /// Returns the minor units that have gone back at the provider, and whose credit may still come.
    pub(crate) fn paid_in_advance(&self) -> i64 {
        let refunds = self.outside_refunds().iter().filter(|it| !it.has_failed);
        refunds.map(|it| if it.answer.is_none() { it.amount } else { it.unused() }).sum()
    }

    /// Returns the minor units that the ledger has as goodwill until their items are entered. A refund that is known to be for
    /// items first makes up for the refunds that have failed.
    pub(super) fn booked_in_advance(&self) -> i64 {
        let booked = || self.outside_refunds().iter().filter(|it| it.is_booked);
        let all: i64 = booked().map(OutsideRefund::unused).sum();
        let unanswered: i64 = booked().filter(|it| it.answer.is_none()).map(OutsideRefund::unused).sum();
        let beyond_credits = self.sale() - self.settled() + self.refunding();
        beyond_credits.max(unanswered).min(all)
    }

    /// Notes that a credit covers `amount` minor units: first of the refunds that are known to be for items.
    pub(super) fn use_outside_refunds(&mut self, mut amount: i64) {
        let mut refunds = Vec::from_iter(&mut self.account_mut().outside);
        refunds.sort_by_key(|refund| refund.answer.is_none());
        for refund in refunds {
            let part = refund.unused().min(amount).max(0);
            refund.used += part;
            amount -= part;
        }
    }

    /// Returns what goes back if staff say that the refund at this position was goodwill.
    pub fn payout_of_goodwill(&self, position: usize) -> Payout {
        let mut order = self.at_version(BALANCE_SINCE).into_owned();
        let is_meant = |it: &OutsideRefund| {
            usize::from(it.refund) == position && it.answer != Some(RefundClass::Goodwill)
        };
        let at = order.outside_refunds().iter().position(is_meant);
        at.map_or_else(Payout::default, |at| order.credit_as_goodwill(at))
    }

    /// Plans the refunds that this answer frees. `at` is a position among the outside refunds.
    fn credit_as_goodwill(&mut self, at: usize) -> Payout {
        let before = self.balance();
        let refund = &mut self.account_mut().outside[at];
        refund.answer = Some(RefundClass::Goodwill);
        let purpose = goodwill(refund.amount);
        self.append_credit(CreditSource::Provider, purpose);
        Payout::since(&before, self)
    }

    pub(super) fn note_failed_refund(&mut self, position: usize) {
        let all = self.account.iter_mut().flat_map(|account| &mut account.outside);
        all.filter(|it| usize::from(it.refund) == position).for_each(|refund| refund.has_failed = true);
    }
}

/// Returns the minor units of a payment that the provider has not refunded, as far as the order knows.
pub(crate) fn left_at_provider(order: &Order, payment: PaymentId) -> i64 {
    let is_made = |refund: &&Refund| {
        refund.payment == payment && refund.object.is_some() && refund.state != RefundState::Failed
    };
    let made: i64 = order.refunds.iter().filter(is_made).map(|refund| refund.amount).sum();
    queries::attempt(order, payment).map_or(0, |attempt| attempt.captured) - made
}

/// Returns whether the report is of a refund that the order can take.
pub(crate) fn is_adoptable(order: &Order, payment: PaymentId, report: &RefundReport) -> bool {
    let Some(attempt) = queries::attempt(order, payment) else { return false };
    let amount = report.amount.amount;
    // Stripe shows the part that was not captured as a refund, unless the capture used API version 2025-03-31, as ours do.
    let is_our_capture = attempt.sent.is_some_and(|sent| sent.operation == Operation::Capture);
    let is_release =
        !is_our_capture && report.refund.is_none() && amount == attempt.authorized - attempt.captured;
    amount > 0
        && !is_release
        && order.refunds.len() + 2 <= MAX_REFUNDS
        && report.amount.currency == order.currency
}

/// Adds the reported refund to the order, and returns its position. Returns `None`, and changes nothing, if it cannot be one
/// of this payment.
pub(super) fn adopt(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    payment: PaymentId,
    report: &RefundReport,
) -> Result<Option<usize>, Halt> {
    let amount = report.amount.amount;
    if !is_adoptable(&draft.order, payment, report) || amount > left_at_provider(&draft.order, payment) {
        return Ok(None);
    }
    let before = draft.order.balance();
    let position = draft.order.refunds.len();
    let refund = Refund {
        origin: RefundOrigin::Provider,
        object: Some(report.object.clone()),
        purpose: Some(Purpose::default().take(amount)),
        ..Refund::new(ctx, payment, amount, RefundCause::Requested, RefundState::Created)
    };
    append(ctx, draft, refund);
    let lowered = lower_unsent(ctx, draft, amount, before.unpaid)?;
    let order = &mut draft.order;
    order.account_mut().outside.push(OutsideRefund {
        refund: position as u8,
        amount,
        answer: None,
        used: amount.min(before.owed + lowered),
        is_booked: false,
        has_failed: false,
    });
    let has_returned_all =
        order.refunding() >= order.captured() && order.is_paid() && !order.pays_for_exchange();
    if has_returned_all && order.sale() > 0 {
        let rest = Purpose::of_rest(order);
        order.refunds[position].purpose = Some(rest.clone().take(amount));
        order.credit(CreditSource::Provider, rest);
    }
    Ok(Some(position))
}

/// Records what a refund from the dashboard was for, and sends what that frees. Returns the minor units of goodwill that exceed
/// the order's sale.
pub(super) fn answer(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    id: RefundId,
    class: RefundClass,
) -> Result<i64, Halt> {
    let order = &mut draft.order;
    order.check_room_for_credit()?;
    let before = order.balance();
    let sale = order.sale();
    let Some(at) = order.outside_refunds().iter().position(|it| it.refund + 1 == id.ordinal()) else {
        let detail = detail!("only a refund at the payment provider that has no items yet can be classified");
        return Err(Rejection::new(Code::Conflict, detail).into());
    };
    let OutsideRefund { amount, answer: earlier, .. } = order.outside_refunds()[at];
    if earlier == Some(class) {
        return Ok(0);
    }
    ctx.emit(Event::Payment(payment::Event::RefundClassified { order_id: draft.id, refund_id: id, class }));
    if class == RefundClass::Goodwill {
        let freed = order.credit_as_goodwill(at).amount;
        release(ctx, draft, freed)?;
        return Ok((amount - sale).max(0));
    }
    order.account_mut().outside[at].answer = Some(class);
    if earlier.is_some() {
        order.append_credit(CreditSource::Provider, goodwill(-amount));
        let used = amount.min(before.owed + lower_unsent(ctx, draft, amount, before.unpaid)?);
        let refund = &mut draft.order.account_mut().outside[at];
        // Its credit note stays, and the items take its place when they are entered.
        *refund = OutsideRefund { used, is_booked: true, ..*refund };
    }
    Ok(0)
}

/// Credits `amount` minor units of goodwill to the exchanges that the stored order `first` has paid for. The dashboard knows
/// only that order.
pub(super) fn credit_exchanges(ctx: &mut Ctx<'_, '_>, first: &Order, mut amount: i64) -> Result<(), Halt> {
    for id in first.returns.iter().rev().filter_map(|one| one.settlement.as_ref()?.exchange) {
        let mut new = Draft::load(ctx, id)?;
        let part = amount.min(refundable_of(&new.order, 0)).min(new.order.sale());
        if part > 0 && new.order.status != Status::PendingPayment && has_room(&new.order) {
            amount -= part;
            let before = new.order.balance();
            new.order.credit(CreditSource::Provider, goodwill(part));
            Payout::since(&before, &new.order).send(ctx, &mut new, RefundCause::Requested, goodwill(part))?;
            payment::ask_for_less(ctx, &mut new);
            new.save(ctx)?;
        }
    }
    Ok(())
}

fn goodwill(amount: i64) -> Purpose {
    Purpose { goodwill: amount, reason: Some(RefundReason::Goodwill), ..Purpose::default() }
}
