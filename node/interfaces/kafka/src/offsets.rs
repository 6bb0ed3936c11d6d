//! Offsets: those at the ends of the feed and at a time, and those that groups commit.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::{Result, ensure};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use kafka_protocol::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use kafka_protocol::messages::{
    ListOffsetsRequest, ListOffsetsResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest,
    OffsetFetchResponse, TopicName,
};
use shop::broker::queries::{first_seq, first_since, last_seq};
use shop::broker::{CommitKafkaOffsets, KafkaGroups, KafkaOffsets};
use shop::{Actor, Timestamp};
use shopnode_base::terms::SUBMIT_TIMEOUT;
use storage::{Read, View};

use crate::Broker;
use crate::connection::failed;
use crate::groups::{check_name, code};

/// The timestamps by which clients ask for the ends of a partition.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const MAX_NOTE_BYTES: usize = 128;

impl Broker {
    pub async fn list_offsets(&self, request: ListOffsetsRequest) -> Result<ListOffsetsResponse> {
        // The end of an older state would let a new consumer read events from before it began.
        ensure!(self.catch_up().await, "this node is behind");
        let known = self.topics()?;
        let mut offsets = BTreeMap::new();
        let mut topics = Vec::new();
        for topic in request.topics {
            let mut partitions = Vec::new();
            for asked in topic.partitions {
                let time = asked.timestamp;
                let (offset, timestamp) = match offsets.get(&time) {
                    Some(found) => *found,
                    None => {
                        self.app
                            .read_local(move |view| Ok(offset_at(view, time)?))
                            .await
                            .map_err(failed)?
                            .value
                    }
                };
                offsets.insert(time, (offset, timestamp));
                let response =
                    ListOffsetsPartitionResponse::default().with_partition_index(asked.partition_index);
                partitions.push(match known.partition(&topic.name, asked.partition_index) {
                    Some(_) => response.with_offset(offset).with_timestamp(timestamp),
                    None => response.with_error_code(ResponseError::UnknownTopicOrPartition.code()),
                });
            }
            topics
                .push(ListOffsetsTopicResponse::default().with_name(topic.name).with_partitions(partitions));
        }
        Ok(ListOffsetsResponse::default().with_topics(topics))
    }

    pub async fn committed(&self, request: OffsetFetchRequest) -> Result<OffsetFetchResponse> {
        let name = request.group_id.to_string();
        let mut offsets = KafkaOffsets::new();
        let mut result = check_name(&name);
        if result.is_ok() && self.catch_up().await {
            let group = self.app.read_now(|view| Ok(view.get::<KafkaGroups>(&name)?)).map_err(failed)?.value;
            offsets = group.unwrap_or_default().offsets;
        } else {
            result = result.and(Err(ResponseError::NotCoordinator));
        }
        let mut asked = BTreeMap::<String, Vec<i32>>::new();
        match request.topics {
            Some(topics) => topics.into_iter().for_each(|topic| {
                asked.entry(topic.name.to_string()).or_default().extend(topic.partition_indexes);
            }),
            None => offsets
                .keys()
                .for_each(|(topic, at)| asked.entry(topic.clone()).or_default().push((*at).into())),
        }
        let topics = asked.into_iter().map(|(topic, partitions)| {
            let partitions = partitions.into_iter().map(|index| {
                let found = u16::try_from(index).ok().and_then(|index| offsets.get(&(topic.clone(), index)));
                OffsetFetchResponsePartition::default()
                    .with_partition_index(index)
                    .with_error_code(code(result))
                    .with_committed_offset(found.map_or(-1, |(offset, _)| *offset as i64))
                    .with_metadata(Some(found.map(|(_, note)| note.clone()).unwrap_or_default().into()))
            });
            OffsetFetchResponseTopic::default()
                .with_partitions(partitions.collect())
                .with_name(TopicName(topic.into()))
        });
        Ok(OffsetFetchResponse::default().with_error_code(code(result)).with_topics(topics.collect()))
    }

    pub async fn commit(&self, request: OffsetCommitRequest, actor: Actor) -> Result<OffsetCommitResponse> {
        let known = self.topics()?;
        let mut offsets = KafkaOffsets::new();
        let mut topics = Vec::new();
        for topic in &request.topics {
            let partitions = topic.partitions.iter().map(|one| {
                let note = one.committed_metadata.as_deref().unwrap_or_default();
                let result = match (
                    known.partition(&topic.name, one.partition_index),
                    u64::try_from(one.committed_offset),
                ) {
                    (None, _) => Err(ResponseError::UnknownTopicOrPartition),
                    (_, Err(_)) => Err(ResponseError::OffsetOutOfRange),
                    _ if note.len() > MAX_NOTE_BYTES => Err(ResponseError::OffsetMetadataTooLarge),
                    (Some((partition, _)), Ok(offset)) => {
                        offsets.insert((topic.name.to_string(), partition), (offset, note.to_owned()));
                        Ok(())
                    }
                };
                OffsetCommitResponsePartition::default()
                    .with_partition_index(one.partition_index)
                    .with_error_code(code(result))
            });
            topics.push(
                OffsetCommitResponseTopic::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect()),
            );
        }
        let stored = code(self.store(&request, offsets, actor).await);
        for partition in
            topics.iter_mut().flat_map(|topic| &mut topic.partitions).filter(|one| one.error_code == 0)
        {
            partition.error_code = stored;
        }
        Ok(OffsetCommitResponse::default().with_topics(topics))
    }

    async fn store(
        &self,
        request: &OffsetCommitRequest,
        offsets: KafkaOffsets,
        actor: Actor,
    ) -> Result<(), ResponseError> {
        let group = request.group_id.to_string();
        self.coordinated(&group)?.may_commit(
            &group,
            &request.member_id,
            request.generation_id_or_member_epoch,
        )?;
        let submitted = async {
            let id = self.app.fresh_request()?;
            let command = CommitKafkaOffsets { group: group.clone(), offsets };
            self.app.submit_as(actor, id, command, Instant::now() + SUBMIT_TIMEOUT).await
        };
        let reply = submitted.await.map_err(|_| ResponseError::CoordinatorNotAvailable)?;
        reply.result.map(drop).map_err(|rejection| {
            tracing::warn!(
                group,
                error = rejection.detail.as_str(),
                "cannot commit the offsets of a Kafka group"
            );
            ResponseError::InvalidCommitOffsetSize
        })
    }
}

/// Returns an offset and its time. All partitions share them, because offsets may have gaps.
fn offset_at(view: &View<'_>, time: i64) -> Result<(i64, i64), storage::Fault> {
    Ok(match time {
        LATEST => (last_seq(view)? as i64 + 1, -1),
        EARLIEST => (first_seq(view)? as i64, -1),
        _ => first_since(view, Timestamp::from_millis(time.max(0) as u64))?
            .map_or((-1, -1), |(seq, at)| (seq as i64, at.millis() as i64)),
    })
}
