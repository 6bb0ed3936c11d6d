use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{DeletedImages, ImageDeletion, NewImages};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Deletes the files that differ from a deleted image only in their metadata, unless it was uploaded again meanwhile.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteOriginals {
    pub of: [u8; 32],
    pub originals: Vec<[u8; 32]>,
}

impl Execute for DeleteOriginals {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if ctx.tx.get::<DeletedImages>(&self.of)? == Some(ImageDeletion::AwaitsOriginals) {
            for hash in self.originals.iter().chain([&self.of]) {
                ctx.tx.put::<DeletedImages>(hash, &ImageDeletion::ByStaff)?;
                ctx.tx.delete::<NewImages>(hash)?;
            }
        }
        Ok(Outcome::Done)
    }
}
