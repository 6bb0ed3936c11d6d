use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::broker::{
    CommitOffsets, Group, JoinGroup, KafkaGroup, MAX_NAME_BYTES, Offset, Position, ResetOffset, queries,
};
use shop::codes::Code;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use storage::{Fault, ReadBytes};
use utoipa::{IntoParams, ToSchema};

use crate::{Checks, Cursor, Limit};

/// How long a member may go without a heartbeat before it is removed from its group.
pub const SESSION_SECONDS: u32 = 30;
/// The maximum number of topics that a member reads.
pub const MAX_MEMBER_TOPICS: usize = 20;
/// The maximum number of positions in one commit.
const MAX_POSITIONS: usize = 500;

/// A consumer group as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupView {
    pub name: String,
    pub epoch: u64,
    pub members: Vec<String>,
    pub positions: Vec<PositionView>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// A group's position in one partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PositionView {
    pub topic: String,
    pub partition: u16,
    /// The member that the partition is currently assigned to, or null if it is unassigned.
    pub member: Option<String>,
    /// The last sequence number that the group has processed.
    pub seq: u64,
    /// The number of events after `seq` in the whole feed, across all topics.
    pub lag: u64,
    pub updated_at: Timestamp,
}

impl GroupView {
    /// Makes the view of a group.
    pub fn of(read: &dyn ReadBytes, name: String, group: Group) -> Result<Self, Fault> {
        let position = |((topic, partition), offset): ((String, u16), Offset)| {
            let Offset { seq, updated_at } = offset;
            let member = group.member_of(partition).map(str::to_owned);
            queries::lag(read, seq).map(|lag| PositionView { topic, partition, member, seq, lag, updated_at })
        };
        let positions = queries::offsets(read, &name)?.into_iter().map(position).collect::<Result<_, _>>()?;
        let Group { epoch, members, created_at, updated_at } = group;
        Ok(Self { name, epoch, members, positions, created_at, updated_at })
    }
}

/// A group of Kafka consumers that has committed offsets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KafkaGroupView {
    pub name: String,
    pub topics: Vec<KafkaTopicView>,
    /// The time of the last commit.
    pub updated_at: Timestamp,
}

/// A Kafka group's position in a topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KafkaTopicView {
    pub topic: String,
    /// The lowest committed offset of the topic's partitions: the next sequence number to read.
    pub offset: u64,
    /// The number of events from `offset` on in the whole feed, across all topics.
    pub lag: u64,
}

impl KafkaGroupView {
    pub fn of(read: &dyn ReadBytes, name: String, group: KafkaGroup) -> Result<Self, Fault> {
        let mut slowest = BTreeMap::<String, u64>::new();
        for ((topic, _), (offset, _)) in group.offsets {
            slowest.entry(topic).and_modify(|least| *least = offset.min(*least)).or_insert(offset);
        }
        let topics = slowest.into_iter().map(|(topic, offset)| {
            queries::lag(read, offset.saturating_sub(1)).map(|lag| KafkaTopicView { topic, offset, lag })
        });
        Ok(Self { name, topics: topics.collect::<Result<_, _>>()?, updated_at: group.updated_at })
    }
}

/// The query of `GET /admin/v1/groups` and `GET /admin/v1/kafka-groups`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct GroupsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl GroupsQuery {
    /// Returns the arguments of [`shop::broker::queries::groups`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<String>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}

/// The body of `POST /admin/v1/groups/{group}/members`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinInput {
    /// The consumer's name. It must be unique to each process and stay the same across restarts.
    #[schema(min_length = 1, max_length = 64, pattern = "^[A-Za-z0-9._-]+$", example = "erp-1")]
    pub member: String,
}

impl JoinInput {
    /// Returns the command that makes the consumer a member.
    pub fn command(self, group: String) -> Result<JoinGroup, Rejection> {
        if !is_name(&group) {
            return Err(Rejection::new(Code::InvalidParameter, format!("group: {NAME_RULE}")));
        }
        let mut checks = Checks::new();
        if !is_name(&self.member) {
            checks.fail("/member", NAME_RULE);
        }
        checks.finish()?;
        Ok(JoinGroup { group, member: self.member })
    }
}

const NAME_RULE: &str = "expected 1 to 64 letters, digits, `.`, `_`, `-`";

/// Checks a name, because names appear in paths and logs.
fn is_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=MAX_NAME_BYTES).contains(&text.len()) && text.bytes().all(allowed)
}

/// The response to joining a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MembershipView {
    pub group: String,
    pub member: String,
    pub epoch: u64,
    /// The membership expires if no heartbeat arrives for this many seconds.
    pub session_seconds: u32,
}

/// The body of `POST /admin/v1/groups/{group}/members/{member}/heartbeat`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HeartbeatInput {
    /// The topics that the group reads. All members must specify the same topics.
    #[schema(min_items = 1, max_items = 20, example = json!(["orders"]))]
    pub topics: Vec<String>,
}

impl HeartbeatInput {
    /// Returns the topics, each once.
    pub fn topics(self) -> Result<Vec<String>, Rejection> {
        let mut checks = Checks::new();
        checks.length("/topics", self.topics.len(), 1..=MAX_MEMBER_TOPICS, "topics");
        checks.finish()?;
        let mut topics = self.topics;
        topics.sort_unstable();
        topics.dedup();
        Ok(topics)
    }
}

/// The partitions currently assigned to a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AssignmentView {
    /// The group's epoch. Send it with each commit.
    pub epoch: u64,
    /// The member's partitions, by topic and number.
    pub partitions: Vec<AssignedPartition>,
}

/// A partition, and the position from which the member continues.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AssignedPartition {
    pub topic: String,
    pub partition: u16,
    /// The last sequence number that the group has processed. Pass it as `after`. 0 if nothing has been
    /// committed yet.
    pub seq: u64,
}

impl AssignmentView {
    /// Makes the view of an assignment.
    pub fn of(epoch: u64, positions: Vec<Position>) -> Self {
        let assigned = |Position { topic, partition, seq }| AssignedPartition { topic, partition, seq };
        Self { epoch, partitions: positions.into_iter().map(assigned).collect() }
    }
}

/// The body of `POST /admin/v1/groups/{group}/offsets`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CommitInput {
    /// The epoch from the last heartbeat.
    pub epoch: u64,
    #[schema(min_items = 1, max_items = 500)]
    pub positions: Vec<PositionInput>,
}

/// A position in a partition. Also the body of `POST /admin/v1/groups/{group}/offsets/reset`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PositionInput {
    #[schema(example = "orders")]
    pub topic: String,
    pub partition: u16,
    /// The last sequence number processed in this partition: the `next_after` of a page.
    pub seq: u64,
}

impl CommitInput {
    /// Returns the command that stores the positions.
    pub fn command(self, group: String) -> Result<CommitOffsets, Rejection> {
        let mut checks = Checks::new();
        checks.length("/positions", self.positions.len(), 1..=MAX_POSITIONS, "positions");
        checks.finish()?;
        let positions = self.positions.into_iter().map(Position::from).collect();
        Ok(CommitOffsets { group, epoch: self.epoch, positions })
    }
}

impl PositionInput {
    /// Returns the command that sets the position, forwards or backwards.
    pub fn reset(self, group: String) -> ResetOffset {
        ResetOffset { group, position: self.into() }
    }
}

impl From<PositionInput> for Position {
    fn from(input: PositionInput) -> Self {
        let PositionInput { topic, partition, seq } = input;
        Self { topic, partition, seq }
    }
}

/// A group's epoch after a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EpochView {
    pub epoch: u64,
}

#[cfg(test)]
mod tests {
    use super::{CommitInput, HeartbeatInput, JoinInput, MAX_MEMBER_TOPICS, MAX_POSITIONS, PositionInput};

    #[test]
    fn names_are_bounded() {
        let check = |group: &str, member: &str, expect: Result<(), &str>| {
            let found = JoinInput { member: member.into() }.command(group.into());
            assert_eq!(found.map(drop).map_err(|wrong| wrong.code.as_str()), expect, "{group:?} {member:?}");
        };
        let long = "a".repeat(65);
        check("Search.index_1-b", &long[1..], Ok(()));
        for wrong in ["", "a b", "a/b", "é", &long] {
            check(wrong, "a", Err("invalid_parameter"));
            check("g", wrong, Err("invalid_value"));
        }
    }

    #[test]
    fn topics_and_positions_are_bounded() {
        let topics = |count: usize| HeartbeatInput { topics: vec!["b".into(); count] }.topics();
        assert!(topics(0).is_err() && topics(MAX_MEMBER_TOPICS + 1).is_err());
        assert_eq!(topics(MAX_MEMBER_TOPICS).unwrap(), ["b"]);
        let commit = |count: usize| {
            let position = PositionInput { topic: "t".into(), partition: 0, seq: 1 };
            CommitInput { epoch: 1, positions: vec![position; count] }.command("g".into())
        };
        assert!(commit(0).is_err() && commit(MAX_POSITIONS + 1).is_err());
        assert_eq!(commit(MAX_POSITIONS).unwrap().positions.len(), MAX_POSITIONS);
    }
}
