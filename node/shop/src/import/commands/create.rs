use serde::{Deserialize, Serialize};

use super::find;
use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{IMPORT_KEPT_MILLIS, Import, Imports, ImportsByExpiry, PREVIEW_KEPT_MILLIS};
use crate::job::{CreateJob, JobStatus, job};
use crate::tables::Present;
use crate::{Code, Ctx, Halt, Outcome, Rejection, broker, detail};

/// Creates the job of a dry run, an import or an undo, with its [`Import`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateImport {
    pub job: CreateJob,
    pub name: Option<String>,
    pub options: String,
    /// The dry run whose file this job imports, or the import that it undoes. Rejected with `conflict` while that runs, and if
    /// another job follows it and has not failed.
    pub follows: Option<JobId>,
}

impl Execute for CreateImport {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let followed = self.follows.map(|id| followed(ctx, id).map(|import| (id, import))).transpose()?;
        let id = self.job.create(ctx)?;
        if let Some((followed, import)) = followed {
            ctx.tx.put::<Imports>(&followed, &Import { next: Some(id), ..import })?;
        }
        let expires_at =
            ctx.now.plus_millis(if self.job.dry_run { PREVIEW_KEPT_MILLIS } else { IMPORT_KEPT_MILLIS });
        let name = self.name.clone();
        let options = self.options.clone();
        let import = Import { actor: ctx.actor, name, options, expires_at, next: None, written: 0, left: 0 };
        ctx.tx.insert::<Imports>(&id, &import)?;
        ctx.tx.insert::<ImportsByExpiry>(&(expires_at.millis(), id), &Present)?;
        Ok(broker::Outcome::Job { id }.into())
    }
}

fn followed(ctx: &Ctx<'_, '_>, id: JobId) -> Result<Import, Halt> {
    let import = find(ctx, id)?;
    let status = |id| job(&*ctx.tx, id).map(|job| job.map(|job| job.status));
    if status(id)? == Some(JobStatus::Running) {
        return Err(Rejection::new(
            Code::Conflict,
            detail!("this import is still running: wait until it ends"),
        )
        .into());
    }
    if import.next.map(status).transpose()?.flatten().is_some_and(|status| status != JobStatus::Failed) {
        return Err(Rejection::new(Code::Conflict, detail!("this has been started already")).into());
    }
    Ok(import)
}
