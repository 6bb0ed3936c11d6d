use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::prices::{MAX_AREAS, check_amounts, check_period};
use crate::http::{Checks, member};
use crate::pricing::PutPromotion;
use crate::pricing::promotion::uses::Uses;
use crate::pricing::promotion::{Promotion, PromotionKind as Kind};
use crate::rejection::Rejection;
use crate::typed;

/// A promotion and its usage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PromotionView {
    pub promotion: Promotion,
    pub uses: Uses,
}

/// Returns a code as it is compared.
pub(super) fn read_code(checks: &mut Checks, pointer: &str, typed: &str) -> String {
    let code = typed::code(typed).to_uppercase();
    checks.line(pointer, &code, 1..=64);
    code
}

impl Promotion {
    pub fn command(mut self) -> Result<PutPromotion, Rejection> {
        let mut checks = Checks::new();
        self.read(&mut checks, "");
        checks.finish()?;
        Ok(PutPromotion { promotion: self })
    }

    pub(super) fn read(&mut self, checks: &mut Checks, pointer: &str) {
        let at = |name| member(pointer, name);
        self.code = self.code.as_deref().map(|typed| read_code(checks, &at("code"), typed));
        if self.code.as_ref().is_some_and(|code| code.contains(',')) {
            checks.fail(at("code"), "a promotion code must not contain a comma");
        }
        checks.optional_line(&at("title"), self.title.as_deref(), 1..=100);
        check_amounts(checks, &at("amounts"), &self.amounts);
        check_amounts(checks, &at("min_subtotals"), &self.min_subtotals);
        check_period(checks, pointer, self.from, self.until);
        let lists = [
            ("tiers", self.tiers.len(), 20),
            ("groups", self.groups.len(), 100),
            ("areas", self.areas.len(), MAX_AREAS),
            ("combines_with", self.combines_with.len(), 3),
        ];
        for (name, length, most) in lists {
            checks.length(&at(name), length, 0..=most, "items");
        }
        for (name, goods) in [("products", &self.products), ("get_products", &self.get_products)] {
            checks.length(
                &at(name),
                goods.skus.len() + goods.categories.len() + goods.tags.len(),
                0..=2_500,
                "items",
            );
            goods
                .tags
                .iter()
                .take(2_500)
                .for_each(|tag| checks.line(&member(&at(name), "tags"), tag, 1..=255));
        }
        let counts = [
            ("buy", self.buy),
            ("get", self.get),
            ("max_sets", self.max_sets),
            ("max_uses", self.max_uses),
            ("max_uses_per_customer", self.max_uses_per_customer),
        ];
        for (name, _) in counts.into_iter().filter(|(_, count)| *count == Some(0)) {
            checks.fail(at(name), "expected 1 or more");
        }
        self.check_kind(checks, pointer);
    }

    /// Rejects fields that the kind would ignore: an amount must never be mistaken for a percentage.
    fn check_kind(&self, checks: &mut Checks, pointer: &str) {
        let (needed, optional): (&[&str], &[&str]) = match self.kind {
            Kind::ProductPrice | Kind::ProductAmount | Kind::OrderAmount => (&["amounts"], &[]),
            Kind::ProductPercentage | Kind::OrderPercentage => (&["percent"], &[]),
            Kind::QuantityTiers => (&["tiers"], &[]),
            Kind::BuyXGetY => (&["buy", "get"], &["percent", "get_products", "max_sets"]),
            Kind::FreeShipping => (&[], &["percent", "amounts"]),
        };
        for (name, is_given) in [
            ("percent", self.percent.is_some()),
            ("amounts", !self.amounts.is_empty()),
            ("tiers", !self.tiers.is_empty()),
            ("buy", self.buy.is_some()),
            ("get", self.get.is_some()),
            ("get_products", !self.get_products.is_empty()),
            ("max_sets", self.max_sets.is_some()),
        ] {
            if is_given != needed.contains(&name) && !optional.contains(&name) {
                let verb = if is_given { "does not accept" } else { "needs" };
                checks.fail(member(pointer, name), format!("a promotion of this kind {verb} `{name}`"));
            }
        }
    }
}
