use serde::{Deserialize, Serialize};
use storage::{Read, Table};

use crate::apply::MAX_KEYS_PER_COMMAND;
use crate::broker::{Events, Outcome};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::idempotency::{Kept, Replies, StoredReply};
use crate::lease::Fence;
use crate::rejection::{Halt, Rejection};

/// The maximum number of replies of one command.
pub const MAX_TRIMMED_REPLIES: usize = 900;

/// Deletes expired replies from `Replies`, and the responses that are stored with events. Apply checks each
/// reply's age again, in log time: a reply stored again since the worker saw it stays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimReplies {
    pub fence: Fence,
    /// At most [`MAX_TRIMMED_REPLIES`].
    pub keys: Vec<[u8; 32]>,
}

impl Execute for TrimReplies {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        trim::<Replies>(ctx, &self.fence, &self.keys)
    }
}

/// Deletes those of the given replies of a table that have expired.
pub(super) fn trim<T: Table<Value = StoredReply>>(
    ctx: &mut Ctx<'_, '_>,
    fence: &Fence,
    keys: &[T::Key],
) -> Result<crate::Outcome, Halt> {
    fence.check(&*ctx.tx)?;
    if keys.len() > MAX_TRIMMED_REPLIES {
        let detail = format!("a command can trim at most {MAX_TRIMMED_REPLIES} stored responses");
        return Err(Rejection::new(Code::CommandTooLarge, detail).into());
    }
    let mut removed = 0;
    for key in keys {
        let stored = ctx.tx.get::<T>(key)?;
        let Some(stored) = stored.filter(|stored| ctx.now.since(stored.at) >= stored.kept_millis) else {
            continue;
        };
        // The next sweep finds the replies that do not fit here.
        if ctx.tx.changed_keys() + 2 > MAX_KEYS_PER_COMMAND {
            break;
        }
        // Deletes only this reply's response: a newer reply under the same hash has its response in another
        // batch.
        if let Kept::InBatch(seq) = stored.answer
            && let Some(mut batch) = ctx.tx.get::<Events>(&seq)?
        {
            batch.answer = None;
            ctx.tx.put::<Events>(&seq, &batch)?;
        }
        ctx.tx.delete::<T>(key)?;
        removed += 1;
    }
    Ok(Outcome::Trimmed { removed, more: false }.into())
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::TrimReplies;
    use crate::apply::{KEY_KEPT_MILLIS, REQUEST_KEPT_MILLIS};
    use crate::broker::{CreateTopic, Events, Outcome, TrimEvents};
    use crate::codes::Code;
    use crate::command::Dedupe;
    use crate::idempotency::{RepliesByEpoch, TrimRepliesByEpoch};
    use crate::lease::{AcquireLease, Fence};
    use crate::settings::{UpdateSettings, settings};
    use crate::testing::Bench;

    fn bench() -> (Bench, Fence) {
        let mut bench = Bench::new();
        bench.ok(AcquireLease { queue: "retention".into(), holder: 1 });
        (bench, Fence { queue: "retention".into(), epoch: 1 })
    }

    fn topic(name: &str) -> CreateTopic {
        CreateTopic { name: name.into(), partitions: 1, retention_days: None }
    }

    #[test]
    fn an_answer_stays_with_its_events_as_long_as_it_is_remembered() {
        let day = 24 * 60 * 60 * 1_000;
        let (mut bench, fence) = bench();
        let events = bench.view().scan::<Events>(Span::all()).count();
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [7; 32] };
        let first = bench.reply(topic("t"), key.clone());
        bench.ok(topic("u"));
        let answers = |bench: &Bench| {
            let view = bench.view();
            let batches = view.scan::<Events>(Span::all()).map(|entry| entry.unwrap().1);
            batches.filter(|batch| batch.answer.is_some()).count()
        };
        assert_eq!(answers(&bench), 1);

        // The settings say 30 days by default; with 1 day the events could go before the response.
        let mut settings = settings(&bench.view()).unwrap();
        settings.event_days = 1;
        bench.ok(UpdateSettings { settings, if_revision: None });
        bench.pass_millis(KEY_KEPT_MILLIS - day);
        let trim_events = TrimEvents { fence: fence.clone(), below: u64::MAX };
        bench.ok(trim_events.clone());
        let again = bench.reply(topic("t"), key);
        assert!(again.replayed && again.result == first.result, "{again:?}");
        assert_eq!((again.index, again.at), (first.index, first.at));
        let other = Dedupe::Key { scope: [1; 32], fingerprint: [8; 32] };
        assert_eq!(bench.reply(topic("t"), other).result.unwrap_err().code, Code::IdempotencyKeyReused);

        bench.pass_millis(2 * day);
        bench.ok(TrimRepliesByEpoch { fence, keys: vec![(0, [1; 32])] });
        let stored = bench.view().get::<RepliesByEpoch>(&(0, [1; 32])).unwrap();
        assert_eq!((stored, answers(&bench)), (None, 0));
        bench.ok(trim_events);
        assert!(bench.view().scan::<Events>(Span::all()).count() <= events + 1, "only the last one stays");
    }

    #[test]
    fn an_answer_whose_key_was_used_anew_holds_up_nothing() {
        let (mut bench, fence) = bench();
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [7; 32] };
        bench.reply(topic("t"), key.clone()).result.unwrap();
        bench.pass_millis(KEY_KEPT_MILLIS);
        // Before any sweep.
        let anew = bench.reply(topic("u"), key);
        assert!(!anew.replayed && anew.result.is_ok(), "{anew:?}");
        bench.ok(topic("v"));
        bench.pass_millis(40 * 24 * 60 * 60 * 1_000);
        bench.ok(TrimRepliesByEpoch { fence: fence.clone(), keys: vec![(0, [1; 32])] });
        bench.ok(TrimEvents { fence, below: u64::MAX });
        assert_eq!(bench.view().scan::<Events>(Span::all()).count(), 1, "only the last one stays");
    }

    #[test]
    fn only_what_is_over_goes() {
        let (mut bench, fence) = bench();
        // The first log entry acquired the lease.
        let key = |index: u8| {
            let mut key = [0; 32];
            key[15] = index;
            key
        };
        bench.reply(topic("t2"), Dedupe::Request).result.unwrap();
        bench.pass_millis(REQUEST_KEPT_MILLIS / 2);
        bench.reply(topic("t3"), Dedupe::Request).result.unwrap();
        bench.pass_millis(REQUEST_KEPT_MILLIS / 2);
        let now = bench.now();
        let expired = |bench: &Bench| crate::idempotency::expired_replies(&bench.view(), now, None).unwrap();
        assert_eq!(expired(&bench), (vec![key(2)], None));
        let trim = TrimReplies { fence, keys: vec![key(2), key(3), key(4)] };
        assert_eq!(bench.ok(trim.clone()), Outcome::Trimmed { removed: 1, more: false }.into());
        assert_eq!(expired(&bench), (vec![], None));
        bench.ok(AcquireLease { queue: "retention".into(), holder: 2 });
        assert_eq!(bench.refused(trim).code.as_str(), "stale_epoch");
    }
}
