//! `shopctl upgrade`: installs a new release on the nodes, one at a time, and finalizes the upgrade.

mod node;
mod view;

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;

use shopnode_api_types::cluster::{FinalizeUpgradeInput, UpgradeHoldInput};
use shopnode_operations::{self as op, Operation};
use view::Upgrade as View;

/// Upgrade the nodes one at a time while the shop stays online
#[derive(Debug, clap::Subcommand)]
pub enum Upgrade {
    /// Show which release each node runs, and the next step
    Status,
    /// Drain a node, wait for it to run the new release, and return it to service
    #[command(long_about = "Drain a node, wait for it to run the new release, and return it to service\n\n\
                      Drains the node, waits until another node is the leader, and asks you to install the package on \
                      that machine and restart its service. Once the node runs the new release and has caught up, it goes \
                      back into service. If interrupted, run the command again, or abort with `shopctl node undrain`.")]
    Node(node::Node),
    /// Upgrade every node in turn, the leader last
    #[command(long_about = "Upgrade every node in turn, the leader last\n\n\
                      Each node is drained, gets the new release, catches up and returns to service before the next one \
                      starts. If a node fails, the command stops and leaves the others unchanged. It is safe to run again: \
                      with --to, upgraded nodes are skipped. The cluster finalizes the upgrade an hour later.")]
    All(node::All),
    /// Keep the way back open: the cluster does not finalize the upgrade by itself
    Hold,
    /// End a hold
    Resume,
    /// Make a backup, and finalize the upgrade now. You cannot downgrade afterwards
    Finalize {
        /// Skip the backup with which the previous release could be restored
        #[arg(long)]
        without_backup: bool,
    },
}

impl Upgrade {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Status => {
                let answer = read(context).await?;
                context.output.answer(&answer.body, View::tables)
            }
            Self::Node(node) => node.run(context).await,
            Self::All(all) => all.run(context).await,
            Self::Hold => hold(context, true).await,
            Self::Resume => hold(context, false).await,
            Self::Finalize { without_backup } => {
                let target = op::FinalizeUpgrade.at([]);
                // Nodes of 0.5.0 reject the field.
                let body = match without_backup {
                    true => Payload::json(&FinalizeUpgradeInput { without_backup })?,
                    false => Payload::Nothing,
                };
                let answer = context.client.change(&target, body).await?;
                context.changed(&answer, |view: &View| {
                    (format!("the active version is {}", view.active_version), view.tables())
                })
            }
        }
    }
}

async fn hold(context: &Context, is_held: bool) -> Result<(), Failure> {
    if output::read::<View>(&read(context).await?.body)?.is_held.is_none() {
        let advice = "this node's release has no holds: upgrade one node, and send this to it with --server";
        return Err(Failure::Failed(advice.to_owned()));
    }
    let body = Payload::json(&UpgradeHoldInput { is_held })?;
    let answer = context.client.change(&op::PutUpgradeHold.at([]), body).await?;
    context.changed(&answer, |view: &View| {
        let state = if view.is_held == Some(true) { "held" } else { "not held" };
        (format!("the upgrade from active version {} is {state}", view.active_version), view.tables())
    })
}

async fn read(context: &Context) -> Result<crate::client::Answer, Failure> {
    context.client.get(&op::GetUpgrade.at([]), &()).await
}
