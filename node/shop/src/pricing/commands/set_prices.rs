use std::collections::btree_map::{BTreeMap, Entry};

use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{MAX_PRICE_RULES, Products, Sku, Skus, Slug, save};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::{PriceRule, check_areas};
use crate::rejection::{Halt, Rejection};
use crate::version::COMPRESSED_COMMANDS_SINCE;

/// A product that is changed travels whole, in a log entry of at most 256 KiB.
const MAX_PRODUCT_BYTES: usize = 240 * 1024;
/// Price rules compress to much less than half. An import stores a product twice, in one record of at most 1 MiB.
const MAX_COMPRESSED_PRODUCT_BYTES: usize = 440 * 1024;

/// Replaces the price rules of variants: of all that are named, or of none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPrices {
    pub variants: Vec<(Sku, Vec<PriceRule>)>,
    /// The one price list whose rules are replaced; `None`: all rules are.
    pub list: Option<Slug>,
}

impl Execute for SetPrices {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut changed = BTreeMap::new();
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
            let (content, _) = match changed.entry(record.product) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(place) => {
                    let product = ctx.tx.get::<Products>(&record.product)?.ok_or_else(missing)?;
                    place.insert((product.content(), product))
                }
            };
            let variant =
                content.variants.iter_mut().find(|variant| variant.sku == *sku).ok_or_else(missing)?;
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
            if kept.len() > MAX_PRICE_RULES {
                return Err(refuse(
                    Code::LimitReached,
                    "rules",
                    format!("{sku} would have more than {MAX_PRICE_RULES} rules"),
                )
                .into());
            }
        }
        let is_compressed = ctx.active_version >= COMPRESSED_COMMANDS_SINCE;
        let most = if is_compressed { MAX_COMPRESSED_PRODUCT_BYTES } else { MAX_PRODUCT_BYTES };
        for (id, (content, before)) in changed.iter().filter(|(_, (content, before))| !before.has(content)) {
            if storage::encode(content)?.len() > most.max(storage::encode(&before.content())?.len()) {
                let detail = format!(
                    "product {} would have too many price rules to be edited: use a promotion",
                    content.slug
                );
                return Err(Rejection::new(Code::LimitReached, detail).into());
            }
            save::save(ctx, *id, Some(before), content, "")?;
        }
        Ok(Outcome::Done)
    }
}
