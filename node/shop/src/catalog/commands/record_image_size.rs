use serde::{Deserialize, Serialize};

use crate::catalog::{ImageSize, ImageSizes};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Records the size of an image that was uploaded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordImageSize {
    pub hash: [u8; 32],
    pub size: ImageSize,
}

impl Execute for RecordImageSize {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        ctx.tx.put::<ImageSizes>(&self.hash, &self.size)?;
        Ok(Outcome::Done)
    }
}
