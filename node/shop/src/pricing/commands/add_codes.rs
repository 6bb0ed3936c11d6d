use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::Slug;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::promotion::codes::{self, CodeCount, CodeCounts, MAX_PER_PROMOTION, SingleUseCodes};
use crate::pricing::promotion::{PromotionName, Promotions, PromotionsByCode};
use crate::rejection::{Halt, Rejection};
use crate::tables::Present;

/// Adds single-use codes to a promotion. The node has generated them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddCodes {
    pub name: Slug,
    pub codes: Vec<String>,
}

impl Execute for AddCodes {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let name = &self.name;
        let Some(promotion) = ctx.tx.get::<Promotions>(name)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no promotion {name}")).into());
        };
        if !promotion.single_use_codes {
            let detail = format!("promotion {name} takes no generated codes: set `single_use_codes` first");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        let count = codes::count(&*ctx.tx, name)? + self.codes.len() as u64;
        if count > MAX_PER_PROMOTION {
            let detail = format!("a promotion can have at most {MAX_PER_PROMOTION} codes");
            return Err(Rejection::at(Code::LimitReached, "/count", detail).into());
        }
        for code in &self.codes {
            // The codes follow from the request, whose response is kept for some days only.
            if ctx.tx.contains::<PromotionsByCode>(code)? {
                let detail = "one of the codes exists already: use a new Idempotency-Key";
                return Err(Rejection::new(Code::Conflict, detail).into());
            }
            ctx.tx.put::<PromotionsByCode>(code, &PromotionName(name.clone()))?;
            ctx.tx.put::<SingleUseCodes>(&(name.clone(), code.clone()), &Present)?;
        }
        ctx.tx.put::<CodeCounts>(name, &CodeCount(count))?;
        Ok(Outcome::Done)
    }
}
