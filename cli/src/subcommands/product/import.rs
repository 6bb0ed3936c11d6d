//! `shopctl product import`, and the verbs that import other content: they send a file, and follow its job.

use std::path::{Path, PathBuf};

use serde_json::json;
use shop::ids::JobId;
use shop::job::JobStatus;
use shopnode_api_types::Page;
use shopnode_api_types::change::RecordChange;
use shopnode_api_types::job::JobView;
use shopnode_files::import::{Decimal, MAX_FILE_BYTES};
use shopnode_files::rule_sheet::DateOrder;
use shopnode_files::spreadsheet::Encoding;
use shopnode_operations::{self as op, Operation};

use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::import;
use crate::subcommands::input::{self, saved_at, word};
use crate::subcommands::job::{self, WAIT};
use crate::subcommands::webhook::listen::now;
use crate::verb::{Arguments, Request, Verb, argument};

pub const IMPORT: Verb = verb! {
    /// Import products or stock from a file in Shopify's export format
    ///
    /// Files saved by a spreadsheet work too: .xlsx, semicolons or tabs, any encoding, 1.234,50 for 1234.50. The
    /// import runs as a job. Fields without a column are unchanged: a file with only SKU and Price changes
    /// prices, and one with SKU and Stock changes stock. Stock is set to the quantities in the file; from a file of
    /// `shopctl export`, only to those that you edited. Exits with 1 if a row could not be imported, and lists the errors by row and column.
    "import"(
        /// CSV, zipped CSV or .xlsx file with columns such as Handle, Title, SKU, Price (`-` for stdin)
        file: PathBuf,
        /// Keep the stock of variants that already have a stock count. Use this if the file predates recent sales
        --keep_stock: bool => "keep_stock",
        ..OPTIONS,
    ) => change(op::ImportProducts) via import_file("products")
};

/// The arguments of the verbs that import anything but products.
pub const CONTENT_FILE: Arguments = arguments! {
    /// CSV, zipped CSV or .xlsx file (`-` for stdin)
    file: PathBuf,
    ..OPTIONS,
};

const OPTIONS: Arguments = arguments! {
    /// Change nothing. Report what would be created or updated, any errors, and unused columns
    --dry_run: bool => "dry_run",
    /// As --dry-run, and also list old and new values. The shop keeps the file for `import start`
    --preview: bool [Excludes(&["dry_run"])] => "keep_file",
    /// Let the file replace later edits and stock in the shop, and delete the variants that it lacks
    --overwrite: bool,
    /// Whether to copy images from other hosts into the shop afterwards (default: true, unless the storefront is off)
    --copy_images "BOOL": Option<bool>
        [Other(|arg| arg.num_args(0..=1).require_equals(true).default_missing_value("true"))] => "copy_images",
    /// File encoding, e.g. windows-1250 (default: detected)
    --encoding "NAME": Option<Encoding> => "encoding",
    /// Decimal separator, if numbers such as 1.234 are ambiguous in the file: point or comma
    --decimal "SIGN": Option<Decimal> = word => "decimal",
    /// How to read dates such as 01/02/2027 in orders or sales, if all are ambiguous: day-first or month-first
    --date_order "ORDER": Option<DateOrder> = word => "date_order",
    ..WAIT,
};

/// Sends the file, with the fields as the query, and follows its job. `items` is what the job counts.
pub async fn import_file(mut request: Request<'_>, items: &str) -> Result<(), Failure> {
    let context = request.context;
    let file: PathBuf = argument::one(request.matches, "file")?;
    let is_preview = request.is_given("preview");
    if is_preview {
        request.set(&["dry_run"], true.into());
    }
    request.set(&["name"], json!(file.file_name().map(|name| name.to_string_lossy())));
    let answer = send(&request, &file).await?;
    let work = job::Work::named("the import", items);
    let Some(job) = job::follow(&request, &answer, &work).await? else { return Ok(()) };
    if is_preview && !context.output.is_json() {
        show_preview(context, job.id).await?;
    }
    verdict(&job)
}

async fn send(request: &Request<'_>, file: &Path) -> Result<Answer, Failure> {
    let client = &request.context.client;
    let target = request.target()?;
    let payload = payload(file)?;
    let overwrites = request.is_given("overwrite");
    let (name, value) = if overwrites {
        ("overwrite", json!(true))
    } else {
        ("made_at", json!(saved_at(file).unwrap_or_else(now)))
    };
    let mut query = request.fields.clone();
    query[name] = value;
    match client.change_with(&target, &query, payload.clone()).await {
        // During an upgrade, a feed may still reach a node of 0.5.0.
        Err(Failure::Refused(refusal)) if refusal.status == 400 && refusal.body.contains(name) => {
            if !overwrites {
                request.context.output.say("warning: this node is too old to keep later changes in the shop");
            }
            client.change_with(&target, &request.fields, payload).await
        }
        answer => answer,
    }
}

/// Prints the first changes of a dry run, and how to go on.
async fn show_preview(context: &Context, id: JobId) -> Result<(), Failure> {
    let changes: Page<RecordChange> = context.client.fetch(&op::ListImportChanges.at([&id])).await?;
    if changes.data.is_empty() {
        return Ok(());
    }
    context.output.line("")?;
    context.output.tables(&[import::changes(&changes.data)])?;
    if changes.next_cursor.is_some() {
        context.output.say(&format!("to see all changes: `shopctl import changes {id} --all`"));
    }
    context.output.say(&format!("to import the file: `shopctl import start {id}`"));
    Ok(())
}

/// Returns the body of the request. A file is read while it is sent. Input from a pipe is kept in memory,
/// because it may have to be sent again.
fn payload(path: &Path) -> Result<Payload, Failure> {
    let shown = path.display();
    let whole = path.metadata().ok().filter(|whole| whole.is_file() && path != Path::new("-"));
    let (payload, bytes) = match whole {
        Some(whole) => (Payload::CsvFile(path.to_owned(), whole.len()), whole.len()),
        None => {
            let text = input::start(path, MAX_FILE_BYTES).map_err(|error| input::unreadable(path, &error))?;
            let bytes = text.len() as u64;
            (Payload::Csv(text.into()), bytes)
        }
    };
    match bytes {
        0 => Err(Failure::Usage(format!("{shown} is empty"))),
        1..=MAX_FILE_BYTES => Ok(payload),
        _ => Err(Failure::Usage(format!("{shown} is larger than {MAX_FILE_BYTES} bytes: split it"))),
    }
}

/// Returns a failure unless everything was imported.
fn verdict(job: &JobView) -> Result<(), Failure> {
    let why = job.detail.as_deref().map_or(String::new(), |why| format!(": {why}"));
    match job.status {
        JobStatus::Failed => Err(Failure::Failed(format!("the import failed{why}"))),
        _ if job.progress.failed > 0 => {
            let told = job.errors.len();
            let more = if (told as u64) < u64::from(job.progress.failed) {
                format!(" (the first {told} are listed)")
            } else {
                String::new()
            };
            let errors = if job.progress.failed == 1 { "error" } else { "errors" };
            Err(Failure::Failed(format!("{} {errors} in the file{more}", job.progress.failed)))
        }
        _ => Ok(()),
    }
}
