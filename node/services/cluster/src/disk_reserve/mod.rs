//! Keeps a reserve of free disk space, so that no node stops because its disk is full.
//!
//! All nodes store the same data, so their disks fill at about the same time. Each node measures the disks of its log
//! and its state, and reports them to its peers.
//!
//! | which voters have free space | what the leader does |
//! | --- | --- |
//! | the leader and a majority | accepts everything |
//! | a majority, but not the leader | hands over to the voter with the most free space that is ready |
//! | no majority, or leadership cannot be transferred | rejects commands that add data (`disk_full`) |
//!
//! [`adds_data`](shop::command::Properties::adds_data) lists those commands. The state machine never checks this, because
//! disks differ. A repeated request still gets its stored response.

mod decide;

use std::path::PathBuf;
use std::time::Duration;

use net::NodeId;
use raft::{Role, Status};
use shop::cluster::{DiskSpace, Room};
use shopnode_base::config::Storage as Settings;
use shopnode_base::disk_space::FileSystem;
use shopnode_telemetry::Metrics;
use tokio::time::{Instant, sleep};

use self::decide::{Reaction, Voter, decide};
use crate::replica::Replica;

/// The time between two checks. A busy shop writes some tens of MiB in it.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// A voter that has not reported for this long counts as silent.
const SILENT_AFTER: Duration = Duration::from_secs(3);
/// The limit of one transfer of leadership.
const HAND_OVER_LIMIT: Duration = Duration::from_secs(2);
/// The pause after a failed transfer.
const HAND_OVER_AGAIN: Duration = Duration::from_secs(10);

/// The task of a node that watches its own disks and, as the leader, those of all voters.
pub struct DiskReserveWatch {
    replica: Replica,
    /// The directories of the log and the state. Each may be on its own disk.
    directories: Vec<PathBuf>,
    settings: Settings,
    metrics: Metrics,
    room: Room,
    /// When the last transfer of leadership failed.
    failed: Option<Instant>,
}

impl DiskReserveWatch {
    pub fn new(
        replica: Replica,
        directories: Vec<PathBuf>,
        settings: Settings,
        metrics: Metrics,
    ) -> DiskReserveWatch {
        DiskReserveWatch { replica, directories, settings, metrics, room: Room::Enough, failed: None }
    }

    /// Checks the disks at every interval until dropped.
    pub async fn run(mut self) {
        // Peers report their status only while a subscription exists.
        let _present = self.replica.peers.watch();
        loop {
            self.check().await;
            sleep(CHECK_EVERY).await;
        }
    }

    async fn check(&mut self) {
        let Some(free_bytes) = self.measure().await else { return };
        let refused = self.replica.peers.disk_reserve().refuses_data();
        // The other nodes learn of it while this node transfers leadership.
        self.publish(DiskSpace { free_bytes, room: self.room, refuses: refused });
        let status = self.replica.host.status();
        let refuses = match status.role {
            Role::Leader => self.refuses_as_leader(&status).await,
            _ => self.leader_refuses(&status),
        };
        if refuses != refused {
            self.publish(DiskSpace { free_bytes, room: self.room, refuses });
            match refuses {
                true => tracing::error!(
                    free_mib = free_bytes >> 20,
                    "the nodes' disks are nearly full: the shop rejects orders and other new data until \
                     space is freed"
                ),
                false => tracing::info!("the disks have enough free space again: the shop accepts new data"),
            }
        }
    }

    fn publish(&self, space: DiskSpace) {
        self.metrics.storage.disk(space.free_bytes, space.room != Room::Enough, space.refuses);
        self.replica.peers.disk_reserve().set(space);
    }

    /// Updates `room`, and returns the free bytes of the fuller disk.
    async fn measure(&mut self) -> Option<u64> {
        let directories = self.directories.clone();
        // A disk that hangs must not block the async threads.
        let measured = tokio::task::spawn_blocking(move || {
            directories.iter().map(|directory| FileSystem::of(directory)).collect::<Result<Vec<_>, _>>()
        });
        let disks = match measured.await {
            Ok(Ok(disks)) => disks,
            Ok(Err(error)) => {
                tracing::debug!(%error, "cannot read the free disk space");
                return None;
            }
            Err(_) => return None,
        };
        let free_bytes = disks.iter().map(|disk| disk.free_bytes).min()?;
        let room = disks.iter().map(|disk| disk.room(&self.settings, self.room)).max()?;
        if room != self.room {
            let free_mib = free_bytes >> 20;
            match room {
                Room::Enough => tracing::info!(free_mib, "this node's disk has enough free space again"),
                Room::Low => tracing::warn!(free_mib, "this node's disk is filling up: free some space"),
                Room::Short => tracing::warn!(free_mib, "this node's disk is nearly full: free some space"),
            }
            self.room = room;
        }
        Some(free_bytes)
    }

    async fn refuses_as_leader(&mut self, status: &Status) -> bool {
        match decide(self.room != Room::Short, &self.other_voters(status)) {
            Reaction::Accept => false,
            Reaction::Refuse => true,
            Reaction::HandOver(successors) => !self.hand_over(successors).await,
        }
    }

    fn leader_refuses(&self, status: &Status) -> bool {
        let loads = self.replica.peers.loads();
        let leader = loads.iter().find(|(node, _)| Some(*node) == status.leader);
        leader.and_then(|(_, load)| load.disk).is_some_and(|disk| disk.refuses)
    }

    fn other_voters(&self, status: &Status) -> Vec<Voter> {
        let loads = self.replica.peers.loads();
        let others = status.members.iter().filter(|member| member.voter && member.id != status.node);
        let voter = |id: NodeId| match loads.iter().find(|(node, _)| *node == id) {
            Some((_, load)) => Voter {
                id,
                answers: load.at.elapsed() < SILENT_AFTER,
                // A node that has just started has not measured its disk yet.
                has_room: load.disk.is_none_or(|disk| disk.room != Room::Short),
                free_bytes: load.disk.map_or(0, |disk| disk.free_bytes),
                serves: load.serves,
            },
            // This node has not asked the voter yet.
            None => Voter { id, answers: true, has_room: true, free_bytes: 0, serves: false },
        };
        others.map(|member| voter(member.id)).collect()
    }

    /// Tries to transfer leadership to each node in turn. Returns whether one of them leads.
    async fn hand_over(&mut self, successors: Vec<NodeId>) -> bool {
        if self.failed.is_some_and(|at| at.elapsed() < HAND_OVER_AGAIN) {
            return false;
        }
        for to in successors {
            match self.replica.host.transfer_leader(to, Instant::now() + HAND_OVER_LIMIT).await {
                Ok(()) => {
                    tracing::info!(to, "leadership transferred to a voter with enough disk space");
                    self.failed = None;
                    return true;
                }
                Err(error) => tracing::warn!(to, %error, code = error.code(), "leadership transfer failed"),
            }
        }
        self.failed = Some(Instant::now());
        false
    }
}
