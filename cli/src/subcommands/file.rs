//! `shopctl file`: uploads, lists, downloads and deletes private files.

use std::io::{self, Read};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use shop::catalog::{FileSize, Slug, file_checksum};
use shopnode_api_types::private_file::{BlobHash, PrivateFileView, UploadCompletion, UploadView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::PAGING;
use crate::table::Cell;
use crate::verb::{Arguments, Layout, Request, Verb, View, layout};

const REPORT_EVERY: Duration = Duration::from_secs(2);

/// An election must not cost the parts that were sent, so a part is tried again, once a second.
const PART_ATTEMPTS: u32 = 15;

const KEY: Arguments = arguments! {
    /// File key, e.g. guide-pdf
    key: Slug => path,
};

pub const NOUN: Verb = noun! {
    /// Manage the private files that buyers download
    "file":

    /// List the files
    "list"(..PAGING) => list(op::ListFiles, &LIST);
    /// Show a file, and the variants that have it
    "get"(..KEY) => read(op::GetFile).shows(ONE);
    /// Upload a file of up to 2 GB. `product variant --downloads` attaches it
    "upload"(
        /// File to upload
        path: PathBuf,
        /// Key by which variants name the file. By default, it is made from the name
        --key: Option<Slug> => "key",
        /// Name under which buyers save the file, if not its own
        --name: Option<String>,
        /// Replace the file with this key, for all its buyers
        --replace: bool => "replace",
    ) => change(op::CreateFileUpload) via upload(path, name);
    /// Download a file
    "download"(
        ..KEY,
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
    ) => download(op::DownloadFile);
    /// Delete a file that no variant has
    "delete"(
        ..KEY,
        /// Delete it although buyers can still download it
        --revoke_access: bool => "revoke_access",
    ) => change(op::DeleteFile).says("deleted the file {$key}") via delete();
};

const LIST: Layout = table! {
    "KEY": text("key"),
    "NAME": text("name"),
    "SIZE": with("bytes", typed!(|bytes: &u64| Cell::number(FileSize(*bytes)))),
    "UPDATED": time("updated_at"),
};

const ONE: View = &[ABOUT, VARIANTS.of("variants").optional()];

const ABOUT: Layout = details! {
    "key": text("key"),
    "name": text("name"),
    "bytes": number("bytes"),
    "checksum": text("checksum"),
    "updated": time("updated_at"),
    "variants": flag("variants_capped", "only the first 100 are listed").optional() | omit(),
};

const VARIANTS: Layout = table! {
    "SKU": text("sku"),
    "PRODUCT": text("title"),
};

async fn delete(request: Request<'_>) -> Result<(), Failure> {
    let client = &request.context.client;
    let answer = client.change_with(&request.target()?, &request.fields, Payload::Nothing).await?;
    request.report(&answer)
}

async fn upload(mut request: Request<'_>, path: PathBuf, name: Option<String>) -> Result<(), Failure> {
    let context = request.context;
    let unreadable = |error: io::Error| Failure::Usage(format!("cannot read {}: {error}", path.display()));
    let before = path.metadata().map_err(unreadable)?;
    if !before.is_file() {
        return Err(unreadable(io::Error::other("it is not a regular file")));
    }
    let file = std::fs::File::open(&path).map_err(unreadable)?;
    let name = name.unwrap_or_else(|| path.file_name().unwrap_or_default().to_string_lossy().into_owned());
    request.set(&["name"], name.into());
    request.set(&["bytes"], before.len().into());
    let upload: UploadView = output::read(&request.send().await?.body)?;
    let mut hashes = Vec::new();
    let mut reported = Instant::now();
    for number in 1..=upload.parts {
        let mut part = Vec::new();
        (&file).take(upload.part_bytes).read_to_end(&mut part).map_err(unreadable)?;
        hashes.push(BlobHash::of(&part).0);
        send_part(context, &op::PutFileUploadPart.at([&upload.id, &number]), part).await?;
        if reported.elapsed() >= REPORT_EVERY {
            context.output.say(&format!("uploading: {}%", u64::from(number) * 100 / u64::from(upload.parts)));
            reported = Instant::now();
        }
    }
    if file.metadata().map_err(unreadable)?.modified().ok() != before.modified().ok() {
        return Err(unreadable(io::Error::other("it has changed during the upload")));
    }
    let completion = Payload::json(&UploadCompletion { checksum: Some(file_checksum(&hashes).to_string()) })?;
    let answer = context.client.change(&op::CompleteFileUpload.at([&upload.id]), completion).await?;
    context.report_change(&answer, &|response| {
        let file: PrivateFileView = output::decode(response)?;
        Ok((format!("uploaded the file {}", file.key), layout::tables(ONE, response)?))
    })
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
