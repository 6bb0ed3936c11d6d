//! Downloads one image and stores it like an upload.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use shop::catalog::{ImageType, RecordImageSize, image_url};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::Problem;
use shopnode_images::{accept, displayed_size, shrink};
use shopnode_integrations::guarded::RequestError;
use storage::MAX_BLOB_BYTES;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;

use crate::jobs::RunningJob;

/// Shopify accepts images of up to 20 MB.
const MAX_BYTES: usize = 25 << 20;
const TIME_LIMIT: Duration = Duration::from_secs(60);
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// A CDN chooses the format by this header, and the shop can scale only JPEG and PNG.
const ACCEPT: &str = "image/jpeg, image/png, image/*;q=0.5";
/// A host is skipped after this many requests in a row got no response. Otherwise it could delay the job for days.
const MAX_SILENCES: u32 = 12;

#[derive(Default)]
pub struct Downloads {
    /// For each host, the requests in a row that got no response.
    silences: Mutex<BTreeMap<String, u32>>,
    /// Held while an image is checked, because scaling takes much memory.
    decoding: Mutex<()>,
}

impl Downloads {
    /// Returns the URL of the copy, or the reason why this image cannot be copied.
    ///
    /// # Errors
    /// When the cluster cannot store any image.
    pub async fn copy(&self, job: &RunningJob, url: &str) -> Result<Result<String, String>, Problem> {
        if job.app.health.refuses_data() {
            return Err(Unavailable::DiskFull.into());
        }
        let file = match self.download(job, url).await {
            Ok(file) => file,
            Err(why) => return Ok(Err(why)),
        };
        let turn = self.decoding.lock().await;
        let checked = spawn_blocking(move || check(file).map(|bytes| (displayed_size(&bytes), bytes))).await;
        drop(turn);
        let (size, bytes) = match checked.unwrap_or_else(|_| Err("the image could not be read".to_owned())) {
            Ok(image) => image,
            Err(why) => return Ok(Err(why)),
        };
        let hash = job.app.images.keep(bytes).await?;
        if let Some(size) = size {
            job.submit(RecordImageSize { hash: hash.0, size }).await??;
        }
        Ok(Ok(image_url(hash)))
    }

    async fn download(&self, job: &RunningJob, url: &str) -> Result<Bytes, String> {
        let url = if url.starts_with("//") { format!("https:{url}") } else { url.to_owned() };
        let host = url.split('/').nth(2).unwrap_or_default().to_owned();
        if self.silences.lock().await.get(&host).is_some_and(|silences| *silences >= MAX_SILENCES) {
            return Err(format!("skipped, because the host did not respond to {MAX_SILENCES} requests"));
        }
        let mut file = job.app.outbound.download(&url, ACCEPT, MAX_BYTES, TIME_LIMIT).await;
        if file.as_ref().is_err_and(RequestError::is_transient) {
            tokio::time::sleep(RETRY_AFTER).await;
            file = job.app.outbound.download(&url, ACCEPT, MAX_BYTES, TIME_LIMIT).await;
        }
        let mut silences = self.silences.lock().await;
        match file {
            Err(RequestError::Timeout | RequestError::Connection(_)) => {
                *silences.entry(host).or_default() += 1
            }
            _ => _ = silences.remove(&host),
        }
        file.map_err(|error| error.to_string())
    }
}

/// Returns the bytes to store. An image that is too large to upload is scaled down.
fn check(file: Bytes) -> Result<Bytes, String> {
    if ImageType::of(&file).is_none() {
        return Err("the file is not a PNG, JPEG, WebP, GIF or AVIF image".to_owned());
    }
    let file = accept(file)?;
    if file.len() <= MAX_BLOB_BYTES {
        return Ok(file);
    }
    let too_large = |why| {
        format!("the image is larger than {} MiB, and {why}: upload a smaller one", MAX_BLOB_BYTES >> 20)
    };
    shrink(&file, MAX_BLOB_BYTES).map(Bytes::from).map_err(too_large)
}
