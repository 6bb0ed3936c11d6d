//! Passes a refund of an exchange back to the payments of the first order.
//!
//! A shirt for 50.00 was paid by card and exchanged, so the first order has a refund of 50.00 to the new one. If the new
//! order refunds 20.00, that refund falls to 30.00, and a second one sends 20.00 to the card. The first order has refunded
//! as much as before, for the same items, so only the new order gets a credit note.

use storage::{Fault, Read, ReadBytes};

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{Order, Orders};
use crate::payment::payout::{has_room, mark_passed_back};
use crate::payment::settle::refundable_of;
use crate::payment::{Attempt, Payout, Provider, Purpose, Refund, RefundCause, payment_of};
use crate::rejection::Halt;
use crate::replay::refunds::exchange as old;
use crate::version::EXCHANGE_REFUNDS_SINCE;

/// Where planned refunds arrive, in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FinalRefunds {
    pub refunds: Vec<(Provider, i64)>,
    /// What waits on the orders before an exchange, for an answer or for a dispute.
    pub waiting: i64,
}

impl Order {
    /// Returns whether a refund of this exchange went back to the first order.
    pub fn has_passed_back(&self, refund: &Refund) -> bool {
        self.exchange_of.is_some_and(|from| refund.to_order() == Some(from.order()))
    }
}

/// Refunds `amount` minor units on the first order, if a return made the payment at `position`. Returns that order.
///
/// It stores the first order, so the caller must not hold a draft of it. Only the command that makes the exchange holds
/// both, and it refunds nothing of the new order.
pub(crate) fn pass_back(
    ctx: &mut Ctx<'_, '_>,
    new: &Draft,
    position: usize,
    amount: i64,
) -> Result<Option<OrderId>, Halt> {
    let Some(id) = first_order(&new.order, position, ctx.active_version) else { return Ok(None) };
    let Some(mut first) = Draft::find(ctx, id)? else { return Ok(None) };
    if first.order.account.is_none() {
        return Ok(old::pass_back(ctx, first, new.id, amount)?.then_some(id));
    }
    let Some((payout, label)) = lower(&mut first.order, new.id, amount) else { return Ok(None) };
    let earlier = first.order.refunds.len();
    payout.send(ctx, &mut first, RefundCause::Requested, label)?;
    mark_passed_back(&mut first.order, earlier);
    first.save(ctx)?;
    Ok(Some(id))
}

/// Returns where planned refunds of an order arrive. `exchanged` is what pays for a further exchange before them.
pub fn final_refunds(
    read: &dyn ReadBytes,
    (id, order): (OrderId, &Order),
    planned: &[(Provider, i64)],
    exchanged: i64,
    active_version: u32,
) -> Result<FinalRefunds, Fault> {
    // The value of a return is an order's first payment, and is refunded first.
    let mut found = FinalRefunds { refunds: planned.to_vec(), waiting: 0 };
    if let [(_, amount), others @ ..] = planned
        && refundable_of(order, 0) > exchanged
        && let Some(passed_back) = follow(read, (id, order), 0, *amount, active_version)?
    {
        found = passed_back;
        found.refunds.extend_from_slice(others);
    }
    Ok(found)
}

/// Returns the refunds that [`pass_back`] would send.
fn follow(
    read: &dyn ReadBytes,
    (new, order): (OrderId, &Order),
    position: usize,
    amount: i64,
    active_version: u32,
) -> Result<Option<FinalRefunds>, Fault> {
    let Some(id) = first_order(order, position, active_version) else { return Ok(None) };
    let Some(first) = read.get::<Orders>(&id)? else { return Ok(None) };
    let mut first = first.at_version(active_version).into_owned();
    let planned = match first.account {
        Some(_) => lower(&mut first, new, amount).map(|(payout, _)| (payout.shares, payout.waiting)),
        None => old::plan(&mut first, new, amount, active_version).map(|shares| (shares, 0)),
    };
    let Some((shares, waiting)) = planned else { return Ok(None) };
    let mut found = FinalRefunds { refunds: Vec::new(), waiting };
    for (payment, amount) in shares {
        match follow(read, (id, &first), payment, amount, active_version)? {
            Some(further) => {
                found.refunds.extend(further.refunds);
                found.waiting += further.waiting;
            }
            None => found.refunds.push((first.attempts[payment].provider, amount)),
        }
    }
    Ok(Some(found))
}

fn first_order(new: &Order, position: usize, active_version: u32) -> Option<OrderId> {
    let from = new.attempts.get(position).and_then(Attempt::of_return)?;
    (active_version >= EXCHANGE_REFUNDS_SINCE && new.exchange_of == Some(from)).then(|| from.order())
}

/// Takes `amount` minor units off the refunds that paid for the order `new`, and plans where they go instead. Returns `None` if
/// the first order cannot refund them. Then staff send the money, because an expiry must not be rejected.
fn lower(first: &mut Order, new: OrderId, amount: i64) -> Option<(Payout, Purpose)> {
    let before = first.balance();
    let mut label = Purpose::default();
    let mut payment = None;
    let mut left = amount;
    for paid in first.refunds.iter_mut().filter(|it| it.to_order() == Some(new) && it.amount > 0) {
        let part = left.min(paid.amount);
        paid.amount -= part;
        left -= part;
        payment.get_or_insert(payment_of(paid));
        let moved = paid.purpose.as_mut().map(|from| split(from, part)).unwrap_or_default();
        label.lines.extend(moved.lines);
        label.shipping += moved.shipping;
        label.reason = moved.reason;
    }
    first.use_outside_refunds(amount);
    let payment = payment.filter(|_| left == 0 && has_room(first))?;
    Some((Payout::since(&before, first).preferring(first, payment), label))
}

/// Takes an amount out of a purpose. The units stay with their return, even if the new refund fails.
pub(crate) fn split(from: &mut Purpose, amount: i64) -> Purpose {
    let units = Vec::from_iter(from.lines.iter_mut().map(|line| std::mem::take(&mut line.quantity)));
    let taken = from.take(amount);
    from.lines.iter_mut().zip(units).for_each(|(line, units)| line.quantity = units);
    taken
}
