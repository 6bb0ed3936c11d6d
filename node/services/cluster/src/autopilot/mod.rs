//! Keeps the members of the Raft group in step with the replicated records and the operators' settings. Enrolled nodes
//! receive the log, healthy learners become voters, and removed nodes leave the group.
//!
//! The autopilot runs on every node and acts only on the leader. A pass takes a snapshot, decides and acts. It takes no
//! input and can be repeated at any time. The autopilot never brings back a removed node. It never leaves the group
//! without a majority that responds; raft checks each change again.

mod decide;
mod health_history;
mod preferred_zones;
mod snapshot;

use std::collections::BTreeMap;
use std::time::Duration;

use raft::{Host, Member as GroupMember, MembershipError, NodeInfo, Role, Status};
use shop::cluster::{self, Autopilot as Settings, NodeRecord};
use shopnode_base::terms::STORE;
use storage::{Fault, View};
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

use self::decide::decide;
use self::health_history::HealthHistory;
use self::preferred_zones::ZonePreference;
pub use self::preferred_zones::better_zone;
use self::snapshot::{Action, ClusterSnapshot, Enrolled, Member};
use crate::membership::copies::Transition;
use crate::replica::Replica;

/// The time between two passes.
const PASS_EVERY: Duration = Duration::from_millis(500);
/// The limit of one change. A change of voters waits for two commits.
const CHANGE_LIMIT: Duration = Duration::from_secs(5);
/// How long a pass waits for copies of images and files.
const COPY_PATIENCE: Duration = Duration::from_secs(2);

/// The reconciler of the Raft group's members.
pub struct Autopilot {
    replica: Replica,
    history: HealthHistory,
    preference: ZonePreference,
    /// The last logged error. A repeated error is logged once.
    logged: Option<String>,
}

impl Autopilot {
    pub fn new(replica: Replica) -> Autopilot {
        Autopilot {
            replica,
            history: HealthHistory::default(),
            preference: ZonePreference::default(),
            logged: None,
        }
    }

    /// Runs a pass at every tick until `stop`.
    pub async fn run(mut self, stop: CancellationToken) {
        let mut tick = tokio::time::interval(PASS_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = tick.tick() => {}
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = self.pass() => {}
            }
        }
    }

    async fn pass(&mut self) {
        let status = self.replica.host.status();
        if status.role != Role::Leader {
            self.history.forget();
            self.preference.restart_wait();
            return;
        }
        let snapshot = match self.take_snapshot(&status).await {
            Ok(snapshot) => snapshot,
            Err(why) => {
                tracing::warn!(why, "the autopilot cannot read the replicated records");
                return;
            }
        };
        for action in decide(&snapshot) {
            if let Action::SetVoters(voters) = &action
                && !self.has_copies(&status, Transition::to_voters(&status, voters.clone())).await
            {
                return;
            }
            match execute(&self.replica.host, &action).await {
                Ok(()) => {
                    tracing::info!(?action, "membership changed");
                    self.logged = None;
                    self.preference.restart_wait();
                }
                Err(error) => {
                    self.log_once(&action, &error);
                    // One node that cannot join or change its address must not hold up the others. After any other
                    // error the pass ends, and the next one takes a new snapshot.
                    if !matches!(action, Action::AddLearner(..) | Action::UpdateMember(..)) {
                        return;
                    }
                }
            }
        }
        if self.replica.host.leader() == Some(status.node) {
            self.preference.pass(&self.replica, &snapshot).await;
        }
    }

    /// Returns whether the images and files allow a change of voters that was decided at `status`.
    async fn has_copies(&mut self, status: &Status, transition: Transition) -> bool {
        let Replica { host, peers, .. } = &self.replica;
        let Err(uncopied) = transition.wait(host, peers, COPY_PATIENCE).await else {
            // An operator may have changed the members during the wait.
            let roles = |status: &Status| {
                Vec::from_iter(status.members.iter().map(|member| (member.id, member.voter)))
            };
            return roles(&host.status()) == roles(status);
        };
        // These have not caught up, so other learners get their turn.
        for member in status.members.iter().filter(|member| uncopied.nodes.contains(&member.id)) {
            self.history.note(member.id, member.answers, false, Instant::now());
        }
        let why = uncopied.rejection.detail;
        if self.logged.as_ref() != Some(&why) {
            tracing::info!(why, "a change of voters waits");
            self.logged = Some(why);
        }
        false
    }

    async fn take_snapshot(&mut self, status: &Status) -> Result<ClusterSnapshot, String> {
        let store = self.replica.store.clone();
        let read = tokio::task::spawn_blocking(move || records(&store.view().in_scope(STORE)));
        let (settings, nodes) =
            read.await.map_err(|error| error.to_string())?.map_err(|fault| fault.to_string())?;
        let now = Instant::now();
        self.history.keep(|id| status.members.iter().any(|member| member.id == id));
        let members = status.members.iter().map(|member| {
            (member.id, self.member(member, status.node, status.last_log_index, &settings, now))
        });
        Ok(ClusterSnapshot {
            leader: status.node,
            settings,
            members: members.collect(),
            nodes: nodes.into_iter().map(|(id, node)| (id, enrolled(node))).collect(),
            joint: status.joint,
        })
    }

    fn member(
        &mut self,
        member: &GroupMember,
        leader: u64,
        last_log_index: u64,
        settings: &Settings,
        now: Instant,
    ) -> Member {
        let matched = if member.id == leader { last_log_index } else { member.matched_index.unwrap_or(0) };
        let lag = last_log_index.saturating_sub(matched);
        let (well, silent) = self.history.note(member.id, member.answers, lag <= settings.max_lag, now);
        Member {
            voter: member.voter,
            info: member.info.clone(),
            answers: member.answers,
            lag,
            stable_ms: well.as_millis() as u64,
            silent_ms: silent.as_millis() as u64,
        }
    }

    fn log_once(&mut self, action: &Action, error: &MembershipError) {
        let text = format!("{action:?}: {}", error.code());
        if self.logged.as_ref() != Some(&text) {
            tracing::warn!(?action, %error, code = error.code(), "the autopilot could not change the membership");
            self.logged = Some(text);
        }
    }
}

async fn execute(host: &Host, action: &Action) -> Result<(), MembershipError> {
    let deadline = Instant::now() + CHANGE_LIMIT;
    match action {
        Action::FinishChange => host.finish_change(deadline).await,
        Action::AddLearner(id, info) => host.add_learner(*id, info.clone(), deadline).await,
        Action::UpdateMember(id, info) => host.update_member(*id, info.clone(), deadline).await,
        Action::Remove(id) => host.remove(*id, deadline).await,
        Action::SetVoters(voters) => host.set_voters(voters.clone(), deadline).await,
        Action::HandOverTo(id) => host.transfer_leader(*id, deadline).await,
    }
}

fn records(view: &View<'_>) -> Result<(Settings, BTreeMap<u64, NodeRecord>), Fault> {
    Ok((cluster::autopilot(view)?, cluster::nodes(view)?.into_iter().collect()))
}

fn enrolled(node: NodeRecord) -> Enrolled {
    let NodeRecord { name, zone, cluster, http, standing, .. } = node;
    Enrolled { standing, info: NodeInfo { name, cluster, http, zone } }
}
