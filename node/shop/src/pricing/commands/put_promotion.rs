use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::promotion::{
    AutomaticPromotions, MAX_AUTOMATIC, Promotion, PromotionName, Promotions, PromotionsByCode,
};
use crate::pricing::{check_areas, rules};
use crate::rejection::{Halt, Rejection};
use crate::tables::Present;

/// Creates a promotion, or replaces the one with its name. Its uses stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutPromotion {
    pub promotion: Promotion,
}

impl Execute for PutPromotion {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Promotion { name, code, paused, single_use_codes, .. } = &self.promotion;
        let before = ctx.tx.get::<Promotions>(name)?;
        check_areas(ctx, "/areas", &self.promotion.areas, &before.iter().flat_map(|before| &before.areas))?;
        if let Some(before) = before {
            if before == self.promotion {
                return Ok(Outcome::Done);
            }
            super::delete_promotion::unlist(ctx, &before)?;
        }
        if let Some(code) = code {
            if let Some(PromotionName(other)) = ctx.tx.get::<PromotionsByCode>(code)? {
                return Err(Rejection::at(
                    Code::AlreadyExists,
                    "/code",
                    format!("promotion {other} has this code"),
                )
                .into());
            }
            ctx.tx.put::<PromotionsByCode>(code, &PromotionName(name.clone()))?;
        } else if !paused && !single_use_codes {
            let others =
                ctx.tx.scan::<AutomaticPromotions>(storage::Span::all()).collect::<Result<Vec<_>, _>>()?;
            if others.len() >= MAX_AUTOMATIC {
                let detail = format!(
                    "a shop can have at most {MAX_AUTOMATIC} automatic promotions: pause or delete one"
                );
                return Err(Rejection::new(Code::LimitReached, detail).into());
            }
            ctx.tx.put::<AutomaticPromotions>(name, &Present)?;
        }
        ctx.tx.put::<Promotions>(name, &self.promotion)?;
        rules::changed(ctx)?;
        Ok(Outcome::Done)
    }
}
