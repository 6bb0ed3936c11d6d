use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cluster::{Event, Nodes, Outcome, Standing, nodes};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// Drains a node, ends that, or removes the node permanently. The proposing node ensures that a majority of
/// voters remains, because apply does not know the log's membership. The last member cannot be removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetNodeStanding {
    pub id: u64,
    pub standing: Standing,
}

impl Execute for SetNodeStanding {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(mut record) = ctx.tx.get::<Nodes>(&self.id)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no node {}", self.id)).into());
        };
        let event = match (record.standing, self.standing) {
            (before, after) if before == after => return Ok(Outcome::Node { id: self.id }.into()),
            (Standing::Removed, _) => {
                let detail =
                    format!("node {} was removed: its machine must join again as a new node", self.id);
                return Err(Rejection::new(Code::NodeRemoved, detail).into());
            }
            (_, Standing::Active) => Event::NodeUndrained { node: self.id },
            (_, Standing::Draining) => Event::NodeDraining { node: self.id },
            (_, Standing::Removed) => {
                let others =
                    nodes(&*ctx.tx)?.into_iter().filter(|(id, other)| *id != self.id && other.is_member());
                if others.count() == 0 {
                    let detail = format!("node {} is the last node of the cluster", self.id);
                    return Err(Rejection::new(Code::Conflict, detail).into());
                }
                Event::NodeRemoved { node: self.id }
            }
        };
        record.standing = self.standing;
        record.changed_at = ctx.now;
        ctx.tx.put::<Nodes>(&self.id, &record)?;
        ctx.emit(crate::Event::Cluster(event));
        Ok(Outcome::Node { id: self.id }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::SetNodeStanding;
    use crate::cluster::commands::fixtures::{first, redeem, token};
    use crate::cluster::{Standing, UpdateNode};
    use crate::testing::Harness;

    #[test]
    fn removal_is_for_good() {
        let mut harness = Harness::new();
        let id = first(&mut harness);
        let set = |standing| SetNodeStanding { id, standing };
        assert_eq!(harness.refused(set(Standing::Removed)).code.as_str(), "conflict", "the last one stays");
        let token = token(&mut harness, 60_000);
        harness.ok(redeem(token, 2));
        for standing in [Standing::Draining, Standing::Draining, Standing::Active, Standing::Removed] {
            harness.ok(set(standing));
        }
        harness.ok(set(Standing::Removed));
        assert_eq!(harness.refused(set(Standing::Active)).code.as_str(), "node_removed");
        assert_eq!(harness.refused(UpdateNode { id, ..UpdateNode::default() }).code.as_str(), "node_removed");
        let last = SetNodeStanding { id: 2, standing: Standing::Removed };
        assert_eq!(harness.refused(last).code.as_str(), "conflict");
        let changes = ["shopnode.node.draining.v1", "shopnode.node.undrained.v1", "shopnode.node.removed.v1"];
        assert_eq!(harness.event_kinds()[3..], changes);
    }
}
