//! A withdrawal from an exchange also refunds the delivery of the orders that led to it.
//!
//! A shirt for 50.00 was delivered for 4.90, and exchanged. The buyer withdraws from the new order, which refunds 50.00. Now
//! the buyer keeps nothing of either order, so the first one refunds its 4.90.

use storage::{Fault, Read, ReadBytes};

use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{Order, Orders, Status};
use crate::payment::{CreditSource, MAX_REFUNDS, Payout, Purpose, RefundCause, RefundReason};
use crate::replay::refunds as old;
use crate::{Ctx, Halt};

/// The maximum number of orders of one purchase that are read. With more, staff refund the delivery.
const MAX_ORDERS: usize = 32;

/// `withdrawn` is stored already. This stores the earlier orders, so the caller must not hold a draft of one.
pub(crate) fn refund_earlier_deliveries(ctx: &mut Ctx<'_, '_>, withdrawn: &Order) -> Result<(), Halt> {
    let mut earlier = Vec::new();
    let mut next = withdrawn.exchange_of;
    while let Some(from) = next {
        if earlier.len() == MAX_ORDERS {
            return Ok(());
        }
        earlier.push(from.order());
        next = ctx.tx.get::<Orders>(&from.order())?.and_then(|order| order.exchange_of);
    }
    let Some(&first) = earlier.last() else { return Ok(()) };
    if keeps_nothing(&*ctx.tx, first)? {
        for id in earlier {
            refund_delivery(ctx, id)?;
        }
    }
    Ok(())
}

/// Returns whether the buyer keeps no goods of an order, nor of any exchange that followed from it.
fn keeps_nothing(read: &dyn ReadBytes, first: OrderId) -> Result<bool, Fault> {
    let mut unread = vec![first];
    for _ in 0..MAX_ORDERS {
        let Some(id) = unread.pop() else { break };
        let Some(order) = read.get::<Orders>(&id)? else { return Ok(false) };
        if !matches!(order.status, Status::Canceled | Status::Expired) && order.keeps_goods(&[]) {
            return Ok(false);
        }
        unread.extend(order.returns.iter().filter_map(|one| one.settlement.as_ref()?.exchange));
    }
    Ok(unread.is_empty())
}

fn refund_delivery(ctx: &mut Ctx<'_, '_>, id: OrderId) -> Result<(), Halt> {
    let mut draft = Draft::load(ctx, id)?;
    let order = &draft.order;
    let shipping = order.delivery_with(&[]).min(order.refundable());
    if shipping == 0 || order.unpaid() > 0 || order.refunds.len() + order.attempts.len() >= MAX_REFUNDS {
        return Ok(());
    }
    let mut purpose = Purpose { shipping, reason: Some(RefundReason::Returned), ..Purpose::default() };
    if draft.order.account.is_some() {
        let before = draft.order.balance();
        draft.order.credit(CreditSource::Request, purpose.clone());
        Payout::since(&before, &draft.order).send(ctx, &mut draft, RefundCause::Requested, purpose)?;
    } else {
        let assigned = old::assign(ctx, &mut draft, shipping, RefundCause::Requested, &mut purpose)?;
        old::settle::refund_to(ctx, &mut draft, (shipping - assigned).max(0), None, purpose)?;
    }
    draft.save(ctx).map(drop)
}
