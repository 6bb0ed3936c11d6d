//! `shopctl product import`, and the verbs that import other content: they send a file, and follow its job.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;
use shop::ids::JobId;
use shop::job::JobStatus;
use shopnode_api_types::Page;
use shopnode_api_types::change::RecordChange;
use shopnode_api_types::job::{JobAccepted, JobView, JobsQuery};
use shopnode_files::import::{ContentKind, Decimal, MAX_FILE_BYTES};
use shopnode_files::rule_sheet::DateOrder;
use shopnode_files::spreadsheet::Encoding;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output;
use crate::subcommands::import;
use crate::subcommands::job::{view, watch};
use crate::subcommands::words::word;

/// Import products or stock from a file in Shopify's export format
///
/// Files saved by a spreadsheet work too: .xlsx, semicolons or tabs, any encoding, 1.234,50 for 1234.50. The
/// import runs as a job. Fields without a column are unchanged: a file with only SKU and Price changes
/// prices, and one with SKU and Stock changes stock. Stock is set to the quantities in the file; from a file of
/// `shopctl export`, only to those that you edited. Exits with 1 if a row could not be imported, and lists the errors by row and column.
#[derive(Debug, clap::Args)]
pub struct Import {
    /// CSV, zipped CSV or .xlsx file with columns such as Handle, Title, SKU, Price (`-` for stdin)
    file: PathBuf,

    /// Keep the stock of variants that already have a stock count. Use this if the file predates recent sales
    #[arg(long)]
    keep_stock: bool,

    #[command(flatten)]
    options: Options,
}

// The arguments of the verbs that import anything but products.
#[derive(Debug, clap::Args)]
pub struct ImportContent {
    /// CSV, zipped CSV or .xlsx file (`-` for stdin)
    file: PathBuf,

    #[command(flatten)]
    options: Options,
}

#[derive(Debug, clap::Args)]
struct Options {
    /// Change nothing. Report what would be created or updated, any errors, and unused columns
    #[arg(long)]
    dry_run: bool,

    /// As --dry-run, and also list old and new values. The shop keeps the file for `import start`
    #[arg(long, conflicts_with = "dry_run")]
    preview: bool,

    /// Whether to copy images from other hosts into the shop afterwards (default: true, unless the storefront is off)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    copy_images: Option<bool>,

    /// File encoding, e.g. windows-1250 (default: detected)
    #[arg(long, value_name = "NAME")]
    encoding: Option<Encoding>,

    /// Decimal separator, if numbers such as 1.234 are ambiguous in the file: point or comma
    #[arg(long, value_name = "SIGN", value_parser = word::<Decimal>)]
    decimal: Option<Decimal>,

    /// How to read dates such as 01/02/2027 in orders or sales, if all are ambiguous: day-first or month-first
    #[arg(long, value_name = "ORDER", value_parser = word::<DateOrder>)]
    date_order: Option<DateOrder>,

    /// How long to wait for the job, in seconds (0: print the job id and exit immediately)
    #[arg(long, value_name = "SECONDS", default_value_t = 3600, value_parser = clap::value_parser!(u64).range(0..=86_400))]
    wait: u64,
}

/// The query of [`op::ImportProducts`].
#[derive(Serialize)]
struct ImportQuery {
    kind: Option<ContentKind>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    dry_run: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    keep_stock: bool,
    encoding: Option<Encoding>,
    decimal: Option<Decimal>,
    date_order: Option<DateOrder>,
    copy_images: Option<bool>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    keep_file: bool,
    name: Option<String>,
}

impl Import {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        self.options.run(context, &self.file, None, self.keep_stock).await
    }
}

impl ImportContent {
    pub async fn run(self, context: &Context, kind: ContentKind) -> Result<(), Failure> {
        self.options.run(context, &self.file, Some(kind), false).await
    }
}

impl Options {
    async fn run(
        self,
        context: &Context,
        file: &Path,
        kind: Option<ContentKind>,
        keep_stock: bool,
    ) -> Result<(), Failure> {
        let payload = payload(file)?;
        let query = ImportQuery {
            kind,
            dry_run: self.dry_run || self.preview,
            keep_stock,
            encoding: self.encoding,
            decimal: self.decimal,
            date_order: self.date_order,
            copy_images: self.copy_images,
            keep_file: self.preview,
            name: file.file_name().map(|name| name.to_string_lossy().into_owned()),
        };
        let answer = context.client.change_with(&op::ImportProducts.at([]), &query, payload).await?;
        let JobAccepted { id } = output::read(&answer.body)?;
        if self.wait == 0 {
            return context.changed(&answer, |job: &JobAccepted| {
                (format!("started the import as job {}", job.id), Vec::new())
            });
        }
        let later = format!("the import is still running: `shopctl job get {id}`");
        context.interrupt.means(Meaning::GoesOn(later.clone()));
        let items = if kind.is_some() { "items" } else { "products" };
        let answer = match watch(context, id, items, Duration::from_secs(self.wait)).await? {
            Some(answer) => answer,
            None => {
                return Err(Failure::Failed(format!(
                    "the job did not finish within {} s; {later}",
                    self.wait
                )));
            }
        };
        context.output.answer(&answer.body, |job: &JobView| view::one(job))?;
        if self.preview && !context.output.is_json() {
            show_preview(context, id).await?;
        }
        verdict(&output::read(&answer.body)?)
    }
}

/// Prints the first changes of a dry run, and how to go on.
async fn show_preview(context: &Context, id: JobId) -> Result<(), Failure> {
    let answer = context.client.get(&op::ListImportChanges.at([&id]), &JobsQuery::default()).await?;
    let changes: Page<RecordChange> = output::read(&answer.body)?;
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
    let wrong = |error: std::io::Error| Failure::Usage(format!("cannot read {shown}: {error}"));
    let file = File::open(path);
    let whole = match &file {
        Ok(file) if path != Path::new("-") => file.metadata().ok().filter(std::fs::Metadata::is_file),
        _ => None,
    };
    let (payload, bytes) = match whole {
        Some(whole) => (Payload::CsvFile(path.to_owned(), whole.len()), whole.len()),
        None => {
            let mut text = Vec::new();
            if path == Path::new("-") {
                std::io::stdin().lock().take(MAX_FILE_BYTES + 1).read_to_end(&mut text).map_err(wrong)?;
            } else {
                file.map_err(wrong)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut text).map_err(wrong)?;
            }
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
