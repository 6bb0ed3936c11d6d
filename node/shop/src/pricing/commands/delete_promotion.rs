use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::Slug;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::promotion::{AutomaticPromotions, Promotion, Promotions, PromotionsByCode, codes};
use crate::pricing::rules;
use crate::rejection::{Halt, Rejection};

/// Deletes a promotion. Orders keep their discounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletePromotion {
    pub name: Slug,
}

impl Execute for DeletePromotion {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Some(promotion) = ctx.tx.get::<Promotions>(&self.name)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no promotion {}", self.name)).into());
        };
        // They would be valid again for a later promotion with this name.
        if codes::count(&*ctx.tx, &self.name)? > 0 {
            return Err(Rejection::new(
                Code::Conflict,
                "the promotion has single-use codes: delete them first",
            )
            .into());
        }
        unlist(ctx, &promotion)?;
        ctx.tx.delete::<Promotions>(&self.name)?;
        rules::changed(ctx)?;
        Ok(Outcome::Done)
    }
}

/// Removes a promotion from the index by which carts find it.
pub(super) fn unlist(ctx: &mut Ctx<'_, '_>, promotion: &Promotion) -> Result<(), Halt> {
    match &promotion.code {
        Some(code) => ctx.tx.delete::<PromotionsByCode>(code)?,
        None => ctx.tx.delete::<AutomaticPromotions>(&promotion.name)?,
    };
    Ok(())
}
