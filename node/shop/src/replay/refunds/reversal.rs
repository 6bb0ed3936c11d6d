//! Takes the missing money of a reversed payment off the unsent refunds that it has caused.

use std::cmp::Reverse;

use super::adopt::replace;
use super::record_purpose;
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::settle::give_back;
use crate::payment::{Purpose, Refund, RefundCause, is_to_send, payment_of};
use crate::{Ctx, Halt};

/// Returns the minor units that have come off refunds of money beyond the total, and that money.
pub(crate) fn lower_refunds(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    missing: i64,
) -> Result<(i64, i64), Halt> {
    let excess = (-draft.order.unpaid()).max(0);
    let dropped = drop_refunds(ctx, draft, position, missing)?;
    credit_refunds(ctx, draft, missing - dropped)?;
    lower_written_off(&mut draft.order, dropped - excess);
    Ok((dropped, excess))
}

/// Takes up to `most` minor units off the unsent refunds of money beyond the total. Returns how much it took.
fn drop_refunds(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, position: usize, most: i64) -> Result<i64, Halt> {
    let order = &draft.order;
    let can_drop = |refund: &Refund| match refund.cause {
        _ if order.is_ended() => payment_of(refund) == position,
        RefundCause::Requested => false,
        // The total still includes a delivery that goes back.
        _ => refund.purpose.as_ref().is_none_or(|purpose| purpose.shipping == 0),
    };
    let mut unsent = Vec::from_iter(0..order.refunds.len());
    unsent.retain(|at| is_to_send(order, &order.refunds[*at]) && can_drop(&order.refunds[*at]));
    unsent.sort_by_key(|at| {
        let refund = &order.refunds[*at];
        (payment_of(refund) != position, refund.purpose.is_some(), Reverse(*at))
    });
    let mut dropped = 0;
    for at in unsent {
        if dropped == most {
            break;
        }
        dropped += lower(ctx, draft, at, most - dropped)?.total();
    }
    Ok(dropped)
}

/// Lets returns and price reductions lower what is due by up to `most` minor units, instead of being refunded.
fn credit_refunds(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, mut most: i64) -> Result<(), Halt> {
    for at in 0..draft.order.refunds.len() {
        let order = &mut draft.order;
        if most == 0
            || order.is_ended()
            || !is_to_send(order, &order.refunds[at])
            || credit_of(order, at).is_none()
        {
            continue;
        }
        let part = lower(ctx, draft, at, most)?;
        most -= part.total();
        if let Some(credit) = credit_of(&mut draft.order, at) {
            credit.lines.extend(part.lines);
            credit.shipping += part.shipping;
            credit.goodwill += part.goodwill;
        }
    }
    Ok(())
}

/// Returns the credit of the return or the adjustment that has opened a refund.
fn credit_of(order: &mut Order, at: usize) -> Option<&mut Purpose> {
    let settlements = order.returns.iter_mut().filter_map(|one| one.settlement.as_mut());
    let of_returns = settlements.map(|it| (&it.refunds, &mut it.credit));
    let of_adjustments = order.adjustments.iter_mut().map(|it| (&it.refunds, &mut it.credit));
    of_returns
        .chain(of_adjustments)
        .find(|(refunds, _)| refunds.contains(&(at as u8)))
        .map(|(_, credit)| credit)
}

/// Replaces a refund with one that is up to `most` minor units smaller. Returns the part that it has lost.
fn lower(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, at: usize, most: i64) -> Result<Purpose, Halt> {
    let mut refund = replace(ctx, draft, at);
    let part = refund.amount.min(most);
    let first = draft.order.refunds.len();
    let lost = refund.purpose.as_mut().unwrap_or(&mut Purpose::default()).take(part);
    give_back(ctx, draft, payment_of(&refund), refund.amount - part, refund.cause)?;
    record_purpose(ctx, &mut draft.order, first, refund.purpose);
    Ok(lost)
}

/// An edit has set aside the money that was beyond the total then. What never arrived must not be due instead.
fn lower_written_off(order: &mut Order, mut amount: i64) {
    for edit in order.edits.iter_mut().rev() {
        let part = edit.written_off.min(amount).max(0);
        edit.written_off -= part;
        amount -= part;
    }
}
