use serde::{Deserialize, Serialize};

use crate::catalog::Slug;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::promotion::PromotionsByCode;
use crate::pricing::promotion::codes::{self, CodeCount, CodeCounts, MAX_CODES_PER_COMMAND, SingleUseCodes};
use crate::rejection::Halt;

/// Deletes up to [`MAX_CODES_PER_COMMAND`] single-use codes of a promotion. Orders keep their discounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteCodes {
    pub name: Slug,
}

impl Execute for DeleteCodes {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let name = &self.name;
        let deleted = codes::list(&*ctx.tx, name, None, MAX_CODES_PER_COMMAND)?;
        let left = codes::count(&*ctx.tx, name)?.saturating_sub(deleted.len() as u64);
        for code in deleted {
            ctx.tx.delete::<PromotionsByCode>(&code)?;
            ctx.tx.delete::<SingleUseCodes>(&(name.clone(), code))?;
        }
        if left == 0 {
            ctx.tx.delete::<CodeCounts>(name)?;
        } else {
            ctx.tx.put::<CodeCounts>(name, &CodeCount(left))?;
        }
        Ok(Outcome::Done)
    }
}
