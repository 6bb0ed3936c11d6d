//! Samples this node's progress, and probes its leader. It must not run on raft's thread, which a disk can block.

use std::collections::VecDeque;
use std::time::Duration;

use raft::{Consistency, Role};
use shopnode_base::config::Http;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::stall::{Probes, Sample, Stall, judge};
use crate::replica::Replica;

/// How long a node may lack progress. By then its requests have failed, and an election would have ended.
const STALL_MS: u64 = 3_000;
const SAMPLE_EVERY_MS: u64 = 250;
const PROBE_EVERY: Duration = Duration::from_millis(500);
const HAND_OVER_LIMIT: Duration = Duration::from_secs(2);
/// Keeps leadership from circling among nodes that all stall.
const HAND_OVER_AGAIN: Duration = Duration::from_secs(30);

pub struct Watchdog {
    replica: Replica,
    /// The number of samples that a stall must span. Unlike a time, it does not count a pause of this process.
    window: usize,
    probes: watch::Sender<Probes>,
}

impl Watchdog {
    pub fn new(replica: Replica, limits: &Http) -> Watchdog {
        // A node that is cut off also lacks progress, and may stay ready for as long as the operator allows.
        let window = STALL_MS.max(limits.ready_max_silence_ms).div_ceil(SAMPLE_EVERY_MS) as usize + 1;
        replica.health.set_awaits_first_answer(replica.host.leader() != Some(replica.host.node()));
        Watchdog { replica, window, probes: watch::Sender::default() }
    }

    /// Runs until dropped.
    pub async fn run(self) {
        if storage::planted!("ready-without-progress") {
            return self.probe_leader().await;
        }
        tokio::join!(self.judge_samples(), self.probe_leader(), self.hand_over_when_stuck());
    }

    async fn judge_samples(&self) {
        let health = &self.replica.health;
        let mut samples: VecDeque<Sample> = VecDeque::new();
        loop {
            let sample = self.sample();
            if samples.back().is_some_and(|before| before.leads) && !sample.leads {
                health.leadership_ended();
            }
            samples.push_back(sample);
            if samples.len() == self.window {
                let stall = judge(samples.make_contiguous(), health.stall());
                if health.replace_stall(stall) != stall {
                    match stall {
                        Some(why) => tracing::warn!(%why, "this node is stalled and not ready"),
                        None => tracing::info!("this node is no longer stalled"),
                    }
                }
                samples.pop_front();
            }
            sleep(Duration::from_millis(SAMPLE_EVERY_MS)).await;
        }
    }

    fn sample(&self) -> Sample {
        let Replica { host, health, .. } = &self.replica;
        let status = host.status();
        Sample {
            leads: status.role == Role::Leader,
            follows: status.leader.filter(|leader| *leader != status.node && host.is_in_touch()),
            last_log_index: status.last_log_index,
            commit_index: status.commit_index,
            applied_index: status.applied_index,
            steps: health.steps(),
            writing_since: health.writing_since(),
            probes: *self.probes.borrow(),
        }
    }

    async fn probe_leader(&self) {
        loop {
            let before = *self.probes.borrow();
            if let Some(after) = self.probe(before).await {
                self.probes.send_replace(after);
                self.replica.health.set_awaits_first_answer(false);
            }
            sleep(if self.replica.health.awaits_first_answer() { PROBE_EVERY / 10 } else { PROBE_EVERY })
                .await;
        }
    }

    /// Returns `None` if no leader responds.
    async fn probe(&self, before: Probes) -> Option<Probes> {
        let Replica { host, peers, .. } = &self.replica;
        let leader = host.leader()?;
        let answered = before.answered + 1;
        if leader == host.node() {
            // A blocked raft thread publishes no index, so only a request shows that it hangs.
            host.read(Consistency::Lease, None, Instant::now() + PROBE_EVERY).await.ok()?;
            return Some(Probes { answered, ..Probes::default() });
        }
        let report = peers.brief_status(leader).await.ok()?;
        let stuck_leader = report.condition.is_stuck().then_some(leader);
        Some(Probes { answered, applied_index: report.applied_index, stuck_leader })
    }

    /// Every command waits for the leader's apply, and heartbeats keep the others from electing another leader.
    async fn hand_over_when_stuck(&self) {
        let Replica { host, health, .. } = &self.replica;
        loop {
            sleep(PROBE_EVERY).await;
            if health.stall() != Some(Stall::Apply) || host.leader() != Some(host.node()) {
                continue;
            }
            match host.hand_over(Instant::now() + HAND_OVER_LIMIT).await {
                Ok(leader) => tracing::warn!(leader, "transferred leadership because apply is stalled"),
                Err(error) => tracing::warn!(%error, "apply is stalled, and the leadership transfer failed"),
            }
            sleep(HAND_OVER_AGAIN).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use shopnode_base::config::Config;
    use tokio::time::timeout;

    use super::{Duration, PROBE_EVERY, Watchdog, sleep};
    use crate::testing::Cluster;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_follower_starts_unready_until_the_leader_answers() {
        let (cluster, network) = Cluster::cuttable(3).await;
        let follower = cluster.follower().await;
        cluster.ids().for_each(|other| network.cut_one_way(follower, other));
        let replica = cluster.replica(follower).clone();
        let watchdog = tokio::spawn(Watchdog::new(replica.clone(), &Config::default().http).run());
        sleep(PROBE_EVERY).await;
        assert!(replica.health.awaits_first_answer());
        network.heal();
        let answered = async {
            while replica.health.awaits_first_answer() {
                sleep(PROBE_EVERY / 10).await;
            }
        };
        timeout(Duration::from_secs(30), answered).await.unwrap();
        watchdog.abort();
        cluster.close().await;
    }
}
