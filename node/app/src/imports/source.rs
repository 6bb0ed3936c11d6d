//! Where the file of an import comes from.

use bytes::Bytes;
use sha2::{Digest, Sha256};
use shop::ids::JobId;
use shop::import::{Import, Item, Part, queries};
use shop::job::{JobStatus, job};
use shopnode_files::import::MAX_KEPT_ITEMS;
use shopnode_gateway::{App, Problem, Upload};
use storage::View;
use tokio::fs::File;
use tokio::io::AsyncWriteExt;

use super::queries::import_not_found;
use super::store_failed;

pub enum FileSource {
    /// The body of the request.
    Upload(Upload),
    /// A field of a form.
    Bytes(Bytes),
    /// The file that a dry run has left in the replicated state.
    Kept(JobId),
}

/// Returns a dry run, and whether the shop has its whole file.
pub(super) fn find_kept(view: &View<'_>, id: JobId) -> Result<(Import, bool), Problem> {
    let import = queries::import(view, id)?.ok_or_else(import_not_found)?;
    // The last piece is stored before the job completes.
    let is_complete = job(view, id)?.is_some_and(|job| job.status == JobStatus::Completed);
    Ok((import, is_complete && queries::item(view, id, Part::File, 0)?.is_some()))
}

impl FileSource {
    /// Writes the bytes to `file`, and returns their hash.
    pub(super) async fn save(self, app: &App, file: &mut File) -> Result<Sha256, Problem> {
        let mut digest = Sha256::new();
        match self {
            Self::Upload(upload) => return upload.save(file).await,
            Self::Bytes(bytes) => {
                digest.update(&bytes);
                file.write_all(&bytes).await.map_err(store_failed)?;
            }
            // If the dry run expires meanwhile and loses pieces, the shop rejects the import.
            Self::Kept(id) => {
                for number in 0..MAX_KEPT_ITEMS {
                    let piece = app.read_local(move |view| Ok(queries::item(view, id, Part::File, number)?));
                    let Some(Item::Piece(piece)) = piece.await?.value else { break };
                    digest.update(&piece);
                    file.write_all(&piece).await.map_err(store_failed)?;
                }
            }
        }
        file.flush().await.map_err(store_failed)?;
        file.sync_all().await.map_err(store_failed)?;
        Ok(digest)
    }
}
