//! `shopctl job`: long-running jobs, while they run and afterwards.

pub mod view;
mod watch;

pub use watch::watch;

use shop::ids::JobId;
use shopnode_api_types::job::{JobView, JobsQuery};
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};

/// List and show long-running jobs
#[derive(Debug, clap::Subcommand)]
pub enum Job {
    /// List jobs
    List {
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a job's progress and errors
    Get { id: JobId },
}

impl Job {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { paging } => {
                let query = |limit, cursor| JobsQuery { limit, cursor };
                paging::list(context, &op::ListJobs.at([]), paging, query, view::list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetJob.at([&id]), &()).await?;
                context.output.answer(&answer.body, |job: &JobView| view::one(job))
            }
        }
    }
}
