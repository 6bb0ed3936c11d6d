use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::oauth::IdTokenKeys;
use crate::rejection::{Halt, Rejection};

/// From now on this key signs no ID tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetireIdTokenKey {
    pub key_id: String,
}

impl Execute for RetireIdTokenKey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(mut key) = ctx.tx.get::<IdTokenKeys>(&self.key_id)? else {
            return Err(
                Rejection::new(Code::NotFound, format!("there is no signing key {}", self.key_id)).into()
            );
        };
        if key.retired_at.is_none() {
            key.retired_at = Some(ctx.now);
            ctx.tx.put::<IdTokenKeys>(&self.key_id, &key)?;
        }
        Ok(crate::Outcome::Done)
    }
}
