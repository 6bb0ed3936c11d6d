use serde::{Deserialize, Serialize};

use crate::catalog::{FileSize, FileUploads, file_upload};
use crate::command::Execute;
use crate::ids::UploadId;
use crate::invoice::{Font, Fonts, FontsTable, MAX_ACTIVE_FONT_BYTES};
use crate::storefront::FileHash;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Each document records the hashes of all.
const MAX_ACTIVE: usize = 16;
/// With those that are kept for issued documents.
const MAX_STORED: usize = 200;

/// Makes an upload the last fallback font. A font that is active already keeps its place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddFont {
    pub upload: UploadId,
    pub hash: FileHash,
    pub name: String,
}

impl Execute for AddFont {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let upload = file_upload(&*ctx.tx, self.upload)?;
        let pieces = upload.all_pieces()?;
        let mut fonts = Fonts::read(&*ctx.tx)?;
        if !fonts.hashes().contains(&self.hash) {
            let hash = self.hash;
            let name = self.name.clone();
            let is_kept = fonts.get(&self.hash).is_some();
            fonts.0.retain(|font| font.hash != hash);
            fonts.0.push(Font { hash, name, bytes: upload.bytes, pieces, is_active: true, is_kept });
            check_limits(&fonts)?;
            ctx.tx.put::<FontsTable>(&(), &fonts)?;
        }
        ctx.tx.delete::<FileUploads>(&self.upload)?;
        Ok(Outcome::Done)
    }
}

fn check_limits(fonts: &Fonts) -> Result<(), Rejection> {
    let bytes: u64 = fonts.active().map(|font| font.bytes).sum();
    let detail = if fonts.active().count() > MAX_ACTIVE || bytes > MAX_ACTIVE_FONT_BYTES {
        let size = FileSize(MAX_ACTIVE_FONT_BYTES).to_string();
        detail!(
            "invoices can have {limit} fonts of {size} in all: remove one first",
            limit = MAX_ACTIVE,
            size
        )
    } else if fonts.0.len() > MAX_STORED {
        detail!("the shop keeps {limit} fonts already: add one of those again instead", limit = MAX_STORED)
    } else {
        return Ok(());
    };
    Err(Rejection::new(Code::LimitReached, detail))
}
