//! Undoes an import as a job: one record after the other, from the last that it wrote to the first.

use std::time::{Duration, Instant};

use shop::ids::JobId;
use shop::import::{CreateImport, Item, Part, UndoStep, queries};
use shop::job::{CreateJob, JobError, JobKind, MAX_JOB_ERRORS, Progress};
use shop::{Code, Detail, Halt, detail};
use shopnode_api_types::change::{RecordChange, undo_written};
use shopnode_base::terms::Consistency;
use shopnode_files::import::ImportOptions;
use shopnode_gateway::{Call, Problem};

use super::content;
use super::queries::import_not_found;
use super::recorder::Recorder;
use super::stock_scope::{check_no_stock, may_change_stock};
use crate::jobs::{JobResult, RunningJob, StartedJob, start_job};

const REPORT_EVERY: u32 = 100;
/// How often a record is read again because somebody has just changed it.
const MAX_TRIES: usize = 3;
const LATEST_WITHIN: Duration = Duration::from_secs(10);

/// Starts the job that undoes an import. After a job that has failed, it continues where that one stopped.
///
/// # Errors
/// `not_found`, `forbidden`, `conflict`, and as [`Call::execute`].
pub async fn undo_import(call: &Call, id: JobId) -> Result<StartedJob, Problem> {
    let import =
        call.read_records(|view| queries::import(view, id)?.ok_or_else(import_not_found)).await?.value;
    if let Some(kind) = ImportOptions::of(&import)?.kind {
        content::check(call, kind)?;
    }
    if import.written == 0 {
        let detail = "this import has changed nothing that can be undone: customers and subscribers can only be corrected or erased";
        return Err(Problem::new(Code::Conflict, detail));
    }
    let refuses_stock = !may_change_stock(call)?;
    if refuses_stock {
        check_no_stock(&call.app, id, import.left).await?;
    }
    let place = call.app.jobs.begin_import().await?;
    let total = import.left;
    let job = CreateJob { kind: JobKind::ImportUndo, node: call.app.node, dry_run: false, total };
    let command = CreateImport { job, name: import.name, options: import.options, follows: Some(id) };
    start_job(call, place, call.no_body(), command, move |job| async move {
        undo(&job, id, refuses_stock).await.unwrap_or_else(|problem| {
            tracing::error!(code = problem.code().as_str(), "undoing an import failed");
            Err(detail!("{code}: undo the import again to continue", code = problem.code().as_str()))
        })
    })
    .await
}

async fn undo(job: &RunningJob, id: JobId, refuses_stock: bool) -> Result<JobResult, Problem> {
    catch_up(job).await?;
    // The import may have ended after the request read it.
    let total = job.app.read_now(|view| queries::import(view, id)?.ok_or_else(import_not_found))?.value.left;
    if refuses_stock {
        check_no_stock(&job.app, id, total).await?;
    }
    let mut recorder = Recorder::new(job.clone(), true, 0);
    let mut progress = Progress { total, ..Progress::default() };
    let mut skipped = Vec::new();
    for number in (0..total).rev() {
        match restore(job, id, number).await? {
            Restored::Done => progress.updated += 1,
            Restored::Needless => progress.unchanged += 1,
            Restored::Skipped(detail) => {
                progress.failed += 1;
                skipped.push(JobError { row: 0, column: String::new(), detail });
            }
        }
        progress.done += 1;
        if progress.done.is_multiple_of(REPORT_EVERY) || number == 0 {
            recorder.errors(&skipped).await?;
            skipped.truncate(MAX_JOB_ERRORS);
            job.report(progress, std::mem::take(&mut skipped)).await?;
        }
    }
    Ok(Ok(None))
}

enum Restored {
    Done,
    /// The record is as it was before the import.
    Needless,
    /// With the record's name and the reason.
    Skipped(Detail),
}

async fn restore(job: &RunningJob, id: JobId, number: u32) -> Result<Restored, Problem> {
    let mut tries = 0;
    loop {
        tries += 1;
        let planned = job.app.read_local(move |view| {
            let Some(Item::Written(written)) = queries::item(view, id, Part::Changes, number)? else {
                return Err(import_not_found());
            };
            let name =
                RecordChange::of_written(view, &written)?.map(|change| change.name).unwrap_or_default();
            Ok((name, undo_written(view, &written)))
        });
        let (name, planned) = planned.await?.value;
        let rejection = match planned {
            Ok(commands) if commands.is_empty() => return Ok(Restored::Needless),
            Ok(commands) => {
                let result = job.submit(UndoStep { id, number, commands }).await?;
                // The next record may be the same one, as an earlier batch wrote it.
                catch_up(job).await?;
                match result {
                    Ok(_) => return Ok(Restored::Done),
                    Err(rejection) if rejection.code == Code::PreconditionFailed && tries < MAX_TRIES => {
                        continue;
                    }
                    Err(rejection) => rejection,
                }
            }
            Err(Halt::Rejected(rejection)) => rejection,
            Err(Halt::Fault(fault)) => return Err(fault.into()),
        };
        return Ok(Restored::Skipped(detail!("\"{name}\": {cause}", name, cause = rejection.detail)));
    }
}

async fn catch_up(job: &RunningJob) -> Result<(), Problem> {
    Ok(job.app.core.barrier(Consistency::Linearizable, None, Instant::now() + LATEST_WITHIN).await?)
}
