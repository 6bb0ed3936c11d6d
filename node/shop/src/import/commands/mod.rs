//! The commands of imports, one file each.

mod add_items;
mod create;
mod erase_preview;
mod people;
mod step;
mod trim;
mod undo_step;

crate::commands! {
    "import":
    "create" => create::CreateImport { adds_data: true, audited: true, restore: Discard, since: 9, summary: "started an import" },
    "add_items" => add_items::AddItems { adds_data: true, audited: false, restore: Discard, since: 9 },
    "step" => step::Step { adds_data: true, audited: true, restore: Compare, since: 9, summary: "imported records" },
    "undo" => undo_step::UndoStep { adds_data: true, audited: true, restore: Compare, since: 9, summary: "undid part of an import" },
    "trim" => trim::TrimImports { adds_data: false, audited: false, restore: Discard, since: 9 },
    "erase_preview" => erase_preview::ErasePreview { adds_data: false, audited: false, restore: Repeat, erases: true, since: 10, summary: "erased an import's preview" },
    "people" => people::ImportPeople { adds_data: true, audited: true, restore: Compare, since: 12, summary: "imported customers or subscribers" },
}

pub use people::MAX_PEOPLE;

use crate::ids::JobId;
use crate::import::{Import, queries};
use crate::{Code, Ctx, Halt, Rejection};

/// Returns an import that has not expired.
fn find(ctx: &Ctx<'_, '_>, id: JobId) -> Result<Import, Halt> {
    let found = queries::import(&*ctx.tx, id)?.filter(|import| ctx.now < import.expires_at);
    found.ok_or_else(|| Rejection::new(Code::NotFound, "this import does not exist, or has expired").into())
}
