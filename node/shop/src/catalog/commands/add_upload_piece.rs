use serde::{Deserialize, Serialize};

use crate::catalog::private_file::UPLOAD_LIFETIME_MS;
use crate::catalog::{FILE_PIECE_BYTES, FileUploads, file_upload};
use crate::command::Execute;
use crate::ids::UploadId;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Names a piece of an upload. It comes before the piece is stored, so that no node removes the piece as unused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddUploadPiece {
    pub id: UploadId,
    pub number: u32,
    pub bytes: u64,
    pub hash: [u8; 32],
}

impl Execute for AddUploadPiece {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Self { id, number, bytes, hash } = *self;
        let mut upload = file_upload(&*ctx.tx, id)?;
        let count = upload.piece_count();
        if !(1..=count).contains(&number) {
            return Err(
                Rejection::new(Code::NotFound, format!("this upload has the parts 1 to {count}")).into()
            );
        }
        let expected = FILE_PIECE_BYTES.min(upload.bytes - u64::from(number - 1) * FILE_PIECE_BYTES);
        if bytes != expected {
            let detail = format!("part {number} must have {expected} bytes, but has {bytes}");
            return Err(Rejection::new(Code::InvalidValue, detail).into());
        }
        upload.pieces.insert(number, hash);
        upload.expires_at = ctx.now.plus_millis(UPLOAD_LIFETIME_MS);
        ctx.tx.put::<FileUploads>(&id, &upload)?;
        Ok(Outcome::Done)
    }
}
