//! Topics, events and consumer groups in the HTTP API.

mod event;
mod group;
mod topic;

pub use event::{FeedQuery, FeedView, PublishInput, Published};
pub use group::{
    AssignedPartition, AssignmentView, CommitInput, EpochView, GroupView, GroupsQuery, HeartbeatInput,
    JoinInput, MAX_MEMBER_TOPICS, MembershipView, PositionInput, PositionView, SESSION_SECONDS,
};
pub use topic::{TopicInput, TopicView};
