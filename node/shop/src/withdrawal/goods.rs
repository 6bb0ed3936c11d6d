//! What a withdrawal means for the units of its order: shipped ones come back, and the others must not leave.

use storage::{Fault, Read, ReadBytes};

use crate::calendar::Calendar;
use crate::ids::{OrderId, WithdrawalId};
use crate::order::record::{Draft, not_found};
use crate::order::{Fulfilment, Line, Order, Orders, Status};
use crate::returns::{self, MAX_RETURNS, Origin, Return, WantedLine};
use crate::version::WITHDRAWN_DELIVERY_SINCE;
use crate::withdrawal::{Event, Resolution, Resolved, Withdrawal, queries, record};
use crate::{Code, Ctx, Halt, Rejection, Timestamp, detail};

/// The 14 days of Article 9, which start after the day of delivery.
const PERIOD_DAYS: u32 = 15;
/// How long a parcel is taken to travel if its delivery is not recorded.
const TRANSIT_DAYS: u32 = 7;

/// The units of a withdrawal, by the positions of their lines.
#[derive(Default)]
pub(super) struct Units {
    pub shipped: Vec<(u16, u32)>,
    /// As [`Withdrawal::keeps`].
    pub keeps: Vec<(u16, u32)>,
    /// Whether the returns that are in progress become a part of it.
    pub is_whole: bool,
}

/// Returns whether the last parcel seems to have arrived too long ago. Holidays and missing information extend the
/// period, so this never refuses a withdrawal.
pub fn period_seems_over(calendar: &Calendar, order: &Order, at: Timestamp) -> bool {
    let arrival = |parcel: &Fulfilment| {
        parcel.delivered_at.unwrap_or_else(|| calendar.after(parcel.shipped_at, TRANSIT_DAYS))
    };
    // For downloads, the period begins with the contract (Article 9(2)(c)).
    let ordered = order.lines.iter().any(Line::is_download).then_some(order.created_at);
    let last = order.shipments().map(|(_, parcel)| arrival(parcel)).max().or(ordered);
    order.all_shipped() && last.is_some_and(|last| at > calendar.after(last, PERIOD_DAYS))
}

/// Returns the units of each line that can be withdrawn.
pub fn withdrawable(order: &Order) -> Vec<u32> {
    (0..)
        .zip(&order.lines)
        .map(|(position, line)| {
            line.outstanding()
                + if order.is_withdrawal_waived(position) { 0 } else { order.returnable_units(position) }
        })
        .collect()
}

/// Returns the units that an open withdrawal still holds back.
pub fn unshipped(withdrawal: &Withdrawal, order: &Order) -> Vec<(u16, u32)> {
    let held = withdrawal.keeps.iter().filter(|_| withdrawal.is_open()).filter_map(|&(position, keeps)| {
        let line = order.lines.get(usize::from(position))?;
        Some((position, claimed(line).saturating_sub(keeps).min(line.outstanding())))
    });
    held.filter(|(_, units)| *units > 0).collect()
}

/// Returns the units of each line that are left to ship and not withdrawn. While a withdrawal by the buyer awaits
/// review, there are none.
pub fn may_ship(read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<Vec<u32>, Fault> {
    let mut free = Vec::from_iter(order.lines.iter().map(Line::outstanding));
    for (_, withdrawal) in queries::of_order(read, id)? {
        if withdrawal.is_open() && !withdrawal.is_accepted && withdrawal.matched().is_some() {
            free.fill(0);
        }
        for (position, held) in unshipped(&withdrawal, order) {
            let at = usize::from(position);
            free[at] = free[at].min(order.lines[at].outstanding() - held);
        }
    }
    Ok(free)
}

/// Rejects a shipment of withdrawn units. Without `lines`, it is of all that is left.
pub(crate) fn check_shipping(read: &dyn ReadBytes, id: OrderId, lines: &[(u16, u32)]) -> Result<(), Halt> {
    let mut all = queries::of_order(read, id)?.into_iter();
    let Some((withdrawal, _)) = all.find(|(_, it)| it.is_open() && it.matched().is_some()) else {
        return Ok(());
    };
    let order = read.get::<Orders>(&id)?.ok_or_else(|| not_found(id))?;
    for ((position, line), free) in (0..).zip(&order.lines).zip(may_ship(read, id, &order)?) {
        let named = lines.iter().filter(|(at, _)| *at == position).map(|(_, units)| u64::from(*units));
        let wanted = if lines.is_empty() { u64::MAX } else { named.sum() };
        if free < line.outstanding() && wanted > u64::from(free) {
            let detail = detail!(
                "the customer has withdrawn, so these items cannot ship: see `shopctl withdrawal get {withdrawal}`",
                withdrawal = withdrawal.to_string()
            );
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
    }
    Ok(())
}

/// Checks that each line is named once, and with at most as many units as `most` has for it.
pub(super) fn check_lines(lines: &[(u16, u32)], most: &[u32]) -> Result<(), Rejection> {
    for (at, &(position, units)) in lines.iter().enumerate() {
        let (field, detail) = match most.get(usize::from(position)) {
            None => ("line", detail!("the order has no line {line}", line = position)),
            _ if lines[..at].iter().any(|(earlier, _)| *earlier == position) => {
                ("line", detail!("line {line} appears more than once", line = position))
            }
            Some(most) if !(1..=*most).contains(&units) => (
                "quantity",
                detail!("line {line} has {most} units that can be withdrawn", line = position, most),
            ),
            Some(_) => continue,
        };
        return Err(Rejection::at(Code::InvalidValue, format!("/lines/{at}/{field}"), detail));
    }
    Ok(())
}

/// Divides the units into shipped and unshipped ones, the latter first. Without `lines`, it takes all.
pub(super) fn choose(
    read: &dyn ReadBytes,
    id: OrderId,
    order: &Order,
    lines: &[(u16, u32)],
) -> Result<Result<Units, Rejection>, Fault> {
    let most = withdrawable(order);
    let is_whole = lines.is_empty();
    if let Err(wrong) = check_lines(lines, &most) {
        return Ok(Err(wrong));
    }
    let earlier =
        Vec::from_iter(queries::of_order(read, id)?.iter().flat_map(|(_, it)| unshipped(it, order)));
    let mut units = Units { is_whole, ..Units::default() };
    for (position, wanted) in if is_whole { (0..).zip(most).collect() } else { lines.to_vec() } {
        let line = &order.lines[usize::from(position)];
        let held = earlier.iter().filter(|(at, _)| *at == position).map(|(_, held)| *held).max().unwrap_or(0);
        let to_cancel = wanted.min(line.outstanding() - held);
        let shipped = (wanted - to_cancel).min(order.returnable_units(position));
        if wanted > shipped {
            units.keeps.push((position, claimed(line) - held - to_cancel));
        }
        units.shipped.extend((shipped > 0).then_some((position, shipped)));
    }
    let adopts = is_whole && order.returns.iter().any(is_adoptable);
    Ok(if units.shipped.is_empty() && units.keeps.is_empty() && !adopts {
        let is_waived = |at| order.is_withdrawal_waived(at) && order.returnable_units(at) > 0;
        let detail = if (0..).take(order.lines.len()).any(is_waived) {
            detail!("only delivered downloads are left, for which the right of withdrawal has ended")
        } else {
            detail!("everything in the order is already canceled, refunded or withdrawn")
        };
        Err(Rejection::new(Code::Conflict, detail))
    } else if !units.shipped.is_empty() && order.returns.len() >= MAX_RETURNS {
        Err(Rejection::new(Code::LimitReached, format!("an order can have at most {MAX_RETURNS} returns")))
    } else {
        Ok(units)
    })
}

/// Accepts a withdrawal for these units, and stores it with its order.
pub(super) fn take(
    ctx: &mut Ctx<'_, '_>,
    id: WithdrawalId,
    mut withdrawal: Withdrawal,
    order: OrderId,
    units: Units,
) -> Result<(), Halt> {
    let mut draft = Draft::load(ctx, order)?;
    let in_transit =
        draft.order.returns_with_ids(order).filter(|(_, one)| units.is_whole && is_adoptable(one));
    let mut own = Vec::from_iter(in_transit.map(|(id, _)| id));
    if !units.shipped.is_empty() {
        let wanted = |&(line, quantity): &(u16, u32)| WantedLine { line, quantity, reason: None, note: None };
        let lines = Vec::from_iter(units.shipped.iter().map(wanted));
        // There is nothing to send back, so only the refund is left to do.
        let are_downloads = lines.iter().all(|it| draft.order.lines[usize::from(it.line)].is_download());
        let new = returns::open(ctx, &mut draft, &lines, Origin::Withdrawal, are_downloads)?;
        if are_downloads {
            returns::Receipt { lines: Vec::new(), restock: true, location: None }
                .apply(ctx, &mut draft, new, true)?;
        }
        own.push(new);
    }
    for one in &own {
        let found = &mut draft.order.returns[one.position()];
        found.withdrawn_at = Some(id.created_at());
        if found.status == returns::Status::Requested {
            returns::advance(ctx, &mut draft, *one, returns::Status::Approved, false)?;
        }
    }
    withdrawal.returns.extend(own);
    withdrawal.is_accepted = true;
    withdrawal.keeps = units.keeps;
    record::store(ctx, id, Some(&withdrawal))?;
    draft.save(ctx).map(drop)
}

/// Returns the order and the units that a withdrawal holds back, or rejects if there are none.
pub(super) fn held_back(ctx: &Ctx<'_, '_>, withdrawal: &Withdrawal) -> Result<HeldBack, Halt> {
    if let Some(id) = withdrawal.matched()
        && let Some(order) = ctx.tx.get::<Orders>(&id)?
    {
        let lines = unshipped(withdrawal, &order);
        if !lines.is_empty() {
            return Ok((id, order, lines));
        }
    }
    let detail =
        "the withdrawal holds back no items: it must be accepted, open, and for items that have not shipped";
    Err(Rejection::new(Code::Conflict, detail).into())
}

type HeldBack = (OrderId, Order, Vec<(u16, u32)>);

/// Resolves the withdrawals of which nothing is left to cancel or to take back, and updates
/// [`Order::has_withdrawal`]. It runs whenever an order is stored. Returns whether it resolved any.
pub(crate) fn settle(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &mut Order) -> Result<bool, Fault> {
    if order.status == Status::PendingPayment {
        return Ok(false);
    }
    let all = queries::of_order(&*ctx.tx, id)?;
    order.has_withdrawal =
        ctx.active_version >= WITHDRAWN_DELIVERY_SINCE && all.iter().any(|(_, it)| is_upheld(it));
    let mut has_resolved = false;
    for (id, mut withdrawal) in all {
        let is_awaited = withdrawal
            .returns
            .iter()
            .any(|one| order.find_return(*one).is_ok_and(|one| one.status.is_open()));
        if withdrawal.is_open()
            && withdrawal.is_accepted
            && !is_awaited
            && unshipped(&withdrawal, order).is_empty()
        {
            withdrawal.resolved = Some(Resolved { at: ctx.now, resolution: Resolution::Settled, note: None });
            record::emit(ctx, Event::Resolved, id, &withdrawal);
            record::store(ctx, id, Some(&withdrawal))?;
            has_resolved = true;
        }
    }
    Ok(has_resolved)
}

/// Returns what [`Order::has_withdrawal`] should be for an order that was stored without it.
pub(crate) fn any_upheld(read: &dyn ReadBytes, order: OrderId) -> Result<bool, Fault> {
    Ok(queries::of_order(read, order)?.iter().any(|(_, it)| is_upheld(it)))
}

fn is_upheld(withdrawal: &Withdrawal) -> bool {
    withdrawal.is_accepted
        && withdrawal.resolved.as_ref().is_none_or(|it| it.resolution == Resolution::Settled)
}

fn claimed(line: &Line) -> u32 {
    line.shipped() + line.outstanding()
}

fn is_adoptable(one: &Return) -> bool {
    one.status.is_open() && one.withdrawn_at.is_none()
}
