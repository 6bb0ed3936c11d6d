//! Records refunds that the provider has made and the order does not know: those from the provider's dashboard, and those
//! that a restore has lost.
//!
//! The provider does not say what a refund was for. So a lost refund of 9.99 for one tea comes back as goodwill. When staff
//! cancel that tea again, it is *assigned*: a refund that names the tea replaces it, and no money is sent.

use super::refundable::Unassigned;
use super::repetition::{self, Repeat};
use super::settle::refundable_of_all;
use super::{Refundable, classification, record_purpose};
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{PaymentId, RefundId};
use crate::money::Money;
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::Purpose;
use crate::payment::outside::{is_adoptable, left_at_provider};
use crate::payment::settle::{append, check_room, give_back, refundable};
use crate::payment::{
    self, Classification, Refund, RefundCause, RefundClass, RefundOrigin, RefundReason, RefundReport,
    RefundState,
};
use crate::rejection::Halt;
use crate::version::PAYMENT_CORRECTIONS_SINCE;

/// The failure code of a refund whose place later ones or a reversal have taken. Nothing is owed for it.
pub const REPLACED: &str = "replaced";

impl Refund {
    pub fn is_replaced(&self) -> bool {
        self.failure.as_deref() == Some(REPLACED)
    }

    /// Returns whether the money should have gone back and did not.
    pub(crate) fn has_failed(&self) -> bool {
        self.state == RefundState::Failed && !self.is_replaced()
    }

    /// Returns whether it was adopted and assigned by its amount, and staff have not contradicted that.
    pub(crate) fn is_matched(&self) -> bool {
        self.origin == RefundOrigin::Provider && self.is_replaced() && self.classification.is_none()
    }

    /// Returns whether it was adopted, and has neither items nor a class yet.
    pub(crate) fn is_unassigned(&self) -> bool {
        (self.state != RefundState::Failed || self.is_retried) && self.is_unexplained()
    }

    /// As [`Refund::is_unassigned`], also if it has failed.
    pub(crate) fn is_unexplained(&self) -> bool {
        self.origin == RefundOrigin::Provider
            && self.classification.is_none()
            && self
                .purpose
                .as_ref()
                .is_some_and(|purpose| purpose.goodwill == self.amount && purpose.reason.is_none())
    }

    /// Shows staff that the shop has sent nothing for their refund, because the provider had made it already.
    pub(crate) fn mark_made_at_provider(&mut self) {
        self.origin = RefundOrigin::Provider;
        // Staff have entered it as a plain amount, so it must not be assigned to items as well.
        if self.is_unassigned()
            && let Some(purpose) = &mut self.purpose
        {
            purpose.reason = Some(RefundReason::Goodwill);
        }
    }
}

impl Order {
    /// Returns whether this refund was matched with items or a price reduction, not with a plain amount or a tax correction.
    pub(crate) fn is_matched_with_items(&self, position: usize) -> bool {
        let matched = &self.refunds[position];
        let mut successors = self.refunds[position..].iter().filter(|refund| {
            (refund.origin, refund.amount, refund.created_at)
                == (RefundOrigin::Assigned, matched.amount, matched.updated_at)
        });
        let has_items = |purpose: &Purpose| {
            purpose.goodwill < purpose.total() || purpose.reason == Some(RefundReason::PriceReduction)
        };
        matched.is_matched() && successors.all(|refund| refund.purpose.as_ref().is_some_and(has_items))
    }

    /// Returns whether a refund of this amount would repeat an adopted one, rather than a failed one.
    pub(crate) fn has_unassigned_refund(&self, amount: i64) -> bool {
        self.refunds.iter().any(|refund| refund.is_unassigned() && refund.amount == amount)
            && !payment::has_failed_refund(self)
    }
}

/// Returns the position of a refund that the order does not know by its id. `fitting` are the open refunds of its amount.
pub(crate) fn adopt_or_match(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    payment: PaymentId,
    report: &RefundReport,
    fitting: &[usize],
    tracks_refunds: bool,
) -> Result<Option<usize>, Halt> {
    let has_corrections = ctx.active_version >= PAYMENT_CORRECTIONS_SINCE;
    // Staff have entered it again before the shop learned of it, or the provider has dropped our id.
    let is_nameless = !tracks_refunds && report.refund.is_none();
    // A refund that was sent may still succeed, unless the payment cannot cover both.
    let covers_only_one = has_corrections
        && left_at_provider(&draft.order, payment) - report.amount.amount < report.amount.amount;
    let is_repeated = |at: &&usize| {
        draft.order.refunds[**at].state == RefundState::Created || is_nameless || covers_only_one
    };
    if let Some(&position) = fitting.iter().find(is_repeated) {
        let refund = &mut draft.order.refunds[position];
        // Otherwise it may be the shop's own refund without its id.
        if has_corrections && (tracks_refunds || refund.sent.is_none()) {
            refund.mark_made_at_provider();
        }
        return Ok(Some(position));
    }
    let adopted = adopt(ctx, draft, payment, report)?;
    if adopted.is_none() && super::exchange::refund_exchange(ctx, &draft.order, payment, report.amount)? {
        *draft = Draft::load(ctx, draft.id)?;
        return adopt(ctx, draft, payment, report);
    }
    Ok(adopted)
}

/// Adds the reported refund to the order, and returns its position. Returns `None`, and changes nothing, if the payment has
/// no room for it.
fn adopt(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    payment: PaymentId,
    report: &RefundReport,
) -> Result<Option<usize>, Halt> {
    let amount = report.amount.amount;
    let first = draft.order.refunds.len();
    if !is_adoptable(&draft.order, payment, report) {
        return Ok(None);
    }
    let position = usize::from(payment.ordinal()) - 1;
    let left_at_provider = left_at_provider(&draft.order, payment) - amount;
    // A refund that was sent may still succeed, unless the provider has too little left for it.
    let can_be_replaced = |refund: &Refund| {
        let is_open = refund.payment == payment && refund.object.is_none() && !refund.state.is_final();
        is_open && (refund.state == RefundState::Created || refund.amount > left_at_provider)
    };
    let mut room = refundable(draft, position);
    let mut replaced = Vec::new();
    for (at, refund) in draft.order.refunds.iter().enumerate().rev() {
        if room < amount && can_be_replaced(refund) {
            room += refund.amount;
            replaced.push(at);
        }
    }
    if room < amount {
        return Ok(None);
    }
    let was_repetition = replaced
        .iter()
        .any(|at| draft.order.refunds[*at].repeats.as_ref().is_some_and(|repeats| !repeats.is_empty()));
    let mut inherited = Purpose::default();
    for at in &replaced {
        let Purpose { lines, shipping, reason, .. } = replace(ctx, draft, *at).purpose.unwrap_or_default();
        inherited.lines.extend(lines);
        inherited.shipping += shipping;
        // The reason keeps it from being assigned to something else as well.
        inherited.reason = reason.or(inherited.reason).or(Some(RefundReason::Other));
    }
    let total = if replaced.is_empty() { amount } else { room };
    let is_all = total == refundable_of_all(draft);
    let purpose = if is_all || replaced.is_empty() {
        Purpose::of_amount(&draft.order, total, is_all)
    } else {
        Some(inherited)
    };
    give_back(ctx, draft, position, amount, RefundCause::Requested)?;
    draft.order.refunds[first].origin = RefundOrigin::Provider;
    let cause = if draft.order.cancel_wanted { RefundCause::OrderCanceled } else { RefundCause::Requested };
    give_back(ctx, draft, position, total - amount, cause)?;
    // As if the shop had heard of it before the cancellation, whose own refund names the items.
    let is_before_cancellation = ctx.active_version >= PAYMENT_CORRECTIONS_SINCE
        && draft.order.cancel_wanted
        && total > amount
        && !draft.order.refunds.iter().any(Refund::has_failed);
    if is_before_cancellation {
        draft.order.refunds[first].purpose = Some(Purpose::default().take(amount));
    }
    record_purpose(ctx, &mut draft.order, first + usize::from(is_before_cancellation), purpose);
    let how = if is_all || replaced.is_empty() || was_repetition { Repeat::Amount } else { Repeat::Return };
    repetition::record(&mut draft.order, first, how);
    Ok(Some(first))
}

/// Assigns adopted refunds to items for which `owed` minor units go back. Takes their part out of the purpose, and returns
/// its amount or 0.
pub(crate) fn assign(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    owed: i64,
    cause: RefundCause,
    purpose: &mut Purpose,
) -> Result<i64, Halt> {
    let mut payments = Refundable::of(&draft.order, ctx.active_version);
    let amount = if payments.prefers_classified(owed, purpose) { payments.deduct(owed) } else { 0 };
    if amount == 0 {
        return assign_matching(ctx, draft, payments.assign(owed, purpose), cause, purpose);
    }
    deduct(ctx, draft, amount, cause, purpose)?;
    Ok(amount)
}

/// As [`assign`], with the minor units that a plan has found the classified refunds to pay.
pub(crate) fn deduct(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    amount: i64,
    cause: RefundCause,
    purpose: &mut Purpose,
) -> Result<(), Halt> {
    classification::deduct(ctx, draft, 0, cause, purpose.take(amount))
}

/// As [`assign`], with one unclassified refund whose amount matches.
pub(crate) fn assign_matching(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    found: Option<Unassigned>,
    cause: RefundCause,
    purpose: &mut Purpose,
) -> Result<i64, Halt> {
    let Some(Unassigned { position, amount, value, .. }) = found else { return Ok(0) };
    let matched = &mut draft.order.refunds[position];
    if matched.is_retried {
        // Its retries refer to it, so it cannot be replaced.
        matched.classification = Some(Classification { class: RefundClass::Items, used: 0 });
        classification::deduct(ctx, draft, position, cause, purpose.take(value))?;
        return Ok(value);
    }
    check_room(&draft.order, cause)?;
    let mut adopted = replace(ctx, draft, position);
    let mut purpose = purpose.take(value);
    purpose.goodwill += amount - value;
    // A failed refund from the dashboard was for the same items. The shop's own was not, and is owed again.
    let mut repeats = adopted.repeats.take().unwrap_or_default();
    repeats.retain(|(failed, _)| {
        ctx.active_version >= PAYMENT_CORRECTIONS_SINCE
            && draft.order.refunds[usize::from(*failed)].is_unexplained()
    });
    let refund = Refund {
        cause,
        created_at: ctx.now,
        updated_at: ctx.now,
        purpose: Some(purpose),
        origin: RefundOrigin::Assigned,
        corrected_tax: adopted.corrected_tax.max(amount - value),
        repeats: Some(repeats),
        ..adopted
    };
    append(ctx, draft, refund);
    Ok(value)
}

/// Ends a refund, and returns it as it was. Reports and documents of past days keep it.
pub(crate) fn replace(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, at: usize) -> Refund {
    let refund = &mut draft.order.refunds[at];
    let before = refund.clone();
    refund.state = RefundState::Failed;
    refund.failure = Some(REPLACED.to_owned());
    refund.object = None;
    refund.updated_at = ctx.now;
    ctx.emit(Event::Payment(payment::Event::RefundFailed {
        order_id: draft.id,
        payment_id: before.payment,
        refund_id: RefundId::of(draft.id, at as u8 + 1),
        amount: Money::new(before.amount, draft.order.currency),
        code: REPLACED.to_owned(),
    }));
    before
}
