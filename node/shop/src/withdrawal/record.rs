//! Stores a withdrawal with its indexes, and queues its acknowledgement.

use storage::{Fault, Read};

use crate::email::{self, Kind, Notification, State};
use crate::ids::{OrderId, WithdrawalId};
use crate::tables::Present;
use crate::withdrawal::{
    Changed, Event, OrderWithdrawals, Withdrawal, WithdrawalQueues, Withdrawals, queries,
};
use crate::{Code, Ctx, Halt, Rejection, outbox};

pub(super) fn load(ctx: &Ctx<'_, '_>, id: WithdrawalId) -> Result<Withdrawal, Halt> {
    let missing = || Rejection::new(Code::NotFound, format!("there is no withdrawal {id}")).into();
    queries::get(&*ctx.tx, id)?.ok_or_else(missing)
}

/// Stores a withdrawal, or deletes it.
pub(super) fn store(ctx: &mut Ctx<'_, '_>, id: WithdrawalId, new: Option<&Withdrawal>) -> Result<(), Fault> {
    let old = queries::get(&*ctx.tx, id)?;
    let [old_queue, new_queue] = [old.as_ref(), new].map(|record| record?.queue());
    if old_queue != new_queue {
        if let Some(queue) = old_queue {
            ctx.tx.delete::<WithdrawalQueues>(&(queue, id))?;
        }
        if let Some(queue) = new_queue {
            ctx.tx.put::<WithdrawalQueues>(&(queue, id), &Present)?;
        }
    }
    let [old_order, new_order] = [old.as_ref(), new].map(|record| Some(record?.order?.0));
    for order in [old_order, new_order].into_iter().flatten().filter(|_| old_order != new_order) {
        let mut listed = ctx.tx.get::<OrderWithdrawals>(&order)?.unwrap_or_default();
        listed.0.retain(|other| *other != id);
        listed.0.extend((Some(order) == new_order).then_some(id));
        if listed.0.is_empty() {
            ctx.tx.delete::<OrderWithdrawals>(&order)?;
        } else {
            ctx.tx.put::<OrderWithdrawals>(&order, &listed)?;
        }
    }
    match new {
        Some(new) => ctx.tx.put::<Withdrawals>(&id, new),
        None => ctx.tx.delete::<Withdrawals>(&id).map(drop),
    }
}

pub(super) fn emit(
    ctx: &mut Ctx<'_, '_>,
    event: fn(Changed) -> Event,
    id: WithdrawalId,
    record: &Withdrawal,
) -> u64 {
    ctx.emit(crate::Event::Withdrawal(event(Changed::of(id, record))))
}

/// Queues the acknowledgement under the event `seq`. Unlike an email that a worker derives, it waits for a shop that has
/// no mail server yet.
pub(super) fn acknowledge(
    ctx: &mut Ctx<'_, '_>,
    seq: u64,
    id: WithdrawalId,
    record: &mut Withdrawal,
) -> Result<(), Fault> {
    let order = record.matched().unwrap_or(email::NO_ORDER);
    let now = ctx.now;
    let kind = Kind::WithdrawalReceived(id);
    let state = State::Pending { next_at: now };
    record.is_acknowledged = true;
    outbox::store(ctx, seq, &Notification { kind, order, created_at: now, tries: 0, state })
}

pub(super) fn erase(ctx: &mut Ctx<'_, '_>, id: WithdrawalId, mut record: Withdrawal) -> Result<(), Fault> {
    record.declaration = None;
    if let Some(resolved) = &mut record.resolved {
        resolved.note = None;
    }
    store(ctx, id, Some(&record))
}

/// Erases the personal data from the withdrawals of an order that is being erased.
pub(crate) fn erase_of_order(ctx: &mut Ctx<'_, '_>, order: OrderId) -> Result<(), Fault> {
    let own =
        queries::of_order(&*ctx.tx, order)?.into_iter().filter(|(_, record)| record.matched().is_some());
    own.into_iter().try_for_each(|(id, record)| erase(ctx, id, record))
}
