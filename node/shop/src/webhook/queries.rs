//! Reads endpoints, and works out what they get next.

use storage::{Fault, Read, ReadBytes, Span};

use super::{Deliveries, Delivery, Endpoint, Endpoints, MAX_ENDPOINTS, MAX_RETRIES, Progress, Progresses};
use crate::broker::queries::{MAX_EXAMINED, Recorded, batches_after, event_at, first_seq};
use crate::ids::WebhookId;
use crate::pagination::Found;
use crate::time::Timestamp;

/// The most retries, and the most new events, of one round.
const RETRIES_PER_ROUND: usize = 100;
const EVENTS_PER_ROUND: usize = 500;

pub fn endpoint(read: &dyn ReadBytes, id: WebhookId) -> Result<Option<(Endpoint, Progress)>, Fault> {
    Ok(read.get::<Endpoints>(&id)?.zip(read.get::<Progresses>(&id)?))
}

/// Returns all endpoints, oldest first.
pub fn endpoints(read: &dyn ReadBytes) -> Result<Vec<(WebhookId, Endpoint, Progress)>, Fault> {
    let with_progress = |row: Result<(WebhookId, Endpoint), Fault>| {
        let (id, endpoint) = row?;
        Ok((id, endpoint, read.get::<Progresses>(&id)?.unwrap_or_default()))
    };
    read.scan::<Endpoints>(Span::all()).take(MAX_ENDPOINTS).map(with_progress).collect()
}

/// The round of a delivery, and its position in that round.
type LogKey = (u64, u32);
type Logged = (LogKey, (Timestamp, Delivery));

/// Returns a page of the delivery log, newest first.
pub fn deliveries(
    read: &dyn ReadBytes,
    id: WebhookId,
    only_failed: bool,
    before: Option<LogKey>,
    limit: usize,
) -> Result<Found<Logged, LogKey>, Fault> {
    let before = before.unwrap_or((u64::MAX, 0));
    let span = Span::<Deliveries>::prefix(&id).until(&(id, before.0.saturating_add(1))).reversed();
    let mut found = Vec::new();
    for row in read.scan(span) {
        let ((_, number), round) = row?;
        for (position, delivery) in round.deliveries.into_iter().enumerate().rev() {
            let key = (number, position as u32);
            if key < before && (!only_failed || delivery.error.is_some()) {
                found.push(Ok((key, (round.at, delivery))));
            }
        }
        if found.len() > limit {
            break;
        }
    }
    Found::of(found.into_iter(), limit)
}

/// Returns the lowest sequence number that an endpoint may still lack.
fn first_undelivered(progress: &Progress) -> u64 {
    progress.retries.keys().next().map_or(u64::MAX, |seq| *seq).min(progress.after + 1)
}

/// Returns when an endpoint last skipped expired events, or `now` if it has yet to skip some. One that is disabled or keeps
/// failing may not get to them for months.
pub fn missed_events_at(
    read: &dyn ReadBytes,
    progress: &Progress,
    now: Timestamp,
) -> Result<Option<Timestamp>, Fault> {
    Ok(if first_undelivered(progress) < first_seq(read)? { Some(now) } else { progress.missed_events_at })
}

/// Returns the time of the oldest retained event that an endpoint may still lack.
pub fn oldest_undelivered(read: &dyn ReadBytes, progress: &Progress) -> Result<Option<Timestamp>, Fault> {
    let next = first_undelivered(progress);
    // That number may have expired, or a restore may have skipped it.
    for entry in batches_after(read, next.saturating_sub(1))? {
        let (_, batch) = entry?;
        if batch.counters.next_seq > next {
            return Ok(Some(batch.at));
        }
    }
    Ok(None)
}

/// What an endpoint gets next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Round {
    /// Retries, and then new events in the order of the feed.
    pub events: Vec<Due>,
    /// The endpoint's position once all of them were sent.
    pub after: u64,
    /// Log entries for what the feed no longer has.
    pub expired: Vec<Delivery>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Due {
    pub recorded: Recorded,
    pub attempt: u32,
    pub is_retry: bool,
}

pub fn round(
    read: &dyn ReadBytes,
    endpoint: &Endpoint,
    progress: &Progress,
    now: Timestamp,
) -> Result<Round, Fault> {
    let mut round = Round { events: Vec::new(), after: progress.after, expired: Vec::new() };
    let expired = |seq, error| Delivery { seq, attempt: 0, status: None, millis: 0, error: Some(error) };
    let first = first_seq(read)?;
    if progress.after + 1 < first {
        let from = progress.after + 1;
        let to = first - 1;
        round
            .expired
            .push(expired(to, format!("the events {from} to {to} expired before they could be sent")));
        round.after = to;
    }
    let is_failing = progress.failure.is_some();
    let room =
        MAX_RETRIES.saturating_sub(progress.retries.len()).min(if is_failing { 1 } else { EVENTS_PER_ROUND });
    let news = news(read, endpoint, progress, &mut round.after, room)?;

    let mut retries =
        Vec::from_iter(progress.retries.iter().filter(|(_, retry)| is_failing || retry.due_at <= now));
    retries.sort_by_key(|(_, retry)| retry.due_at);
    // A new event tests a failing endpoint better than one that it has already rejected.
    retries.truncate(if is_failing { 1 - news.len() } else { RETRIES_PER_ROUND });
    for (&seq, retry) in retries {
        match event_at(read, seq)? {
            Some(recorded) => {
                round.events.push(Due { recorded, attempt: retry.attempts + 1, is_retry: true })
            }
            None => round.expired.push(expired(seq, "the event expired before it was accepted".to_owned())),
        }
    }
    round.events.extend(news);
    Ok(round)
}

/// Returns at most `limit` wanted events that follow `after`, and moves that past them.
fn news(
    read: &dyn ReadBytes,
    endpoint: &Endpoint,
    progress: &Progress,
    after: &mut u64,
    limit: usize,
) -> Result<Vec<Due>, Fault> {
    let mut found = Vec::new();
    let mut examined = 0;
    for entry in batches_after(read, *after)? {
        let (first, mut batch) = entry?;
        for (seq, event) in (first..).zip(std::mem::take(&mut batch.events)) {
            if seq <= *after {
                continue;
            }
            if found.len() == limit || examined == MAX_EXAMINED {
                return Ok(found);
            }
            *after = seq;
            examined += 1;
            if endpoint.wants(&event) && !progress.retries.contains_key(&seq) {
                found.push(Due { recorded: Recorded::of(&batch, seq, event), attempt: 1, is_retry: false });
            }
        }
    }
    Ok(found)
}
