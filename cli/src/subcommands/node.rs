//! `shopctl node`: takes a node out of service, and brings it back.

use shopnode_api_types::Reference;
use shopnode_operations::{self as op, Operation};

use super::member::{Member, order};
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::lookup::Lookup;

/// List, drain, undrain or compact a node
#[derive(Debug, clap::Subcommand)]
pub enum Node {
    /// List the nodes with their role, standing and lag
    List,
    Get(Lookup),
    /// Take a node out of service: it hands over leadership and background work, and tells load balancers to
    /// send no new requests
    Drain {
        /// The node's id or name
        node: Reference<u64>,
    },
    /// Return a drained node to service
    Undrain {
        /// The node's id or name
        node: Reference<u64>,
    },
    /// Schedule a compaction, which rewrites a node's state into smaller files. Nodes compact in turn
    Compact {
        /// The node's id or name
        node: Reference<u64>,
    },
}

impl Node {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get(lookup) => lookup.run(context, &op::GetCluster.at([])).await,
            Self::List => Member::List.run(context).await,
            Self::Drain { node } => order(context, &op::DrainNode.at([&node]), &node, "is draining").await,
            Self::Undrain { node } => {
                order(context, &op::UndrainNode.at([&node]), &node, "is back in service").await
            }
            Self::Compact { node } => {
                order(context, &op::CompactNode.at([&node]), &node, "is scheduled for compaction").await
            }
        }
    }
}
