//! Background jobs that a request starts: the node creates the job, responds with 202, and does the work.
//!
//! Each kind of work is a function of [`RunningJob`]. Progress goes through the log, so a crash loses nothing that was
//! reported. After a stop, a job resumes at the next start if its input is still on this node. Otherwise it is marked
//! as failed.

mod lost;
mod run;

pub use lost::resume_jobs;
pub(super) use run::{JobResult, RunningJob, accept};
