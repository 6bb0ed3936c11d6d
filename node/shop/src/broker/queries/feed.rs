//! Reads the feed in pages: without gaps, in commit order, each page with a bounded amount of work.

use storage::{Fault, Read, ReadBytes, Span};

use super::{batches_after, last_seq};
use crate::actor::Actor;
use crate::broker::{self, Events, partition_of};
use crate::command::Trace;
use crate::event::{Batch, Event};
use crate::ids::RequestId;
use crate::pagination::MAX_LIMIT;
use crate::time::Timestamp;

/// The maximum number of events that one page reads to find those of its topic.
pub const MAX_EXAMINED: usize = 1_000;
/// The number of places at which [`lag`] looks for a restore.
const PROBES: u64 = 16;

/// One event, with the request that caused it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recorded {
    pub seq: u64,
    /// The index of the log entry that caused the event.
    pub index: u64,
    pub at: Timestamp,
    pub request: RequestId,
    pub actor: Actor,
    pub trace: Option<Trace>,
    pub tracestate: Option<String>,
    pub event: Event,
}

impl Recorded {
    /// Makes the record of an event in a batch.
    pub fn of(batch: &Batch, seq: u64, event: Event) -> Self {
        let Batch { index, at, request, actor, trace, .. } = *batch;
        Self { seq, index, at, request, actor, trace, tracestate: batch.tracestate.clone(), event }
    }
}

/// The events that a page returns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FeedFilter {
    /// Only events of this topic; `None`: all.
    pub topic: Option<String>,
    /// Only events of this partition, with the topic's number of partitions.
    pub partition: Option<(u16, u16)>,
}

impl FeedFilter {
    fn wants(&self, event: &Event) -> bool {
        if event.is_restore() {
            return true;
        }
        let described = event.describe();
        self.topic.as_deref().is_none_or(|topic| described.topic() == topic)
            && self.partition.is_none_or(|(wanted, of)| partition_of(&described.key(), of) == wanted)
    }
}

/// A page of the feed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedPage {
    pub events: Vec<Recorded>,
    /// The last sequence number that was read. Pass it as `after` for the next page, even if this page is
    /// empty.
    pub after: u64,
    /// Whether more events follow `after`.
    pub more: bool,
    /// The last sequence number of the whole feed: a reader that wants only new events begins there.
    pub last_seq: u64,
}

/// Returns the events after `after` that match the filter: at most `limit` (and [`MAX_LIMIT`]), out of at
/// most [`MAX_EXAMINED`].
pub fn feed(read: &dyn ReadBytes, filter: &FeedFilter, after: u64, limit: usize) -> Result<FeedPage, Fault> {
    let limit = limit.clamp(1, MAX_LIMIT);
    let mut page = FeedPage { events: Vec::new(), after, more: false, last_seq: last_seq(read)? };
    let mut examined = 0;
    for entry in batches_after(read, after)? {
        let (first, mut batch) = entry?;
        let events = std::mem::take(&mut batch.events);
        for (seq, event) in (first..).zip(events) {
            if seq <= after {
                continue;
            }
            if page.events.len() == limit || examined == MAX_EXAMINED {
                page.more = true;
                return Ok(page);
            }
            examined += 1;
            page.after = seq;
            if filter.wants(&event) {
                page.events.push(Recorded::of(&batch, seq, event));
            }
        }
    }
    Ok(page)
}

/// Returns one event; `None` if it does not exist yet, or was trimmed.
pub fn event_at(read: &dyn ReadBytes, seq: u64) -> Result<Option<Recorded>, Fault> {
    let span = Span::all().until(&seq.saturating_add(1)).reversed();
    let Some((first, mut batch)) = read.scan::<Events>(span).next().transpose()? else { return Ok(None) };
    let place = usize::try_from(seq - first).ok().filter(|place| *place < batch.events.len());
    Ok(place.map(|place| {
        let event = batch.events.swap_remove(place);
        Recorded::of(&batch, seq, event)
    }))
}

/// Returns the sequence number and the time of the first retained event that is not older than `time`.
pub fn first_since(read: &dyn ReadBytes, time: Timestamp) -> Result<Option<(u64, Timestamp)>, Fault> {
    let mut low = 0;
    let mut high = last_seq(read)? + 1;
    let mut found = None;
    while low < high {
        let middle = low + (high - low) / 2;
        match read.scan::<Events>(Span::from(&middle)).next().transpose()? {
            Some((first, batch)) if batch.at < time => low = first + 1,
            later => {
                high = middle;
                found = later.map(|(first, batch)| (first, batch.at));
            }
        }
    }
    Ok(found)
}

/// Returns the sequence number of the oldest event that is kept. In an empty feed it is that of the next
/// event.
pub fn first_seq(read: &dyn ReadBytes) -> Result<u64, Fault> {
    let first = read.scan::<Events>(Span::all()).next().transpose()?;
    Ok(first.map_or(1, |(first, _)| first))
}

/// Returns the number of retained events after `seq`, without the numbers that restores have skipped.
///
/// Reading them all would take too long, so it looks for jumps at even distances. It can miss only a jump that is less
/// than a sixteenth of the result.
pub fn lag(read: &dyn ReadBytes, seq: u64) -> Result<u64, Fault> {
    let last = last_seq(read)?;
    if seq >= last {
        return Ok(0);
    }
    count_between(read, seq.max(first_seq(read)? - 1), last)
}

fn count_between(read: &dyn ReadBytes, after: u64, last: u64) -> Result<u64, Fault> {
    let numbers = last.saturating_sub(after);
    for probe in (after + 1..=last).step_by((numbers / PROBES).max(1) as usize) {
        let next = read.scan::<Events>(Span::from(&probe)).next().transpose()?;
        let Some((first, batch)) = next.filter(|(first, _)| *first <= last) else { break };
        if let Some(Event::Broker(broker::Event::Restored { last_seq: kept, .. })) = batch.events.first() {
            return Ok(count_between(read, after, *kept)? + 1 + count_between(read, first, last)?);
        }
    }
    Ok(numbers)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::{FeedFilter, MAX_EXAMINED, event_at, feed, lag};
    use crate::broker::{CreateTopic, PublishEvent};
    use crate::catalog::UpsertProducts;
    use crate::catalog::commands::fixtures::tea;
    use crate::testing::Harness;

    /// Makes a feed of batches of different lengths: `lengths[i]` products each make two events in one batch.
    fn filled(lengths: &[u8]) -> Harness {
        let mut harness = Harness::new();
        harness.ok(CreateTopic { name: "acme".into(), partitions: 4, retention_days: None });
        let mut number = 0;
        for length in lengths {
            let products = (0..*length)
                .map(|_| {
                    number += 1;
                    tea(&format!("tea-{number}"), &format!("TEA-{number}"))
                })
                .collect();
            harness.ok(UpsertProducts { products });
            let topic = "acme".to_owned();
            let kind = "acme.seen.v1".to_owned();
            harness.ok(PublishEvent { topic, kind, key: format!("k{number}"), data: "1".into() });
        }
        harness
    }

    fn in_pages(harness: &Harness, filter: &FeedFilter, limit: usize) -> Vec<u64> {
        let mut seqs = Vec::new();
        let mut after = 0;
        loop {
            let page = feed(&harness.view(), filter, after, limit).unwrap();
            seqs.extend(page.events.iter().map(|event| event.seq));
            after = page.after;
            if !page.more {
                return seqs;
            }
        }
    }

    proptest! {
        #![proptest_config(proptest::prelude::ProptestConfig::with_cases(24))]

        #[test]
        fn gap_free_and_the_same_in_pages_as_at_once(lengths in proptest::collection::vec(0u8..6, 1..8), limit in 1usize..9) {
            let harness = filled(&lengths);
            let count = harness.events().len() as u64;
            let everything: Vec<u64> = (1..=count).collect();
            assert_eq!(in_pages(&harness, &FeedFilter::default(), limit), everything);
            let topic = FeedFilter { topic: Some("acme".into()), partition: None };
            let own = in_pages(&harness, &topic, 100);
            assert_eq!(own.len(), lengths.len());
            assert_eq!(in_pages(&harness, &topic, limit), own);
            let mut parts: Vec<u64> = (0..4)
                .flat_map(|part| in_pages(&harness, &FeedFilter { partition: Some((part, 4)), ..topic.clone() }, limit))
                .collect();
            parts.sort_unstable();
            assert_eq!(parts, own, "each event is in one partition");
            for seq in 1..=count {
                assert_eq!(event_at(&harness.view(), seq).unwrap().map(|event| event.seq), Some(seq));
            }
            assert_eq!(event_at(&harness.view(), count + 1).unwrap(), None);
            assert_eq!(event_at(&harness.view(), 0).unwrap(), None);
        }

        #[test]
        fn any_position_can_be_asked_for(after in any::<u64>()) {
            let harness = filled(&[2]);
            assert!(feed(&harness.view(), &FeedFilter::default(), after, 10).unwrap().events.len() <= 6);
        }
    }

    #[test]
    fn every_partition_has_a_restore() {
        let mut harness = filled(&[]);
        harness.restore_at(1_000);
        for partition in 0..4 {
            let filter = FeedFilter { topic: Some("acme".into()), partition: Some((partition, 4)) };
            assert_eq!(in_pages(&harness, &filter, 10), [1_000]);
        }
    }

    #[test]
    fn a_lag_counts_events_and_not_the_jumps_of_restores() {
        let mut harness = filled(&[5, 5, 5]);
        for seq in [1_000, 1_005, 9_000_000] {
            harness.restore_at(seq);
            harness.ok(CreateTopic { name: format!("t{seq}"), partitions: 1, retention_days: None });
        }
        let all = in_pages(&harness, &FeedFilter::default(), 100);
        for seq in all.iter().copied().chain([0, 500, 5_000, u64::MAX]) {
            let later = all.iter().filter(|other| **other > seq).count() as u64;
            assert_eq!(lag(&harness.view(), seq).unwrap(), later, "{seq}");
        }
    }

    #[test]
    fn a_page_of_a_quiet_topic_is_bounded() {
        let mut harness = filled(&[]);
        for chunk in 0..25 {
            let product = |n: u32| tea(&format!("tea-{chunk}-{n}"), &format!("TEA-{chunk}-{n}"));
            harness.ok(UpsertProducts { products: (0..50).map(product).collect() });
        }
        let filter = FeedFilter { topic: Some("orders".into()), partition: None };
        let page = feed(&harness.view(), &filter, 0, 10).unwrap();
        assert_eq!((page.events.len(), page.after, page.more), (0, MAX_EXAMINED as u64, true));
        assert!(in_pages(&harness, &filter, 10).is_empty());
    }
}
