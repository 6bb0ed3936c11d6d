//! `shopctl sql check` and `rebuild`: the read model of the node that receives the request.

use indicatif::{ProgressBar, ProgressStyle};
use shopnode_api_types::read_model::{ReadModelCheckStatus, ReadModelCheckView, ReadModelRebuildView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};

#[derive(Debug, clap::Subcommand)]
pub enum Verb {
    /// Compare every row of one node's read model with the shop's data
    ///
    /// Checks the node that receives the request: choose it with --server. Exits with 1 if rows differ. A check of a
    /// large shop takes minutes.
    Check,
    /// Discard one node's read model and build it again
    ///
    /// Affects the node that receives the request: choose it with --server. The node keeps selling meanwhile.
    Rebuild,
}

impl Verb {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Check => check(context).await,
            Self::Rebuild => {
                let answer = context.client.change(&op::RebuildReadModel.at([]), Payload::Nothing).await?;
                context.changed(&answer, |ReadModelRebuildView { node }: &ReadModelRebuildView| {
                    let sentence = format!(
                        "node {node} is rebuilding its read model: `shopctl status` shows the progress"
                    );
                    (sentence, Vec::new())
                })
            }
        }
    }
}

async fn check(context: &Context) -> Result<(), Failure> {
    let bar = if context.output.lively { ProgressBar::new(0) } else { ProgressBar::hidden() };
    if let Ok(style) = ProgressStyle::with_template("{bar:30} {pos}/{len} records {elapsed}") {
        bar.set_style(style);
    }
    let mut last = None;
    let target = op::CheckReadModel.at([]);
    let read = context.client.lines(&target, |line| {
        let view: ReadModelCheckView = output::read(line)?;
        bar.set_length(view.total);
        bar.set_position(view.records);
        if view.status != ReadModelCheckStatus::Running {
            last = Some((view, line.to_owned()));
        }
        Ok(())
    });
    let read = read.await;
    bar.finish_and_clear();
    read?;
    let (view, line) =
        last.ok_or_else(|| Failure::Unreachable("the response ended before the result".into()))?;
    let ReadModelCheckView { node, records, changed, differences, .. } = view;
    if context.output.is_json() {
        context.output.line(&line)?;
    } else if differences > 0 {
        context.output.line(&clean(&view.examples.join("\n")))?;
    } else if view.error.is_none() {
        context.output.line(&format!("node {node}: all rows match ({records} records compared)"))?;
    }
    if changed > 0 {
        context.output.say(&format!("{changed} records changed during the check and were not compared"));
    }
    match view.error {
        Some(error) => Err(Failure::Failed(format!(
            "node {node} could not finish the check: {}: {}",
            error.code, error.detail
        ))),
        None if differences > 0 => Err(Failure::Failed(format!(
            "the read model of node {node} differs from the shop's data (differences: {differences}). Orders are \
             not affected. To repair it, run `shopctl sql rebuild` against the same node"
        ))),
        None => Ok(()),
    }
}
