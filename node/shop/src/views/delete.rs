use serde::{Deserialize, Serialize};
use storage::Read;

use super::Views;
use crate::command::Execute;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteView {
    pub list: String,
    pub name: String,
}

impl Execute for DeleteView {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let key = (self.list.clone(), self.name.clone());
        if !ctx.tx.contains::<Views>(&key)? {
            return Err(Rejection::new(Code::NotFound, "no saved view has this name").into());
        }
        ctx.tx.delete::<Views>(&key)?;
        Ok(Outcome::Done)
    }
}
