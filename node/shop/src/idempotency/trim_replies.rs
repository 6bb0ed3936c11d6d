use serde::{Deserialize, Serialize};
use storage::{Read, Table};

use crate::apply::MAX_KEYS_PER_COMMAND;
use crate::broker::{Events, Outcome};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::idempotency::{Replies, StoredOutcome, StoredReply};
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
        if let StoredOutcome::InBatch(seq) = stored.answer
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
    use crate::testing::Harness;

    fn harness() -> (Harness, Fence) {
        let mut harness = Harness::new();
        harness.ok(AcquireLease { queue: "retention".into(), holder: 1 });
        (harness, Fence { queue: "retention".into(), epoch: 1 })
    }

    fn topic(name: &str) -> CreateTopic {
        CreateTopic { name: name.into(), partitions: 1, retention_days: None }
    }

    #[test]
    fn an_answer_stays_with_its_events_as_long_as_it_is_remembered() {
        let day = 24 * 60 * 60 * 1_000;
        let (mut harness, fence) = harness();
        let events = harness.view().scan::<Events>(Span::all()).count();
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [7; 32] };
        let first = harness.reply(topic("t"), key.clone());
        harness.ok(topic("u"));
        let answers = |harness: &Harness| {
            let view = harness.view();
            let batches = view.scan::<Events>(Span::all()).map(|entry| entry.unwrap().1);
            batches.filter(|batch| batch.answer.is_some()).count()
        };
        assert_eq!(answers(&harness), 1);

        // The settings say 30 days by default; with 1 day the events could go before the response.
        let mut settings = settings(&harness.view()).unwrap();
        settings.event_days = 1;
        harness.ok(UpdateSettings { settings, if_revision: None });
        harness.pass_millis(KEY_KEPT_MILLIS - day);
        let trim_events = TrimEvents { fence: fence.clone(), below: u64::MAX };
        harness.ok(trim_events.clone());
        let again = harness.reply(topic("t"), key);
        assert!(again.replayed && again.result == first.result, "{again:?}");
        assert_eq!((again.index, again.at), (first.index, first.at));
        let other = Dedupe::Key { scope: [1; 32], fingerprint: [8; 32] };
        assert_eq!(harness.reply(topic("t"), other).result.unwrap_err().code, Code::IdempotencyKeyReused);

        harness.pass_millis(2 * day);
        harness.ok(TrimRepliesByEpoch { fence, keys: vec![(0, [1; 32])] });
        let stored = harness.view().get::<RepliesByEpoch>(&(0, [1; 32])).unwrap();
        assert_eq!((stored, answers(&harness)), (None, 0));
        harness.ok(trim_events);
        assert!(harness.view().scan::<Events>(Span::all()).count() <= events + 1, "only the last one stays");
    }

    #[test]
    fn an_answer_whose_key_was_used_anew_holds_up_nothing() {
        let (mut harness, fence) = harness();
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [7; 32] };
        harness.reply(topic("t"), key.clone()).result.unwrap();
        harness.pass_millis(KEY_KEPT_MILLIS);
        // Before any sweep.
        let anew = harness.reply(topic("u"), key);
        assert!(!anew.replayed && anew.result.is_ok(), "{anew:?}");
        harness.ok(topic("v"));
        harness.pass_millis(40 * 24 * 60 * 60 * 1_000);
        harness.ok(TrimRepliesByEpoch { fence: fence.clone(), keys: vec![(0, [1; 32])] });
        harness.ok(TrimEvents { fence, below: u64::MAX });
        assert_eq!(harness.view().scan::<Events>(Span::all()).count(), 1, "only the last one stays");
    }

    #[test]
    fn only_what_is_over_goes() {
        let (mut harness, fence) = harness();
        // The first log entry acquired the lease.
        let key = |index: u8| {
            let mut key = [0; 32];
            key[15] = index;
            key
        };
        harness.reply(topic("t2"), Dedupe::Request).result.unwrap();
        harness.pass_millis(REQUEST_KEPT_MILLIS / 2);
        harness.reply(topic("t3"), Dedupe::Request).result.unwrap();
        harness.pass_millis(REQUEST_KEPT_MILLIS / 2);
        let now = harness.now();
        let expired =
            |harness: &Harness| crate::idempotency::expired_replies(&harness.view(), now, None).unwrap();
        assert_eq!(expired(&harness), (vec![key(2)], None));
        let trim = TrimReplies { fence, keys: vec![key(2), key(3), key(4)] };
        assert_eq!(harness.ok(trim.clone()), Outcome::Trimmed { removed: 1, more: false }.into());
        assert_eq!(expired(&harness), (vec![], None));
        harness.ok(AcquireLease { queue: "retention".into(), holder: 2 });
        assert_eq!(harness.refused(trim).code.as_str(), "stale_epoch");
    }
}
