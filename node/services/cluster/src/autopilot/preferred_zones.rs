//! Returns leadership to the preferred zones.
//!
//! A voter gets it only while nothing is known that would make it hand leadership on again. For causes that are not
//! known, each lost leadership makes the next wait longer.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use raft::NodeId;
use shop::cluster::{self, Room, Standing};
use shopnode_api_types::cluster::{ClusterView, NodeHealth};
use shopnode_base::terms::STORE;
use tokio::time::Instant;

use super::CHANGE_LIMIT;
use super::snapshot::ClusterSnapshot;
use crate::clock_skew::MAX_OFFSET_MS;
use crate::health::SLOW_WRITE_MS;
use crate::membership::tolerance::voters;
use crate::peers::Condition;
use crate::replica::{Replica, compaction};

/// The bounds of the wait after setbacks.
const MIN_BACKOFF: Duration = Duration::from_secs(10);
const MAX_BACKOFF: Duration = Duration::from_secs(1_800);
const CLOCK_LIMIT: Duration = Duration::from_secs(1);

/// What the leader remembers between two passes.
#[derive(Debug, Default)]
pub(super) struct ZonePreference {
    fit_since: BTreeMap<NodeId, Instant>,
    /// The transfers that have failed since the last one that succeeded.
    failures: u32,
}

/// A voter in a better zone than the leader's, which could lead now.
#[derive(Debug, Clone, Copy)]
struct Candidate {
    id: NodeId,
    rank: usize,
    /// How often it has recently lost leadership or crashed.
    setbacks: u32,
}

impl ZonePreference {
    /// Transfers leadership if a voter in a better zone has been fit for long enough.
    pub(super) async fn pass(&mut self, replica: &Replica, snapshot: &ClusterSnapshot) {
        let candidates = candidates(replica, snapshot).await.unwrap_or_else(|error| {
            tracing::warn!(%error, "the autopilot cannot read the preferred zones");
            Vec::new()
        });
        let stable = Duration::from_millis(snapshot.settings.stable_ms);
        let Some(to) = self.choose(&candidates, stable, Instant::now()) else { return };
        self.restart_wait();
        let zone = snapshot.zone(to);
        match replica.host.transfer_leader(to, Instant::now() + CHANGE_LIMIT).await {
            Ok(()) => {
                self.failures = 0;
                tracing::info!(to, zone, "transferred leadership to a preferred zone");
            }
            Err(error) => {
                self.failures = self.failures.saturating_add(1);
                tracing::warn!(to, zone, %error, "cannot transfer leadership to a preferred zone");
            }
        }
    }

    pub(super) fn restart_wait(&mut self) {
        self.fit_since.clear();
    }

    fn choose(&mut self, candidates: &[Candidate], stable: Duration, now: Instant) -> Option<NodeId> {
        self.fit_since.retain(|id, _| candidates.iter().any(|candidate| candidate.id == *id));
        let due = candidates.iter().filter(|candidate| {
            let since = *self.fit_since.entry(candidate.id).or_insert(now);
            now - since >= stable.max(backoff(candidate.setbacks.saturating_add(self.failures)))
        });
        due.min_by_key(|candidate| candidate.rank).map(|candidate| candidate.id)
    }
}

/// Returns the zone to which the autopilot will move leadership from `leader`, if there is one.
pub fn better_zone(cluster: &ClusterView, leader: NodeId) -> Option<&String> {
    let leader = cluster.nodes.iter().find(|node| node.id == leader)?;
    better_zones(&cluster.preferred_zones, &leader.zone).find(|zone| {
        voters(&cluster.nodes).any(|node| node.zone == **zone && node.standing == Standing::Active)
    })
}

fn better_zones<'a>(preferred: &'a [String], than: &'a str) -> impl Iterator<Item = &'a String> {
    preferred.iter().take_while(move |zone| *zone != than)
}

fn backoff(setbacks: u32) -> Duration {
    let Some(further) = setbacks.checked_sub(1) else { return Duration::ZERO };
    MIN_BACKOFF.saturating_mul(4_u32.saturating_pow(further)).min(MAX_BACKOFF)
}

async fn candidates(replica: &Replica, snapshot: &ClusterSnapshot) -> anyhow::Result<Vec<Candidate>> {
    let store = replica.store.clone();
    let read = tokio::task::spawn_blocking(move || {
        let view = store.view().in_scope(STORE);
        let lease = shop::lease::lease(&view, compaction::lease::QUEUE)?;
        anyhow::Ok((cluster::preferred_zones(&view)?, lease.map(|lease| lease.holder)))
    });
    let (zones, compacting) = read.await??;
    let mut asked = Vec::new();
    for (&id, member) in &snapshot.members {
        let rank =
            better_zones(&zones, snapshot.zone(snapshot.leader)).position(|zone| zone == snapshot.zone(id));
        let is_in_step = member.voter && member.answers && member.lag <= snapshot.settings.max_lag;
        let is_free = snapshot.standing(id) == Some(Standing::Active) && compacting != Some(id);
        if let Some(rank) = rank
            && is_in_step
            && is_free
        {
            asked.push(ask(replica, id, rank));
        }
    }
    Ok(join_all(asked).await.into_iter().flatten().collect())
}

/// Returns the voter as a candidate, if its own report and its clock allow that.
async fn ask(replica: &Replica, id: NodeId, rank: usize) -> Option<Candidate> {
    let report = replica.peers.brief_status(id).await.ok()?;
    let health = health_if_fit(&report.condition)?;
    let clock_ms = replica.peers.clock(id, Instant::now() + CLOCK_LIMIT).await.ok()?.now_ms;
    let setbacks = health.leaderships_ended.saturating_add(health.crashes);
    (clock_ms.abs_diff(replica.peers.own_clock()) <= MAX_OFFSET_MS).then_some(Candidate {
        id,
        rank,
        setbacks,
    })
}

fn health_if_fit(condition: &Condition) -> Option<&NodeHealth> {
    let health = condition.health.as_ref()?;
    let is_fit = condition.unready.is_empty()
        && !condition.draining
        // Otherwise an upgrade is in progress, and moves leadership itself.
        && condition.version == env!("CARGO_PKG_VERSION")
        && condition.disk.is_none_or(|disk| disk.room != Room::Short)
        && health.log_write_ms.is_none_or(|time_ms| time_ms < SLOW_WRITE_MS);
    is_fit.then_some(health)
}

#[cfg(test)]
mod tests {
    use shop::cluster::{DiskSpace, Room};

    use super::{Candidate, Condition, Duration, Instant, NodeHealth, ZonePreference, health_if_fit};

    /// Returns the second of the first transfer, and its target.
    fn transfer(candidates_at: impl Fn(u64) -> Vec<Candidate>) -> Option<(u64, u64)> {
        let start = Instant::now();
        let mut preference = ZonePreference::default();
        (0..3_600).find_map(|second| {
            let now = start + Duration::from_secs(second);
            Some((second, preference.choose(&candidates_at(second), Duration::from_secs(5), now)?))
        })
    }

    #[test]
    fn leadership_goes_to_the_best_voter_that_is_stable() {
        let best = Candidate { id: 3, rank: 0, setbacks: 0 };
        assert_eq!(transfer(|_| vec![Candidate { id: 2, rank: 1, ..best }, best]), Some((5, 3)));
        assert_eq!(transfer(|second| if second % 5 == 0 { vec![] } else { vec![best] }), None);
        for (setbacks, second) in [(1, 10), (2, 40), (3, 160), (u32::MAX, 1_800)] {
            assert_eq!(transfer(|_| vec![Candidate { setbacks, ..best }]), Some((second, 3)));
        }
    }

    #[test]
    fn a_voter_that_would_hand_leadership_on_is_not_fit() {
        let is_fit = |change: fn(&mut Condition)| {
            let mut node = Condition {
                unready: Vec::new(),
                health: Some(NodeHealth::default()),
                ..Condition::starting()
            };
            change(&mut node);
            health_if_fit(&node).is_some()
        };
        assert!(is_fit(|_| {}));
        assert!(!is_fit(|node| node.draining = true));
        assert!(!is_fit(|node| node.unready.push("stalled".into())));
        assert!(!is_fit(|node| node.version = "0.0.1".into()));
        assert!(!is_fit(
            |node| node.disk = Some(DiskSpace { free_bytes: 0, room: Room::Short, refuses: false })
        ));
        assert!(!is_fit(|node| node.health.as_mut().unwrap().log_write_ms = Some(100)));
    }
}
