//! What the workers of all channels share: following the feed, calling the provider for many messages, and
//! trimming. [`shop::outbox`] stores the messages.

use std::sync::atomic::{AtomicBool, Ordering};

use futures::StreamExt;
use shop::event::{Batch, Event};
use shop::outbox::{self, Record};
use shop::{Command, Timestamp, broker};
use storage::{Fault, View};

use crate::breaker::{Health, RoundHealth};
use crate::context::{WorkerContext, WorkerError};

/// Batches of events read in one pass: their messages fit into one command.
pub const BATCHES_PER_PASS: usize = 100;
/// The cursor stays in memory while this many events bring no message. After that it is committed.
const IDLE_EVENTS: u64 = 1_000;
/// Messages that have ended are stored for 30 days.
const RETENTION_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// Messages that are read in one step of trimming.
const TRIMMED_PER_STEP: usize = 250;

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
    /// Reads at most `limit` batches of events after the committed cursor, or after `seen` if that is later.
    pub fn read(
        view: &View<'_>,
        committed: u64,
        seen: u64,
        limit: usize,
        mut derive: impl FnMut(u64, &Event, &Batch) -> Result<Option<T>, Fault>,
    ) -> Result<Self, Fault> {
        let start = committed.max(seen);
        let mut found = Self { items: Vec::new(), up_to: start, committed, lag: 0, more: false };
        for (count, entry) in broker::queries::batches_after(view, start)?.enumerate() {
            if count == limit {
                found.more = true;
                break;
            }
            let (first, batch) = entry?;
            for (seq, event) in (first..).zip(&batch.events).filter(|(seq, _)| *seq > start) {
                found.up_to = seq;
                found.items.extend(derive(seq, event, &batch)?);
            }
        }
        found.lag = broker::queries::last_seq(view)?.saturating_sub(found.up_to);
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

/// The results of calling the provider for some messages.
pub struct Round<T> {
    /// By sequence number, for the calls that have a result.
    pub results: Vec<(u64, T)>,
    pub health: RoundHealth,
    /// The last error. The caller reports the other results before it returns this.
    pub error: Option<WorkerError>,
}

/// Runs `call` for each message, several at a time. Its last argument says whether the calls so far show that
/// the provider accepts nothing.
pub async fn round<R, T, F: Future<Output = Result<(Option<T>, Health), WorkerError>>>(
    context: &WorkerContext,
    messages: Vec<(u64, R)>,
    call: impl Fn(u64, R, bool) -> F,
) -> Round<T> {
    let (call, is_halted) = (&call, &AtomicBool::new(false));
    let mut calls =
        futures::stream::iter(messages)
            .map(|(seq, message)| async move {
                (seq, call(seq, message, is_halted.load(Ordering::Relaxed)).await)
            })
            .buffer_unordered(context.parallel());
    let mut round = Round { results: Vec::new(), health: RoundHealth::default(), error: None };
    while let Some((seq, called)) = calls.next().await {
        match called {
            Ok((result, health)) => {
                round.results.extend(result.map(|result| (seq, result)));
                round.health.add(health);
                is_halted.store(round.health.is_failure(), Ordering::Relaxed);
            }
            Err(error) => round.error = Some(error),
        }
    }
    round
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
