//! Stores videos and fonts among the images, which are replicated and backed up.
//!
//! A blob is small, and is verified whole on every read. So a file is stored in pieces, and its URL names one more blob
//! that lists them. These bytes are a stored format:
//!
//! ```text
//! "media 1 " | media type | "\n" | the file's length u64 BE | hash 32 of each piece of 1 MiB
//! ```

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;

use bytes::Bytes;
use futures::TryStreamExt;
use futures::stream::BoxStream;
use shop::Code;
use shop::catalog::RecordImageUpload;
use shopnode_api_types::media::{MediaFormat, MediaKind, MediaName, MediaView};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::{App, Problem, read_pieces};
use shopnode_images::accept_video;
use storage::{BlobHash, BlobStore, Fault};
use tokio::fs::File;
use tokio::io::AsyncReadExt;

use crate::catalog::deleted_images::{catch_up, is_deleted, is_deleted_here, submit};

const PIECE_BYTES: u64 = 1 << 20;
/// More than the list of the largest file.
const MAX_LIST_BYTES: u64 = 64 << 10;
/// More than the first line of a list.
const MAX_HEADER_BYTES: u64 = 64;

fn header(format: MediaFormat) -> Vec<u8> {
    format!("media 1 {}\n", format.as_str()).into_bytes()
}

fn list_of(format: MediaFormat, length: u64, pieces: &[BlobHash]) -> Vec<u8> {
    let mut list = header(format);
    list.extend(length.to_be_bytes());
    list.extend(pieces.iter().flat_map(|piece| piece.0));
    list
}

/// Stores a font, or a video without its metadata, on a majority of the nodes. The caller holds an
/// [`upload_permit`](crate::catalog::images::upload_permit).
///
/// # Errors
/// `disk_full`, `invalid_value` and `no_quorum`.
pub async fn store_media(app: &App, file: Bytes, format: MediaFormat) -> Result<MediaView, Problem> {
    if app.health.refuses_data() {
        return Err(Unavailable::DiskFull.into());
    }
    let file = match format.kind() {
        MediaKind::Video => accept_video(file).await.map_err(|why| Problem::new(Code::InvalidValue, why))?,
        MediaKind::Font => file,
    };
    let bytes = file.len() as u64;
    // Another node may just have deleted the same file.
    catch_up(app).await?;
    let mut pieces = Vec::new();
    for piece in file.chunks(PIECE_BYTES as usize) {
        pieces.push(keep(app, file.slice_ref(piece)).await?);
    }
    let list = list_of(format, bytes, &pieces);
    // The list comes last, so a URL never names a partial upload.
    let name = MediaName { hash: keep(app, list.into()).await?, format };
    Ok(MediaView { url: name.url(), content_type: format.as_str().to_owned(), bytes })
}

/// Stores a blob. If it was deleted, that is taken back first, or the nodes would remove it again.
async fn keep(app: &App, bytes: Bytes) -> Result<BlobHash, Problem> {
    let hashed = bytes.clone();
    let hash = tokio::task::spawn_blocking(move || BlobHash::of(&hashed)).await;
    let hash = hash.map_err(|_| Unavailable::NotReady)?;
    if is_deleted_here(app, hash)? {
        let record = RecordImageUpload { hash: hash.0, copy: None, is_new: true, is_media: true };
        Box::pin(submit(app, record.into())).await?;
    }
    Ok(app.images.keep(bytes).await?)
}

/// The blobs that go with a deleted video or font.
pub(crate) struct MediaBlobs {
    pub kind: MediaKind,
    /// Its own list, and those of the same video with other metadata.
    pub lists: BTreeSet<BlobHash>,
    /// The pieces that no other file has.
    pub pieces: BTreeSet<BlobHash>,
}

/// Returns `None` if the hash is not that of a video or a font.
pub(crate) async fn blobs_to_delete(app: &App, hash: BlobHash) -> Result<Option<MediaBlobs>, Problem> {
    // Files can share pieces, so all must be known.
    if !app.images.gather().await {
        return Err(Unavailable::NotReady.into());
    }
    let store = app.images.blobs().clone();
    let found = tokio::task::spawn_blocking(move || StoredMedia::at(&store, hash)).await;
    let Some((name, file)) = found.map_err(|_| Unavailable::NotReady)? else { return Ok(None) };
    let shown = shown_name(app, name).await?.unwrap_or(name);
    let store = app.images.blobs().clone();
    let all = tokio::task::spawn_blocking(move || {
        let hashes = store.list(None, usize::MAX);
        Vec::from_iter(hashes.into_iter().filter_map(|hash| StoredMedia::at(&store, hash)))
    });
    let mut deleted =
        MediaBlobs { kind: name.format.kind(), lists: BTreeSet::new(), pieces: BTreeSet::new() };
    let mut needed = BTreeSet::new();
    for (other, stored) in all.await.map_err(|_| Unavailable::NotReady)? {
        if is_deleted_here(app, other.hash)? {
            continue;
        }
        // Stripping a video keeps its length.
        let is_same =
            other == name || (stored.length == file.length && shown_name(app, other).await? == Some(shown));
        if is_same {
            deleted.lists.insert(other.hash);
            deleted.pieces.extend(stored.pieces);
        } else {
            needed.extend(stored.pieces);
        }
    }
    deleted.pieces.retain(|piece| !needed.contains(piece));
    Ok(Some(deleted))
}

/// Returns the name of what visitors get for a stored file. The videos of earlier releases were stored with their metadata,
/// so each video is checked at its first request. `None` if there is no such file, or if it is too damaged for that.
///
/// # Errors
/// `not_ready` and `no_quorum`, and when the copy cannot be stored.
pub async fn shown_name(app: &App, name: MediaName) -> Result<Option<MediaName>, Problem> {
    if is_deleted(app, name.hash).await? {
        return Ok(None);
    }
    if name.format.kind() == MediaKind::Font {
        return Ok(Some(name));
    }
    let known = app.stripped_videos.read().await.get(&name.hash).copied();
    let hash = match known {
        Some(hash) => hash,
        None => check_video(app, name).await?,
    };
    Ok(hash.map(|hash| MediaName { hash, ..name }))
}

async fn check_video(app: &App, name: MediaName) -> Result<Option<BlobHash>, Problem> {
    let Some(file) = StoredMedia::find(app, name).await? else { return Ok(None) };
    let turn = app.video_checks.clone().acquire_owned().await.map_err(|_| Unavailable::NotReady)?;
    let known = app.stripped_videos.read().await.get(&name.hash).copied();
    if let Some(hash) = known {
        return Ok(hash);
    }
    let app = app.clone();
    // The work can outlast its request. The next request must not have to start again.
    let checked = tokio::spawn(async move {
        let _turn = turn;
        let hash = strip_video(&app, name, file).await?;
        app.stripped_videos.write().await.insert(name.hash, hash);
        Ok::<_, Problem>(hash)
    });
    checked.await.map_err(|_| Unavailable::NotReady)?
}

/// Stores a video without its metadata on this node. Nothing moves in the file, so most pieces are shared with the original.
async fn strip_video(app: &App, name: MediaName, file: StoredMedia) -> Result<Option<BlobHash>, Problem> {
    let length = file.length;
    let mut chunks = file.read(app, 0..length);
    let mut stored = Vec::new();
    while let Some(chunk) = chunks.try_next().await.map_err(|_| Unavailable::NotReady)? {
        stored.extend_from_slice(&chunk);
    }
    let stored = Bytes::from(stored);
    let Ok(stripped) = accept_video(stored.clone()).await else { return Ok(None) };
    if stripped == stored {
        return Ok(Some(name.hash));
    }
    let store = app.images.blobs().clone();
    let kept = tokio::task::spawn_blocking(move || {
        let pieces = stripped.chunks(PIECE_BYTES as usize).map(|piece| store.put(piece));
        let pieces = pieces.collect::<Result<Vec<_>, _>>()?;
        store.put(&list_of(name.format, stripped.len() as u64, &pieces))
    });
    Ok(Some(kept.await.map_err(|_| Unavailable::NotReady)??))
}

pub struct StoredMedia {
    pub length: u64,
    pieces: Vec<BlobHash>,
}

impl StoredMedia {
    /// # Errors
    /// `no_quorum`, if this node lacks the file and too few others answer.
    pub async fn find(app: &App, name: MediaName) -> Result<Option<Self>, Problem> {
        let Some(blob) = app.images.find(name.hash).await? else { return Ok(None) };
        let mut list = Vec::new();
        let read = File::from_std(blob.file).take(MAX_LIST_BYTES).read_to_end(&mut list).await;
        read.map_err(|error| Fault::io("read", "an uploaded file", error))?;
        Ok(Self::parse(&list, name))
    }

    /// Returns the blobs of a file, as far as this node knows them. This call blocks.
    pub(crate) fn blobs(store: &BlobStore, name: MediaName) -> Vec<BlobHash> {
        let file = store.peek(name.hash, MAX_LIST_BYTES).and_then(|list| Self::parse(&list, name));
        file.into_iter().flat_map(|file| file.pieces).chain([name.hash]).collect()
    }

    /// Returns the file whose list this blob is. This call blocks.
    fn at(store: &BlobStore, hash: BlobHash) -> Option<(MediaName, Self)> {
        let start = store.peek(hash, MAX_HEADER_BYTES)?;
        let media_type = start.strip_prefix(b"media 1 ")?.split(|byte| *byte == b'\n').next()?;
        let (_, extension) = str::from_utf8(media_type).ok()?.split_once('/')?;
        let name: MediaName = format!("{hash}.{extension}").parse().ok()?;
        Some((name, Self::parse(&store.peek(hash, MAX_LIST_BYTES)?, name)?))
    }

    fn parse(list: &[u8], name: MediaName) -> Option<Self> {
        let parts =
            list.strip_prefix(header(name.format).as_slice()).and_then(<[u8]>::split_first_chunk::<8>);
        let found = parts.map(|(length, hashes)| Self {
            length: u64::from_be_bytes(*length),
            pieces: hashes.as_chunks().0.iter().copied().map(BlobHash).collect(),
        });
        found.filter(|file| file.length.div_ceil(PIECE_BYTES) == file.pieces.len() as u64)
    }

    pub fn read(self, app: &App, range: Range<u64>) -> BoxStream<'static, io::Result<Bytes>> {
        read_pieces(app.images.clone(), self.pieces, PIECE_BYTES, range)
    }
}

/// Returns whether a file exists, and makes sure that a majority of the voters stores all of it.
pub(crate) async fn confirm_media(app: &App, name: MediaName) -> Result<bool, Problem> {
    if is_deleted(app, name.hash).await? {
        return Ok(false);
    }
    let Some(StoredMedia { mut pieces, .. }) = StoredMedia::find(app, name).await? else { return Ok(false) };
    pieces.push(name.hash);
    Ok(app.images.confirm(pieces).await?.is_empty())
}
