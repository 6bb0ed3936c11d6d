use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::ids::OrderId;
use crate::ledger::{self, Posting, Reason, Subject};
use crate::money::Money;
use crate::order::adjustments::{failed_refund, off_line};
use crate::order::lifecycle::complete_if_done;
use crate::order::record::{Draft, erased};
use crate::order::{self, Adjusted, Adjustment, Deliveries, Delivery, MAX_ADJUSTMENTS, Order, Status, notes};
use crate::outcome::Outcome;
use crate::payment::{self, CreditSource, Payout, Provider, Purpose, RefundCause, RefundReason};
use crate::pricing::tax::{Tax, TaxReason, VatCheck, VatResult};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};

/// Lowers what the buyer pays for a confirmed order, and leaves its items as they are. The amount first comes off what is
/// due, and the rest is refunded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdjustOrder {
    pub order: OrderId,
    pub kind: AdjustmentKind,
    /// It becomes a note of the order, such as the number of a certificate.
    pub note: Option<Private<String>>,
    /// The [`AdjustmentPlan::amount`] that staff were shown.
    pub expected: Option<i64>,
    pub if_revision: Option<u64>,
}

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AdjustmentKind {
    /// Takes minor units, with tax, off one line, or else off all of the order in proportion.
    PriceReduction { line: Option<u16>, amount: i64 },
    /// Takes off all tax, and keeps the net prices.
    TaxCorrection(ExemptionProof),
    /// Gives up all that is unpaid.
    WriteOff,
}

/// Why the buyer owes no tax after all. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExemptionProof {
    VatId {
        id: Private<String>,
        check: VatCheck,
    },
    Certificate,
    /// Customs have confirmed that the goods left the country.
    Export,
}

/// What an adjustment would do, in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AdjustmentPlan {
    pub amount: i64,
    /// The part that lowers what is due.
    pub credit: i64,
    /// The part that an earlier refund or a dispute has returned already, or may have.
    pub refunded_before: i64,
    /// The part of `refunded_before` that waits for an answer or for a dispute.
    pub waiting: i64,
    /// The provider and the amount of each refund for the rest.
    pub refunds: Vec<(Provider, i64)>,
    pub(crate) named: Purpose,
    pub(crate) exemptions: Vec<(Subject, TaxReason)>,
}

impl AdjustmentPlan {
    /// Lowers the sale. A write-off credits nothing: the buyer still owes the money, and may pay it.
    fn credit_to(&self, order: &mut Order, reason: Reason) -> Payout {
        let before = order.balance();
        if reason != Reason::WriteOff {
            let goodwill = self.amount - self.named.total();
            order.credit(
                CreditSource::Request,
                Purpose { goodwill, reason: label(reason).reason, ..self.named.clone() },
            );
        }
        Payout::since(&before, order)
    }

    fn apply(self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft, reason: Reason) -> Result<(), Halt> {
        let first = draft.order.refunds.len() as u8;
        let payout = self.credit_to(&mut draft.order, reason);
        payout.send(ctx, draft, RefundCause::Requested, label(reason))?;
        draft.order.adjustments.push(Adjustment {
            at: ctx.now,
            reason,
            amount: self.amount,
            credit: Purpose { goodwill: payout.off_due - self.named.total(), ..self.named },
            refunds: first..draft.order.refunds.len() as u8,
            exemptions: self.exemptions,
            released: 0,
        });
        Ok(())
    }
}

fn label(reason: Reason) -> Purpose {
    let reason = if reason == Reason::TaxCorrection {
        RefundReason::TaxCorrection
    } else {
        RefundReason::PriceReduction
    };
    Purpose { reason: Some(reason), ..Purpose::default() }
}

impl AdjustmentKind {
    pub fn reason(&self) -> Reason {
        match self {
            Self::PriceReduction { .. } => Reason::PriceReduction,
            Self::TaxCorrection(_) => Reason::TaxCorrection,
            Self::WriteOff => Reason::WriteOff,
        }
    }
}

impl Execute for AdjustOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        order::check_revision(&draft.order, self.if_revision)?;
        let plan = self.plan(&*ctx.tx, &draft.order, ctx.active_version)?;
        let reason = self.kind.reason();
        let amount = Money::new(plan.amount, draft.order.currency);
        if let Some(expected) = self.expected.filter(|expected| *expected != plan.amount) {
            let detail = detail!(
                "the amount is {amount}, not {expected}",
                amount,
                expected = Money::new(expected, amount.currency)
            );
            return Err(Rejection::at(Code::TotalChanged, "/expected_amount", detail).into());
        }
        let adjusted = Adjusted { order_id: self.order, number: draft.order.number, reason, amount };
        ctx.emit(Event::Order(order::Event::Adjusted(adjusted)));
        let old_plan = match draft.order.account {
            Some(_) => None,
            None => Some(self.plan_without_account(&*ctx.tx, &draft.order, ctx.active_version)?),
        };
        self.keep_proof(ctx, &mut draft.order)?;
        match old_plan {
            Some(plan) => plan.apply(ctx, &mut draft, reason)?,
            None => plan.apply(ctx, &mut draft, reason)?,
        }
        payment::ask_for_less(ctx, &mut draft);
        complete_if_done(ctx, &mut draft);
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

impl AdjustOrder {
    /// Rejects an order whose price cannot be changed now.
    pub fn check(id: OrderId, order: &Order) -> Result<(), Rejection> {
        Err(conflict(match order.status {
            Status::PendingPayment => detail!("the order is not confirmed yet: adjust it once it is paid"),
            Status::Canceled | Status::Expired => detail!("the order is canceled or has expired"),
            _ if order.cancel_wanted => detail!("the order is canceled or has expired"),
            _ if order.bad_debt() > 0 => detail!("the order is written off"),
            _ if order.adjustments.len() >= MAX_ADJUSTMENTS => {
                "the order has reached its limit of adjustments"
            }
            _ if order.account.is_none() && payment::has_failed_refund(order) => return Err(failed_refund()),
            Status::Open | Status::Completed => return payment::check_at_rest(id, order),
        }))
    }

    /// Returns what the command would do to this order.
    pub fn plan(
        &self,
        read: &dyn ReadBytes,
        order: &Order,
        active_version: u32,
    ) -> Result<AdjustmentPlan, Halt> {
        let mut order = order.at_version(active_version);
        Self::check(self.order, &order)?;
        if order.account.is_none() {
            return Ok(self.plan_without_account(read, &order, active_version)?.shown());
        }
        let sold = ledger::agreed_sale(&order);
        let plan = match &self.kind {
            AdjustmentKind::PriceReduction { line, amount } => reduction(&order, &sold, *line, *amount)?,
            AdjustmentKind::TaxCorrection(proof) => tax_correction(read, &order, &sold, proof)?,
            AdjustmentKind::WriteOff => {
                return Ok(AdjustmentPlan { credit: order.due(), ..write_off(&order)? });
            }
        };
        let payout = plan.credit_to(order.to_mut(), self.kind.reason());
        Ok(AdjustmentPlan {
            credit: payout.off_due,
            refunded_before: payout.withheld,
            waiting: payout.waiting,
            refunds: payout.refunds(&order),
            ..plan
        })
    }

    fn keep_proof(&self, ctx: &mut Ctx<'_, '_>, order: &mut Order) -> Result<(), Halt> {
        if let AdjustmentKind::TaxCorrection(ExemptionProof::VatId { id, check }) = &self.kind
            && let Some((Private(personal), pricing)) = order.personal.as_mut().zip(order.pricing.as_mut())
        {
            personal.details.vat_id = Some(id.reveal().clone());
            pricing.vat_check = Some(check.clone());
        }
        match &self.note {
            Some(_) if order.personal.is_none() => Err(erased(order).into()),
            Some(note) => notes::add(ctx, self.order, note.clone(), None),
            None => Ok(()),
        }
    }
}

fn reduction(
    order: &Order,
    sold: &[Posting],
    line: Option<u16>,
    amount: i64,
) -> Result<AdjustmentPlan, Rejection> {
    let invalid = |detail: String| Err(Rejection::at(Code::InvalidValue, "/line", detail));
    let mut most = ledger::total(sold);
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
    let named =
        Purpose { lines: Vec::from_iter(line.map(|line| off_line(line, amount))), ..Purpose::default() };
    Ok(AdjustmentPlan { amount, named, ..AdjustmentPlan::default() })
}

pub(crate) fn write_off(order: &Order) -> Result<AdjustmentPlan, Rejection> {
    if order.is_paid() {
        return Err(conflict(detail!("the order is paid, so there is nothing to write off")));
    }
    if !order.all_shipped() {
        return Err(conflict(detail!("some items have not shipped: cancel them first")));
    }
    if order.open_attempt().is_some_and(|(_, attempt)| attempt.provider != Provider::Manual) {
        return Err(conflict(detail!("a payment is authorized: capture or void it first")));
    }
    Ok(AdjustmentPlan { amount: order.due(), ..AdjustmentPlan::default() })
}

pub(crate) fn tax_correction(
    read: &dyn ReadBytes,
    order: &Order,
    sold: &[Posting],
    proof: &ExemptionProof,
) -> Result<AdjustmentPlan, Halt> {
    let mut plan =
        AdjustmentPlan { amount: sold.iter().map(Posting::tax).sum(), ..AdjustmentPlan::default() };
    if plan.amount <= 0 {
        return Err(conflict(detail!("the order has no tax left to correct")).into());
    }
    let deliveries = Deliveries::of(read, order)?;
    for posting in sold.iter().filter(|posting| !posting.taxes.is_empty() && posting.has_amount()) {
        let delivery = match posting.subject {
            Subject::Goodwill => continue,
            Subject::Item(position) => {
                plan.named.lines.push(off_line(position, posting.tax()));
                deliveries.of_line(position)
            }
            Subject::Shipping => {
                plan.named.shipping += posting.tax();
                deliveries.of_order()
            }
        };
        plan.exemptions.push((posting.subject, proof.reason(read, order, delivery)?));
    }
    Ok(plan)
}

impl ExemptionProof {
    /// Returns why something that is delivered in this way bears no tax, or rejects a proof that does not cover it.
    fn reason(&self, read: &dyn ReadBytes, order: &Order, delivery: Delivery) -> Result<TaxReason, Halt> {
        let personal = order.personal.as_ref().ok_or_else(|| erased(order))?.reveal();
        let check = match self {
            Self::Certificate => return Ok(TaxReason::ExemptCustomer),
            Self::Export => return Ok(TaxReason::Export),
            Self::VatId { check, .. } => check,
        };
        let [destination, residence] = personal.places();
        let (place, is_goods) = match delivery {
            Delivery::Shipping => (destination, true),
            Delivery::Pickup => (None, true),
            Delivery::Nothing => (residence.or(destination), false),
        };
        // Directive 2006/112/EC, Article 138 for goods, and Articles 44 and 196 for services.
        let crosses_border = read.get::<Tax>(&())?.zip(place).is_some_and(|(table, place)| {
            [&table.home, &place].iter().all(|area| table.is_in_eu(area, is_goods))
                && ![place.country(), check.country.as_str()].contains(&table.home.country())
        });
        let detail = match check.result {
            VatResult::Invalid => detail!("VIES does not know this VAT ID"),
            VatResult::Unavailable => detail!("VIES did not respond: try again later"),
            VatResult::Valid if !crosses_border => {
                detail!("the VAT ID and the delivery must both be in another EU member state than the shop")
            }
            VatResult::Valid if is_goods => return Ok(TaxReason::IntraCommunitySupply),
            VatResult::Valid => return Ok(TaxReason::ReverseCharge),
        };
        Err(Rejection::at(Code::Conflict, "/vat_id", detail).into())
    }
}

fn conflict(detail: &str) -> Rejection {
    Rejection::new(Code::Conflict, detail)
}
