use serde::{Deserialize, Serialize};

use crate::catalog::{PrivateFiles, Slug};
use crate::command::Execute;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Deletes a private file. The node looks for variants that have it first, because that reads all SKUs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteFile {
    pub key: Slug,
}

impl Execute for DeleteFile {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if !ctx.tx.delete::<PrivateFiles>(&self.key)? {
            return Err(Rejection::new(Code::NotFound, format!("there is no file {}", self.key)).into());
        }
        Ok(Outcome::Done)
    }
}
