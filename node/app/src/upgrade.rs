//! An upgrade of the cluster: its progress, holding it, and finalizing it.

use std::time::{Duration, Instant};

use shop::cluster::{self, ChangeSharedConfig, Standing};
use shop::{Code, Command, Timestamp, VERSIONS};
use shopnode_api_types::cluster::{ClusterView, NodeView, RaiseView, UpgradeNode, UpgradeStep, UpgradeView};
use shopnode_base::terms::Consistency;
use shopnode_cluster::replica::raise::raise_version;
use shopnode_gateway::{App, Call, Problem};

/// The part of a request's time that is left for raising the version after the backup.
const RAISE_TIME: Duration = Duration::from_secs(3);

fn view_of(cluster: ClusterView, raised: Option<RaiseView>, automatic: &Automatic) -> UpgradeView {
    let plan = Plan::of(&cluster);
    let node = |node: NodeView| UpgradeNode {
        leads: cluster.leader == Some(node.id),
        id: node.id,
        name: node.name,
        version: node.version,
        levels: node.levels,
        started_at: node.started_at,
        standing: node.standing,
        state: node.state,
        applied_index: node.applied_index,
        lag: node.lag,
    };
    UpgradeView {
        active_version: cluster.active_version,
        raised,
        newest_version: plan.newest,
        step: plan.step(cluster.active_version),
        advice: plan.advice(cluster.active_version, automatic),
        is_held: *automatic == Automatic::Held,
        finalizes_at: match automatic {
            Automatic::Due(at) if plan.step(cluster.active_version) == UpgradeStep::Finalize => Some(*at),
            _ => None,
        },
        nodes: cluster.nodes.into_iter().map(node).collect(),
    }
}

/// The state of the automatic finalization.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Automatic {
    /// Not all members are ready on a newer release.
    Waiting,
    Due(Timestamp),
    Held,
    /// With the cause.
    Failing(String),
}

impl Automatic {
    pub(crate) async fn of(app: &App, active: u32) -> Result<Automatic, Problem> {
        if app.read_now(|view| Ok(cluster::shared_config(view)?.holds(active)))?.value {
            return Ok(Automatic::Held);
        }
        let finalization = app.cluster.finalization().await;
        Ok(match (finalization.failure, finalization.due_at) {
            (Some(cause), _) => Automatic::Failing(cause),
            (None, Some(at)) => Automatic::Due(at),
            (None, None) => Automatic::Waiting,
        })
    }

    fn advice(&self, active: u32) -> String {
        let roll_back = format!(
            "until then any node can be rolled back to a release that supports version {active}, and \
             `shopctl upgrade hold` gives you more time"
        );
        match self {
            Automatic::Waiting => {
                format!("the time until the upgrade is finalized begins once all are ready; {roll_back}")
            }
            Automatic::Due(at) => format!("the upgrade will be finalized at {at}; {roll_back}"),
            Automatic::Held => {
                "the upgrade is held until `shopctl upgrade resume` or `shopctl upgrade finalize`".into()
            }
            Automatic::Failing(cause) => {
                format!("the leader cannot finalize the upgrade, and keeps trying: {cause}")
            }
        }
    }
}

/// The active versions that the cluster can reach.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    /// The highest version that any node supports.
    newest: u32,
    /// The highest version that all reachable nodes support.
    common: u32,
    /// Nodes that do not support the newest version.
    pub(crate) old: Vec<u64>,
    leader: Option<u64>,
    /// Unreachable nodes. The versions that they support are unknown.
    silent: Vec<u64>,
}

impl Plan {
    pub(crate) fn of(cluster: &ClusterView) -> Plan {
        // A removed node no longer learns of changes, but may still be on its way out of the Raft group.
        let belong = || cluster.nodes.iter().filter(|node| node.standing != Standing::Removed);
        let most = |node: &NodeView| node.levels.map(|versions| versions.most);
        let newest = belong().filter_map(most).max().unwrap_or(cluster.active_version);
        let old = belong().filter(|node| most(node).is_some_and(|most| most < newest));
        Plan {
            newest,
            common: belong().filter_map(most).min().unwrap_or(cluster.active_version),
            old: old.map(|node| node.id).collect(),
            leader: cluster.leader,
            silent: belong().filter(|node| node.levels.is_none()).map(|node| node.id).collect(),
        }
    }

    fn step(&self, active: u32) -> UpgradeStep {
        match () {
            () if self.newest <= active => UpgradeStep::None,
            () if self.target(active).is_ok() => UpgradeStep::Finalize,
            () => UpgradeStep::UpgradeNodes,
        }
    }

    /// Returns the highest version to which the active version can be raised now.
    pub(crate) fn target(&self, active: u32) -> Result<u32, Problem> {
        if self.newest > active && (self.common <= active || !self.silent.is_empty()) {
            return Err(Problem::new(Code::UpgradeIncomplete, self.missing(active)));
        }
        Ok(self.common.max(active))
    }

    fn missing(&self, active: u32) -> String {
        let mut missing = Vec::new();
        if self.common <= active {
            missing.push(format!("{} older than version {}", are(&self.old), active + 1));
        }
        if !self.silent.is_empty() {
            missing.push(format!("{} unreachable", are(&self.silent)));
        }
        format!("the active version remains {active}: {}", missing.join(", "))
    }

    fn advice(&self, active: u32, automatic: &Automatic) -> String {
        match self.step(active) {
            UpgradeStep::None if self.silent.is_empty() => {
                "nothing to do: no node supports a newer version".into()
            }
            UpgradeStep::None => format!("bring unreachable nodes back online: {}", names(&self.silent)),
            UpgradeStep::Finalize if self.old.is_empty() => {
                format!("every node supports version {}: {}", self.newest, automatic.advice(active))
            }
            UpgradeStep::Finalize => format!(
                "`shopctl upgrade finalize` raises the active version to {}; version {} requires a newer release on {}",
                self.common,
                self.newest,
                names(&self.old)
            ),
            UpgradeStep::UpgradeNodes => {
                let next = self.old.iter().min_by_key(|id| self.leader == Some(**id));
                let upgrade = next.map(|id| format!("`shopctl upgrade node {id}` is next"));
                let silent =
                    format!("bring unreachable nodes back online or remove them: {}", names(&self.silent));
                let silent = (!self.silent.is_empty()).then_some(silent);
                upgrade.into_iter().chain(silent).collect::<Vec<_>>().join("; ")
            }
        }
    }
}

/// `node 2 is`, `nodes 2, 3 are`.
fn are(nodes: &[u64]) -> String {
    format!("{} {}", names(nodes), if nodes.len() == 1 { "is" } else { "are" })
}

fn names(nodes: &[u64]) -> String {
    let ids: Vec<String> = nodes.iter().map(u64::to_string).collect();
    format!("{} {}", if nodes.len() == 1 { "node" } else { "nodes" }, ids.join(", "))
}

/// Raises the active version to the newest that every node supports, after a backup on this node.
///
/// # Errors
/// `upgrade_incomplete`, `conflict` if the backup fails, `not_ready` while it runs, and as [`Call::submit`].
pub async fn finalize_upgrade(call: &Call, without_backup: bool) -> Result<UpgradeView, Problem> {
    let (mut active, mut target) = active_and_target(call).await?;
    if target > active && !without_backup {
        keep_way_back(call).await?;
        // A node may have been rolled back meanwhile.
        (active, target) = active_and_target(call).await?;
    }
    let apply =
        |command: Command| async move { applied(call, call.execute_further(command).await?.index).await };
    raise_version(call.app.core.store(), active, target, apply).await?;
    if target > active {
        tracing::info!(active_version = target, "finalized the upgrade");
    }
    upgrade_status(call).await
}

async fn active_and_target(call: &Call) -> Result<(u32, u32), Problem> {
    // This node knows the active version only after it has caught up.
    call.app.core.barrier(Consistency::Linearizable, None, call.deadline).await?;
    let cluster = call.app.cluster.view().await;
    Ok((cluster.active_version, Plan::of(&cluster).target(cluster.active_version)?))
}

async fn keep_way_back(call: &Call) -> Result<(), Problem> {
    let left = call.deadline.saturating_duration_since(Instant::now());
    let wait = left.saturating_sub(RAISE_TIME).max(left / 2);
    let Ok(kept) = tokio::time::timeout(wait, call.app.cluster.keep_way_back()).await else {
        let detail =
            "this node is still making the backup that comes before the finalization: repeat the request";
        return Err(Problem::new(Code::NotReady, detail).retry_after(5));
    };
    kept.map_err(|cause| {
        let detail = format!(
            "the upgrade is not finalized, because {cause}. To give up the way back instead, run `shopctl upgrade \
             finalize --without-backup`"
        );
        Problem::new(Code::Conflict, detail)
    })
}

/// Holds the automatic finalization at the present active version, or ends the hold.
///
/// # Errors
/// `conflict` if there is nothing left to hold, and as [`Call::execute`].
pub async fn hold_upgrade(call: &Call, is_held: bool, fingerprint: [u8; 32]) -> Result<UpgradeView, Problem> {
    call.app.core.barrier(Consistency::Linearizable, None, call.deadline).await?;
    let active = call.app.health.active_version();
    if is_held && active >= VERSIONS.most {
        let detail = format!(
            "there is no upgrade to hold: active version {active} is already the newest of this node's release. \
             To hold a later upgrade, send this to a node that runs the later release"
        );
        return Err(Problem::new(Code::Conflict, detail));
    }
    let version = is_held.then_some(active);
    let done = call.execute(ChangeSharedConfig::hold_at(version), fingerprint).await?;
    applied(call, done.index).await?;
    upgrade_status(call).await
}

/// Waits until this node's state has a command, which another node may have executed as the leader.
async fn applied(call: &Call, index: u64) -> Result<(), Problem> {
    Ok(call.app.core.barrier(Consistency::Local, Some(index), call.deadline).await?)
}

/// Returns the progress of the upgrade, as this node sees it.
pub async fn upgrade_status(call: &Call) -> Result<UpgradeView, Problem> {
    let cluster = call.app.cluster.view().await;
    let active = cluster.active_version;
    let raise = call.app.read_local(move |view| Ok(cluster::raise(view, active)?)).await?.value;
    let raised = raise.map(|raise| RaiseView { program: raise.program, at: raise.at });
    Ok(view_of(cluster, raised, &Automatic::of(&call.app, active).await?))
}

#[cfg(test)]
mod tests {
    use shop::VersionRange;
    use shop::cluster::Standing;
    use shopnode_api_types::cluster::{
        CertificateExpiry, ClusterView, NodeRole, NodeState, NodeView, UpgradeStep,
    };

    use super::{Automatic, Plan};

    fn cluster(active_version: u32, most: &[Option<u32>]) -> ClusterView {
        let node = |(place, most): (usize, &Option<u32>)| NodeView {
            id: place as u64 + 1,
            name: String::new(),
            role: NodeRole::Voter,
            standing: Standing::Active,
            state: NodeState::Alive,
            zone: String::new(),
            http: String::new(),
            cluster: String::new(),
            version: "1".into(),
            levels: most.map(|most| VersionRange { least: 1, most }),
            started_at: None,
            applied_index: 1,
            lag: 0,
            load_per_mille: None,
            unready: Vec::new(),
            disk: None,
            certificates: CertificateExpiry::default(),
            read_model: None,
            kafka: None,
            mirror: None,
            health: None,
            files_to_copy: None,
            files_to_archive: None,
            backup: None,
            backup_destination: None,
            digest: None,
        };
        let nodes = most.iter().enumerate().map(node).collect();
        ClusterView {
            is_rehearsal: false,
            failure_tolerance: None,
            preferred_zones: Vec::new(),
            floating: Vec::new(),
            name: "s".into(),
            leader: Some(1),
            term: 1,
            commit_index: 1,
            active_version,
            nodes,
        }
    }

    fn check(
        active: u32,
        most: &[Option<u32>],
        expect: UpgradeStep,
        target: Result<u32, &str>,
        advice: &str,
    ) {
        let plan = Plan::of(&cluster(active, most));
        assert_eq!(plan.step(active), expect, "{active} {most:?}");
        let found = plan.target(active);
        match target {
            Ok(target) => assert_eq!(found.unwrap(), target, "{active} {most:?}"),
            Err(why) => assert!(format!("{:?}", found.unwrap_err()).contains(why), "{active} {most:?}"),
        }
        let given = plan.advice(active, &Automatic::Waiting);
        assert!(given.contains(advice), "{given}");
    }

    #[test]
    fn the_version_goes_as_far_as_every_node_does() {
        use UpgradeStep::{Finalize, None as Nothing, UpgradeNodes};
        let one = Some(1);
        let two = Some(2);
        let three = Some(3);
        check(1, &[one, one, one], Nothing, Ok(1), "nothing");
        check(2, &[two, two, two], Nothing, Ok(2), "nothing");
        check(
            1,
            &[two, one, one],
            UpgradeNodes,
            Err("nodes 2, 3 are older than version 2"),
            "upgrade node 2",
        );
        check(1, &[two, two, one], UpgradeNodes, Err("node 3 is older than version 2"), "upgrade node 3");
        check(
            1,
            &[one, one, two],
            UpgradeNodes,
            Err("nodes 1, 2 are older than version 2"),
            "upgrade node 2",
        );
        check(1, &[two, two, two], Finalize, Ok(2), "every node supports version 2");
        check(1, &[three, three, three], Finalize, Ok(3), "every node supports version 3");
        check(1, &[three, two, three], Finalize, Ok(2), "requires a newer release on node 2");
        check(
            1,
            &[two, two, None],
            UpgradeNodes,
            Err("node 3 is unreachable"),
            "back online or remove them: node 3",
        );
        check(
            1,
            &[two, one, None],
            UpgradeNodes,
            Err("older than version 2, node 3 is unreachable"),
            "node 3",
        );
        check(2, &[two, two, None], Nothing, Ok(2), "unreachable nodes back online: node 3");
    }

    #[test]
    fn a_removed_node_holds_nothing_up() {
        let mut cluster = cluster(1, &[Some(2), Some(2), None]);
        assert!(Plan::of(&cluster).target(1).is_err());
        cluster.nodes[2].standing = Standing::Removed;
        assert_eq!(Plan::of(&cluster).target(1).unwrap(), 2);
    }
}
