//! Price reductions and tax corrections, which look for earlier refunds of their amount.

use storage::ReadBytes;

use super::Refundable;
use super::settle::give_back_of_all;
use super::tax_correction::{self, EnteredRefund};
use crate::ledger::{self, Posting, Reason, Subject};
use crate::order::adjustments::off_line;
use crate::order::record::Draft;
use crate::order::{self, AdjustOrder, Adjustment, AdjustmentKind, AdjustmentPlan, ExemptionProof, Order};
use crate::payment::{Provider, Purpose, RefundCause, RefundReason};
use crate::pricing::tax::TaxReason;
use crate::version::{LEDGER_SINCE, PAYMENT_CORRECTIONS_SINCE};
use crate::{Code, Ctx, Halt, Money, Rejection, detail};

/// As [`AdjustmentPlan`].
#[derive(Default)]
pub(crate) struct Plan {
    amount: i64,
    credit: i64,
    refunded_before: i64,
    refunds: Vec<(Provider, i64)>,
    /// The part of `refunded_before` that is deducted from the classified refunds, oldest first.
    deducted: i64,
    entered_refund: Option<EnteredRefund>,
    named: Purpose,
    exemptions: Vec<(Subject, TaxReason)>,
}

impl Plan {
    fn of(AdjustmentPlan { amount, named, exemptions, .. }: AdjustmentPlan) -> Self {
        Self { amount, named, exemptions, ..Self::default() }
    }

    pub fn shown(self) -> AdjustmentPlan {
        let Self { amount, credit, refunded_before, refunds, named, exemptions, .. } = self;
        AdjustmentPlan { amount, credit, refunded_before, waiting: 0, refunds, named, exemptions }
    }

    /// Opens the refunds, and records the adjustment.
    pub fn apply(self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft, reason: Reason) -> Result<(), Halt> {
        let plan = self;
        let first = draft.order.refunds.len() as u8;
        let label = if reason == Reason::TaxCorrection {
            RefundReason::TaxCorrection
        } else {
            RefundReason::PriceReduction
        };
        let mut purpose = Purpose { reason: Some(label), ..Purpose::default() };
        if let Some(refund) = plan.entered_refund {
            refund.assign(ctx, draft, &mut purpose)?;
        } else if plan.deducted > 0 {
            super::deduct(ctx, draft, plan.deducted, RefundCause::Requested, &mut purpose)?;
        } else {
            super::assign(ctx, draft, plan.refunded_before, RefundCause::Requested, &mut purpose)?;
        }
        if reason == Reason::TaxCorrection && ctx.active_version >= PAYMENT_CORRECTIONS_SINCE {
            tax_correction::set_aside(&mut draft.order);
        }
        let owed = plan.amount - plan.credit - plan.refunded_before;
        give_back_of_all(ctx, draft, owed, RefundCause::Requested, Some(purpose))?;
        // A write-off credits nothing: the buyer still owes the money, and may pay it.
        let credited = if reason == Reason::WriteOff { 0 } else { plan.credit };
        let credit = Purpose { goodwill: credited - plan.named.total(), ..plan.named };
        let refunds = first..draft.order.refunds.len() as u8;
        let exemptions = plan.exemptions;
        draft.order.adjustments.push(Adjustment {
            at: ctx.now,
            reason,
            amount: plan.amount,
            credit,
            refunds,
            exemptions,
            released: 0,
        });
        Ok(())
    }
}

impl AdjustOrder {
    /// Returns what the command would do to this order.
    pub(crate) fn plan_without_account(
        &self,
        read: &dyn ReadBytes,
        order: &Order,
        active_version: u32,
    ) -> Result<Plan, Halt> {
        let sold = ledger::without_gift_cards(order, ledger::balance(&ledger::entries(order)));
        let mut plan = match &self.kind {
            AdjustmentKind::PriceReduction { line, amount } => reduction(order, &sold, *line, *amount)?,
            AdjustmentKind::TaxCorrection(proof) => correction(read, order, &sold, proof, active_version)?,
            AdjustmentKind::WriteOff => Plan::of(order::write_off(order)?),
        };
        let mut payments = Refundable::of(order, LEDGER_SINCE).by_amount();
        plan.credit = order.due().clamp(0, plan.amount - plan.refunded_before);
        let owed = plan.amount - plan.refunded_before - plan.credit;
        let to_send = match self.kind {
            // Refunds for items wait for those items. Otherwise the new invoice would be too high by the tax.
            AdjustmentKind::TaxCorrection(_) => payments.after_matching(owed, &Purpose::default()),
            _ if plan.entered_refund.is_some() => owed,
            _ => payments.after_assigning(owed, &Purpose::default()),
        };
        if to_send > payments.left() {
            let detail =
                detail!("only {left} can be refunded", left = Money::new(payments.left(), order.currency));
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        payments.take(to_send);
        Ok(Plan {
            refunded_before: plan.refunded_before + owed - to_send,
            deducted: payments.deducted,
            refunds: payments.planned,
            ..plan
        })
    }
}

fn reduction(order: &Order, sold: &[Posting], line: Option<u16>, entered: i64) -> Result<Plan, Rejection> {
    let invalid = |detail: String| Err(Rejection::at(Code::InvalidValue, "/line", detail));
    // A refund from the provider's dashboard has lowered the sale already, and may be this very reduction. If the tax was
    // corrected since, only its net amount is left to move to the line.
    let entered_refund = EnteredRefund::find(order, entered, line);
    let amount = entered - entered_refund.map_or(0, |refund| refund.tax);
    let assigned = match entered_refund {
        Some(refund) => refund.paid,
        None => {
            amount
                - Refundable::of(order, LEDGER_SINCE).by_amount().after_assigning(amount, &Purpose::default())
        }
    };
    let mut most = ledger::total(sold) + assigned;
    if let Some(position) = line {
        match order.lines.get(usize::from(position)) {
            None => return invalid(format!("the order has no line {position}")),
            Some(line) if line.is_gift_card() => {
                return invalid("a gift card keeps its value: refund it instead".into());
            }
            Some(_) => most = most.min(order.reducible(position)),
        }
    }
    if amount < 1 {
        return Err(Rejection::at(Code::InvalidValue, "/amount", detail!("the amount must be more than 0")));
    }
    if amount > most {
        let detail =
            detail!("the price can be reduced by at most {most}", most = Money::new(most, order.currency));
        return Err(Rejection::at(Code::AmountExceeded, "/amount", detail));
    }
    let off = amount - (assigned - goodwill(sold)).max(0);
    let named = Purpose { lines: Vec::from_iter(line.map(|line| off_line(line, off))), ..Purpose::default() };
    let refunded_before = entered_refund.map_or(0, |refund| refund.tax + refund.paid);
    Ok(Plan { amount: entered, refunded_before, entered_refund, named, ..Plan::default() })
}

fn correction(
    read: &dyn ReadBytes,
    order: &Order,
    sold: &[Posting],
    proof: &ExemptionProof,
    active_version: u32,
) -> Result<Plan, Halt> {
    let mut plan = Plan::of(order::tax_correction(read, order, sold, proof)?);
    // Staff have refunded just the tax as a plain amount. The correction then only says what that refund was for.
    let refunded = ledger::entries(order).iter().find_map(|entry| {
        let amount = -ledger::total(&entry.postings);
        let tax_without_it = plan.amount - entry.postings.iter().map(Posting::tax).sum::<i64>();
        let is_plain = entry.reason == Reason::Refund && entry.postings.iter().all(is_goodwill);
        (is_plain && amount == tax_without_it && (1..=goodwill(sold)).contains(&amount)).then_some(amount)
    });
    if let Some(amount) = refunded {
        plan.amount = amount;
        plan.refunded_before = amount;
    }
    if active_version >= PAYMENT_CORRECTIONS_SINCE
        && tax_correction::depends_on_items(order, sold, plan.refunded_before)
    {
        let detail = detail!(
            "the tax depends on the items of an earlier refund: cancel or return them first, or classify it as goodwill"
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    Ok(plan)
}

fn is_goodwill(posting: &Posting) -> bool {
    posting.subject == Subject::Goodwill
}

fn goodwill(sold: &[Posting]) -> i64 {
    sold.iter().filter(|posting| is_goodwill(posting)).map(|posting| -posting.total()).sum()
}
