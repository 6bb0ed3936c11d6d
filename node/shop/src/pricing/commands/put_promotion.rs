use serde::{Deserialize, Serialize};
use storage::{Read, Span};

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
use crate::version::ENDED_OFFERS_SINCE;

/// The number of ended promotions that stay among the automatic ones when another is added.
const MAX_ENDED: usize = 200;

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
            make_room(ctx, &self.promotion)?;
            ctx.tx.put::<AutomaticPromotions>(name, &Present)?;
        }
        ctx.tx.put::<Promotions>(name, &self.promotion)?;
        rules::changed(ctx)?;
        Ok(Outcome::Done)
    }
}

/// Rejects an automatic promotion beyond the limit. Ended ones stay listed for the edits of their orders, but only the
/// latest, because every node keeps the list in memory.
fn make_room(ctx: &mut Ctx<'_, '_>, new: &Promotion) -> Result<(), Halt> {
    let ended_at = |promotion: &Promotion| {
        promotion.until.filter(|until| *until <= ctx.now && ctx.active_version >= ENDED_OFFERS_SINCE)
    };
    let mut counted = 0;
    let mut ended = Vec::new();
    for entry in ctx.tx.scan::<AutomaticPromotions>(Span::all()) {
        let (name, _) = entry?;
        match ctx.tx.get::<Promotions>(&name)?.as_ref().and_then(ended_at) {
            Some(at) => ended.push((at, name)),
            None => counted += 1,
        }
    }
    if counted >= MAX_AUTOMATIC && ended_at(new).is_none() {
        let detail =
            format!("a shop can have at most {MAX_AUTOMATIC} automatic promotions: pause or delete one");
        return Err(Rejection::new(Code::LimitReached, detail).into());
    }
    ended.sort();
    for (_, name) in ended.iter().rev().skip(MAX_ENDED) {
        ctx.tx.delete::<AutomaticPromotions>(name)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};
    use storage::{Read, Span};

    use super::{AutomaticPromotions, MAX_AUTOMATIC, MAX_ENDED, PutPromotion};
    use crate::Code;
    use crate::testing::Harness;

    #[test]
    fn ended_promotions_leave_room_for_new_ones() {
        let mut shop = Harness::new();
        shop.active_version = 11;
        let until = shop.now().plus_millis(60_000);
        let put = |name: &str, until| {
            let promotion =
                json!({"name": name, "kind": "order_percentage", "percent": "10", "until": until});
            PutPromotion { promotion: from_value(promotion).unwrap() }
        };
        for number in 0..MAX_AUTOMATIC {
            shop.ok(put(&format!("week-{number}"), Some(until)));
        }
        shop.active_version = 12;
        assert_eq!(shop.refused(put("next", None)).code, Code::LimitReached);
        shop.pass_millis(60_000);
        shop.active_version = 11;
        assert_eq!(shop.refused(put("next", None)).code, Code::LimitReached);
        shop.active_version = 12;
        shop.ok(put("past", Some(until)));
        shop.ok(put("next", None));
        assert_eq!(shop.view().scan::<AutomaticPromotions>(Span::all()).count(), MAX_ENDED + 1);
    }
}
