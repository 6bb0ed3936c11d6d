use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::broker::Outcome;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::JobId;
use crate::job::{Job, JobKind, JobStatus, Jobs, Progress};
use crate::rejection::Halt;

/// How long a finished job is kept, in log time: 30 days.
const FINISHED_KEPT_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// How many old jobs a new one deletes: more than one, so that only young jobs remain in the end.
const REMOVED_PER_COMMAND: usize = 10;

/// Creates a job, and deletes a few that ended long ago.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateJob {
    pub kind: JobKind,
    /// The node that does the work.
    pub node: u64,
    pub dry_run: bool,
    /// The number of items, as far as it is known.
    pub total: u32,
}

impl Execute for CreateJob {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        Ok(Outcome::Job { id: self.create(ctx)? }.into())
    }
}

impl CreateJob {
    pub(crate) fn create(&self, ctx: &mut Ctx<'_, '_>) -> Result<JobId, Halt> {
        let oldest: Vec<(JobId, Job)> =
            ctx.tx.scan::<Jobs>(Span::all()).take(REMOVED_PER_COMMAND).collect::<Result<_, _>>()?;
        for (id, job) in oldest {
            if job.finished_at.is_some_and(|finished_at| ctx.now.since(finished_at) >= FINISHED_KEPT_MILLIS) {
                ctx.tx.delete::<Jobs>(&id)?;
            }
        }
        let id = JobId::fresh(&mut ctx.ids);
        let job = Job {
            kind: self.kind,
            node: self.node,
            dry_run: self.dry_run,
            status: JobStatus::Running,
            progress: Progress { total: self.total, ..Progress::default() },
            errors: Vec::new(),
            detail: None,
            created_at: ctx.now,
            updated_at: ctx.now,
            finished_at: None,
        };
        ctx.tx.insert::<Jobs>(&id, &job)?;
        Ok(id)
    }
}

#[cfg(test)]
mod tests {
    use super::{CreateJob, FINISHED_KEPT_MILLIS};
    use crate::broker::Outcome;
    use crate::ids::JobId;
    use crate::job::{FinishJob, JobError, JobKind, JobStatus, MAX_JOB_ERRORS, Progress, ReportJob};
    use crate::testing::Harness;

    fn create(harness: &mut Harness) -> JobId {
        let command = CreateJob { kind: JobKind::ProductImport, node: 1, dry_run: false, total: 200 };
        match harness.ok(command) {
            crate::Outcome::Broker(Outcome::Job { id }) => id,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_job_from_its_beginning_to_its_end() {
        let mut harness = Harness::new();
        let id = create(&mut harness);
        let error = |row| JobError { row, column: "Variant Price".into(), detail: "no number".into() };
        let report = |done: u32| ReportJob {
            id,
            progress: Progress { total: 200, done, created: done, failed: done, ..Progress::default() },
            errors: (0..60).map(error).collect(),
        };
        harness.ok(report(60));
        let before = harness.store.digest();
        harness.ok(report(60));
        assert_eq!(before, harness.store.digest(), "told twice");
        harness.ok(report(120));
        let job = crate::job::job(&harness.view(), id).unwrap().unwrap();
        assert_eq!((job.progress.done, job.errors.len()), (120, MAX_JOB_ERRORS));
        let finish = FinishJob { id, status: JobStatus::Completed, detail: None };
        harness.ok(finish.clone());
        harness.ok(FinishJob { status: JobStatus::Failed, ..finish });
        assert_eq!(harness.refused(report(200)).code.as_str(), "conflict");
        let job = crate::job::job(&harness.view(), id).unwrap().unwrap();
        assert!(job.status == JobStatus::Completed && job.finished_at.is_some());
        assert_eq!(harness.event_kinds(), ["shopnode.job.completed.v1"]);
    }

    #[test]
    fn finished_jobs_go_after_a_while() {
        let mut harness = Harness::new();
        let done = create(&mut harness);
        let running = create(&mut harness);
        harness.ok(FinishJob { id: done, status: JobStatus::Completed, detail: None });
        harness.pass_millis(FINISHED_KEPT_MILLIS);
        create(&mut harness);
        assert!(crate::job::job(&harness.view(), done).unwrap().is_none());
        assert!(crate::job::job(&harness.view(), running).unwrap().is_some());
    }
}
