use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{Content, MAX_PRICE_RULES, Sku, Skus, Slug, VariantEdits};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::{PriceRule, check_areas, drop_ended_rules};
use crate::rejection::{Halt, Rejection};
use crate::version::{ENDED_OFFERS_SINCE, LARGE_PRODUCTS_SINCE};

/// Below [`LARGE_PRODUCTS_SINCE`], a product that is changed travels whole, in a log entry of at most 256 KiB.
const MAX_PRODUCT_BYTES: usize = 240 * 1024;

/// Replaces the price rules of variants: of all that are named, or of none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPrices {
    pub variants: Vec<(Sku, Vec<PriceRule>)>,
    /// The one price list whose rules are replaced; `None`: all rules are.
    pub list: Option<Slug>,
}

impl Execute for SetPrices {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut changed = VariantEdits::default();
        for (at, (sku, rules)) in self.variants.iter().enumerate() {
            let refuse = |code, member: &str, detail: String| {
                Rejection::at(code, format!("/variants/{at}/{member}"), detail)
            };
            let missing = || refuse(Code::NotFound, "sku", format!("there is no SKU {sku}"));
            let record = ctx.tx.get::<Skus>(sku)?.ok_or_else(missing)?;
            if let Some(rule) = rules.iter().find(|rule| record.price_in(rule.price.currency).is_none()) {
                return Err(refuse(
                    Code::InvalidValue,
                    "rules",
                    format!("{sku} has no base price in {}", rule.price.currency),
                )
                .into());
            }
            let variant = changed.variant(ctx, record.product, sku)?.ok_or_else(missing)?;
            let kept = &mut variant.details.price_rules;
            let areas = rules.iter().flat_map(|rule| &rule.areas);
            check_areas(
                ctx,
                format_args!("/variants/{at}/rules"),
                areas,
                &kept.iter().flat_map(|rule| &rule.areas),
            )?;
            kept.retain(|rule| self.list.as_ref().is_some_and(|list| rule.list != *list));
            kept.extend_from_slice(rules);
            kept.sort_by(|a, b| a.list.cmp(&b.list));
            if ctx.active_version >= ENDED_OFFERS_SINCE {
                drop_ended_rules(kept, ctx.now);
            }
            if kept.len() > MAX_PRICE_RULES {
                return Err(refuse(
                    Code::LimitReached,
                    "rules",
                    format!("{sku} would have more than {MAX_PRICE_RULES} rules"),
                )
                .into());
            }
        }
        for (id, product) in changed.into_products() {
            if ctx.active_version < LARGE_PRODUCTS_SINCE {
                check_size(&product.contents())?;
            }
            product.save(ctx, id)?;
        }
        Ok(Outcome::Done)
    }
}

fn check_size([before, after]: &[Content; 2]) -> Result<(), Halt> {
    if storage::encode(after)?.len() > MAX_PRODUCT_BYTES.max(storage::encode(before)?.len()) {
        let detail =
            format!("product {} would have too many price rules to be edited: use a promotion", after.slug);
        return Err(Rejection::new(Code::LimitReached, detail).into());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use storage::Read;

    use super::{MAX_PRICE_RULES, PriceRule, SetPrices, Skus};
    use crate::order::testing::{Desk, sku};
    use crate::{Code, Currency, Money};

    #[test]
    fn an_ended_rule_leaves_room_for_a_new_one() {
        let mut shop = Desk::new().harness;
        shop.active_version = 12;
        let end = shop.now().plus_millis(60_000);
        let set = |list: &str, count: usize| {
            let rule = |number: usize| PriceRule {
                price: Money::new(500, Currency::EUR),
                list: list.parse().unwrap(),
                from: None,
                until: (list == "old").then(|| end.plus_millis(number as u64)),
                min_quantity: None,
                group: None,
                areas: Vec::new(),
            };
            let variants = vec![(sku("TEA-1"), (0..count).map(rule).collect())];
            SetPrices { variants, list: Some(list.parse().unwrap()) }
        };
        shop.ok(set("old", MAX_PRICE_RULES));
        assert_eq!(shop.refused(set("new", 1)).code, Code::LimitReached);
        shop.pass_millis(120_000);
        shop.ok(set("new", 1));
        let rules = shop.view().get::<Skus>(&sku("TEA-1")).unwrap().unwrap().details.price_rules;
        assert_eq!(rules.len(), MAX_PRICE_RULES);
        assert!(rules.iter().all(|rule| rule.until != Some(end)), "the earliest goes");
    }
}
