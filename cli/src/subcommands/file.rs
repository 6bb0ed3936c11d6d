//! `shopctl file`: uploads, lists, downloads and deletes private files.

use std::io::{self, Read};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use shop::catalog::{FileSize, Slug, file_checksum};
use shopnode_api_types::PageQuery;
use shopnode_api_types::private_file::{
    BlobHash, PrivateFileView, UploadCompletion, UploadInput, UploadView,
};
use shopnode_operations::{self as op, Operation};

use super::export::Destination;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

const REPORT_EVERY: Duration = Duration::from_secs(2);
/// An election must not cost the parts that were sent, so a part is tried again, once a second.
const PART_ATTEMPTS: u32 = 15;

/// Manage the private files that buyers download
#[derive(Debug, clap::Subcommand)]
pub enum File {
    /// List the files
    List(Paging),
    /// Show a file, and the variants that have it
    Get {
        /// File key, e.g. guide-pdf
        key: Slug,
    },
    /// Upload a file of up to 2 GB. `product variant --downloads` attaches it
    Upload(Upload),
    /// Download a file
    Download {
        /// File key, e.g. guide-pdf
        key: Slug,
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
    },
    /// Delete a file that no variant has. Its earlier buyers can no longer download it
    Delete {
        /// File key, e.g. guide-pdf
        key: Slug,
    },
}

#[derive(Debug, clap::Args)]
pub struct Upload {
    /// File to upload
    path: PathBuf,
    /// Key by which variants name the file. By default, it is made from the name
    #[arg(long)]
    key: Option<Slug>,
    /// Name under which buyers save the file, if not its own
    #[arg(long)]
    name: Option<String>,
    /// Replace the file with this key, for all its buyers
    #[arg(long)]
    replace: bool,
}

impl File {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List(paging) => {
                let query = |limit, cursor| PageQuery { limit, cursor };
                paging::list(context, &op::ListFiles.at([]), paging, query, list).await
            }
            Self::Get { key } => {
                let answer = context.client.get(&op::GetFile.at([&key]), &()).await?;
                context.output.answer(&answer.body, one)
            }
            Self::Upload(upload) => upload.run(context).await,
            Self::Download { key, file } => {
                Destination { file }.download(context, &op::DownloadFile.at([&key]), &()).await
            }
            Self::Delete { key } => {
                context
                    .doubt(
                        &format!("buyers of {key} can no longer download it once it is deleted"),
                        "Delete it?",
                    )
                    .await?;
                let answer = context.client.change(&op::DeleteFile.at([&key]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted the file {key}"))
            }
        }
    }
}

impl Upload {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { path, key, name, replace } = self;
        let unreadable =
            |error: io::Error| Failure::Usage(format!("cannot read {}: {error}", path.display()));
        let before = path.metadata().map_err(unreadable)?;
        if !before.is_file() {
            return Err(unreadable(io::Error::other("it is not a regular file")));
        }
        let file = std::fs::File::open(&path).map_err(unreadable)?;
        let name =
            name.unwrap_or_else(|| path.file_name().unwrap_or_default().to_string_lossy().into_owned());
        let input = Payload::json(&UploadInput { key, name, bytes: before.len(), replace })?;
        let upload: UploadView =
            output::read(&context.client.change(&op::CreateFileUpload.at([]), input).await?.body)?;
        let mut hashes = Vec::new();
        let mut reported = Instant::now();
        for number in 1..=upload.parts {
            let mut part = Vec::new();
            (&file).take(upload.part_bytes).read_to_end(&mut part).map_err(unreadable)?;
            hashes.push(BlobHash::of(&part).0);
            send_part(context, &op::PutFileUploadPart.at([&upload.id, &number]), part).await?;
            if reported.elapsed() >= REPORT_EVERY {
                context
                    .output
                    .say(&format!("uploading: {}%", u64::from(number) * 100 / u64::from(upload.parts)));
                reported = Instant::now();
            }
        }
        if file.metadata().map_err(unreadable)?.modified().ok() != before.modified().ok() {
            return Err(unreadable(io::Error::other("it has changed during the upload")));
        }
        let completion =
            Payload::json(&UploadCompletion { checksum: Some(file_checksum(&hashes).to_string()) })?;
        let answer = context.client.change(&op::CompleteFileUpload.at([&upload.id]), completion).await?;
        context
            .changed(&answer, |file: &PrivateFileView| (format!("uploaded the file {}", file.key), one(file)))
    }
}

async fn send_part(context: &Context, target: &op::Target, part: Vec<u8>) -> Result<(), Failure> {
    let payload = Payload::Image("application/octet-stream", part.into());
    for _ in 1..PART_ATTEMPTS {
        match context.client.change(target, payload.clone()).await {
            Err(Failure::Refused(refusal)) if refusal.status == 503 => {
                tokio::time::sleep(Duration::from_secs(1)).await
            }
            sent => return sent.map(drop),
        }
    }
    context.client.change(target, payload).await.map(drop)
}

fn list(files: &[PrivateFileView]) -> Table {
    let mut table = Table::new(&["KEY", "NAME", "SIZE", "UPDATED"]);
    for file in files {
        let size = Cell::number(FileSize(file.bytes));
        table.row(vec![Cell::of(&file.key), Cell::text(&file.name), size, Cell::time(file.updated_at)]);
    }
    table
}

fn one(file: &PrivateFileView) -> Vec<Table> {
    let details = Table::details([
        ("key", Cell::of(&file.key)),
        ("name", Cell::text(&file.name)),
        ("bytes", Cell::number(file.bytes)),
        ("checksum", Cell::text(&file.checksum)),
        ("updated", Cell::time(file.updated_at)),
    ]);
    let mut variants = Table::new(&["SKU", "PRODUCT"]);
    for variant in file.variants.iter().flatten() {
        variants.row(vec![Cell::of(&variant.sku), Cell::text(&variant.title)]);
    }
    [details].into_iter().chain((!variants.is_empty()).then_some(variants)).collect()
}
