//! Downloads one image and stores it like an upload.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use shop::catalog::{RecordImageSize, image_url};
use shopnode_api_types::catalog::{MAX_IMAGE_BYTES, upload_format};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::Problem;
use shopnode_images::{Accepted, accept};
use shopnode_integrations::guarded::RequestError;
use tokio::sync::Mutex;

use crate::catalog::images::upload_record;
use crate::jobs::RunningJob;

const TIME_LIMIT: Duration = Duration::from_secs(60);
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// A CDN chooses the format by this header. Other formats are usually compressed a second time.
const ACCEPT: &str = "image/jpeg, image/png, image/*;q=0.5";
/// A host is skipped after this many requests in a row got no response. Otherwise it could delay the job for days.
const MAX_SILENCES: u32 = 12;

#[derive(Default)]
pub struct Downloads {
    /// For each host, the requests in a row that got no response.
    silences: Mutex<BTreeMap<String, u32>>,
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
        if let Err(why) = upload_format("the file", &file) {
            return Ok(Err(why.into()));
        }
        let Accepted { bytes, size } = match accept(file).await {
            Ok(image) => image,
            Err(why) => return Ok(Err(why)),
        };
        if let Some(command) = upload_record(&job.app, bytes.clone(), None).await? {
            job.submit(command).await??;
        }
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
        let mut file = job.app.outbound.download(&url, ACCEPT, MAX_IMAGE_BYTES, TIME_LIMIT).await;
        if file.as_ref().is_err_and(RequestError::is_transient) {
            tokio::time::sleep(RETRY_AFTER).await;
            file = job.app.outbound.download(&url, ACCEPT, MAX_IMAGE_BYTES, TIME_LIMIT).await;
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
