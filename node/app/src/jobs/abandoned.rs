//! Ends jobs that nobody works on: their node was removed, never learned that it had created them, or could not store their result.

use std::time::Duration;

use shop::Timestamp;
use shop::cluster::{Standing, node};
use shop::ids::JobId;
use shopnode_gateway::{App, Problem};

use super::resume::{end, resume_jobs};

const LOOK_EVERY: Duration = Duration::from_secs(5);
const LOST: &str = "the node lost contact with the cluster during this job: start it again";
const REMOVED: &str = "the node was removed during this job: start it again";

/// Resumes this node's interrupted jobs, and then ends abandoned jobs for as long as the node runs.
pub async fn supervise_jobs(app: App) {
    resume_jobs(app.clone()).await;
    let mut abandoned = AbandonedJobs::default();
    loop {
        if let Err(problem) = abandoned.end(&app).await {
            tracing::debug!(code = problem.code().as_str(), "cannot end abandoned jobs yet");
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

#[derive(Debug, Default)]
pub struct AbandonedJobs {
    since: Timestamp,
    /// The running jobs of the last look. A job that only records a failure runs for a moment without a slot.
    seen: Vec<JobId>,
}

impl AbandonedJobs {
    /// Marks the abandoned jobs that the last call has seen too as failed.
    ///
    /// # Errors
    /// When the state cannot be read or changed now.
    pub async fn end(&mut self, app: &App) -> Result<(), Problem> {
        let since = self.since;
        let (running, since) = app.read_local(move |view| Ok(shop::job::running(view, since)?)).await?.value;
        self.since = since;
        let seen = std::mem::replace(&mut self.seen, running.iter().map(|(id, _)| *id).collect());
        for (id, job) in running.into_iter().filter(|(id, _)| seen.contains(id)) {
            let owner = app.read_local(move |view| Ok(node(view, job.node)?)).await?.value;
            if owner.is_some_and(|owner| owner.standing == Standing::Removed) {
                end(app, id, REMOVED).await?;
            } else if job.node == app.node && app.jobs.is_idle(job.kind) {
                // If the job has ended since it was read, this changes nothing.
                end(app, id, LOST).await?;
                app.spool.remove(id);
            }
        }
        Ok(())
    }
}
