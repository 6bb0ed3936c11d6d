//! Background jobs that a request starts: the node creates the job, and does the work after the response.
//!
//! Each kind of work is a function of [`RunningJob`]. Progress goes through the log, so a crash loses nothing that was
//! reported. After a stop, a job resumes at the next start if its input is still on this node. Otherwise it is marked
//! as failed.

mod abandoned;
mod resume;
mod run;

pub use abandoned::{AbandonedJobs, supervise_jobs};
pub use resume::resume_jobs;
pub use run::StartedJob;
pub(crate) use run::{JobResult, RunningJob, start_job};

use shop::job::Job;
use shop::user::Scope;
use shopnode_auth::Principal;

/// Returns whether the caller may see a job. Backup jobs reveal directories, buckets and their errors.
pub fn may_see_job(principal: &Principal, job: &Job) -> bool {
    !job.kind.is_of_backups() || principal.has(Scope::BackupsWrite) || principal.has(Scope::ClusterRead)
}
