//! `shopctl member`: the nodes of the cluster, and which of them vote.

use std::time::{Duration, Instant};

use serde::Deserialize;
use shop::Code;
use shopnode_api_types::Reference;
use shopnode_operations::{self as op, Operation, Target};

use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

const RETRY_AFTER: Duration = Duration::from_secs(1);
/// How long a change waits for nodes that make no progress, and how long in all.
const STALL_LIMIT: Duration = Duration::from_secs(180);
const WAIT_LIMIT: Duration = Duration::from_secs(24 * 3_600);

/// List, promote, demote and remove the cluster's nodes
#[derive(Debug, clap::Subcommand)]
pub enum Member {
    /// List the nodes with their role, standing and lag
    List,
    Get(Lookup),
    /// Promote a node that has caught up to voter. The autopilot does this automatically
    Promote {
        /// The node's id or name
        node: Reference<u64>,
    },
    /// Demote a voter to a read replica. If enabled, the autopilot may promote it again
    Demote {
        /// The node's id or name
        node: Reference<u64>,
    },
    /// Remove a node permanently, once the others have its images and files. Its machine can only rejoin as a new node
    Remove {
        /// The node's id or name
        node: Reference<u64>,
    },
}

/// The part of the response to [`op::GetCluster`] that `member` shows.
#[derive(Debug, Deserialize)]
struct Cluster {
    leader: Option<u64>,
    nodes: Vec<Node>,
}

/// One node, as its endpoints return it.
#[derive(Debug, Deserialize)]
pub(super) struct Node {
    id: u64,
    name: String,
    role: String,
    standing: String,
    state: String,
    zone: String,
    cluster: String,
    applied_index: u64,
    lag: u64,
    files_to_copy: Option<u64>,
}

impl Member {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get(lookup) => lookup.run(context, &op::GetCluster.at([])).await,
            Self::List => {
                let answer = context.client.get(&op::GetCluster.at([]), &()).await?;
                context
                    .output
                    .answer(&answer.body, |cluster: &Cluster| vec![table(&cluster.nodes, cluster.leader)])
            }
            Self::Promote { node } => {
                order(context, &op::PromoteNode.at([&node]), &node, "is now a voter").await
            }
            Self::Demote { node } => {
                order(context, &op::DemoteNode.at([&node]), &node, "is no longer a voter").await
            }
            Self::Remove { node } => {
                let answer = change_when_caught_up(context, &op::RemoveNode.at([&node])).await?;
                context.ended(&answer, &format!("removed node {node}"))
            }
        }
    }
}

/// Sends an order for one node, and shows the node afterwards.
pub(super) async fn order(
    context: &Context,
    target: &Target,
    node: &Reference<u64>,
    then: &str,
) -> Result<(), Failure> {
    let answer = change_when_caught_up(context, target).await?;
    context.changed(&answer, |now: &Node| {
        (format!("node {node} {then}"), vec![table(std::slice::from_ref(now), None)])
    })
}

/// Repeats a change while the nodes catch up, and shows their progress.
async fn change_when_caught_up(context: &Context, target: &Target) -> Result<Answer, Failure> {
    let began = Instant::now();
    let mut progressed_at = began;
    let mut shown = None;
    loop {
        let refusal = match context.client.change(target, Payload::Nothing).await {
            Err(Failure::Refused(refusal)) if refusal.code() == Some(Code::MemberBehind) => refusal,
            result => return result,
        };
        if let Some(problem) =
            refusal.problem.as_ref().filter(|problem| shown.as_ref() != Some(&problem.detail))
        {
            if !context.output.is_json() {
                context.output.say(&format!("waiting: {}", problem.detail));
            }
            shown = Some(problem.detail.clone());
            progressed_at = Instant::now();
        }
        if progressed_at.elapsed() > STALL_LIMIT || began.elapsed() > WAIT_LIMIT {
            return Err(Failure::Refused(refusal));
        }
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

fn table(nodes: &[Node], leader: Option<u64>) -> Table {
    let mut table = Table::new(&[
        "NODE", "NAME", "ROLE", "STANDING", "STATE", "APPLIED", "LAG", "ZONE", "ADDRESS", "TO COPY",
    ]);
    for node in nodes {
        let leads = if leader == Some(node.id) { ", leader" } else { "" };
        table.row(vec![
            Cell::number(node.id),
            Cell::text(&node.name),
            Cell::text(format!("{}{leads}", node.role)),
            Cell::state(&node.standing),
            Cell::state(&node.state),
            Cell::number(node.applied_index),
            Cell::number(node.lag),
            Cell::text(&node.zone),
            Cell::text(&node.cluster),
            node.files_to_copy.map_or_else(|| Cell::text(""), Cell::number),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::{Cluster, table};

    #[test]
    fn the_leader_is_marked() {
        let cluster: Cluster = serde_json::from_value(serde_json::json!({
            "name": "shop", "leader": 2, "nodes": [
                {"id": 2, "name": "b", "role": "voter", "standing": "active", "state": "alive", "zone": "z",
                 "http": "", "cluster": "10.0.0.2:7000", "version": "0.1.0", "applied_index": 9, "lag": 1,
                 "load_per_mille": null, "unready": [], "digest": null},
            ]
        }))
        .unwrap();
        let text = table(&cluster.nodes, cluster.leader).render(None, false);
        assert!(text.contains("voter, leader") && text.contains("10.0.0.2:7000"), "{text}");
    }
}
