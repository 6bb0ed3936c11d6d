//! Reads a body with photos or videos, so that concurrent uploads do not add up in memory.
//!
//! A large body waits for its turn on disk. Left unread, it would stall the other requests of its HTTP/2 connection, and a slow
//! sender would keep everybody waiting.

use std::io::{self, Read, Seek};

use axum::body::HttpBody;
use axum::extract::{FromRequest, Request};
use bytes::Bytes;
use tokio::sync::{Mutex, MutexGuard};
use tokio::task::spawn_blocking;

use super::body::{Raw, Upload, media_type, unstored};
use super::problem::Problem;
use crate::state::app::App;

const SMALL_BYTES: u64 = storage::MAX_BLOB_BYTES as u64;

static LARGE_IN_MEMORY: Mutex<()> = Mutex::const_new(());

/// Keep it as long as the body, or a copy of it.
pub type UploadTurn = Option<MutexGuard<'static, ()>>;

pub struct FileBody(pub Bytes, pub UploadTurn);

impl FromRequest<App> for FileBody {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        let is_small = match request.body().size_hint().upper() {
            Some(length) => length <= SMALL_BYTES,
            None => media_type(request.headers()) == "application/x-www-form-urlencoded",
        };
        if is_small {
            return Ok(Self(Raw::from_request(request, app).await?.0, None));
        }
        Box::pin(through_disk(Upload::from_request(request, app).await?, app)).await
    }
}

async fn through_disk(upload: Upload, app: &App) -> Result<FileBody, Problem> {
    let (_arriving, file) = app.spool.begin(app.fresh_request()?).map_err(unstored)?;
    let mut file = tokio::fs::File::from_std(file);
    upload.save(&mut file).await?;
    let mut file = file.into_std().await;
    // The request's deadline limits the wait.
    let turn = LARGE_IN_MEMORY.lock().await;
    let read = spawn_blocking(move || {
        let mut bytes = Vec::new();
        file.rewind()?;
        file.read_to_end(&mut bytes).map(|_| bytes)
    });
    let bytes = read.await.map_err(io::Error::other).flatten().map_err(unstored)?;
    Ok(FileBody(bytes.into(), Some(turn)))
}
