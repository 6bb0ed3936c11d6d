//! The broker: the event feed, topics and consumer groups.
//!
//! An event is stored once, in the feed. Topics and partitions are ways to read the feed. A consumer's offset
//! is the last sequence number that it has finished.

mod commands;
mod event;
mod group;
mod outcome;
pub mod queries;
mod topic;

pub use commands::{
    Command, CommitKafkaOffsets, CommitOffsets, CreateTopic, JoinGroup, LeaveGroup, PublishEvent,
    ResetOffset, TrimEvents,
};
pub use event::Event;
pub use group::{
    Group, Groups, KafkaGroup, KafkaGroups, KafkaOffsets, MAX_GROUPS, MAX_MEMBERS, MAX_NAME_BYTES, Offset,
    Offsets, Position,
};
pub use outcome::Outcome;
pub use topic::{
    DEFAULT_PARTITIONS, MAX_PARTITIONS, MAX_TOPIC_BYTES, MAX_TOPICS, STANDARD_TOPICS, Topic, Topics,
    is_standard, partition_of,
};

crate::table!(
    /// The feed: each batch is stored under the sequence number of its first event.
    Events: u64 => crate::event::Batch,
    audit: None, secrets: None, files: None, personal: None;
);
