//! Deletes images, videos and fonts, and removes their files from this node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::Value;
use shop::catalog::{
    DeleteImage, DeleteOriginals, DeletedImages, ImageDeletion, ImageSizes, ImageType, NewImages, hashes_in,
    removed_images,
};
use shop::{Actor, Code, Command, detail};
use shopnode_api_types::media::MediaKind;
use shopnode_base::terms::{Consistency, READ_TIMEOUT, SUBMIT_TIMEOUT};
use shopnode_base::throttle::rest_after;
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::{App, Call, CommandResult, Problem};
use shopnode_images::without_metadata;
use storage::{BlobHash, Fault, Read, Span, View};
use tokio::task::spawn_blocking;

use super::lost_images::places_with;
use crate::media::{MediaBlobs, blobs_to_delete};

const EVERY: Duration = Duration::from_secs(10);
/// The most originals of one image that a command deletes.
const MAX_ORIGINALS: usize = 1_000;

/// Deletes an image, a video or a font, which is named by its own hash or by that of its original.
///
/// # Errors
/// `not_found`, and `conflict` while a product or a page shows it.
pub async fn delete_image(call: &Call, hash: BlobHash) -> Result<CommandResult, Problem> {
    let app = &call.app;
    call.linearizable().catch_up().await?;
    let missing =
        || Problem::new(Code::NotFound, detail!("the shop has no image, video or font with this address"));
    if is_deleted(app, hash).await? {
        return Err(missing());
    }
    let is_image = app.images.find(hash).await?.ok_or_else(missing)?.format.is_some();
    let mut hashes = BTreeSet::from([hash]);
    let mut own_pieces = BTreeSet::new();
    let mut media_kind = None;
    if is_image {
        hashes.extend(stripped_hash(app, hash).await?);
    } else {
        let MediaBlobs { kind, lists, pieces } =
            Box::pin(blobs_to_delete(app, hash)).await?.ok_or_else(missing)?;
        media_kind = Some(kind);
        hashes.extend(lists);
        own_pieces.extend(pieces);
    }
    if let Some(place) = showing(app, hashes.clone()).await?.keys().next() {
        let place = place.as_str();
        let detail = match media_kind {
            None => detail!("the {place} shows this image: remove it there first", place),
            Some(MediaKind::Video) => detail!("the {place} shows this video: remove it there first", place),
            Some(MediaKind::Font) => detail!("the {place} uses this font: remove it there first", place),
        };
        return Err(Problem::new(Code::Conflict, detail));
    }
    let hashes = Vec::from_iter(hashes.union(&own_pieces).map(|hash| hash.0));
    call.execute(DeleteImage { hashes }, call.no_body()).await
}

/// # Errors
/// When the state cannot be read.
pub async fn is_deleted(app: &App, hash: BlobHash) -> Result<bool, Problem> {
    if !is_deleted_here(app, hash)? {
        return Ok(false);
    }
    // It may just have been uploaded again through another node. Without a quorum, it stays deleted.
    let _ = catch_up(app).await;
    is_deleted_here(app, hash)
}

pub(crate) fn is_deleted_here(app: &App, hash: BlobHash) -> Result<bool, Problem> {
    Ok(app.read_now(|view| Ok(view.contains::<DeletedImages>(&hash.0)?))?.value)
}

/// Runs until it is dropped.
pub async fn follow(app: App) {
    loop {
        tokio::time::sleep(EVERY).await;
        if let Err(problem) = pass(&app).await {
            tracing::debug!(detail = %problem.detail(), "deleted images were not removed");
        }
    }
}

/// Takes each step once, even if the first one fails.
pub async fn pass(app: &App) -> Result<(), Problem> {
    delete_originals(app).await.and(remove_files(app).await)
}

/// Earlier releases have not recorded which original belongs to an image, so the files are compared.
async fn delete_originals(app: &App) -> Result<(), Problem> {
    let mut originals = app.read_local(awaiting_originals).await?.value;
    if originals.is_empty() || !app.images.gather().await {
        return Ok(());
    }
    for hash in app.images.blobs().list(None, usize::MAX) {
        let began = Instant::now();
        if let Some(copy) = copy_of(app, hash).await?
            && copy != hash
            && let Some(found) = originals.get_mut(&copy)
        {
            found.insert(hash);
        }
        tokio::time::sleep(rest_after(began.elapsed())).await;
    }
    // An old product can show the original itself.
    let all = BTreeSet::from_iter(originals.values().flatten().copied());
    let shown = showing(app, all).await?;
    let shown = BTreeSet::from_iter(shown.into_values().flatten());
    for (of, found) in originals {
        let originals = Vec::from_iter(found.difference(&shown).take(MAX_ORIGINALS).map(|hash| hash.0));
        submit(app, DeleteOriginals { of: of.0, originals }.into()).await?;
    }
    Ok(())
}

fn awaiting_originals(view: &View<'_>) -> Result<BTreeMap<BlobHash, BTreeSet<BlobHash>>, Problem> {
    let mut waiting = BTreeMap::new();
    for record in view.scan::<DeletedImages>(Span::all()) {
        if let (hash, ImageDeletion::AwaitsOriginals) = record? {
            waiting.insert(BlobHash(hash), BTreeSet::new());
        }
    }
    Ok(waiting)
}

/// As [`stripped_hash`], but it reads the file only if the state does not tell. Originals have no recorded size.
async fn copy_of(app: &App, hash: BlobHash) -> Result<Option<BlobHash>, Problem> {
    let known = |view: &View<'_>| -> Result<_, Problem> {
        Ok((view.get::<NewImages>(&hash.0)?, view.contains::<ImageSizes>(&hash.0)?))
    };
    let known = app.read_now(known)?.value;
    match known {
        (Some(image), _) => Ok(image.copy.map(BlobHash)),
        (None, true) => Ok(None),
        (None, false) => stripped_hash(app, hash).await,
    }
}

/// Returns the hash of a file of this node without its metadata; `None` if it is no intact image.
async fn stripped_hash(app: &App, hash: BlobHash) -> Result<Option<BlobHash>, Problem> {
    let store = Arc::clone(app.images.blobs());
    let stripped = spawn_blocking(move || -> Result<Option<BlobHash>, Fault> {
        if store.peek(hash, 64).and_then(|first| ImageType::of(&first)).is_none() {
            return Ok(None);
        }
        Ok(store.get(hash)?.and_then(|file| without_metadata(&file)).map(|file| BlobHash::of(&file)))
    });
    Ok(stripped.await.map_err(|_| Unavailable::NotReady)??)
}

/// Returns the products and pages that show some of these images.
async fn showing(
    app: &App,
    images: BTreeSet<BlobHash>,
) -> Result<BTreeMap<String, BTreeSet<BlobHash>>, Problem> {
    let pick = move |content: &Value| {
        let mut hashes = hashes_in(content.to_string().as_bytes());
        hashes.retain(|hash| images.contains(hash));
        hashes
    };
    places_with(app, Arc::new(pick)).await
}

/// An upload is in the log before any node stores it. So a state that is newer than the marks shows each one that came again.
async fn remove_files(app: &App) -> Result<(), Problem> {
    let marked = app.read_local(removed).await?.value;
    if marked.is_empty() {
        return Ok(());
    }
    app.scaled_images.forget(marked.clone()).await;
    let store = Arc::clone(app.images.blobs());
    if store.mark(&marked) == 0 {
        return Ok(());
    }
    catch_up(app).await?;
    let still_removed = app.read_local(removed).await?.value;
    let uploaded_again = &marked - &still_removed;
    match spawn_blocking(move || store.sweep(&uploaded_again)).await.map_err(|_| Unavailable::NotReady)? {
        Ok(0) => {}
        Ok(images) => tracing::info!(images, "removed deleted images"),
        Err(fault) => tracing::warn!(code = fault.code(), %fault, "a deleted image was not removed"),
    }
    Ok(())
}

fn removed(view: &View<'_>) -> Result<BTreeSet<BlobHash>, Problem> {
    Ok(removed_images(view)?)
}

pub(crate) async fn catch_up(app: &App) -> Result<(), Unavailable> {
    app.core.barrier(Consistency::Linearizable, None, Instant::now() + READ_TIMEOUT).await
}

pub(crate) async fn submit(app: &App, command: Command) -> Result<(), Problem> {
    let deadline = Instant::now() + SUBMIT_TIMEOUT;
    let reply = app.submit_as(Actor::Worker, app.fresh_request()?, command, deadline).await?;
    CommandResult::of(reply).map(drop)
}
