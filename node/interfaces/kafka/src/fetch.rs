//! Answers a fetch from the feed. A record's offset is its event's sequence number.

use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::{FetchRequest, FetchResponse, TopicName};
use kafka_protocol::records::{Compression, Record, RecordBatchEncoder, RecordEncodeOptions, TimestampType};
use shop::broker::queries::{MAX_EXAMINED, Recorded, batches_after, first_seq, last_seq};
use shop::broker::{self, partition_of};
use shopnode_api_types::CloudEvent;
use shopnode_base::terms::STORE;
use storage::{Fault, Store};
use tokio::time::{Instant, sleep, timeout_at};

use crate::Broker;
use crate::connection::failed;

const MAX_WAIT: Duration = Duration::from_secs(30);
const MAX_BYTES: usize = 4 << 20;
/// The most views of the feed in a row, before the client gets what was found.
const MAX_SCANS: u32 = 20;
/// The pause after a commit, so that a busy shop is read in batches.
const LINGER: Duration = Duration::from_millis(20);
/// The key and the value of a control record that commits a transaction ("Control Batches" in Kafka's documentation).
const COMMIT: (&[u8], &[u8]) = (&[0, 0, 0, 1], &[0; 6]);

/// One requested partition.
struct Reader {
    topic: TopicName,
    partition: i32,
    /// The number of the topic's partitions.
    of: u16,
    offset: u64,
    /// The first sequence number that it has not passed.
    next: u64,
    /// The bytes that it may still take. Its last record may exceed them, or a large one would never fit.
    room: usize,
    scans: u32,
    records: Vec<Record>,
    error: Option<ResponseError>,
}

struct Fetch {
    readers: Vec<Reader>,
    bytes: usize,
    max_bytes: usize,
    /// The ends of the feed.
    first: u64,
    last: u64,
    /// The time of the last event that was read.
    time: i64,
}

impl Broker {
    pub async fn fetch(&self, request: FetchRequest) -> Result<FetchResponse> {
        let deadline =
            Instant::now() + Duration::from_millis(request.max_wait_ms.max(0) as u64).min(MAX_WAIT);
        let mut applied = self.replica.host.applied();
        let mut fetch = self.begin(&request).await?;
        loop {
            applied.mark_unchanged();
            let store = self.app.core.store().clone();
            fetch = tokio::task::spawn_blocking(move || fetch.read(&store).map(|()| fetch)).await??;
            let must_respond = |reader: &Reader| reader.error.is_some() || reader.next <= fetch.last;
            let has_enough = fetch.bytes >= request.min_bytes.max(1) as usize;
            if has_enough || fetch.readers.iter().any(must_respond) || Instant::now() >= deadline {
                return fetch.response();
            }
            if timeout_at(deadline, applied.changed()).await.is_ok() {
                sleep(LINGER).await;
            }
        }
    }

    async fn begin(&self, request: &FetchRequest) -> Result<Fetch> {
        let ends = || self.app.read_now(|view| Ok((first_seq(view)?, last_seq(view)?))).map_err(failed);
        let topics = self.topics()?;
        let (mut first, mut last) = ends()?.value;
        let asked =
            || request.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |one| (topic, one)));
        // The client may have read further on another node. "Out of range" would make it jump.
        if asked().any(|(_, one)| one.fetch_offset > last as i64 + 1) {
            anyhow::ensure!(self.catch_up().await, "this node is behind");
            (first, last) = ends()?.value;
        }
        let readers = asked().map(|(topic, one)| {
            let found = topics.partition(&topic.topic, one.partition);
            // Kafka's logs begin at 0, and the feed at 1.
            let offset = u64::try_from(one.fetch_offset).map_or(0, |offset| offset.max(1));
            let error = match found {
                None => Some(ResponseError::UnknownTopicOrPartition),
                Some(_) => (!(first..=last + 1).contains(&offset)).then_some(ResponseError::OffsetOutOfRange),
            };
            Reader {
                topic: topic.topic.clone(),
                partition: one.partition,
                of: found.map_or(1, |(_, of)| of),
                offset,
                next: offset,
                room: one.partition_max_bytes.max(1) as usize,
                scans: 0,
                records: Vec::new(),
                error,
            }
        });
        let max_bytes = (request.max_bytes.max(1) as usize).min(MAX_BYTES);
        Ok(Fetch { readers: readers.collect(), bytes: 0, max_bytes, first, last, time: 0 })
    }
}

impl Reader {
    fn is_open(&self) -> bool {
        self.error.is_none() && self.room > 0
    }
}

impl Fetch {
    /// Reads until all readers are at the end or full. They take turns, so that one which is far behind starves no other.
    fn read(&mut self, store: &Store) -> Result<()> {
        self.last = last_seq(&store.view().in_scope(STORE))?;
        for _ in 0..MAX_SCANS {
            let behind = self.readers.iter().filter(|reader| reader.is_open() && reader.next <= self.last);
            let turn = behind.map(|reader| (reader.scans, reader.next)).min();
            let Some((_, from)) = turn.filter(|_| self.bytes < self.max_bytes) else { break };
            let (events, mut end) = self.scan(store, from)?;
            for recorded in events {
                if self.bytes >= self.max_bytes {
                    end = recorded.seq;
                    break;
                }
                self.add(&recorded, from)?;
            }
            for reader in self
                .readers
                .iter_mut()
                .filter(|reader| reader.is_open() && (from..=end).contains(&reader.next))
            {
                reader.next = end;
                reader.scans += 1;
            }
        }
        Ok(())
    }

    /// Returns the events of the requested topics in one view, and the sequence number at which it stopped.
    fn scan(&mut self, store: &Store, from: u64) -> Result<(Vec<Recorded>, u64), Fault> {
        let view = store.view().in_scope(STORE);
        let mut events = Vec::new();
        let mut end = from;
        let mut work = 0;
        self.first = first_seq(&view)?;
        // Retention may have passed a reader since the request began.
        for reader in self.readers.iter_mut().filter(|reader| reader.next < self.first) {
            reader.room = 0;
        }
        for entry in batches_after(&view, from - 1)? {
            let (first, mut batch) = entry?;
            for (seq, event) in
                (first..).zip(std::mem::take(&mut batch.events)).filter(|(seq, _)| *seq >= from)
            {
                if work >= MAX_EXAMINED || seq > self.last {
                    return Ok((events, seq));
                }
                work += match &event {
                    shop::Event::Broker(broker::Event::Published { data, .. }) => 1 + data.len() / 1_024,
                    _ => 1,
                };
                end = seq + 1;
                self.time = batch.at.millis() as i64;
                if event.is_restore()
                    || self.readers.iter().any(|reader| reader.topic.as_str() == event.describe().topic())
                {
                    events.push(Recorded::of(&batch, seq, event));
                }
            }
        }
        Ok((events, end))
    }

    /// Gives an event to the reader of its partition, and a restore to all readers.
    fn add(&mut self, recorded: &Recorded, from: u64) -> Result<()> {
        if recorded.event.is_restore() {
            return (0..self.readers.len()).try_for_each(|at| self.give(at, recorded, from));
        }
        let event = recorded.event.describe();
        let has_topic = |reader: &Reader| reader.topic.as_str() == event.topic();
        let first = self.readers.iter().find(|reader| has_topic(reader));
        let partition = first.map(|reader| i32::from(partition_of(&event.key(), reader.of)));
        let found =
            self.readers.iter().position(|reader| has_topic(reader) && Some(reader.partition) == partition);
        found.map_or(Ok(()), |at| self.give(at, recorded, from))
    }

    /// Gives an event to a reader, if that has come along since `from`.
    fn give(&mut self, at: usize, recorded: &Recorded, from: u64) -> Result<()> {
        let reader = &mut self.readers[at];
        let event = recorded.event.describe();
        if !reader.is_open() || !(from..=recorded.seq).contains(&reader.next) {
            return Ok(());
        }
        let value = serde_json::to_vec(&CloudEvent::of(STORE.0, recorded))?;
        self.bytes += value.len();
        reader.room = reader.room.saturating_sub(value.len());
        let base = reader.records.first().map_or(recorded.seq, |first| first.offset as u64);
        let mut record = record(recorded.seq, recorded.at.millis() as i64, event.key().into(), value.into());
        // The library puts records into one batch if their sequences rise with their offsets. -1 means none.
        record.sequence = i32::try_from(recorded.seq - base).map_or(-1, |distance| distance - 1);
        // Structured mode of CloudEvents' Kafka Protocol Binding.
        record.headers.insert("content-type".into(), Some("application/cloudevents+json".into()));
        reader.records.push(record);
        reader.next = recorded.seq + 1;
        Ok(())
    }

    fn response(self) -> Result<FetchResponse> {
        let mut topics = Vec::<FetchableTopicResponse>::new();
        for Reader { topic, partition, offset, next, mut records, error, .. } in self.readers {
            if next > records.last().map_or(offset, |last| last.offset as u64 + 1) {
                let gap = record(next - 1, self.time, COMMIT.0.into(), COMMIT.1.into());
                records.push(Record { transactional: true, control: true, ..gap });
            }
            let mut bytes = Vec::new();
            let options = RecordEncodeOptions { version: 2, compression: Compression::None };
            RecordBatchEncoder::encode(&mut bytes, &records, &options)?;
            let data = PartitionData::default()
                .with_partition_index(partition)
                .with_error_code(error.map_or(0, |error| error.code()))
                .with_high_watermark(self.last as i64 + 1)
                .with_last_stable_offset(self.last as i64 + 1)
                .with_log_start_offset(self.first as i64)
                .with_records(Some(bytes.into()));
            match topics.last_mut().filter(|last| last.topic == topic) {
                Some(last) => last.partitions.push(data),
                None => topics
                    .push(FetchableTopicResponse::default().with_topic(topic).with_partitions(vec![data])),
            }
        }
        Ok(FetchResponse::default().with_responses(topics))
    }
}

fn record(seq: u64, timestamp: i64, key: Bytes, value: Bytes) -> Record {
    Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: -1,
        producer_id: -1,
        producer_epoch: -1,
        timestamp_type: TimestampType::Creation,
        offset: seq as i64,
        sequence: -1,
        timestamp,
        key: Some(key),
        value: Some(value),
        headers: Default::default(),
    }
}

#[cfg(test)]
mod tests {
    use shop::broker::CreateTopic;
    use shop::testing::Harness;

    use super::{Fetch, MAX_BYTES, Reader, TopicName};

    #[test]
    fn every_partition_has_a_restore() {
        let mut shop = Harness::new();
        shop.ok(CreateTopic { name: "erp".into(), partitions: 2, retention_days: None });
        shop.restore_at(1_000);
        let reader = |partition, offset| Reader {
            topic: TopicName("erp".into()),
            partition,
            of: 2,
            offset,
            next: offset,
            room: MAX_BYTES,
            scans: 0,
            records: Vec::new(),
            error: None,
        };
        // The second one has read events that the restore discarded.
        let readers = vec![reader(0, 1), reader(1, 500)];
        let mut fetch = Fetch { readers, bytes: 0, max_bytes: MAX_BYTES, first: 1, last: 0, time: 0 };
        fetch.read(&shop.store).unwrap();
        for reader in fetch.readers {
            assert_eq!(Vec::from_iter(reader.records.iter().map(|record| record.offset)), [1_000]);
        }
    }
}
