//! The records of raft in the store. Every table is listed here. A retired prefix is never reused.
//!
//! | prefix | table | kind |
//! | --- | --- | --- |
//! | `0x01` | the last applied entry | local: each node writes its own, in the batch that it describes |
//! | `0x02` | the members at that point | local: a snapshot carries them in its header |
//! | `0x03` | the stamp at which the time last leaped | local: it is no input of apply, and a snapshot lacks it |
//! | `0x10` | the last stamp | replicated |
//! | `0x11` | the settings of the cluster | replicated |
//! | `0x12` | how often the time was set back | replicated |

use serde::{Deserialize, Serialize};
use storage::{Direction, Fault, KeyRange, Raw, Read, ReadBytes, Scan, Scope, Table, versioned};

/// The last entry applied.
pub(crate) struct LastApplied;

impl Table for LastApplied {
    const PREFIX: u8 = 0x01;
    const NAME: &'static str = "raft_last_applied";
    type Key = ();
    type Value = AppliedRecord;
}

/// A log id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AppliedRecord {
    pub term: u64,
    pub leader: u64,
    pub index: u64,
}
versioned!(AppliedRecord, 1);

/// Returns the index of the last entry whose effects this reader sees, 0 before the first. In a view it does
/// not change.
///
/// # Errors
/// When the record cannot be read.
pub fn applied_index(read: &impl ReadBytes) -> Result<u64, Fault> {
    Ok(NodeScope(read).get::<LastApplied>(&())?.map_or(0, |record| record.index))
}

/// Reads raft's own records, whatever scope the given reader has.
struct NodeScope<'a, R>(&'a R);

impl<R: ReadBytes> ReadBytes for NodeScope<'_, R> {
    fn scope(&self) -> Scope {
        Scope::NODE
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        self.0.get_bytes(key)
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, tail: &[u8]) -> Result<bool, Fault> {
        self.0.may_contain_suffix_bytes(prefix, tail)
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        self.0.scan_bytes(range, direction)
    }
}

/// The membership in force after the last entry applied.
pub(crate) struct Members;

impl Table for Members {
    const PREFIX: u8 = 0x02;
    const NAME: &'static str = "raft_members";
    type Key = ();
    type Value = MembersRecord;
}

/// The bytes of `codec::encode_stored_membership`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MembersRecord {
    pub stored: Vec<u8>,
}
versioned!(MembersRecord, 1);

/// The last stamp that was far ahead of the one before. It is stored so that a restart does not end the doubt about it.
pub(crate) struct LastLeap;

impl Table for LastLeap {
    const PREFIX: u8 = 0x03;
    const NAME: &'static str = "raft_last_leap";
    type Key = ();
    type Value = StampRecord;
}

/// The last stamp, after clamping.
pub(crate) struct LastStamp;

impl Table for LastStamp {
    const PREFIX: u8 = 0x10;
    const NAME: &'static str = "raft_last_stamp";
    type Key = ();
    type Value = StampRecord;
}

/// The time of the last command, in milliseconds since the Unix epoch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StampRecord {
    pub now_ms: u64,
}
versioned!(StampRecord, 1);

/// How often the time was set back. Without a record it never was.
pub(crate) struct Rewinds;

impl Table for Rewinds {
    const PREFIX: u8 = 0x12;
    const NAME: &'static str = "raft_rewinds";
    type Key = ();
    type Value = RewindsRecord;
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RewindsRecord {
    pub count: u16,
}
versioned!(RewindsRecord, 1);

/// The settings that hold for the whole cluster.
pub(crate) struct Settings;

impl Table for Settings {
    const PREFIX: u8 = 0x11;
    const NAME: &'static str = "raft_settings";
    type Key = ();
    type Value = SettingsRecord;
}

/// `active_version` is the version by which apply computes. Without a record it is [`FIRST_ACTIVE_VERSION`].
///
/// The record begins with version 2 on purpose. Programs that cannot upgrade a cluster in steps know only
/// version 1, and do not check which active versions they support. They read this record first, and refuse to
/// start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SettingsRecord {
    pub active_version: u32,
}
versioned!(SettingsRecord, 2);

/// The active version of a group that has no record of it.
pub(crate) const FIRST_ACTIVE_VERSION: u32 = 1;

/// Returns the active version of the state that this reader sees. In a view it does not change.
///
/// # Errors
/// When the record cannot be read.
pub fn active_version(read: &impl ReadBytes) -> Result<u32, Fault> {
    Ok(NodeScope(read).get::<Settings>(&())?.map_or(FIRST_ACTIVE_VERSION, |record| record.active_version))
}

#[cfg(test)]
mod tests {
    use std::{fmt::Debug, sync::Arc};

    use storage::{MemoryEngine, Store, Value};

    use super::*;

    fn check<V: Value + PartialEq + Debug>(record: V, golden: &[u8]) {
        assert_eq!(record.encode().unwrap(), golden, "{record:?}");
        assert_eq!(V::decode(golden).unwrap(), record);
    }

    #[test]
    fn the_bytes_are_pinned() {
        check(AppliedRecord { term: 1, leader: 2, index: 300 }, &[1, 1, 2, 251, 44, 1]);
        check(MembersRecord { stored: vec![9, 8] }, &[1, 2, 9, 8]);
        check(StampRecord { now_ms: 5 }, &[1, 5]);
        check(SettingsRecord { active_version: 7 }, &[2, 7]);
    }

    #[test]
    fn where_apply_stands_is_seen_from_every_scope() {
        let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
        assert_eq!(applied_index(&store.view()).unwrap(), 0);
        let mut txn = store.begin();
        txn.put::<LastApplied>(&(), &AppliedRecord { term: 2, leader: 1, index: 7 }).unwrap();
        store.commit(txn).unwrap();
        assert_eq!(applied_index(&store.view().in_scope(Scope(1))).unwrap(), 7);
    }
}
