//! What the workers of all channels share: following the feed, calling the provider for many messages, and
//! trimming. [`shop::outbox`] stores the messages.

mod calls;

use futures::future::join_all;
use shop::event::{Batch, Event};
use shop::outbox::{self, Record};
use shop::{Command, Timestamp, broker};
use storage::{Fault, View};

pub use self::calls::{Called, Calls};
use crate::context::{WorkerContext, WorkerError};

/// The most batches of events that are read in one view.
pub const BATCHES_PER_READ: usize = 250;
/// The most such reads in one pass, each with its command.
pub const READS_PER_PASS: usize = 10;
/// The most messages or results in one command.
const ITEMS_PER_COMMAND: usize = 100;
/// The cursor stays in memory while this many events bring no message. After that it is committed.
const IDLE_EVENTS: u64 = 1_000;
/// Messages that have ended are stored for 30 days.
const RETENTION_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// Messages that are read in one step of trimming.
const TRIMMED_PER_STEP: usize = 250;

/// An event from which a message may follow.
#[derive(Clone, Copy)]
pub struct Cause<'a> {
    pub seq: u64,
    pub event: &'a Event,
    /// All events of the same command, and the position of this one among them.
    pub batch: &'a Batch,
    pub position: usize,
}

impl<'a> Cause<'a> {
    /// Returns the events of a batch that begins at the number `first`.
    pub fn all(first: u64, batch: &'a Batch) -> impl Iterator<Item = Self> {
        let events = (first..).zip(&batch.events).enumerate();
        events.map(move |(position, (seq, event))| Self { seq, event, batch, position })
    }
}

/// The result of reading some events.
pub struct Derived<T> {
    pub items: Vec<T>,
    /// The last event read.
    up_to: u64,
    /// The last event that the committed cursor has passed.
    committed: u64,
    /// Events after `up_to` that are still unread.
    lag: u64,
    pub more: bool,
}

impl<T> Derived<T> {
    /// Reads at most `limit` batches of events after the committed cursor, or after `seen` if that is later. It stops
    /// early when the items fill a command.
    pub fn read(
        view: &View<'_>,
        committed: u64,
        seen: u64,
        limit: usize,
        mut derive: impl FnMut(Cause<'_>) -> Result<Option<T>, Fault>,
    ) -> Result<Self, Fault> {
        let start = committed.max(seen);
        let mut found = Self { items: Vec::new(), up_to: start, committed, lag: 0, more: false };
        for (count, entry) in broker::queries::batches_after(view, start)?.enumerate() {
            if count == limit || found.items.len() >= ITEMS_PER_COMMAND {
                found.more = true;
                break;
            }
            let (first, batch) = entry?;
            for cause in Cause::all(first, &batch).filter(|cause| cause.seq > start) {
                found.up_to = cause.seq;
                found.items.extend(derive(cause)?);
            }
        }
        found.lag = broker::queries::lag(view, found.up_to)?;
        Ok(found)
    }

    /// Skips all events without reading them.
    pub fn skip_all(view: &View<'_>, committed: u64) -> Result<Self, Fault> {
        let up_to = broker::queries::last_seq(view)?.max(committed);
        Ok(Self { items: Vec::new(), up_to, committed, lag: 0, more: false })
    }

    /// Submits the command that `command` makes of `up_to` and the items. Without items it rarely does, unless
    /// `must_commit` is set. Returns the last event read.
    pub async fn enqueue(
        self,
        context: &WorkerContext,
        queue: &'static str,
        must_commit: bool,
        command: impl FnOnce(u64, Vec<T>) -> Command,
    ) -> Result<u64, WorkerError> {
        context.metrics.shop.queue_lag(queue, self.lag);
        if must_commit || !self.items.is_empty() || self.up_to.saturating_sub(self.committed) >= IDLE_EVENTS {
            context.submit(command(self.up_to, self.items), None).await?;
        }
        Ok(self.up_to)
    }
}

/// Commits results with the commands that `command` makes, and waits until this node has applied them. The results of a
/// command that fails stay in the list, for the next pass.
pub async fn report<T: Clone>(
    context: &WorkerContext,
    results: &mut Vec<T>,
    command: impl Fn(Vec<T>) -> Command,
) -> Result<(), WorkerError> {
    let submit = |chunk: &[T]| context.submit_and_see(command(chunk.to_vec()), None);
    let submitted: Vec<_> = results.chunks(ITEMS_PER_COMMAND).map(submit).collect();
    let replies = join_all(submitted).await;
    let mut failed = replies.iter().flat_map(|reply| std::iter::repeat_n(reply.is_err(), ITEMS_PER_COMMAND));
    results.retain(|_| failed.next() == Some(true));
    replies.into_iter().try_for_each(|reply| reply.map(drop))
}

/// Deletes some messages after `after` whose retention period has ended, with the command that `command` makes.
/// Returns where to continue; `None` at the end.
pub async fn trim<R: Record + 'static>(
    context: &WorkerContext,
    after: u64,
    command: impl FnOnce(Vec<u64>, Timestamp) -> Command,
) -> Result<Option<u64>, WorkerError> {
    let time = context.now().minus_millis(RETENTION_MILLIS);
    let query = move |view: &View<'_>| outbox::ended_before::<R>(view, time, after, TRIMMED_PER_STEP);
    let (seqs, next) = context.read(query).await?;
    if !seqs.is_empty() {
        context.submit(command(seqs, time), None).await?;
    }
    Ok(next)
}
