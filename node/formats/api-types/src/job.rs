use serde::{Deserialize, Serialize};
use shop::Detail;
use shop::ids::JobId;
use shop::job::{Job, JobError, JobKind, JobStatus, Progress};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

/// The response (202) to a request that starts a job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JobAccepted {
    /// The job's id. Poll `/admin/v1/jobs/{id}` for its progress.
    pub id: JobId,
}

/// A job as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JobView {
    pub id: JobId,
    pub kind: JobKind,
    pub status: JobStatus,
    pub dry_run: bool,
    pub progress: Progress,
    /// The first 100 errors that caused items to be skipped.
    pub errors: Vec<JobError>,
    /// A sample of the warnings about items that were adjusted during the import.
    #[serde(default)]
    pub warnings: Vec<JobError>,
    /// A human-readable summary of the result.
    #[schema(value_type = Option<String>)]
    pub detail: Option<Detail>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub finished_at: Option<Timestamp>,
}

impl JobView {
    /// Makes the view of a job.
    pub fn of(id: JobId, job: Job) -> Self {
        let Job {
            kind, status, dry_run, progress, errors, detail, created_at, updated_at, finished_at, ..
        } = job;
        let (warnings, errors) = errors.into_iter().partition::<Vec<_>, _>(|told| told.warning().is_some());
        let plain = |told: JobError| JobError { detail: told.warning().unwrap_or_default(), ..told };
        let warnings = warnings.into_iter().map(plain).collect();
        Self {
            id,
            kind,
            status,
            dry_run,
            progress,
            errors,
            warnings,
            detail,
            created_at,
            updated_at,
            finished_at,
        }
    }
}

/// The query of `GET /admin/v1/jobs`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct JobsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl JobsQuery {
    /// Returns the arguments of [`shop::job::jobs`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<JobId>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}
