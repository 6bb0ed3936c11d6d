use serde::{Deserialize, Serialize};
use shop::pricing::PutPromotion;
use shop::pricing::promotion::uses::{self, Uses};
use shop::pricing::promotion::{Promotion, PromotionKind as Kind, codes};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::{detail, input};
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use super::prices::{MAX_AREAS, check_amounts, check_period};
use crate::{Checks, member};

/// A promotion and its usage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PromotionView {
    pub promotion: Promotion,
    pub uses: Uses,
    #[serde(default)]
    pub state: PromotionState,
    /// The number of single-use codes, used or not.
    #[serde(default)]
    pub codes: u64,
    /// Changes with the promotion. To avoid overwriting another change, send it as `If-Match: "rREVISION"`.
    #[serde(default)]
    pub revision: u64,
}

/// Whether shoppers can get a promotion now.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PromotionState {
    #[default]
    Active,
    Scheduled,
    Paused,
    /// `until` has passed, or confirmed orders have reached `max_uses`.
    Ended,
}

impl PromotionView {
    pub fn of(read: &dyn ReadBytes, promotion: Promotion, now: Timestamp) -> Result<Self, Fault> {
        let uses = uses::of(read, &promotion.name)?;
        let is_used_up = promotion.max_uses.is_some_and(|most| uses.used >= u64::from(most));
        let state = match () {
            () if is_used_up || promotion.until.is_some_and(|until| until <= now) => PromotionState::Ended,
            () if promotion.paused => PromotionState::Paused,
            () if promotion.from.is_some_and(|from| now < from) => PromotionState::Scheduled,
            () => PromotionState::Active,
        };
        let codes = codes::count(read, &promotion.name)?;
        let revision = promotion.revision()?;
        Ok(Self { promotion, uses, state, codes, revision })
    }
}

/// Returns a code as it is compared.
pub(super) fn read_code(checks: &mut Checks, pointer: &str, typed: &str) -> String {
    let code = input::code(typed).to_uppercase();
    checks.line(pointer, &code, 1..=64);
    code
}

pub fn put_promotion(mut promotion: Promotion) -> Result<PutPromotion, Rejection> {
    let mut checks = Checks::new();
    read_promotion(&mut promotion, &mut checks, "");
    checks.finish()?;
    Ok(PutPromotion { promotion })
}

pub fn read_promotion(promotion: &mut Promotion, checks: &mut Checks, pointer: &str) {
    let at = |name| member(pointer, name);
    promotion.code = promotion.code.as_deref().map(|typed| read_code(checks, &at("code"), typed));
    if promotion.code.as_ref().is_some_and(|code| code.contains(',')) {
        checks.fail(at("code"), detail!("a promotion code must not contain a comma"));
    }
    if promotion.single_use_codes && promotion.code.is_some() {
        checks.fail(at("code"), "a promotion with `single_use_codes` has no `code`: remove one of them");
    }
    checks.optional_line(&at("title"), promotion.title.as_deref(), 1..=100);
    check_amounts(checks, &at("amounts"), &promotion.amounts);
    check_amounts(checks, &at("min_subtotals"), &promotion.min_subtotals);
    check_period(checks, pointer, promotion.from, promotion.until);
    let lists = [
        ("tiers", promotion.tiers.len(), 20),
        ("groups", promotion.groups.len(), 100),
        ("shipping_methods", promotion.shipping_methods.len(), 100),
        ("areas", promotion.areas.len(), MAX_AREAS),
        ("combines_with", promotion.combines_with.len(), 3),
    ];
    for (name, length, most) in lists {
        checks.length(&at(name), length, 0..=most, "items");
    }
    for (name, goods) in [
        ("products", &promotion.products),
        ("get_products", &promotion.get_products),
        ("excluded", &promotion.excluded),
    ] {
        checks.length(
            &at(name),
            goods.skus.len() + goods.categories.len() + goods.tags.len(),
            0..=2_500,
            "items",
        );
        goods.tags.iter().take(2_500).for_each(|tag| checks.line(&member(&at(name), "tags"), tag, 1..=255));
    }
    let counts = [
        ("buy", promotion.buy),
        ("get", promotion.get),
        ("max_sets", promotion.max_sets),
        ("max_uses", promotion.max_uses),
        ("max_uses_per_customer", promotion.max_uses_per_customer),
    ];
    for (name, _) in counts.into_iter().filter(|(_, count)| *count == Some(0)) {
        checks.fail(at(name), detail!("expected 1 or more"));
    }
    check_kind(promotion, checks, pointer);
}

/// The fields that only some kinds have.
pub const KIND_FIELDS: [&str; 8] =
    ["percent", "amounts", "tiers", "buy", "get", "get_products", "max_sets", "shipping_methods"];

/// Returns those of [`KIND_FIELDS`] that a kind needs, and those that it may have.
pub fn fields_of(kind: Kind) -> (&'static [&'static str], &'static [&'static str]) {
    match kind {
        Kind::ProductPrice | Kind::ProductAmount | Kind::OrderAmount => (&["amounts"], &[]),
        Kind::ProductPercentage | Kind::OrderPercentage => (&["percent"], &[]),
        Kind::QuantityTiers => (&["tiers"], &[]),
        Kind::BuyXGetY => (&["buy", "get"], &["percent", "get_products", "max_sets"]),
        Kind::FreeShipping => (&[], &["percent", "amounts", "shipping_methods"]),
    }
}

/// Rejects fields that the kind would ignore: an amount must never be mistaken for a percentage.
fn check_kind(promotion: &Promotion, checks: &mut Checks, pointer: &str) {
    let (needed, optional) = fields_of(promotion.kind);
    for (name, is_given) in [
        ("percent", promotion.percent.is_some()),
        ("amounts", !promotion.amounts.is_empty()),
        ("tiers", !promotion.tiers.is_empty()),
        ("buy", promotion.buy.is_some()),
        ("get", promotion.get.is_some()),
        ("get_products", !promotion.get_products.is_empty()),
        ("max_sets", promotion.max_sets.is_some()),
        ("shipping_methods", !promotion.shipping_methods.is_empty()),
    ] {
        if is_given != needed.contains(&name) && !optional.contains(&name) {
            let verb = if is_given { "does not accept" } else { "needs" };
            checks.fail(member(pointer, name), format!("a promotion of this kind {verb} `{name}`"));
        }
    }
}
