//! Jobs that were interrupted when this node stopped. An import resumes if its file is still here. Other jobs are
//! marked as failed.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use shop::Actor;
use shop::ids::JobId;
use shop::job::{FinishJob, Job, JobKind, JobStatus};
use shopnode_base::terms::Consistency;
use shopnode_gateway::{App, Problem};

const SEND_AGAIN: &str =
    "the node stopped during this job: upload the file again; finished products are not imported twice";
const REPLACED: &str = "the node stopped during this job, and a newer import has started since: upload this file again only if \
     it contains different products";
const BEGIN_AGAIN: &str = "the node stopped during this job: start it again";
/// The age up to which an import resumes by itself. After more time, the shop may have sold stock that the file still
/// counts.
const GOES_ON_WITHIN: Duration = Duration::from_secs(60 * 60);
/// The number of pages of jobs that are read at most.
const MAX_PIECES: usize = 1_000;
const PAUSE: Duration = Duration::from_millis(100);
const SUBMIT_WITHIN: Duration = Duration::from_secs(5);

/// Waits until the node can serve, then resumes its interrupted jobs or marks them as failed.
pub async fn resume_jobs(app: App) {
    let mut resumed = BTreeSet::new();
    loop {
        if app.health.unready().is_empty() {
            match try_all(&app, &mut resumed).await {
                Ok(ended) => {
                    if ended + resumed.len() > 0 {
                        let went_on = resumed.len();
                        tracing::info!(
                            ended,
                            went_on,
                            "found jobs that were interrupted when this node last stopped"
                        );
                    }
                    app.spool.keep_only(&resumed);
                    app.jobs.lost_are_ended();
                    return;
                }
                Err(problem) => {
                    tracing::debug!(code = problem.code().as_str(), "cannot recover interrupted jobs yet")
                }
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn try_all(app: &App, resumed: &mut BTreeSet<JobId>) -> Result<usize, Problem> {
    // After a power cut, the last jobs may not be applied yet.
    app.core.barrier(Consistency::Linearizable, None, Instant::now() + SUBMIT_WITHIN).await?;
    let mut after = None;
    let mut ended = 0;
    // Jobs come newest first. An earlier import must not overwrite what a later one has written.
    let mut is_replaced = false;
    for _ in 0..MAX_PIECES {
        let node = app.node;
        let found = app.read_local(move |view| Ok(shop::job::jobs(view, after, 100)?)).await?.value;
        for (id, job) in &found.items {
            let writes = job.kind == JobKind::ProductImport && !job.dry_run;
            let is_left = job.status == JobStatus::Running && job.node == node;
            if is_left && !resumed.contains(id) {
                if writes && is_replaced {
                    end(app, *id, REPLACED).await?;
                    ended += 1;
                } else if resume(app, *id, job)? {
                    resumed.insert(*id);
                } else {
                    end(app, *id, advice(job.kind)).await?;
                    ended += 1;
                }
            }
            is_replaced |= writes;
        }
        after = found.next;
        if after.is_none() {
            break;
        }
    }
    Ok(ended)
}

/// Resumes a job if it is an import and young enough.
fn resume(app: &App, id: JobId, job: &Job) -> Result<bool, Problem> {
    let age = Duration::from_millis(app.clock.now().since(job.updated_at));
    if job.kind != JobKind::ProductImport || age > GOES_ON_WITHIN {
        return Ok(false);
    }
    crate::imports::resume(app, id, job)
}

fn advice(kind: JobKind) -> &'static str {
    match kind {
        JobKind::ProductImport => SEND_AGAIN,
        JobKind::Backup
        | JobKind::BackupVerification
        | JobKind::TestRestore
        | JobKind::ImageCopy
        | JobKind::ImportUndo => BEGIN_AGAIN,
    }
}

pub(super) async fn end(app: &App, id: JobId, advice: &str) -> Result<(), Problem> {
    let command = FinishJob { id, status: JobStatus::Failed, detail: Some(advice.into()) };
    let request = app.fresh_request()?;
    app.submit_as(Actor::System, request, command, Instant::now() + SUBMIT_WITHIN).await?;
    Ok(())
}
