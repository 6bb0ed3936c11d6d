//! Consumer groups: which members share the work of reading topics, and the position in each partition. Polls
//! write nothing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::table;
use crate::time::Timestamp;

/// The maximum number of groups of a shop.
pub const MAX_GROUPS: usize = 1_000;
/// The maximum number of members of a group.
pub const MAX_MEMBERS: usize = 100;
/// The longest name of a group or a member, in bytes.
pub const MAX_NAME_BYTES: usize = 64;

table!(
    /// Consumer groups by name.
    Groups: String => Group,
    audit: None, secrets: None, files: None, personal: None;

    /// The position of a group in each partition, by group, topic and partition.
    Offsets: (String, String, u16) => Offset,
    audit: Whole(|(group, ..)| format!("groups/{group}")), secrets: None, files: None, personal: None;

    /// The offsets that groups of Kafka consumers have committed. Their members are only in their coordinator's memory.
    KafkaGroups: String => KafkaGroup,
    audit: None, secrets: None, files: None, personal: None;
);

/// By topic and partition: the next sequence number to read, and the consumer's own note.
pub type KafkaOffsets = BTreeMap<(String, u16), (u64, String)>;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KafkaGroup {
    pub offsets: KafkaOffsets,
    pub updated_at: Timestamp,
}

storage::versioned!(KafkaGroup, 1);

/// A consumer group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// Counts the changes of membership from 1. Commits of an earlier epoch are rejected.
    pub epoch: u64,
    /// In order of their names.
    pub members: Vec<String>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

storage::versioned!(Group, 1);

impl Group {
    /// Returns the member that reads a partition, of any topic. Each partition has exactly one.
    pub fn member_of(&self, partition: u16) -> Option<&str> {
        let place = usize::from(partition).checked_rem(self.members.len())?;
        self.members.get(place).map(String::as_str)
    }

    /// Returns whether a member reads a partition.
    pub fn assigns(&self, partition: u16, member: &str) -> bool {
        self.member_of(partition) == Some(member)
    }

    /// Returns whether a consumer is a member.
    pub fn has(&self, member: &str) -> bool {
        self.members.binary_search_by(|name| name.as_str().cmp(member)).is_ok()
    }
}

/// A group's position in a partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offset {
    /// The last sequence number of the feed that the group has finished.
    pub seq: u64,
    pub updated_at: Timestamp,
}

storage::versioned!(Offset, 1);

/// A position to commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub topic: String,
    pub partition: u16,
    /// The last sequence number of the feed that the group has finished.
    pub seq: u64,
}

#[cfg(test)]
mod tests {
    use super::Group;
    use crate::time::Timestamp;

    #[test]
    fn each_partition_has_one_member() {
        for count in 1..5 {
            let members: Vec<String> = (0..count).map(|n| format!("m{n}")).collect();
            let now = Timestamp::default();
            let group = Group { epoch: 1, members: members.clone(), created_at: now, updated_at: now };
            for partition in 0..16 {
                assert_eq!(members.iter().filter(|member| group.assigns(partition, member)).count(), 1);
            }
        }
    }
}
