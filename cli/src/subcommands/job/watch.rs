//! Waits for a job, and shows its progress on a terminal.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use shop::ids::JobId;
use shop::job::Progress;
use shopnode_operations::{self as op, Operation};

use crate::client::Answer;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;

/// The first and the longest pause between two requests for the job.
const FIRST_LOOK: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

#[derive(serde::Deserialize)]
struct Watched {
    status: String,
    progress: Progress,
}

/// Follows a job until it ends; `None` if it does not end within `limit`. `what` names the items that its
/// progress counts.
pub async fn watch(
    context: &Context,
    id: JobId,
    what: &str,
    limit: Duration,
) -> Result<Option<Answer>, Failure> {
    let end = Instant::now() + limit;
    let bar = if context.output.lively { ProgressBar::new(0) } else { ProgressBar::hidden() };
    if let Ok(style) = ProgressStyle::with_template("{bar:30} {pos}/{len} {msg} {elapsed}") {
        bar.set_style(style);
    }
    let mut pause = FIRST_LOOK;
    let seen = loop {
        let answer = context.client.watch(&op::GetJob.at([&id]), &()).await?;
        let job: Watched = output::read(&answer.body)?;
        bar.set_length(job.progress.total.into());
        bar.set_position(job.progress.done.into());
        bar.set_message(format!("{what}, {} errors", job.progress.failed));
        if job.status != "running" {
            break Some(answer);
        }
        if Instant::now() + pause >= end {
            break None;
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    };
    bar.finish_and_clear();
    Ok(seen)
}
