//! `shopctl import`: previews and past imports. Verbs such as `product import` send the files.

use std::time::Duration;

use serde_json::Value;
use shop::Money;
use shop::ids::JobId;
use shop::job::{JobError, JobStatus};
use shopnode_api_types::change::RecordChange;
use shopnode_api_types::job::{JobAccepted, JobView, JobsQuery};
use shopnode_files::import::ImportView;
use shopnode_operations::{self as op, Operation, Target};

use super::job::{view, watch};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Show what imports change, start a previewed import, and undo an import
#[derive(Debug, clap::Subcommand)]
pub enum Import {
    /// List the previews of the last day and the imports of the last 30 days
    List {
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one preview or import
    Get { id: JobId },
    /// List the changes of a preview or an import, with old and new values
    Changes {
        id: JobId,
        #[command(flatten)]
        paging: Paging,
    },
    /// List all errors of a preview or an import, or the records that an undo has skipped
    Errors {
        id: JobId,
        #[command(flatten)]
        paging: Paging,
    },
    /// Import the file of a preview, such as that of `product import --preview`
    Start(Follow),
    /// Undo an import
    ///
    /// Records that have changed since are skipped and listed, and the exit code is then 1. Products that the import
    /// created are deleted, or archived if they were ordered. Stock gets a counter-movement.
    Undo(Follow),
}

#[derive(Debug, clap::Args)]
pub struct Follow {
    /// Job id, as shown by `import list`
    id: JobId,
    /// How long to wait for the job, in seconds (0: print the job id and exit immediately)
    #[arg(long, value_name = "SECONDS", default_value_t = 3600, value_parser = clap::value_parser!(u64).range(0..=86_400))]
    wait: u64,
}

impl Import {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let query = |limit, cursor| JobsQuery { limit, cursor };
        match self {
            Self::List { paging } => {
                paging::list(context, &op::ListImports.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetImport.at([&id]), &()).await?;
                context
                    .output
                    .answer(&answer.body, |import: &ImportView| vec![list(std::slice::from_ref(import))])
            }
            Self::Changes { id, paging } => {
                paging::list(context, &op::ListImportChanges.at([&id]), paging, query, changes).await
            }
            Self::Errors { id, paging } => {
                let table = |errors: &[JobError]| view::places("WHAT IS WRONG", errors);
                paging::list(context, &op::ListImportErrors.at([&id]), paging, query, table).await
            }
            Self::Start(follow) => follow.run(context, &op::StartImport.at([&follow.id]), "import").await,
            Self::Undo(follow) => follow.run(context, &op::UndoImport.at([&follow.id]), "undo").await,
        }
    }
}

impl Follow {
    async fn run(&self, context: &Context, target: &Target, what: &str) -> Result<(), Failure> {
        let answer = context.client.change(target, Payload::Nothing).await?;
        let JobAccepted { id } = output::read(&answer.body)?;
        if self.wait == 0 {
            return context
                .changed(&answer, |_: &JobAccepted| (format!("started the {what} as job {id}"), Vec::new()));
        }
        let later = format!("the {what} is still running: `shopctl job get {id}`");
        context.interrupt.means(Meaning::GoesOn(later.clone()));
        let Some(answer) = watch(context, id, "items", Duration::from_secs(self.wait)).await? else {
            return Err(Failure::Failed(format!("the job did not finish within {} s; {later}", self.wait)));
        };
        context.output.answer(&answer.body, |job: &JobView| view::one(job))?;
        let job: JobView = output::read(&answer.body)?;
        match (job.status, job.progress.failed) {
            (JobStatus::Failed, _) => {
                Err(Failure::Failed(format!("the {what} failed: {}", job.detail.unwrap_or_default())))
            }
            (_, 0) => Ok(()),
            _ => Err(Failure::Failed(format!("the {what} has skipped items: `shopctl import errors {id}`"))),
        }
    }
}

fn list(imports: &[ImportView]) -> Table {
    let mut table = Table::new(&["ID", "FILE", "STATUS", "CREATED", "UPDATED", "ERRORS", "BY", "STARTED"]);
    for import in imports {
        let job = &import.job;
        let status = match &import.undo {
            Some(undo) if undo.status == JobStatus::Completed => Cell::text("undone"),
            _ if job.dry_run && job.status == JobStatus::Completed => Cell::text("preview"),
            _ => Cell::word(&job.status),
        };
        table.row(vec![
            Cell::of(import.id),
            Cell::maybe(import.name.as_ref()),
            status,
            Cell::number(job.progress.created),
            Cell::number(job.progress.updated),
            Cell::number(job.progress.failed),
            Cell::text(import.actor_name.as_ref().unwrap_or(&import.actor)),
            Cell::time(job.created_at),
        ]);
    }
    table
}

/// Makes a table with one line for each changed field.
pub fn changes(changes: &[RecordChange]) -> Table {
    let mut table = Table::new(&["KIND", "NAME", "ACTION", "FIELD", "BEFORE", "AFTER"]);
    for change in changes {
        let mut row = |field: String, before: &Value, after: &Value| {
            let record = [Cell::text(&change.kind), Cell::text(&change.name), Cell::word(&change.action)];
            table.row(record.into_iter().chain([Cell::text(field), shown(before), shown(after)]).collect());
        };
        for field in &change.fields {
            row(field.path.join("/"), &field.before, &field.after);
        }
        if change.more_fields > 0 {
            row(format!("({} more)", change.more_fields), &Value::Null, &Value::Null);
        }
    }
    table
}

fn shown(value: &Value) -> Cell {
    if value.is_null() { Cell::maybe(None::<&str>) } else { Cell::text(text(value)) }
}

fn text(value: &Value) -> String {
    match (serde_json::from_value::<Money>(value.clone()), value) {
        (Ok(money), _) => money.to_string(),
        (_, Value::String(text)) => text.clone(),
        (_, Value::Array(items)) => Vec::from_iter(items.iter().map(text)).join(", "),
        (_, other) => other.to_string(),
    }
}
