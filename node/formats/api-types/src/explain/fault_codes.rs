//! The codes of faults, which stop a node or one of its tasks. `shopctl explain` has a page for each. A fault
//! concerns one node's disk, files or binary; the other nodes go on.

use super::join_codes::{LocalCode, page};

/// All fault codes. Append only: the codes are a contract.
pub const FAULT_CODES: &[LocalCode] = &[
    page(
        "storage_io",
        "An I/O error occurred on a state file",
        "The message gives the file and the cause. Check the disk, its free space and the permissions, then restart the node. No data was lost.",
    ),
    page(
        "storage_engine",
        "The storage engine failed",
        "Check the disk and the kernel log, then restart the node. If it fails again, fetch a fresh copy of the state from the other nodes with `shopnode rejoin`, or restore a backup if this is the only node.",
    ),
    page(
        "storage_corrupt",
        "State files are corrupt or missing",
        "The node cannot serve requests from these files. Fetch a fresh copy of the state from the other nodes with `shopnode rejoin`, or restore a backup with `shopnode restore` if this is the only node. Check the disk before the same happens to another node.",
    ),
    page(
        "storage_newer_version",
        "A record was written by a newer version of shopnode",
        "Reinstall the version that this node ran before. `shopctl upgrade status` shows what the cluster requires.",
    ),
    page(
        "storage_newer_kind",
        "The log contains an entry type that this version of shopnode does not support",
        "Install the version that the other nodes run.",
    ),
    page(
        "storage_unknown_format",
        "The state files have a format that this version of shopnode does not support",
        "If a newer version was killed, start that version again and shut it down cleanly before you downgrade.",
    ),
    page(
        "storage_in_use",
        "Another process has this data directory open",
        "Find the process with `systemctl status shopnode` or `fuser DIR/LOCK`. Two processes using one directory would corrupt the data.",
    ),
    page(
        "storage_too_large",
        "A record or frame exceeds its size limit",
        "This is a bug in shopnode: report the error message.",
    ),
    page(
        "storage_encode",
        "A value could not be encoded for storage",
        "This is a bug in shopnode: report the error message.",
    ),
    page(
        "storage_key_exists",
        "An inserted record already exists",
        "This is a bug in shopnode, or the state does not match the log. Report the error message, and fetch a fresh copy of the state from the other nodes with `shopnode rejoin`.",
    ),
    page(
        "storage_second_writer",
        "The state had two concurrent writers",
        "This is a bug in shopnode: report the error message. The second writer did not write anything.",
    ),
    page(
        "storage_digest_mismatch",
        "Records do not match their digests",
        "A disk has lost or corrupted data. In a multi-node cluster, the node fetches a fresh copy of the state automatically. If this is the only node, restore a backup with `shopnode restore`.",
    ),
    page(
        "storage_export_lost",
        "A copy of the state could not be completed",
        "The copy restarts automatically. If the error recurs, free up disk space: changes made during a copy are retained until it finishes.",
    ),
    page(
        "storage_view_expired",
        "A slow read was ended",
        "The shop changed so much during one read that its older state no longer fitted in memory. No data is affected. Repeat the request when the shop is less busy.",
    ),
    page(
        "storage_bad_copy",
        "A received copy of the state does not match what was sent",
        "The node requests the copy again automatically. If the copy is a backup, check it with `shopctl backup verify` and use another backup.",
    ),
    page(
        "storage_too_many_exports",
        "Too many copies of the state are being read concurrently",
        "Wait for a backup, a joining node or a scrub to finish.",
    ),
    page(
        "storage_incomplete",
        "A copy of the state is incomplete",
        "The node requests the copy again automatically. If the copy is a backup, it is truncated: use another backup.",
    ),
    page(
        "storage_superseded",
        "The state was replaced during compaction",
        "No action is needed. Compaction starts again when the files are too large.",
    ),
    page(
        "storage_not_rebuilt",
        "New state files could not be written",
        "The old files are still in use and nothing was changed. Free up disk space: compaction needs as much free space as the state occupies.",
    ),
    page(
        "storage_broken_off",
        "An operation on the state was interrupted",
        "Nothing was changed. You can retry at any time.",
    ),
    page(
        "storage_no_home",
        "The state has no directory in which to receive a copy",
        "This is a bug in shopnode: report the error message.",
    ),
    page(
        "disk_full",
        "The disk is full",
        "Free up disk space or enlarge the disk, then restart the node. It resumes from what it last acknowledged, and the other nodes have kept serving in the meantime. You do not need to restore anything. Never delete files in the data directory. `du -x / | sort -n | tail` shows what uses the most space.",
    ),
    page(
        "wal_failed",
        "The write-ahead log could not be written or read",
        "Only durable writes were acknowledged. Check the disk and its free space, then restart the node.",
    ),
    page(
        "wal_format",
        "The write-ahead log is corrupt, or has a format that this release cannot read",
        "The message says which. If a newer version wrote the log, install that version. If the log is corrupt, the node cannot return under its current id: remove it with `shopctl member remove` and join under a new id.",
    ),
    page(
        "wal_lost",
        "This node's write-ahead log is missing",
        "If the log's disk is not mounted, mount it. Otherwise remove the node with `shopctl member remove`, move the directory aside, and join under a new id. If it was the only node, restore a backup with `shopnode restore`. The node must not start a new log, because it could vote twice and lose acknowledged writes.",
    ),
    page(
        "raft_record_unreadable",
        "This node's Raft metadata cannot be read",
        "Fetch a fresh copy of the state from the other nodes with `shopnode rejoin`, or restore a backup if this is the only node.",
    ),
    page(
        "raft_core_stopped",
        "Replication stopped unexpectedly",
        "The preceding log lines give the cause. Restart the node.",
    ),
    page(
        "raft_settings_invalid",
        "Cluster settings conflict with each other",
        "The message lists the settings. Correct them in the configuration file.",
    ),
    page(
        "cluster_endpoint_failed",
        "The node cannot listen for peer connections",
        "Check cluster.listen. The UDP port may be in use, or the address may not belong to this machine.",
    ),
    page(
        "raft_state_lost",
        "There is a gap between the state and the start of the log",
        "State files are missing, or were replaced by an old copy. Fetch a fresh copy of the state from the other nodes with `shopnode rejoin`, or restore a backup if this is the only node.",
    ),
    page(
        "raft_no_copy",
        "This node could not fetch a copy of the state from any other node",
        "Restart the node when a majority of the other nodes is running and reachable. You can specify their addresses with `shopnode rejoin --peer ID=HOST:PORT`.",
    ),
    page(
        "active_version_unsupported",
        "This release of shopnode does not support the cluster's active version",
        "Install a release that supports the cluster's active version. Run `shopctl upgrade status` against another node to see that version.",
    ),
    page(
        "raft_thread_ended",
        "A thread of the node exited unexpectedly",
        "This is a bug in shopnode: report the preceding log lines. Restart the node.",
    ),
    page(
        "certificate_expired",
        "The node's certificate has expired, and the node cannot issue a new one",
        "A node normally renews its certificate automatically, even after a long downtime, using the certificate authority (CA) in its state. This node never received the CA, or must fetch a copy of the state first, and the other nodes reject its connections. Remove it with `shopctl member remove`, move the directory aside, and join under a new id. If the node's clock is wrong, correct the clock instead.",
    ),
];

#[cfg(test)]
mod tests {
    use shop::Code;

    use super::FAULT_CODES;
    use crate::explain::{BACKUP_CODES, FINDING_CODES, JOIN_CODES, LocalCode, START_CODES};

    #[test]
    fn each_is_there_once_and_nowhere_else() {
        let all: Vec<&LocalCode> = [FAULT_CODES, JOIN_CODES, START_CODES, BACKUP_CODES, FINDING_CODES]
            .into_iter()
            .flatten()
            .collect();
        for (at, page) in all.iter().enumerate() {
            assert!(all[..at].iter().all(|other| other.code != page.code), "{}", page.code);
            // A full disk has two pages. The HTTP response says that nothing was accepted; the log says why a
            // node has ended.
            let is_in_answers = Code::find(page.code).is_some();
            assert_eq!(is_in_answers, page.code == "disk_full", "{}", page.code);
            assert!(!page.title.ends_with('.') && page.advice.ends_with('.'), "{}", page.code);
        }
    }
}
