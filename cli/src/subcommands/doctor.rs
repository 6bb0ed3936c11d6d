//! `shopctl doctor`: problems in the cluster, and the commands that fix them.

use serde::Deserialize;
use shop::Timestamp;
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

/// The response to [`op::ListFindings`].
#[derive(Debug, Deserialize)]
struct Findings {
    data: Vec<Finding>,
    archive: Option<Archive>,
}

#[derive(Debug, Deserialize)]
struct Archive {
    unsaved_since: Option<Timestamp>,
    proven_at: Option<Timestamp>,
    proof_error: Option<String>,
}

impl Archive {
    fn summary(&self) -> String {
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
