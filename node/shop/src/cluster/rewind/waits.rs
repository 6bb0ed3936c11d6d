//! What a rewind does to the workers' queues and pauses, and to limits per period.

use storage::{Fault, Read, Span, Table};

use super::{MAX_RECORDS, Rewind};
use crate::ctx::Ctx;
use crate::lease::Leases;
use crate::outbox::{self, Record};
use crate::payment::gift_card_limit::IssuedByMember;
use crate::pricing::tax::transactions::TaxCalls;
use crate::subscriber::{self, FormCounts, NoticeQueues, Notices, store_notice};
use crate::{certificate, email, meta, sms, webhook};

pub(super) fn rewind(ctx: &mut Ctx<'_, '_>, rewind: Rewind) -> Result<(), Fault> {
    messages(ctx, rewind)?;
    notices(ctx, rewind)?;
    change_all::<webhook::Progresses>(ctx, |progress| {
        rewind.shift(&mut progress.paused_until);
        for retry in progress.retries.values_mut() {
            rewind.shift(&mut retry.due_at);
        }
    })?;
    change_all::<TaxCalls>(ctx, |call| {
        rewind.shift(&mut call.created_at);
        rewind.shift(&mut call.due_at);
    })?;
    change_all::<certificate::Tries>(ctx, |tries| {
        rewind.shift(&mut tries.last_at);
        rewind.shift(&mut tries.next_at);
    })?;
    change_all::<FormCounts>(ctx, |count| rewind.shift(&mut count.since))?;
    change_all::<IssuedByMember>(ctx, |issued| rewind.shift(&mut issued.since))?;
    // Releasing the leases voids whatever a worker has decided by the wrong time.
    change_all::<Leases>(ctx, |lease| {
        lease.holder = 0;
        lease.epoch += 1;
        lease.acquired_at = rewind.to;
    })
}

fn messages(ctx: &mut Ctx<'_, '_>, rewind: Rewind) -> Result<(), Fault> {
    reschedule::<email::Notification>(ctx, rewind, |email| {
        if let email::State::Pending { next_at } = &mut email.state {
            rewind.shift(next_at);
        }
    })?;
    reschedule::<sms::Message>(ctx, rewind, |message| {
        if let sms::State::Pending { since, next_at: due_at }
        | sms::State::Sending { since, look_up_at: due_at, .. } = &mut message.state
        {
            rewind.shift(since);
            rewind.shift(due_at);
        }
    })?;
    reschedule::<meta::Purchase>(ctx, rewind, |purchase| {
        if let meta::State::Pending { due_at, .. } = &mut purchase.state {
            rewind.shift(due_at);
        }
    })
}

/// Changes the messages of a channel that are due in the future.
fn reschedule<R: Record + Clone>(
    ctx: &mut Ctx<'_, '_>,
    rewind: Rewind,
    change: impl Fn(&mut R),
) -> Result<(), Fault> {
    for ((_, seq), _) in records(ctx, Span::<R::Due>::from(&(rewind.to, 0)))? {
        let Some(old) = ctx.tx.get::<R::Table>(&seq)? else { continue };
        let mut new = old.clone();
        change(&mut new);
        outbox::reschedule(ctx, seq, &old, &new)?;
    }
    Ok(())
}

fn notices(ctx: &mut Ctx<'_, '_>, rewind: Rewind) -> Result<(), Fault> {
    for queue in subscriber::SENDING_QUEUES {
        for ((_, due_at, id), _) in records(ctx, Span::<NoticeQueues>::prefix(&queue))? {
            if due_at > rewind.to
                && let Some(mut notice) = ctx.tx.get::<Notices>(&id)?
                && let subscriber::State::Pending { next_at, .. } = &mut notice.state
            {
                rewind.shift(next_at);
                store_notice(ctx.tx, id, Some(&notice))?;
            }
        }
    }
    Ok(())
}

fn change_all<T: Table<Value: Clone + PartialEq>>(
    ctx: &mut Ctx<'_, '_>,
    change: impl Fn(&mut T::Value),
) -> Result<(), Fault> {
    for (key, old) in records(ctx, Span::<T>::all())? {
        let mut new = old.clone();
        change(&mut new);
        if new != old {
            ctx.tx.put::<T>(&key, &new)?;
        }
    }
    Ok(())
}

type Records<T> = Vec<(<T as Table>::Key, <T as Table>::Value)>;

fn records<T: Table>(ctx: &Ctx<'_, '_>, span: Span<T>) -> Result<Records<T>, Fault> {
    ctx.tx.scan(span).take(MAX_RECORDS).collect()
}
