//! `shopctl backup`: encrypted copies of the shop's state at one moment, stored by a node.

mod view;

use std::time::Duration;

use shop::job::JobStatus;
use shopnode_api_types::backup::{BackupSpansView, BackupsQuery, RestoreView};
use shopnode_api_types::job::{JobAccepted, JobView};
use shopnode_operations::{self as op, Operation, Target};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output;
use crate::paging::{self, Paging};
use crate::subcommands::job::{view as job_view, watch};
use crate::subcommands::lookup::Lookup;

/// Create, list and verify backups
///
/// The node that receives the request stores the backups, in a directory or a bucket. Select the node with
/// --server. The [backup] section of its configuration sets the location and the encryption.
#[derive(Debug, clap::Subcommand)]
pub enum Backup {
    /// Back up the current state while the shop stays online
    Create {
        #[command(flatten)]
        waiting: Waiting,
    },
    /// List the backups from `create`, and the spans of time that the archive can restore
    List {
        #[command(flatten)]
        paging: Paging,
    },
    Get(Lookup),
    /// List only the spans of time that the archive can restore
    Spans,
    /// Restore the archive beside the running shop, to prove that it works
    Test {
        #[command(flatten)]
        waiting: Waiting,
    },
    /// Show what the last restore has discarded and repeated
    Report,
    /// Read a whole backup and recompute the digest of every table
    Verify {
        /// Name of the backup, as shown by `list`
        name: String,
        #[command(flatten)]
        waiting: Waiting,
    },
}

/// How long to wait.
#[derive(Debug, clap::Args)]
pub struct Waiting {
    /// How long to wait for the job, in seconds (0: print the job id and exit immediately)
    #[arg(long, value_name = "SECONDS", default_value_t = 3600, value_parser = clap::value_parser!(u64).range(0..=86_400))]
    wait: u64,
}

impl Backup {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Create { waiting } => waiting.begin(context, &op::CreateBackup.at([]), "the backup").await,
            Self::Get(lookup) => lookup.run(context, &op::ListBackups.at([])).await,
            Self::List { paging } => {
                let query = |limit, cursor| BackupsQuery { limit, cursor };
                paging::list(context, &op::ListBackups.at([]), paging, query, view::list).await?;
                if context.output.is_json() { Ok(()) } else { spans(context, false).await }
            }
            Self::Test { waiting } => {
                waiting.begin(context, &op::TestRestore.at([]), "the test restore").await
            }
            Self::Report => {
                let answer = context.client.get(&op::GetLastRestore.at([]), &()).await?;
                if context.output.is_json() {
                    return context.output.answer(&answer.body, |_: &RestoreView| Vec::new());
                }
                output::read::<RestoreView>(&answer.body)?
                    .report
                    .lines()
                    .try_for_each(|line| context.output.line(line))
            }
            Self::Spans => spans(context, true).await,
            Self::Verify { name, waiting } => {
                waiting.begin(context, &op::VerifyBackup.at([&name]), "the verification").await
            }
        }
    }
}

/// Prints the spans. Unless they are all that was asked for, it prints nothing for a node without any.
async fn spans(context: &Context, is_alone: bool) -> Result<(), Failure> {
    let answer = context.client.get(&op::ListBackupSpans.at([]), &()).await?;
    if !is_alone {
        if output::read::<BackupSpansView>(&answer.body)?.data.is_empty() {
            return Ok(());
        }
        context.output.line("")?;
    }
    context.output.answer(&answer.body, |spans: &BackupSpansView| vec![view::spans(&spans.data)])
}

impl Waiting {
    /// Starts a job and waits for its end.
    async fn begin(self, context: &Context, target: &Target, what: &str) -> Result<(), Failure> {
        let answer = context.client.change(target, Payload::Nothing).await?;
        let JobAccepted { id } = output::read(&answer.body)?;
        if self.wait == 0 {
            return context.changed(&answer, |job: &JobAccepted| {
                (format!("started {what} as job {}", job.id), Vec::new())
            });
        }
        let later = format!("{what} is still running: `shopctl job get {id}`");
        context.interrupt.means(Meaning::GoesOn(later.clone()));
        let Some(answer) = watch(context, id, "records", Duration::from_secs(self.wait)).await? else {
            return Err(Failure::Failed(format!("the job did not finish within {} s; {later}", self.wait)));
        };
        context.output.answer(&answer.body, |job: &JobView| job_view::one(job))?;
        let job: JobView = output::read(&answer.body)?;
        let why = job.detail.as_deref().unwrap_or("no reason was reported");
        match job.status {
            JobStatus::Completed => Ok(()),
            _ => Err(Failure::Failed(format!("{what} failed: {why}"))),
        }
    }
}
