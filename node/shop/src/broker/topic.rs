//! Topics: names for parts of the feed, each split into partitions by key.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::table;
use crate::time::Timestamp;

/// The maximum number of topics of a shop.
pub const MAX_TOPICS: usize = 200;
/// The maximum number of partitions of a topic.
pub const MAX_PARTITIONS: u16 = 256;
/// The number of partitions of a topic that names none.
pub const DEFAULT_PARTITIONS: u16 = 8;
/// The longest name of a topic, in bytes.
pub const MAX_TOPIC_BYTES: usize = 64;

/// The shop's own topics: only the shop writes to them.
pub const STANDARD_TOPICS: [&str; 9] = [
    "customers",
    "catalog",
    "inventory",
    "orders",
    "fulfilments",
    "returns",
    "payments",
    "notifications",
    "platform",
];

table!(
    /// Topics by name.
    Topics: String => Topic,
    audit: Whole(|key| format!("topics/{key}")), secrets: None, files: None, personal: None;
);

/// A topic. Its number of partitions never changes, because it decides the partition of each key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topic {
    /// 1 to [`MAX_PARTITIONS`].
    pub partitions: u16,
    /// The minimum retention of its events; `None`: that of the settings.
    pub retention_days: Option<u32>,
    pub created_at: Timestamp,
}

storage::versioned!(Topic, 1);

/// Returns whether this topic is the shop's own.
pub fn is_standard(topic: &str) -> bool {
    STANDARD_TOPICS.contains(&topic)
}

/// Returns the partition of a key: the first eight bytes of its SHA-256, big-endian, modulo the number of
/// partitions. This is a format, because offsets are stored by partition.
pub fn partition_of(key: &str, partitions: u16) -> u16 {
    let digest = Sha256::digest(key.as_bytes());
    let mut head = [0; 8];
    head.copy_from_slice(&digest[..8]);
    (u64::from_be_bytes(head) % u64::from(partitions.max(1))) as u16
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::partition_of;

    /// Stored offsets rely on these numbers: they never change.
    #[test]
    fn golden_partitions() {
        let check = |key: &str, expect: [u16; 3]| {
            assert_eq!([1, 8, 256].map(|partitions| partition_of(key, partitions)), expect, "{key:?}");
        };
        check("", [0, 4, 20]);
        check("ord_00000000000000000000000000", [0, 2, 66]);
        check("TEA-1", [0, 5, 221]);
    }

    proptest! {
        #[test]
        fn a_partition_is_within_bounds(key in any::<String>(), partitions in any::<u16>()) {
            assert!(partition_of(&key, partitions) < partitions.max(1));
        }
    }
}
