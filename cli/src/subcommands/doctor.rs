//! `shopctl doctor`: problems in the cluster, and the commands that fix them.

use serde::Deserialize;
use shop::Timestamp;
use shopnode_api_types::cluster::DestinationCondition;
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// List problems in the cluster, each with the command that fixes it
///
/// Exits with 5 if there are findings. Run commands other than `shopctl` on the affected node's machine.
/// `shopctl explain` describes each code.
#[derive(Debug, clap::Args)]
pub struct Doctor {}

/// No finding, because the shop does not read the bucket's rules.
const VERSIONED: &str = "The bucket keeps versions. Expired backups, with erased personal data, remain in it unless a lifecycle \
    rule expires noncurrent versions.";

/// The response to [`op::ListFindings`].
#[derive(Debug, Deserialize)]
struct Findings {
    data: Vec<Finding>,
    archive: Option<Archive>,
    files_to_archive: Option<u64>,
    backup_destination: Option<DestinationCondition>,
}

#[derive(Debug, Deserialize)]
struct Archive {
    unsaved_since: Option<Timestamp>,
    proven_at: Option<Timestamp>,
    proof_error: Option<String>,
    backup_at: Option<Timestamp>,
    error: Option<String>,
}

impl Archive {
    fn summary(&self) -> String {
        if self.error.is_some() {
            return "The archive has a fault, so it is unknown what a restore would lose.".to_owned();
        }
        if self.backup_at.is_none() {
            return "No backup is known to be restorable yet.".to_owned();
        }
        if self.proof_error.is_some() {
            return "The last test restore failed, so it is unknown what a restore would lose.".to_owned();
        }
        let loss =
            self.unsaved_since.map_or("nothing".to_owned(), |since| format!("the changes since {since}"));
        let proof = match self.proven_at {
            Some(at) => format!("The last test restore succeeded at {at}."),
            None => "No test restore has succeeded yet.".to_owned(),
        };
        format!("A restore would now lose {loss}. {proof}")
    }
}

#[derive(Debug, Deserialize)]
struct Finding {
    code: String,
    node: Option<u64>,
    cause: String,
    since: Option<Timestamp>,
    command: String,
}

impl Doctor {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::ListFindings.at([]), &()).await?;
        let findings: Findings = output::read(&answer.body)?;
        if let Some(archive) = findings.archive.as_ref().filter(|_| !context.output.is_json()) {
            context.output.say(&archive.summary());
            if let Some(count @ 1..) = findings.files_to_archive {
                context.output.say(&format!("Images and pieces of files still to be archived: {count}."));
            }
            if findings.backup_destination.as_ref().is_some_and(|destination| destination.is_versioned) {
                context.output.say(VERSIONED);
            }
        }
        if findings.data.is_empty() && context.output.lively && !context.output.is_json() {
            return context.output.line("Nothing needs attention.");
        }
        context.output.answer(&answer.body, |findings: &Findings| vec![table(findings)])?;
        if findings.data.is_empty() { Ok(()) } else { Err(Failure::Findings(findings.data.len())) }
    }
}

fn table(findings: &Findings) -> Table {
    let mut table = Table::new(&["CODE", "NODE", "SINCE", "CAUSE", "COMMAND"]);
    for finding in &findings.data {
        table.row(vec![
            Cell::text(&finding.code),
            Cell::maybe(finding.node),
            finding.since.map_or_else(|| Cell::text("-"), Cell::time),
            Cell::text(&finding.cause),
            Cell::text(&finding.command),
        ]);
    }
    table
}
