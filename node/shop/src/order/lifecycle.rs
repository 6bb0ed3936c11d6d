//! Moves an order from one status to another, with the changes of stock that belong to it.

use crate::catalog::Skus;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::OrderId;
use crate::inventory::{self, Claim, Demand, Held, Outstanding, Reason};
use crate::order::event::OrderChanged;
use crate::order::record::Draft;
use crate::order::{self, Hold, Order, Status, customer_units};
use crate::pricing::promotion::uses;
use crate::rejection::Halt;
use crate::version::PREPAID_CONFIRMATION_SINCE;
use storage::Read;

/// Emits an event about the order.
pub(crate) fn emit(ctx: &mut Ctx<'_, '_>, draft: &Draft, event: impl FnOnce(OrderChanged) -> order::Event) {
    let told = OrderChanged { order_id: draft.id, number: draft.order.number };
    ctx.emit(Event::Order(event(told)));
}

/// Emits that the order has become open. Warehouses ship what is confirmed, so a prepayment is not confirmed yet.
pub(crate) fn emit_opened(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &mut Order) {
    order.is_confirmation_due = ctx.active_version >= PREPAID_CONFIRMATION_SINCE && order.awaits_prepayment();
    let told = OrderChanged { order_id: id, number: order.number };
    let event = if order.is_confirmation_due {
        order::Event::PrepaymentRequested(told)
    } else {
        order::Event::Confirmed(told)
    };
    ctx.emit(Event::Order(event));
}

/// Emits the confirmation that has waited for a prepayment, once the order can be shipped.
pub(crate) fn confirm_if_prepaid(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) {
    let order = &mut draft.order;
    if order.is_confirmation_due
        && order.status == Status::Open
        && !order.cancel_wanted
        && !order.awaits_prepayment()
    {
        order.is_confirmation_due = false;
        emit(ctx, draft, order::Event::Prepaid);
    }
}

/// `pending_payment → open`: turns the held stock into committed stock.
pub(crate) fn confirm(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    if let Hold::Active { .. } = draft.order.hold {
        inventory::commit(ctx, draft.id, claimed(&draft.order))?;
        draft.order.hold = Hold::Committed;
    }
    draft.order.status = Status::Open;
    emit_opened(ctx, draft.id, &mut draft.order);
    complete_if_done(ctx, draft);
    Ok(())
}

/// `→ canceled`: releases the stock. The caller refunds what was paid.
pub(crate) fn cancel(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    release(ctx, draft, Reason::Released)?;
    draft.order.hold = Hold::Released;
    draft.order.status = Status::Canceled;
    emit(ctx, draft, order::Event::Canceled);
    Ok(())
}

/// `pending_payment → expired`: releases the stock.
pub(crate) fn expire(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    release(ctx, draft, Reason::Expired)?;
    draft.order.hold = Hold::Expired;
    draft.order.status = Status::Expired;
    emit(ctx, draft, order::Event::Expired);
    Ok(())
}

/// `expired | canceled → open`, if its stock, its promotions and the limits per customer allow it. Returns whether it was.
pub(crate) fn reopen(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<bool, Halt> {
    if !uses::are_free(&*ctx.tx, &draft.order.promotion_uses)?
        || !customer_units::have_room(&*ctx.tx, &draft.order)?
    {
        return Ok(false);
    }
    let mut variants = Vec::with_capacity(draft.order.lines.len());
    for line in &draft.order.lines {
        let sku = line.current_sku(&*ctx.tx)?;
        let backorder = ctx.tx.get::<Skus>(&sku)?.map(|record| record.backorder).unwrap_or_default();
        variants.push((sku, backorder));
    }
    let lines = draft.order.lines.iter().zip(&variants);
    let demands: Vec<Demand<'_>> = lines
        .map(|(line, (sku, backorder))| Demand { sku, quantity: line.stock_units(), backorder: *backorder })
        .collect();
    let Held::All(allocations) = inventory::claim(ctx, draft.id, &demands, Claim::Commit)? else {
        return Ok(false);
    };
    inventory::put_back_taken(ctx, draft.id, &demands)?;
    for (line, allocations) in draft.order.lines.iter_mut().zip(allocations) {
        line.allocate(allocations);
    }
    draft.order.hold = Hold::Committed;
    draft.order.status = Status::Open;
    emit(ctx, draft, order::Event::Reopened);
    emit_opened(ctx, draft.id, &mut draft.order);
    Ok(true)
}

/// `open → completed`, when all units are shipped and the order is paid.
pub(crate) fn complete_if_done(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) {
    confirm_if_prepaid(ctx, draft);
    if draft.order.status == Status::Open && draft.order.all_shipped() && draft.order.is_paid() {
        draft.order.status = Status::Completed;
        emit(ctx, draft, order::Event::Completed);
    }
}

fn release(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, reason: Reason) -> Result<(), Halt> {
    let from = match draft.order.hold {
        Hold::Active { .. } => Claim::Hold,
        Hold::Committed => Claim::Commit,
        Hold::Released | Hold::Expired => return Ok(()),
    };
    inventory::release(ctx, draft.id, claimed(&draft.order), from, reason)?;
    draft.order.lines.iter_mut().for_each(|line| line.allocations.clear());
    Ok(())
}

/// Returns the units that the order still claims of each stock row.
fn claimed(order: &Order) -> Outstanding {
    let mut rows = Outstanding::new();
    for line in &order.lines {
        for from in line.allocations.iter().filter(|from| from.outstanding() > 0) {
            inventory::add_to(&mut rows, &line.sku, line.variant, from.location, from.outstanding());
        }
    }
    rows
}
