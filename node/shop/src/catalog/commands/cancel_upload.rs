use serde::{Deserialize, Serialize};

use crate::catalog::{FileUploads, file_upload};
use crate::command::Execute;
use crate::ids::UploadId;
use crate::{Ctx, Halt, Outcome};

/// Ends an upload. The nodes then remove its pieces.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelUpload {
    pub id: UploadId,
    /// Leaves an upload that has not expired. The node that asks may be behind, or have a wrong clock.
    pub if_expired: bool,
}

impl Execute for CancelUpload {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if file_upload(&*ctx.tx, self.id)?.expires_at <= ctx.now || !self.if_expired {
            ctx.tx.delete::<FileUploads>(&self.id)?;
        }
        Ok(Outcome::Done)
    }
}
