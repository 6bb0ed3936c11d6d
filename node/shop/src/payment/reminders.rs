//! Reminders of overdue payments. The method's current `remind_after_days` decides, so switching it off stops them at once.

use storage::Fault;

use crate::calendar::Calendar;
use crate::ctx::Ctx;
use crate::email::{self, Kind, PaymentReminders};
use crate::ids::OrderId;
use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::offline::OfflineKind;
use crate::payment::receivable::{awaited, overdue};
use crate::rejection::Halt;
use crate::settings::settings;
use crate::tables::Present;
use crate::time::Timestamp;

/// The number of reminders after which the shop leaves an order to staff.
const MAX_AUTOMATIC: u32 = 3;

/// Queues a reminder, and counts it.
pub(crate) fn send(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Fault> {
    let Some((position, _)) = awaited(&draft.order) else { return Ok(()) };
    let receivable = &mut draft.order.attempts[position].receivable;
    receivable.reminders = receivable.reminders.saturating_add(1);
    receivable.reminded_at = Some(ctx.now);
    email::queue(ctx, draft.id, Kind::PaymentReminder)
}

/// Sends a planned reminder if it is still called for, and plans the next.
pub(crate) fn send_planned(ctx: &mut Ctx<'_, '_>, id: OrderId) -> Result<(), Halt> {
    let Some(mut draft) = Draft::find(ctx, id)?.filter(|draft| draft.order.personal.is_some()) else {
        return Ok(());
    };
    let due_at =
        overdue(&*ctx.tx, &Calendar::of(ctx)?, id, &draft.order, ctx.now)?.map(|overdue| overdue.due_at);
    let is_time = next_at(ctx, &draft.order, due_at)?.is_some_and(|at| at <= ctx.now);
    if is_time {
        send(ctx, &mut draft)?;
    }
    plan(ctx, id, &draft.order, due_at)?;
    if is_time { draft.save_quietly(ctx) } else { Ok(()) }
}

/// Plans the next reminder of a payment with this due date.
pub(crate) fn plan(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &Order,
    due_at: Option<Timestamp>,
) -> Result<(), Fault> {
    match next_at(ctx, order, due_at)? {
        Some(at) => ctx.tx.put::<PaymentReminders>(&(at, id), &Present),
        None => Ok(()),
    }
}

fn next_at(ctx: &Ctx<'_, '_>, order: &Order, due_at: Option<Timestamp>) -> Result<Option<Timestamp>, Fault> {
    let (Some((_, attempt)), Some(due_at)) = (awaited(order), due_at) else { return Ok(None) };
    let methods = settings(&*ctx.tx)?.offline_methods;
    let method = methods
        .iter()
        .find(|method| method.kind == OfflineKind::Invoice && method.id.as_str() == attempt.method);
    let days = method.and_then(|method| method.remind_after_days).unwrap_or(0);
    let from = due_at.max(attempt.receivable.reminded_at.unwrap_or_default());
    let is_on = days > 0 && attempt.receivable.reminders < MAX_AUTOMATIC;
    Ok(if is_on { Some(Calendar::of(ctx)?.after(from, days)) } else { None })
}
