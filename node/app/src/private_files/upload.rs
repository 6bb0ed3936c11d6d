//! Uploads a private file in parts. Each part becomes one piece, so a node holds one part in memory at a time.

use bytes::{Bytes, BytesMut};
use futures::TryStreamExt;
use futures::stream::BoxStream;
use shop::catalog::{
    AddUploadPiece, BeginUpload, CancelUpload, CompleteUpload, FILE_PIECE_BYTES, FileSize, FileUploads,
    PrivateFiles, Slug, file_checksum, file_upload, part_missing,
};
use shop::ids::UploadId;
use shop::{Code, detail};
use shopnode_api_types::private_file::{PrivateFileView, UploadInput, UploadView};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use storage::{BlobHash, Fault, Read, Span, View};

use super::find_file;
use crate::catalog::images::upload_permit;

/// Several tasks read all files in one view.
const MAX_FILES: usize = 5_000;

/// The space that files take.
#[derive(Debug, Default)]
pub struct Usage {
    files: usize,
    pub bytes: u64,
    /// The size that unfinished uploads have announced.
    upload_bytes: u64,
}

impl Usage {
    /// Leaves out the file and the upload with the key `except`.
    pub fn of(view: &View<'_>, except: Option<&Slug>) -> Result<Self, Fault> {
        let mut usage = Self::default();
        for record in view.scan::<PrivateFiles>(Span::all()) {
            let (key, file) = record?;
            if except != Some(&key) {
                usage.files += 1;
                usage.bytes += file.bytes;
            }
        }
        for record in view.scan::<FileUploads>(Span::all()) {
            let (_, upload) = record?;
            if except != Some(&upload.key) {
                usage.upload_bytes += upload.bytes;
            }
        }
        Ok(usage)
    }
}

/// # Errors
/// `invalid_value`, `already_exists`, `limit_reached` and `disk_full`.
pub async fn begin_upload(call: &Call, input: UploadInput) -> Result<(CommandResult, UploadView), Problem> {
    let command = input.read(UploadId(call.request.0))?;
    check_space(call, &command).await?;
    let parts = command.bytes.div_ceil(FILE_PIECE_BYTES) as u32;
    let view = UploadView { id: command.id, key: command.key.clone(), part_bytes: FILE_PIECE_BYTES, parts };
    Ok((call.follow_up()?.execute_without_key(command).await?, view))
}

async fn check_space(call: &Call, upload: &BeginUpload) -> Result<(), Problem> {
    let key = upload.key.clone();
    let settings = &call.app.files.settings;
    let usage = call.read(move |view| Ok(Usage::of(view, Some(&key))?)).await?.value;
    if usage.files >= MAX_FILES {
        let detail = detail!("a shop can have at most {limit} files: delete one first", limit = MAX_FILES);
        return Err(Problem::new(Code::LimitReached, detail));
    }
    let arriving = usage.upload_bytes + upload.bytes;
    if usage.bytes + arriving > settings.private_files_bytes() {
        let detail = detail!(
            "files and unfinished uploads would exceed {limit}: delete a file, or raise storage.private_files_gb",
            limit = FileSize(settings.private_files_bytes()).to_string()
        );
        return Err(Problem::new(Code::LimitReached, detail));
    }
    // A file must not take the reserve, below which the shop accepts no orders.
    let needed = arriving + (settings.disk_reserve_mb << 20) * 2;
    let nodes = call.app.cluster.view().await.nodes;
    let Some(full) = nodes.iter().find(|node| node.disk.is_some_and(|disk| disk.free_bytes < needed)) else {
        return Ok(());
    };
    let detail = detail!(
        "node {node} needs {size} of free disk space to store this file and keep taking orders: delete a file, or enlarge the disk",
        node = full.id,
        size = FileSize(needed).to_string()
    );
    Err(Problem::new(Code::DiskFull, detail))
}

/// Stores a part on a majority of the nodes. The caller holds an [`upload_permit`].
///
/// # Errors
/// `not_found`, `invalid_value`, `disk_full` and `no_quorum`.
pub async fn store_part(
    call: &Call,
    id: UploadId,
    number: u32,
    part: Bytes,
) -> Result<CommandResult, Problem> {
    let hashed = tokio::task::spawn_blocking(move || (BlobHash::of(&part).0, part)).await;
    let (hash, part) = hashed.map_err(|_| Unavailable::NotReady)?;
    let command = AddUploadPiece { id, number, bytes: part.len() as u64, hash };
    let done = call.follow_up()?.execute_without_key(command).await?;
    call.app.files.pieces.keep(part).await?;
    Ok(done)
}

/// Makes an upload the file of its key. A repeated request gets the same file.
///
/// # Errors
/// `not_found`, `conflict` if a part is missing, and `invalid_value` if the file has another checksum than `expected`.
pub async fn complete_upload(
    call: &Call,
    id: UploadId,
    expected: Option<String>,
) -> Result<ReadResult<PrivateFileView>, Problem> {
    let call = &call.linearizable();
    let completed = call.read(move |view| {
        let mut files = view.scan::<PrivateFiles>(Span::all());
        Ok(files.find(|record| !record.as_ref().is_ok_and(|(_, file)| file.upload != id)).transpose()?)
    });
    if let ReadResult { value: Some((key, file)), index } = completed.await? {
        return Ok(ReadResult { value: PrivateFileView::of(key, file), index });
    }
    let upload = call.app.read_now(|view| Ok(file_upload(view, id)?))?.value;
    let pieces = upload.all_pieces()?;
    let checksum = file_checksum(&pieces);
    if expected.is_some_and(|expected| !expected.eq_ignore_ascii_case(&checksum.to_string())) {
        let detail = format!("the received parts have the checksum {checksum}: send them again");
        return Err(Problem::at(Code::InvalidValue, "/checksum", detail));
    }
    let missing = call.app.files.pieces.confirm(pieces.into_iter().map(BlobHash).collect()).await?;
    if let Some((number, _)) = upload.pieces.iter().find(|(_, hash)| missing.contains(&BlobHash(**hash))) {
        return Err(part_missing(*number).into());
    }
    call.execute_without_key(CompleteUpload { id, checksum: checksum.0 }).await?;
    let ReadResult { value: file, index } = find_file(call, &upload.key).await?;
    Ok(ReadResult { value: PrivateFileView::of(upload.key, file), index })
}

/// # Errors
/// `not_found`.
pub async fn cancel_upload(call: &Call, id: UploadId) -> Result<CommandResult, Problem> {
    call.follow_up()?.execute_without_key(CancelUpload { id, if_expired: false }).await
}

/// Takes all steps of an upload for a file that arrives in one request.
pub async fn upload_whole(
    call: &Call,
    input: UploadInput,
    mut body: BoxStream<'static, Result<Bytes, Problem>>,
) -> Result<ReadResult<PrivateFileView>, Problem> {
    const PART_BYTES: usize = FILE_PIECE_BYTES as usize;
    let _permit = upload_permit(call).await?;
    let UploadView { id, parts, .. } = begin_upload(call, input).await?.1;
    let stored = async {
        let mut rest = Bytes::new();
        for number in 1..=parts {
            let mut part = BytesMut::with_capacity(PART_BYTES);
            while part.len() < PART_BYTES {
                if rest.is_empty() {
                    let Some(next) = body.try_next().await? else { break };
                    rest = next;
                }
                part.extend_from_slice(&rest.split_to(rest.len().min(PART_BYTES - part.len())));
            }
            store_part(call, id, number, part.freeze()).await?;
        }
        complete_upload(call, id, None).await
    };
    let stored = Box::pin(stored).await;
    if stored.is_err() {
        // If this fails too, the upload expires.
        let _ = cancel_upload(call, id).await;
    }
    stored
}
