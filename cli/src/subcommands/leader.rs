//! `shopctl leader`: shows the leader, transfers leadership, and sets its preferred zones.

use serde::{Deserialize, Serialize};
use shopnode_api_types::Reference;
use shopnode_api_types::cluster::{FindingsView, PreferredZonesInput, PreferredZonesView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table, Tone};

/// Show the leader, or transfer leadership to another node
#[derive(Debug, clap::Subcommand)]
pub enum Leader {
    /// Show the current leader
    Show,
    /// Transfer leadership, and wait until the other node is the leader
    Transfer {
        /// Id or name of the new leader (default: the best candidate)
        #[arg(long, value_name = "NODE")]
        to: Option<Reference<u64>>,
    },
    /// Keep the leader in the first of these zones that has a stable voter
    Prefer {
        /// Values of node.zone, the best first
        #[arg(value_name = "ZONE", required_unless_present = "none")]
        zones: Vec<String>,
        /// Let the leader be in any zone
        #[arg(long, conflicts_with = "zones")]
        none: bool,
    },
}

/// The leader, as the cluster and transfer endpoints return it.
#[derive(Debug, Deserialize)]
struct Lead {
    leader: Option<u64>,
    term: u64,
    returns_to_zone: Option<String>,
}

/// The body of a transfer.
#[derive(Debug, Serialize)]
struct Transfer {
    to: Option<Reference<u64>>,
}

impl Leader {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Show => {
                let answer = context.client.get(&op::GetCluster.at([]), &()).await?;
                context.output.answer(&answer.body, |lead: &Lead| vec![table(lead)])
            }
            Self::Transfer { to } => {
                let body = Payload::json(&Transfer { to })?;
                let answer = context.client.change(&op::TransferLeader.at([]), body).await?;
                context.changed(&answer, |lead: &Lead| {
                    let who =
                        lead.leader.map_or_else(|| "another node".to_owned(), |id| format!("node {id}"));
                    let until = lead.returns_to_zone.as_ref().map(|zone| {
                        format!(
                            ", until a voter in the preferred zone {zone} is stable: to keep it, run \
                             `shopctl leader prefer --none`"
                        )
                    });
                    (format!("{who} is the leader{}", until.unwrap_or_default()), vec![table(lead)])
                })
            }
            Self::Prefer { zones, none: _ } => {
                let body = Payload::json(&PreferredZonesInput { zones })?;
                let answer = context.client.change(&op::PutPreferredZones.at([]), body).await?;
                warn_of_empty_zones(context).await;
                context.changed(&answer, |preferred: &PreferredZonesView| {
                    let table = Table::details([zones_row(&preferred.zones)]);
                    ("updated the preferred zones".to_owned(), vec![table])
                })
            }
        }
    }
}

/// A zone without a voter is allowed, but more often it is misspelt. The key may lack the scope to find out.
async fn warn_of_empty_zones(context: &Context) {
    let answer = context.client.get(&op::ListFindings.at([]), &()).await;
    let findings = answer.and_then(|answer| output::read::<FindingsView>(&answer.body));
    for finding in findings.iter().flat_map(|findings| &findings.data) {
        if finding.code == "preferred_zone_empty" {
            context.output.say(&format!("warning: {}: `shopctl status` shows the zones", finding.cause));
        }
    }
}

pub(super) fn zones_row(zones: &[String]) -> (&'static str, Cell) {
    ("preferred zones", Cell::maybe((!zones.is_empty()).then(|| zones.join(", "))))
}

fn table(lead: &Lead) -> Table {
    let leader = match lead.leader {
        Some(leader) => Cell::text(format!("node {leader}")),
        None => Cell::text("none").tone(Tone::Bad),
    };
    Table::details([("leader", leader), ("term", Cell::number(lead.term))])
}
