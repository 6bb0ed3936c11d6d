//! Runs one job, from the request that starts it to its end.

use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};
use shop::broker::Outcome;
use shop::command::Dedupe;
use shop::ids::{JobId, RequestId};
use shop::job::{FinishJob, JobError, JobStatus, Progress, ReportJob};
use shop::{Actor, Code, Command, Detail, Rejection};
use shopnode_gateway::{App, Call, CommandResult, Problem, unexpected};
use shopnode_telemetry::{adopt, mark_failed};
use tokio::sync::OwnedSemaphorePermit;
use tracing::Instrument;

/// How often a command is tried while the cluster cannot accept it.
const TRIES: u32 = 30;
const PAUSE: Duration = Duration::from_millis(500);
const SUBMIT_WITHIN: Duration = Duration::from_secs(5);

/// The result of a job with the text of its `detail`: completed, or failed.
pub type JobResult = Result<Option<Detail>, Detail>;

/// Creates the job that `command` describes and runs its work in the background. A repeated request gets the job of the
/// first attempt.
///
/// # Errors
/// When the job could not be created; then no work starts.
pub async fn start_job<W>(
    call: &Call,
    place: OwnedSemaphorePermit,
    fingerprint: [u8; 32],
    command: impl Into<Command>,
    work: impl FnOnce(RunningJob) -> W,
) -> Result<StartedJob, Problem>
where
    W: Future<Output = JobResult> + Send + 'static,
{
    let done = call.execute(command, fingerprint).await?;
    let id = match &done.outcome {
        shop::Outcome::Broker(Outcome::Job { id }) => *id,
        other => return Err(unexpected(other)),
    };
    if !done.replayed {
        let actor = call.principal.actor();
        let request = call.request;
        let job = RunningJob { app: call.app.clone(), id, actor, request };
        job.clone().start(work(job), place);
    }
    Ok(StartedJob { done, id })
}

/// A job that a request has created, and the result of the command that created it.
pub struct StartedJob {
    pub done: CommandResult,
    pub id: JobId,
}

/// A job that runs on this node.
#[derive(Clone)]
pub struct RunningJob {
    pub app: App,
    pub id: JobId,
    actor: Actor,
    request: RequestId,
}

impl RunningJob {
    /// Returns a job that this node started before it stopped, with the same actor.
    ///
    /// # Errors
    /// When the operating system gives no randomness for the request id.
    pub fn resumed(app: &App, actor: Actor, id: JobId) -> Result<Self, Problem> {
        Ok(Self { app: app.clone(), id, actor, request: app.fresh_request()? })
    }

    /// Runs the work in the background, and submits its result.
    pub fn start(self, work: impl Future<Output = JobResult> + Send + 'static, place: OwnedSemaphorePermit) {
        let span = tracing::info_span!(parent: None, "job", job = %self.id);
        adopt(&span, None);
        let task = async move {
            let _place = place;
            let (status, detail) = match work.await.inspect_err(|_| mark_failed(&tracing::Span::current())) {
                Ok(detail) => (JobStatus::Completed, detail),
                Err(detail) => (JobStatus::Failed, Some(detail)),
            };
            if matches!(self.submit(FinishJob { id: self.id, status, detail }).await, Ok(Ok(_))) {
                self.app.spool.remove(self.id);
            } else {
                tracing::error!("failed to store the result of a job: the job will be marked as failed");
            }
        };
        tokio::spawn(task.instrument(span));
    }

    /// Reports the progress and the errors since the last report.
    ///
    /// # Errors
    /// As [`RunningJob::submit`], and when the job does not exist or has ended.
    pub async fn report(&self, progress: Progress, errors: Vec<JobError>) -> Result<(), Problem> {
        let errors = errors.into_iter().map(Self::storable).collect();
        let command = ReportJob { id: self.id, progress, errors };
        self.submit(command).await?.map(drop).map_err(Problem::from)
    }

    /// Returns an error as a command may carry it.
    pub fn storable(mut error: JobError) -> JobError {
        error.detail.drop_arguments_if_long();
        error
    }

    /// Reports the progress once, without retries: the next report contains it too.
    pub async fn report_once(&self, progress: Progress) {
        let command = ReportJob { id: self.id, progress, errors: Vec::new() };
        let deadline = Instant::now() + SUBMIT_WITHIN;
        let _ = self.app.submit_as(self.actor, self.request, command, deadline).await;
    }

    /// Submits a command that can be repeated without harm, and retries while the cluster cannot accept it.
    ///
    /// A command that is too large counts as rejected.
    ///
    /// # Errors
    /// When the cluster has not accepted it for half a minute or more.
    pub async fn submit(
        &self,
        command: impl Into<Command>,
    ) -> Result<Result<shop::Outcome, Rejection>, Problem> {
        self.submit_with(Dedupe::Idempotent, command.into()).await
    }

    /// As [`RunningJob::submit`], for a command that the shop would reject the second time. A retry gets the first outcome.
    ///
    /// # Errors
    /// As [`RunningJob::submit`].
    pub async fn submit_once(&self, command: Command) -> Result<Result<shop::Outcome, Rejection>, Problem> {
        let scope = Sha256::digest(self.app.fresh_request()?.0).into();
        self.submit_with(Dedupe::Key { scope, fingerprint: [0; 32] }, command).await
    }

    async fn submit_with(
        &self,
        dedupe: Dedupe,
        command: Command,
    ) -> Result<Result<shop::Outcome, Rejection>, Problem> {
        let mut tries = 0;
        loop {
            tries += 1;
            let deadline = Instant::now() + SUBMIT_WITHIN;
            match self
                .app
                .submit_with(self.actor, self.request, dedupe.clone(), command.clone(), deadline)
                .await
            {
                Ok(reply) => return Ok(reply.result),
                Err(problem) if problem.code() == Code::CommandTooLarge => {
                    return Ok(Err(Rejection::new(
                        Code::CommandTooLarge,
                        "the data is too large for one change, which can have 1 MiB, and 256 KiB once compressed",
                    )));
                }
                Err(_) if tries < TRIES => tokio::time::sleep(PAUSE).await,
                Err(problem) => return Err(problem),
            }
        }
    }
}
