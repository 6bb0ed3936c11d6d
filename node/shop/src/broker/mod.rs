//! The broker: the feed of events, topics, consumer groups and leases. It also keeps the shop's settings,
//! jobs, and the responses to requests that clients may repeat.
//!
//! An event is stored once, in the feed. Topics and partitions are ways to read the feed. A consumer's offset
//! is the last sequence number that it has finished.

mod commands;
mod event;
mod group;
mod guard;
#[cfg(feature = "http")]
pub mod http;
mod job;
mod lease;
mod model;
mod outcome;
pub mod queries;
mod settings;
mod topic;

pub use commands::{
    AcquireLease, Command, CommitOffsets, CreateJob, CreateTopic, FinishJob, JoinGroup, LeaveGroup,
    MAX_TRIMMED_REPLIES, PublishEvent, ReportJob, ResetOffset, SetGuardRules, SetWaitingRoom, TakeLease,
    TrimEvents, TrimReplies, TrimRepliesByEpoch, UpdateSettings,
};
pub use event::Event;
pub use group::{Group, Groups, MAX_GROUPS, MAX_MEMBERS, MAX_NAME_BYTES, Offset, Offsets, Position};
pub use guard::{
    Guard, GuardAction, GuardHeader, GuardRule, GuardTable, MAX_GUARD_RULES, WaitingRoom, guard, is_reserved,
};
pub use job::{Job, JobError, JobKind, JobStatus, Jobs, MAX_JOB_ERRORS, Progress};
pub use lease::{Fence, Lease, Leases};
pub use model::{Events, Kept, Replies, RepliesByEpoch, StoredReply};
pub use outcome::Outcome;
pub use settings::{Settings, SettingsTable, settings};
pub use topic::{
    DEFAULT_PARTITIONS, MAX_PARTITIONS, MAX_TOPIC_BYTES, MAX_TOPICS, STANDARD_TOPICS, Topic, Topics,
    is_standard, partition_of,
};
