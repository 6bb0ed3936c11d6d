use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::storefront::{FileHash, ThemeFile, ThemeFiles};
use crate::{Ctx, Halt, Outcome};

/// Stores a file for a following [`AddTheme`](super::AddTheme).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddThemeFile {
    pub hash: FileHash,
    pub bytes: Vec<u8>,
}

impl Execute for AddThemeFile {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        ctx.tx.put::<ThemeFiles>(&self.hash, &ThemeFile { bytes: self.bytes.clone(), added_at: ctx.now })?;
        Ok(Outcome::Done)
    }
}
