//! Reads all clocks of the cluster at one moment.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use net::NodeId;
use raft::{Member, Status};
use shop::Timestamp;
use shopnode_api_types::cluster::{ClockView, ClocksView};
use shopnode_base::clock::SystemClock;
use tokio::time::{Duration, Instant};

use super::compare::{Reading, SAME_TIME_MS, agreed};
use crate::peers::ClockCondition;
use crate::replica::Replica;

/// The time within which a node must report its clock. A later answer would be too inexact.
const ASK_LIMIT: Duration = Duration::from_secs(1);

/// The readings of this node's clock and of the other nodes' clocks.
#[derive(Debug, Clone)]
pub struct Clocks {
    pub own: NodeId,
    pub now_ms: u64,
    /// The readings of the other nodes that answered.
    pub readings: Vec<Reading>,
    /// The voters whose clocks agree with those of a majority of voters.
    pub agreed: Vec<NodeId>,
    /// What the nodes know about their clocks, this one included.
    pub conditions: BTreeMap<NodeId, ClockCondition>,
}

impl Clocks {
    /// Asks all members at the same time, and waits for at most a second.
    pub async fn ask(replica: &Replica, clock: &SystemClock, status: &Status) -> Clocks {
        let others = status.members.iter().map(|member| member.id).filter(|id| *id != status.node);
        let answers = join_all(others.map(|node| reading(replica, clock, node))).await;
        let mut readings = Vec::new();
        let mut conditions = BTreeMap::from([(status.node, replica.peers.own_clock_condition())]);
        for (reading, condition) in answers.into_iter().flatten() {
            readings.push(reading);
            conditions.extend(condition.map(|condition| (reading.node, condition)));
        }
        let voters: BTreeSet<NodeId> =
            status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
        let agreed = agreed(status.node, &readings, &voters);
        Clocks { own: status.node, now_ms: clock.now_ms(), readings, agreed, conditions }
    }

    /// Returns whether another node's clock is synchronized or confirmed, and shows the same time as this node's.
    pub(super) fn vouch_for_own(&self) -> bool {
        let is_right = |reading: &Reading| {
            self.conditions.get(&reading.node).is_some_and(|it| it.is_synchronized || it.is_confirmed)
        };
        self.readings
            .iter()
            .any(|reading| reading.ahead_ms.unsigned_abs() < SAME_TIME_MS && is_right(reading))
    }

    /// Returns the readings for operators, one for each member of `status`.
    pub fn view(&self, status: &Status) -> ClocksView {
        let voters = status.members.iter().filter(|member| member.voter).count();
        let clock = |member: &Member| {
            let time = self.time_of(member.id);
            let ahead = time.map(|time| i128::from(time) - i128::from(status.last_stamp_ms));
            let condition = self.conditions.get(&member.id);
            ClockView {
                node: member.id,
                votes: member.voter,
                time: time.map(Timestamp::from_millis),
                ahead_ms: ahead.map(|ahead| ahead.clamp(i64::MIN.into(), i64::MAX.into()) as i64),
                agreed: (voters > 1).then(|| self.agreed.contains(&member.id)),
                synchronized: condition.map(|it| it.is_synchronized),
                refused: condition.map(|it| it.is_refused),
                doubted: condition.map(|it| it.is_doubted),
                stepped_ms: condition.map(|it| it.stepped_ms),
            }
        };
        ClocksView {
            shop_time: Timestamp::from_millis(status.last_stamp_ms),
            leader: status.leader,
            clocks: status.members.iter().map(clock).collect(),
        }
    }

    /// Returns the current time of a node's clock, if the node answered.
    fn time_of(&self, node: NodeId) -> Option<u64> {
        if node == self.own {
            return Some(self.now_ms);
        }
        let reading = self.readings.iter().find(|reading| reading.node == node)?;
        Some(self.now_ms.saturating_add_signed(reading.ahead_ms))
    }
}

async fn reading(
    replica: &Replica,
    clock: &SystemClock,
    node: NodeId,
) -> Option<(Reading, Option<ClockCondition>)> {
    let asked = Instant::now();
    let told = replica.peers.clock(node, asked + ASK_LIMIT).await;
    let round_trip = asked.elapsed();
    let now_ms = clock.now_ms();
    match told {
        Ok(told) => {
            Some((Reading::new(node, told.now_ms, now_ms, round_trip.as_millis() as u64), told.condition))
        }
        Err(error) => {
            tracing::debug!(peer = node, %error, "cannot read a peer's clock");
            None
        }
    }
}
