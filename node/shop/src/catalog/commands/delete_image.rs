use serde::{Deserialize, Serialize};

use crate::catalog::{DeletedImages, ImageDeletion, NewImages};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Deletes an image. The node looks for what shows it first, because that reads the whole catalogue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteImage {
    /// The stored file, and its copy without metadata if that differs.
    pub hashes: Vec<[u8; 32]>,
}

impl Execute for DeleteImage {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for hash in &self.hashes {
            ctx.tx.put::<DeletedImages>(hash, &ImageDeletion::AwaitsOriginals)?;
            ctx.tx.delete::<NewImages>(hash)?;
        }
        Ok(Outcome::Done)
    }
}
