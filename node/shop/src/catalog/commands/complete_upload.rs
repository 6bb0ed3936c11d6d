use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{FileUploads, PrivateFile, PrivateFiles, file_checksum, file_upload};
use crate::command::Execute;
use crate::ids::UploadId;
use crate::version::FILE_CREATION_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Makes an upload the file of its key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteUpload {
    pub id: UploadId,
    /// The checksum of the pieces that the node has found on a majority.
    pub checksum: [u8; 32],
}

impl Execute for CompleteUpload {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let upload = file_upload(&*ctx.tx, self.id)?;
        let pieces = upload.all_pieces()?;
        if file_checksum(&pieces).0 != self.checksum {
            return Err(Rejection::new(Code::Conflict, "a part has changed meanwhile: try again").into());
        }
        let created_at = match ctx.tx.get::<PrivateFiles>(&upload.key)? {
            Some(replaced) => replaced.created_at,
            None => (ctx.active_version >= FILE_CREATION_SINCE).then_some(ctx.now),
        };
        let file = PrivateFile {
            name: upload.name,
            bytes: upload.bytes,
            pieces,
            upload: self.id,
            updated_at: ctx.now,
            created_at,
        };
        ctx.tx.put::<PrivateFiles>(&upload.key, &file)?;
        ctx.tx.delete::<FileUploads>(&self.id)?;
        Ok(Outcome::Done)
    }
}
