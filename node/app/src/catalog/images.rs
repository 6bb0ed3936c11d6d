//! Stores uploaded images, and checks that the images of a product exist.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use bytes::Bytes;
use shop::catalog::{
    Content, ImageSize, ImageType, RecordImageSize, RecordImageUpload, image_in, image_size, image_url,
};
use shop::rejection::At;
use shop::version::IMAGE_REMOVAL_SINCE;
use shop::{Code, Command, Rejection};
use shopnode_api_types::catalog::ImageView;
use shopnode_api_types::media::MediaName;
use shopnode_api_types::{item, member};
use shopnode_base::terms::SUBMIT_TIMEOUT;
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::{App, Call, CommandResult, Problem};
use shopnode_images::{Accepted, accept};
use storage::{BlobHash, MAX_BLOB_BYTES};
use tokio::sync::SemaphorePermit;

use super::deleted_images::is_deleted;
use crate::media::confirm_media;

/// How long an upload waits for a free slot. Uploads are held in memory.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(2);

/// Waits until this node may hold one more upload in memory.
///
/// # Errors
/// `overloaded`.
pub async fn upload_permit(call: &Call) -> Result<SemaphorePermit<'_>, Problem> {
    let permit = tokio::time::timeout(PERMIT_TIMEOUT, call.app.uploads.acquire()).await;
    // The semaphore is never closed.
    let permit = permit.ok().and_then(Result::ok);
    permit.ok_or_else(|| Problem::new(Code::Overloaded, "too many concurrent uploads").retry_after(1))
}

/// Checks an uploaded image, strips its metadata, and stores it on a majority of the nodes. The caller holds an
/// [`upload_permit`].
///
/// # Errors
/// `disk_full`, `invalid_value`, `body_too_large`, and `no_quorum`.
pub async fn store_image(call: &Call, uploaded: Bytes, format: ImageType) -> Result<ImageView, Problem> {
    // An image is not a command, so the log does not reject it when a disk is full.
    if call.app.health.refuses_data() {
        return Err(Unavailable::DiskFull.into());
    }
    let fits = uploaded.len() <= MAX_BLOB_BYTES;
    let code = if fits { Code::InvalidValue } else { Code::BodyTooLarge };
    let Accepted { bytes, size } = accept(uploaded.clone()).await.map_err(|why| Problem::new(code, why))?;
    // The copy takes the place of an original that is too large to store.
    let sent = if fits { uploaded } else { bytes.clone() };
    let format = ImageType::of(&sent).unwrap_or(format);
    let length = sent.len() as u64;
    let is_as_sent = bytes == sent;
    let shown = keep(call, bytes, None).await?;
    // A client may make the address of its file itself, or compare the hash. That address is served stripped too.
    let hash = if is_as_sent { shown } else { keep(call, sent, Some(shown)).await? };
    if let Some(size) = size {
        record_size(call, shown, size).await?;
    }
    Ok(ImageView { url: image_url(shown), size, ..ImageView::of(hash, format, length) })
}

async fn keep(call: &Call, bytes: Bytes, copy: Option<BlobHash>) -> Result<BlobHash, Problem> {
    if let Some(command) = upload_record(&call.app, bytes.clone(), copy).await? {
        submit(call, command.into()).await?;
    }
    Ok(call.app.images.keep(bytes).await?)
}

/// Returns the command that must be committed before these bytes are stored. Otherwise a node could still remove them as
/// those of a deleted image.
pub(crate) async fn upload_record(
    app: &App,
    bytes: Bytes,
    copy: Option<BlobHash>,
) -> Result<Option<RecordImageUpload>, Problem> {
    if app.health.active_version() < IMAGE_REMOVAL_SINCE {
        return Ok(None);
    }
    let hash = tokio::task::spawn_blocking(move || BlobHash::of(&bytes)).await;
    let hash = hash.map_err(|_| Unavailable::NotReady)?;
    let is_new = !app.images.blobs().contains(hash);
    Ok(Some(RecordImageUpload { hash: hash.0, copy: copy.map(|copy| copy.0), is_new, is_media: false }))
}

async fn record_size(call: &Call, hash: BlobHash, size: ImageSize) -> Result<(), Problem> {
    if call.app.read_now(|view| Ok(image_size(view, &image_url(hash))?))?.value == Some(size) {
        return Ok(());
    }
    submit(call, RecordImageSize { hash: hash.0, size }.into()).await
}

async fn submit(call: &Call, command: Command) -> Result<(), Problem> {
    // An import stores images long after the deadline of its request.
    let deadline = Instant::now() + SUBMIT_TIMEOUT;
    CommandResult::of(call.app.submit_as(call.principal.actor(), call.request, command, deadline).await?)
        .map(drop)
}

/// Makes sure that a majority of the voters stores each image of this shop that a product names.
///
/// # Errors
/// `invalid_value` with the position of each missing image; `no_quorum`.
pub(crate) async fn confirm_images(call: &Call, content: &Content) -> Result<(), Problem> {
    let images = content.images.iter().enumerate().map(|(at, url)| (item("/images", at), url.as_str()));
    let swatches = content
        .details
        .swatches
        .iter()
        .map(|(value, url)| (member("/details/swatches", value), url.as_str()));
    let urls = images.chain(swatches).collect();
    confirm_urls(call, urls).await
}

/// As [`confirm_images`], for URLs of images, videos and fonts that each follow their JSON Pointer. It ignores other URLs.
pub(crate) async fn confirm_urls(call: &Call, urls: Vec<(String, &str)>) -> Result<(), Problem> {
    for (at, url) in &urls {
        if let Some(name) = MediaName::in_url(url)
            && !Box::pin(confirm_media(&call.app, name)).await?
        {
            return Err(Problem::at(Code::InvalidValue, at.clone(), "file not found: upload it first"));
        }
    }
    let named: Vec<(String, BlobHash)> =
        urls.into_iter().filter_map(|(at, url)| Some((at, image_in(url)?.ok()?))).collect();
    if named.is_empty() {
        return Ok(());
    }
    let hashes: BTreeSet<BlobHash> = named.iter().map(|(_, hash)| *hash).collect();
    let missing = Box::pin(missing_images(&call.app, hashes.into_iter().collect())).await?;
    let errors = named.into_iter().filter(|(_, hash)| missing.contains(hash)).map(|(at, _)| missing_at(at));
    match Rejection::of_all(Code::InvalidValue, "an image does not exist", errors.collect()) {
        Some(rejection) => Err(rejection.into()),
        None => Ok(()),
    }
}

/// Copies these images until a majority of the voters has them. Returns those that are deleted, or that no node has.
pub(crate) async fn missing_images(app: &App, hashes: Vec<BlobHash>) -> Result<Vec<BlobHash>, Problem> {
    let mut missing = Vec::new();
    let mut others = Vec::new();
    for hash in hashes {
        if is_deleted(app, hash).await? {
            missing.push(hash);
        } else {
            others.push(hash);
        }
    }
    missing.extend(app.images.confirm(others).await?);
    Ok(missing)
}

/// Returns the error for a product that names a missing image.
pub(crate) fn image_not_found(at: usize) -> At {
    missing_at(item("/images", at))
}

fn missing_at(pointer: String) -> At {
    At { pointer, code: Code::InvalidValue, detail: "image not found: upload it first".into() }
}
