//! Works out the entries of an order from before active version 10.
//!
//! Two mugs at 14.90 were placed on 1 March, and the order has a refund of one mug from 9 March. The replay starts with the
//! order as it was placed, which gives a sale of 29.80 on 1 March. It then takes the refund off, which gives −14.90 on 9 March.
//!
//! Such an order does not say when each change happened. So whatever the replay has missed goes into its last step, which
//! always ends at the figures from which the order's documents were issued.

use std::borrow::Cow;

use storage::{Fault, Read};

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::Ledgers;
use crate::ledger::standing::Sold;
use crate::ledger::{
    Entry, Posting, Reason, Standing, Subject, UntaxedShipping, balance, difference, shipping_parts,
};
use crate::order::{Edit, Order, Status};
use crate::payment::{
    Attempt, CaptureMode, DisputeLosses, Provider, Purpose, Refund, RefundCause, RefundState, RefundedLine,
    is_to_send, queries,
};
use crate::time::Timestamp;
use crate::version::LEDGER_SINCE;
use crate::withdrawal;

/// Returns the entries of any order. Those of an older one lack its disputes until a command has opened its ledger.
pub fn entries(order: &Order) -> Cow<'_, [Entry]> {
    if order.ledger.is_empty() { Cow::Owned(derive(order, &[])) } else { Cow::Borrowed(&order.ledger) }
}

/// Gives an older order its entries and [`Order::has_withdrawal`], before a command changes it.
pub(crate) fn open(ctx: &Ctx<'_, '_>, id: OrderId, order: &mut Order) -> Result<(), Fault> {
    if ctx.active_version < LEDGER_SINCE || !order.ledger.is_empty() {
        return Ok(());
    }
    let mut entries = derive(order, &[]);
    if entries.is_empty() {
        return Ok(());
    }
    // Goodwill was spread over what was invoiced at the time, which only the documents know.
    let documented = ctx.tx.get::<Ledgers>(&id)?.map(|invoiced| invoiced.postings).unwrap_or_default();
    if difference(&documented, balance(&entries)).iter().any(|posting| posting.subject == Subject::Goodwill) {
        entries = derive(order, &documented);
    }
    for loss in ctx.tx.get::<DisputeLosses>(&id)?.unwrap_or_default().0 {
        entries.push(Entry::of_money(loss.at, Reason::Dispute, loss.payment.ordinal(), -loss.amount.amount));
    }
    entries.sort_by_key(|entry| entry.at);
    order.ledger = entries;
    order.has_withdrawal = withdrawal::any_upheld(&*ctx.tx, id)?;
    Ok(())
}

/// Goodwill gets the classes that it has in `documented`, if that has any.
fn derive(order: &Order, documented: &[Posting]) -> Vec<Entry> {
    let mut entries = Vec::new();
    if was_confirmed(order) {
        let shipping = shipping_parts(order, UntaxedShipping::AsOnePart);
        let mut before = Vec::new();
        let has_goodwill = documented.iter().any(|posting| posting.subject == Subject::Goodwill);
        for (at, reason, standing) in replay(order) {
            let earlier = if has_goodwill && reason != Reason::ItemsAdded { documented } else { &before };
            let after = standing.postings(order, &shipping, earlier);
            let postings = difference(&before, after.clone());
            entries.extend((!postings.is_empty()).then(|| Entry::of_sale(at, reason, postings)));
            before = after;
        }
    }
    for (ordinal, attempt) in (1..=u8::MAX).zip(&order.attempts).filter(|(_, attempt)| attempt.captured > 0) {
        entries.push(Entry::of_money(attempt.updated_at, Reason::Payment, ordinal, attempt.captured));
    }
    for (ordinal, refund) in
        (1..=u8::MAX).zip(&order.refunds).filter(|(_, refund)| !is_to_send(order, refund))
    {
        let is_manual = queries::attempt(order, refund.payment)
            .is_some_and(|attempt| attempt.provider == Provider::Manual);
        let sent_at = if is_manual { refund.updated_at } else { refund.created_at };
        entries.push(Entry::of_money(sent_at, Reason::Refund, ordinal, -refund.amount));
        entries
            .extend(failed_at(refund).map(|at| Entry::of_money(at, Reason::Refund, ordinal, refund.amount)));
    }
    entries.sort_by_key(|entry| entry.at);
    entries
}

enum Change<'a> {
    Edit(&'a Edit),
    /// A return has lowered what was due.
    Credit(&'a Purpose),
    Refund(&'a Refund),
    Failure(&'a Refund),
}

/// Returns the changes that came before any cancellation of the order, oldest first.
fn changes(order: &Order) -> Vec<(Timestamp, Reason, Change<'_>)> {
    let settlements = || order.returns.iter().filter_map(|one| one.settlement.as_ref());
    let mut changes =
        Vec::from_iter(order.edits.iter().map(|edit| (edit.at, Reason::Cancellation, Change::Edit(edit))));
    changes.extend(
        settlements().map(|settlement| (settlement.at, Reason::Return, Change::Credit(&settlement.credit))),
    );
    for (position, refund) in (0..=u8::MAX).zip(&order.refunds) {
        let reason = match refund.cause {
            // The edit itself takes the units back, whatever it refunds.
            _ if order.edits.iter().any(|edit| edit.refunds.contains(&position)) => None,
            _ if settlements().any(|settlement| settlement.refunds.contains(&position)) => {
                Some(Reason::Return)
            }
            RefundCause::Requested => Some(Reason::Refund),
            RefundCause::UnitsCanceled => Some(Reason::Cancellation),
            RefundCause::OrderCanceled => break,
            _ => None,
        };
        changes.extend(reason.map(|reason| (refund.created_at, reason, Change::Refund(refund))));
        changes.extend(failed_at(refund).map(|at| (at, Reason::Refund, Change::Failure(refund))));
    }
    changes.sort_by_key(|(at, ..)| *at);
    changes
}

/// Returns the standing after the sale, and after each change.
fn replay(order: &Order) -> Vec<(Timestamp, Reason, Standing)> {
    let changes = changes(order);
    let mut standing = as_placed(order, &changes);
    let mut steps = vec![(order.created_at, Reason::Sale, standing.clone())];
    // A failed refund keeps its credit note. So the refund that repeats it takes nothing more off the sale.
    let mut owed = 0;
    for (at, reason, change) in changes {
        match change {
            Change::Edit(edit) => {
                for position in edit.added.clone().map(usize::from) {
                    standing.lines[position].units = order.lines[position].quantity;
                }
                steps.push((at, Reason::ItemsAdded, standing.clone()));
                take(&mut standing, &Purpose { lines: edit.removed.clone(), ..Purpose::default() });
            }
            Change::Credit(credit) => take(&mut standing, credit),
            Change::Refund(refund) => {
                // A refund from before active version 9 does not say what it was for.
                let mut purpose = refund.purpose.clone().unwrap_or_default();
                let repeated =
                    if refund.cause == RefundCause::Requested { refund.amount.min(owed) } else { 0 };
                owed -= repeated;
                purpose.take(repeated);
                take(&mut standing, &purpose.take(refund.amount - repeated));
            }
            Change::Failure(refund) => {
                owed += refund.amount;
                continue;
            }
        }
        steps.push((at, reason, standing.clone()));
    }
    let end = Standing::of_version_9(order);
    match steps.last_mut() {
        Some((_, reason, last)) if *reason != Reason::Sale && order.status != Status::Canceled => *last = end,
        _ => steps.push((canceled_at(order), Reason::Cancellation, end)),
    }
    steps
}

fn take(standing: &mut Standing, purpose: &Purpose) {
    for line in &purpose.lines {
        let Some(sold) = standing.lines.get_mut(usize::from(line.line)) else { continue };
        if line.is_removed {
            sold.units = sold.units.saturating_sub(line.quantity);
        } else {
            sold.refunded_units += line.quantity;
            sold.refunded += line.amount;
        }
    }
    standing.shipping = (standing.shipping - purpose.shipping).max(0);
    standing.goodwill += purpose.goodwill;
}

/// Returns the sale. Units that were canceled while unpaid or free have no date, so they count as never sold.
fn as_placed(order: &Order, changes: &[(Timestamp, Reason, Change<'_>)]) -> Standing {
    let mut dated: Vec<&RefundedLine> = Vec::new();
    for (_, reason, change) in changes {
        match (reason, change) {
            (_, Change::Edit(edit)) => dated.extend(&edit.removed),
            (Reason::Cancellation, Change::Refund(refund)) => {
                dated.extend(refund.purpose.iter().flat_map(|purpose| &purpose.lines))
            }
            _ => {}
        }
    }
    let placed = (0..).zip(&order.lines).take(order.placed_lines());
    let shipping = order.totals.total - order.lines.iter().map(|line| line.total).sum::<i64>();
    let goods: i64 =
        placed.clone().map(|(position, line)| order.charged_for(position, line.quantity, 0).total).sum();
    let was_paid = paid(order, order.edits.first()) >= goods + shipping;
    let mut lines = vec![Sold::default(); order.lines.len()];
    for ((position, line), sold) in placed.zip(&mut lines) {
        let later: u32 =
            dated.iter().filter(|dated| dated.line == position).map(|dated| dated.quantity).sum();
        let is_whole = was_paid && line.unit_price > 0;
        sold.units =
            if is_whole { line.quantity } else { line.quantity.min(order.priced_units(line) + later) };
    }
    Standing { lines, shipping, goodwill: 0 }
}

fn was_confirmed(order: &Order) -> bool {
    let confirms = |attempt: &Attempt| {
        attempt.provider == Provider::Manual
            || (attempt.capture == CaptureMode::Manual && attempt.authorized > 0)
    };
    match order.status {
        Status::Open | Status::Completed => true,
        Status::PendingPayment | Status::Expired => false,
        Status::Canceled => {
            !order.edits.is_empty()
                || order.attempts.iter().any(confirms)
                || paid(order, None) >= order.totals.total.max(1)
        }
    }
}

/// Returns what was paid for the order until now or until an edit, without money that arrived twice or too late.
fn paid(order: &Order, until: Option<&Edit>) -> i64 {
    let is_stray = |refund: &&Refund| {
        matches!(refund.cause, RefundCause::PaidTwice | RefundCause::LateMoney | RefundCause::OrderExpired)
    };
    let refunds = order.refunds.iter().take(until.map_or(usize::MAX, |edit| edit.refunds.start.into()));
    let stray: i64 = refunds.filter(is_stray).map(|refund| refund.amount).sum();
    until.map_or_else(|| order.attempts.iter().map(Attempt::settled).sum(), |edit| edit.paid) - stray
}

/// The order does not record when it was canceled, but a cancellation refunds or ends its payment.
fn canceled_at(order: &Order) -> Timestamp {
    if let Some(refund) = order.refunds.iter().find(|refund| refund.cause == RefundCause::OrderCanceled) {
        return refund.created_at;
    }
    let refunds = order.refunds.iter().map(|refund| failed_at(refund).unwrap_or(refund.created_at));
    let times = order.attempts.iter().map(|attempt| attempt.updated_at).chain(refunds);
    times.chain(order.edits.iter().map(|edit| edit.at)).max().unwrap_or(order.created_at)
}

/// A failed refund never changes, so its last change is the failure.
fn failed_at(refund: &Refund) -> Option<Timestamp> {
    (refund.state == RefundState::Failed).then_some(refund.updated_at)
}
