//! Holds a change of membership back until images and files are copied, as Raft does for the log.
//!
//! A new voter needs every blob. A node that leaves, or loses its vote, waits until a majority of the remaining voters has each
//! of its blobs. Only running nodes are asked, so neither a dead node nor a lost blob holds anything up.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use net::NodeId;
use raft::{Consistency, Host, Status};
use shop::Code;
use shopnode_base::terms::READ_TIMEOUT;
use storage::BlobHash;
use tokio::time::{Instant, sleep, timeout_at};

use crate::peers::membership::ChangeRejected;
use crate::peers::{BlobClass, Inventory, Peers, Urgency};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// How long a node that Raft has not heard from may take to show that it runs.
const PROBE_LIMIT: Duration = Duration::from_millis(500);
/// How long the last look may take.
const LOOK_LIMIT: Duration = Duration::from_secs(4);

/// What a change does to the members.
#[derive(Debug)]
pub(crate) struct Transition {
    /// The voters afterwards.
    voters: BTreeSet<NodeId>,
    promoted: BTreeSet<NodeId>,
    leaving: BTreeSet<NodeId>,
}

/// Why a change has to wait.
#[derive(Debug)]
pub(crate) struct Uncopied {
    /// The nodes that it waits for.
    pub nodes: BTreeSet<NodeId>,
    pub rejection: ChangeRejected,
}

impl Uncopied {
    fn unknown(code: Code, nodes: BTreeSet<NodeId>, why: impl std::fmt::Display) -> Self {
        let detail = format!("it is unknown which node has which images and files, so try again: {why}");
        Self { nodes, rejection: ChangeRejected::new(code, detail) }
    }
}

impl Transition {
    pub fn to_voters(status: &Status, voters: BTreeSet<NodeId>) -> Self {
        let before = voters_of(status);
        Self { promoted: &voters - &before, leaving: &before - &voters, voters }
    }

    pub fn promoting(status: &Status, node: NodeId) -> Self {
        Self::to_voters(status, &voters_of(status) | &BTreeSet::from([node]))
    }

    pub fn without(status: &Status, node: NodeId) -> Self {
        let leaving = BTreeSet::from([node]);
        Self { voters: &voters_of(status) - &leaving, promoted: BTreeSet::new(), leaving }
    }

    /// Makes the nodes copy what the change needs, and waits about as long as `patience` for that. It runs on the leader.
    ///
    /// It does not wait for blobs that are uploaded meanwhile, or an import could hold the change back for hours. Nodes copy those
    /// as soon as the voters change, and a removal waits again once its node has lost its vote.
    pub async fn wait(&self, host: &Host, peers: &Peers, patience: Duration) -> Result<(), Uncopied> {
        if storage::planted!("membership-ignores-files") {
            return Ok(());
        }
        let end = Instant::now() + patience;
        let mut awaited = None;
        loop {
            let looked = timeout_at(end + LOOK_LIMIT, self.look(host, peers, &mut awaited)).await;
            let late = |_| {
                Uncopied::unknown(Code::MemberBehind, self.promoted.clone(), "listing them took too long")
            };
            match looked.map_err(late)? {
                Err(uncopied) if uncopied.rejection.code == Code::MemberBehind && Instant::now() < end => {}
                result => return result,
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// `awaited` has the blobs that the earlier looks found on too few nodes.
    async fn look(
        &self,
        host: &Host,
        peers: &Peers,
        awaited: &mut Option<BTreeSet<BlobHash>>,
    ) -> Result<(), Uncopied> {
        let inventories = self.inventories(host, peers).await?;
        let mut nodes = BTreeSet::new();
        let mut blobs = BTreeSet::new();
        for inventory in &inventories {
            for (node, hash) in self.needed_copies(inventory) {
                if awaited.as_ref().is_none_or(|awaited| awaited.contains(&hash)) {
                    nodes.insert(node);
                    blobs.insert(hash);
                }
            }
        }
        if blobs.is_empty() {
            return Ok(());
        }
        let detail = format!(
            "images and pieces of files that must first be copied to {}: {}",
            names(&nodes),
            blobs.len()
        );
        *awaited = Some(blobs);
        Err(Uncopied { nodes, rejection: ChangeRejected::new(Code::MemberBehind, detail) })
    }

    /// Returns none if only dead nodes leave.
    async fn inventories(&self, host: &Host, peers: &Peers) -> Result<Vec<Inventory>, Uncopied> {
        let running = running_members(host, peers).await;
        let mut inventories = Vec::new();
        let silent = &self.promoted - &running;
        if !silent.is_empty() {
            let detail = format!("{} must respond to become a voter", names(&silent));
            return Err(Uncopied {
                nodes: silent,
                rejection: ChangeRejected::new(Code::MemberSilent, detail),
            });
        }
        if self.promoted.is_empty() && self.leaving.is_disjoint(&running) {
            return Ok(inventories);
        }
        // The state names the pieces, and a new leader may not have applied all of the log.
        let read = host.read(Consistency::Linearizable, None, Instant::now() + READ_TIMEOUT).await;
        read.map_err(|error| Uncopied::unknown(Code::NoQuorum, BTreeSet::new(), error))?;
        let asked = Vec::from_iter(running.iter().copied());
        for server in Vec::from_iter(peers.blob_servers()) {
            let inventory = peers.inventory(server, &asked, Urgency::Urgent).await;
            let inventory =
                inventory.map_err(|why| Uncopied::unknown(Code::NotReady, BTreeSet::new(), why))?;
            let unlisted = &running - &inventory.answered();
            if !unlisted.is_empty() {
                let why = format!("{} did not list them", names(&unlisted));
                return Err(Uncopied::unknown(Code::MemberBehind, unlisted, why));
            }
            inventories.push(inventory);
        }
        Ok(inventories)
    }

    /// Returns each blob that holds the change back, with each voter that should copy it.
    fn needed_copies(&self, inventory: &Inventory) -> Vec<(NodeId, BlobHash)> {
        let mut copies = Vec::new();
        for node in &self.voters {
            for hash in inventory.lacking(*node) {
                let holders = inventory.holders(hash);
                let has_majority = holders.intersection(&self.voters).count() > self.voters.len() / 2;
                let loses_copy = !holders.is_disjoint(&self.leaving);
                if self.promoted.contains(node) || (loses_copy && !has_majority) {
                    copies.push((*node, hash));
                }
            }
        }
        copies
    }
}

fn voters_of(status: &Status) -> BTreeSet<NodeId> {
    status.members.iter().filter(|member| member.voter).map(|member| member.id).collect()
}

async fn running_members(host: &Host, peers: &Peers) -> BTreeSet<NodeId> {
    let deadline = Instant::now() + PROBE_LIMIT;
    let probes = host.status().members.into_iter().map(|member| async move {
        let runs = member.answers
            || member.id == peers.node()
            || peers.has_blobs(BlobClass::Images, member.id, &[], deadline).await.is_some();
        runs.then_some(member.id)
    });
    let mut running: BTreeSet<NodeId> = join_all(probes).await.into_iter().flatten().collect();
    // A new leader hears from its members for the first time meanwhile.
    running.extend(host.status().members.iter().filter(|member| member.answers).map(|member| member.id));
    running
}

fn names(nodes: &BTreeSet<NodeId>) -> String {
    let ids = Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", ");
    if nodes.len() == 1 { format!("node {ids}") } else { format!("nodes {ids}") }
}
