//! Routes for images that the shop hosts. An image's URL contains the hash of its content, so responses can be cached
//! indefinitely and uploads are idempotent.

use std::io::SeekFrom;

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::response::Response;
use bytes::Bytes;
use http::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE, HeaderValue, LOCATION, VARY};
use http::{HeaderMap, StatusCode};
use shop::Code;
use shop::catalog::ImageType;
use shopnode_api_types::catalog::{ImageQuery, ImageWidth, upload_format};
use shopnode_app::catalog::deleted_images::{delete_image, is_deleted};
use shopnode_app::catalog::images::{store_image, upload_permit};
use shopnode_app::media::StoredMedia;
use shopnode_cluster::replica::images::Image;
use shopnode_gateway::{Call, ClientAddress, FileBody, Problem, json, media_type, ranged};
use shopnode_images::{Encoding, FULL_SIZE, Rendition};
use shopnode_operations as op;
use storage::{BlobHash, Fault};
use tokio::io::{AsyncReadExt, AsyncSeekExt};
use tokio_util::io::ReaderStream;

use crate::adapter::Api;

/// The bytes of a file that are in memory at once while it is sent.
const PIECE_BYTES: usize = 64 * 1024;
/// The cache header of an image: the bytes of a hash never change.
pub(super) const FOR_EVER: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");
/// The cache header of an uploaded image in place of a smaller one that this node could not make now.
const FOR_NOW: HeaderValue = HeaderValue::from_static("no-store");

pub fn routes(api: &mut Api) {
    api.add(op::UploadImage, create);
    api.add(op::DeleteImage, async |call, hash| Ok(delete_image(&call, hash).await?.no_content()));
    api.add(op::GetStoreImage, |call, (hash, query)| get(call, hash, query));
}

async fn create(call: Call, request: Request) -> Result<Response, Problem> {
    let _permit = upload_permit(&call).await?;
    let said = ImageType::parse(&media_type(request.headers()));
    let FileBody(uploaded, _turn) = FileBody::from_request(request, &call.app).await?;
    let format =
        upload_format("the request body", &uploaded).map_err(|why| Problem::new(Code::InvalidValue, why))?;
    if said != Some(format) {
        let detail = "the request body is not an image in the format specified by Content-Type";
        return Err(Problem::new(Code::InvalidValue, detail));
    }
    let view = store_image(&call, uploaded, format).await?;
    let mut response = json(StatusCode::CREATED, &view, None)?;
    if let Ok(location) = HeaderValue::from_str(&view.url) {
        response.headers_mut().insert(LOCATION, location);
    }
    Ok(response)
}

async fn get(call: Call, hash: BlobHash, query: ImageQuery) -> Result<Response, Problem> {
    if is_deleted(&call.app, hash).await? {
        return Err(missing());
    }
    let Some(width) = query.width.map(ImageWidth::pixels) else {
        return send_full_size(&call, hash, FOR_EVER).await;
    };
    let encoding = accepted(&call.headers);
    let rendition = match call.app.scaled_images.find((hash, width, encoding)).await {
        Some(rendition) => Some(rendition),
        None => scale(&call, hash, width, encoding).await?,
    };
    let mut response = match rendition {
        Some(Rendition::Scaled { bytes, hash: scaled, format }) => {
            let length = bytes.len() as u64;
            let source = source_of_copy(&call, (hash, width, encoding), scaled, bytes).await;
            send(&call, scaled, format.as_str(), source, length, FOR_EVER).await
        }
        Some(Rendition::Uploaded) => send_full_size(&call, hash, FOR_EVER).await,
        // A large image is better than a missing one.
        None => send_full_size(&call, hash, FOR_NOW).await,
    }?;
    response.headers_mut().append(VARY, HeaderValue::from(ACCEPT));
    Ok(response)
}

/// Reads `Accept` (RFC 9110, section 12.5.1). A wildcard does not count, because clients that cannot show WebP send it too.
fn accepted(headers: &HeaderMap) -> Encoding {
    let is_zero = |parameter: &str| {
        let weight = parameter.strip_prefix("q=").or_else(|| parameter.strip_prefix("Q="));
        weight.is_some_and(|weight| weight.trim_matches(['0', '.']).is_empty())
    };
    let fields = headers.get_all(ACCEPT).iter().filter_map(|field| field.to_str().ok());
    let lists_webp = fields.flat_map(|field| field.split(',')).any(|range| {
        let mut parts = range.split(';').map(str::trim);
        parts.next().is_some_and(|media| media.eq_ignore_ascii_case("image/webp")) && !parts.any(is_zero)
    });
    if lists_webp { Encoding::Webp } else { Encoding::Basic }
}

/// Scales an image. Returns `None` if this node has too many to scale, for this client or for all.
async fn scale(
    call: &Call,
    hash: BlobHash,
    width: u32,
    encoding: Encoding,
) -> Result<Option<Rendition>, Problem> {
    let image = find(call, hash).await?;
    if !matches!(image.format, Some(ImageType::Jpeg | ImageType::Png | ImageType::Webp)) {
        return Ok(Some(Rendition::Uploaded));
    }
    if !call.app.rate_limits.charge_image(ClientAddress(call.address)) {
        return Ok(None);
    }
    let keeps = !call.app.health.refuses_data();
    Ok(call.app.scaled_images.make((hash, width, encoding), image.file, keeps).await)
}

async fn find(call: &Call, hash: BlobHash) -> Result<Image, Problem> {
    call.app.images.find(hash).await?.ok_or_else(missing)
}

/// Where the bytes of a response come from.
pub(super) enum Source {
    File(std::fs::File),
    Memory(Bytes),
    Pieces(StoredMedia),
}

/// Responds with an image that is not scaled. No stored file is sent before it is known to have no metadata.
async fn send_full_size(call: &Call, hash: BlobHash, cache: HeaderValue) -> Result<Response, Problem> {
    let key = (hash, FULL_SIZE, Encoding::Basic);
    let rendition = match call.app.scaled_images.find(key).await {
        Some(rendition) => rendition,
        None => strip(call, hash).await?,
    };
    match rendition {
        Rendition::Scaled { bytes, hash: copy, format } => {
            let length = bytes.len() as u64;
            let source = source_of_copy(call, key, copy, bytes).await;
            send(call, copy, format.as_str(), source, length, cache).await
        }
        Rendition::Uploaded => {
            let image = find(call, hash).await?;
            let format = image.format.ok_or_else(missing)?;
            send(call, hash, format.as_str(), Source::File(image.file), image.bytes, cache).await
        }
    }
}

async fn strip(call: &Call, hash: BlobHash) -> Result<Rendition, Problem> {
    let image = find(call, hash).await?;
    if image.format.is_none() {
        return Err(missing());
    }
    let keeps = !call.app.health.refuses_data();
    let stripped = call.app.scaled_images.strip(hash, image.file, keeps).await;
    stripped.map_err(|error| Fault::io("read", "an image", error))?.ok_or_else(|| {
        let detail = "the image is damaged, so its metadata cannot be removed: export and upload it again";
        Problem::new(Code::NotFound, detail)
    })
}

async fn source_of_copy(call: &Call, key: (BlobHash, u32, Encoding), copy: BlobHash, bytes: Bytes) -> Source {
    if let Some(shared) = call.app.scaled_images.in_memory(copy) {
        return Source::Memory(shared);
    }
    // So a slow client needs no memory for the whole image.
    call.app.scaled_images.open(key, copy).await.map_or(Source::Memory(bytes), Source::File)
}

fn missing() -> Problem {
    Problem::new(Code::NotFound, "image not found")
}

/// Responds with a file, or with the requested range of it. `hash` identifies the bytes.
pub(super) async fn send(
    call: &Call,
    hash: BlobHash,
    media: &'static str,
    source: Source,
    length: u64,
    cache: HeaderValue,
) -> Result<Response, Problem> {
    let (mut response, sent) = ranged(call, &format!("\"{hash}\""), length)?;
    response.headers_mut().insert(CACHE_CONTROL, cache);
    if response.status() == StatusCode::NOT_MODIFIED {
        return Ok(response);
    }
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media));
    *response.body_mut() = match source {
        // Both ends are within the bytes, whose length is a `usize`.
        Source::Memory(bytes) => Body::from(bytes.slice(sent.start as usize..sent.end as usize)),
        Source::Pieces(file) => Body::from_stream(file.read(&call.app, sent)),
        Source::File(file) => {
            let mut file = tokio::fs::File::from_std(file);
            if sent.start > 0 {
                let found = file.seek(SeekFrom::Start(sent.start)).await;
                found.map_err(|error| Fault::io("read", "an image", error))?;
            }
            Body::from_stream(ReaderStream::with_capacity(file.take(sent.end - sent.start), PIECE_BYTES))
        }
    };
    Ok(response)
}
