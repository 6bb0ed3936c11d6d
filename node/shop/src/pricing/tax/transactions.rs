//! Keeps the tax provider's reports in step with orders: a transaction for each sale, and reversals for what is canceled or
//! refunded.
//!
//! The command that changes an order also stores the next call to the provider. That call stays as it is until its result
//! is reported, so every node sends the same request. An order has one call at a time.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read};

use super::TaxReason;
use super::problems::{self, TaxProblemKind};
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::ledger::{self, Posting, Subject};
use crate::money::Currency;
use crate::order::{Order, Status};
use crate::payment::{Provider, RefundState, is_to_send, test_money};
use crate::pricing::Breakdown;
use crate::pricing::arithmetic::{half_up, spread};
use crate::table;
use crate::time::Timestamp;
use crate::version::TAX_TRANSACTIONS_SINCE;

/// The queue of the worker that makes the calls.
pub const QUEUE: &str = "tax";

table!(
    /// What the provider has recorded of each order that it calculated.
    TaxRecords: OrderId => TaxRecord,
    audit: None, secrets: None, files: None, personal: None;

    /// The outstanding call of each order.
    TaxCalls: OrderId => TaxCall,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxRecord {
    /// The provider's id of the sale's transaction.
    pub sale: Option<String>,
    /// The reversals in effect: the provider's id, and the amount with tax of each line and then of shipping.
    pub reversals: Vec<(String, Vec<i64>)>,
    /// The number of calls that succeeded.
    pub calls: u32,
}

storage::versioned!(TaxRecord, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxCall {
    /// Counts the order's calls from 0.
    pub number: u32,
    pub request: TaxRequest,
    pub created_at: Timestamp,
    pub due_at: Timestamp,
    pub failures: u32,
    /// Counts the idempotency keys under which the provider has stored an error.
    pub spent_keys: u32,
    pub last_error: Option<String>,
}

storage::versioned!(TaxCall, 1);

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaxRequest {
    /// Record the sale.
    Commit { calculation: String },
    /// Reverse a part of the sale: a share of each line, and then of shipping.
    Reverse { sale: String, currency: Currency, shares: Vec<Share> },
    /// Reverse a whole transaction: the sale, or the latest reversal.
    Cancel { transaction: String },
}

/// Minor units of a line or of shipping.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// With tax.
    pub total: i64,
    pub tax: i64,
    /// Whether the provider's amount includes the tax.
    pub is_gross: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxCallError {
    pub detail: String,
    /// Whether the provider objects to this very request.
    pub is_refusal: bool,
    /// Whether the provider has stored the error under the idempotency key, and would repeat it.
    pub is_stored: bool,
}

impl TaxCall {
    /// Returns the name of the transaction in the provider's reports. The provider refuses a second one with this name.
    pub fn reference(&self, order: OrderId) -> String {
        if self.number == 0 { order.to_string() } else { format!("{order}-{}", self.number) }
    }
}

/// Starts the record of a new order. `is_fallback`: the provider should have calculated its tax, and did not.
pub(crate) fn placed(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &Order,
    is_fallback: bool,
) -> Result<(), Fault> {
    if ctx.active_version < TAX_TRANSACTIONS_SINCE || order.totals.total == 0 {
        return Ok(());
    }
    if is_fallback {
        problems::note(ctx, TaxProblemKind::Fallback, "", Some(order.number))?;
    } else if calculated(order).is_some() {
        ctx.tx.insert::<TaxRecords>(&id, &TaxRecord::default())?;
    }
    Ok(())
}

/// Stores the call that the order needs next, unless one is outstanding.
pub(crate) fn plan(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order) -> Result<(), Fault> {
    if calculated(order).is_some()
        && let Some(record) = ctx.tx.get::<TaxRecords>(&id)?
        && let Some(request) = record.next(order)
        && ctx.tx.get::<TaxCalls>(&id)?.is_none()
        && (record.sale.is_some() || !is_left_out(ctx, order)?)
    {
        let number = record.calls;
        let created_at = ctx.now;
        let due_at = ctx.now;
        let call =
            TaxCall { number, request, created_at, due_at, failures: 0, spent_keys: 0, last_error: None };
        ctx.tx.insert::<TaxCalls>(&id, &call)?;
    }
    Ok(())
}

/// Test money must not reach a live account's reports. Stripe keeps the sales of its own test mode apart.
fn is_left_out(ctx: &Ctx<'_, '_>, order: &Order) -> Result<bool, Fault> {
    let is_test_mode =
        order.attempts.iter().any(|it| it.provider == Provider::Stripe && it.is_test && it.captured > 0);
    Ok(order.is_test() && !is_test_mode && test_money::is_separate(&*ctx.tx, ctx.active_version)?)
}

fn calculated(order: &Order) -> Option<(&Breakdown, &String)> {
    let pricing = order.pricing.as_deref()?;
    Some((pricing, pricing.tax_calculation.as_ref()?))
}

/// Returns the lines and then shipping, as the provider calculated them.
fn sold(pricing: &Breakdown) -> Vec<Share> {
    let is_gross = pricing.prices_include_tax;
    let lines = pricing.lines.iter().map(|line| {
        let total = if line.tax_reason == Some(TaxReason::GiftCard) { 0 } else { line.total };
        Share { total, tax: line.tax, is_gross }
    });
    let shipping = pricing.shipping.as_ref().map(|charge| Share {
        total: charge.total,
        tax: charge.tax,
        is_gross: charge.total == charge.price - charge.discount,
    });
    lines.chain([shipping.unwrap_or_default()]).collect()
}

/// Returns how much of each line and of shipping is known to be undone, and how much of the whole sale is.
fn undone(order: &Order, sold: &[Share]) -> (Vec<i64>, i64) {
    let mut parts: Vec<i64> = sold.iter().map(|share| share.total).collect();
    let whole: i64 = parts.iter().sum();
    // The provider cannot make a sale exempt afterwards, so a tax correction takes all of it out of its reports.
    let is_exempt = order.adjustments.iter().any(|adjustment| !adjustment.exemptions.is_empty());
    if is_exempt || matches!(order.status, Status::Canceled | Status::Expired) {
        return (parts, whole);
    }
    if order.ledger.is_empty() {
        return undone_without_ledger(order, sold);
    }
    let left = ledger::without_gift_cards(order, ledger::balance(&order.ledger));
    let subjects = (0..=u16::MAX).map(Subject::Item).take(sold.len() - 1).chain([Subject::Shipping]);
    for (part, subject) in parts.iter_mut().zip(subjects) {
        let kept: i64 = left.iter().filter(|posting| posting.subject == subject).map(Posting::total).sum();
        *part = (*part - kept).max(0);
    }
    let known = parts.iter().sum::<i64>();
    (parts, known.max(whole - ledger::total(&left)))
}

/// As [`undone`], for an order from before active version 10, whose results must stay as they were released.
fn undone_without_ledger(order: &Order, sold: &[Share]) -> (Vec<i64>, i64) {
    let mut parts: Vec<i64> = sold.iter().map(|share| share.total).collect();
    let whole: i64 = parts.iter().sum();
    let shipping = parts.last().copied().unwrap_or(0);
    let lines = order.lines.iter().map(|line| if line.is_gift_card() { 0 } else { line.total });
    for (part, left) in parts.iter_mut().zip(lines.chain([shipping])) {
        *part -= left;
    }
    let refunds = order.refunds.iter().filter(|refund| refund.state != RefundState::Failed);
    let credits = order.reductions_of_due();
    for purpose in refunds.filter_map(|refund| refund.purpose.as_ref()).chain(credits) {
        let lines = purpose.lines.iter().filter(|line| !line.is_removed);
        let lines = lines.map(|line| (usize::from(line.line), line.amount));
        for (at, amount) in lines.chain([(sold.len() - 1, purpose.shipping)]) {
            if let (Some(part), Some(share)) = (parts.get_mut(at), sold.get(at)) {
                *part = (*part + amount).min(share.total);
            }
        }
    }
    // Money beyond the order's total went back for canceled units, or was paid twice. A paid order may also have captured
    // less than its total, if the rest was too small to charge.
    // What a return took off the amount due counts as paid and refunded.
    let total = order.totals.total;
    let credited = order.credited();
    let captured = order.captured() + credited;
    let refunding = order.refunding() + credited;
    let is_all = order.is_paid() && refunding >= captured;
    let refunded = refunding - (captured - total).max(0);
    // Gift cards are no part of the sale.
    let (total, refunded) =
        order.gift_card_lines().fold((total, refunded), |(total, refunded), (at, line)| {
            (total - line.total, refunded - order.refunded_amount(at))
        });
    let refunded = if is_all { total } else { refunded.min(total).max(0) };
    let known = parts.iter().sum::<i64>();
    (parts, known.max(whole - total + refunded))
}

impl TaxRecord {
    fn next(&self, order: &Order) -> Option<TaxRequest> {
        let (pricing, calculation) = calculated(order)?;
        let Some(sale) = &self.sale else {
            // An invoice may be paid long after its goods have shipped.
            let is_sold = matches!(order.status, Status::Open | Status::Completed)
                && (order.is_paid() || order.any_shipped());
            return is_sold.then(|| TaxRequest::Commit { calculation: calculation.clone() });
        };
        if order.status == Status::Canceled && self.reversals.is_empty() {
            return Some(TaxRequest::Cancel { transaction: sale.clone() });
        }
        // A refund at a card processor may still fail. One that staff send counts at once.
        if order.refunds.iter().any(|refund| !refund.state.is_final() && !is_to_send(order, refund)) {
            return None;
        }
        let sold = sold(pricing);
        let (known, whole) = undone(order, &sold);
        let reversed: Vec<i64> = (0..sold.len())
            .map(|at| self.reversals.iter().filter_map(|(_, parts)| parts.get(at)).sum())
            .collect();
        let known: Vec<i64> =
            known.into_iter().zip(&reversed).map(|(known, done)| known.max(*done)).collect();
        let unassigned = whole - known.iter().sum::<i64>();
        if unassigned < 0 {
            // Too much is reversed, or of the wrong lines. Transactions are immutable, so the latest is canceled.
            return self.reversals.last().map(|(id, _)| TaxRequest::Cancel { transaction: id.clone() });
        }
        let left: Vec<i64> = sold.iter().zip(&known).map(|(share, known)| share.total - known).collect();
        let wanted = spread(unassigned, &left).into_iter().zip(known).map(|(spread, known)| spread + known);
        // The tax is the difference of two rounded sums, so that the reversals add up to the sale.
        let share = |((sold, done), wanted): ((&Share, i64), i64)| Share {
            total: wanted - done,
            tax: half_up(sold.tax, wanted, sold.total) - half_up(sold.tax, done, sold.total),
            is_gross: sold.is_gross,
        };
        let shares: Vec<Share> = sold.iter().zip(reversed).zip(wanted).map(share).collect();
        let is_needed = shares.iter().any(|share| share.total > 0);
        is_needed.then(|| TaxRequest::Reverse { sale: sale.clone(), currency: order.currency, shares })
    }

    /// Takes in the transaction that a request created.
    pub(crate) fn add(&mut self, order: &Order, request: TaxRequest, id: String) {
        let totals = |shares: Vec<Share>| shares.iter().map(|share| share.total).collect();
        self.calls += 1;
        match request {
            TaxRequest::Commit { .. } => self.sale = Some(id),
            TaxRequest::Reverse { shares, .. } => self.reversals.push((id, totals(shares))),
            TaxRequest::Cancel { .. } => {
                if self.reversals.pop().is_none() {
                    self.reversals.push((id, totals(order.pricing.as_deref().map(sold).unwrap_or_default())));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
