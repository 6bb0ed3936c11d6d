use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::image_removal::{UNUSED_MILLIS, due_after};
use crate::catalog::{DeletedImages, NewImage, NewImages};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Records an image before its bytes are stored. If it was deleted, it is back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordImageUpload {
    pub hash: [u8; 32],
    /// For an original, the same image without metadata.
    pub copy: Option<[u8; 32]>,
    /// Whether the node that took the upload lacked these bytes.
    pub is_new: bool,
    /// Whether the bytes are part of a video or a font, which never expires.
    pub is_media: bool,
}

impl Execute for RecordImageUpload {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let was_deleted = ctx.tx.delete::<DeletedImages>(&self.hash)?;
        if self.is_media {
            return Ok(Outcome::Done);
        }
        if self.is_new || was_deleted || ctx.tx.contains::<NewImages>(&self.hash)? {
            let image = NewImage { due_at: due_after(ctx.now, UNUSED_MILLIS), copy: self.copy };
            ctx.tx.put::<NewImages>(&self.hash, &image)?;
        }
        Ok(Outcome::Done)
    }
}
