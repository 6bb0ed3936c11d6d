//! The records of promotions. They are stored by position: append only.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};

use crate::catalog::{Sku, Slug};
use crate::codes::Code;
use crate::money::Money;
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::{Area, Item, Percent};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

/// The maximum number of codes of a cart.
pub const MAX_CODES: usize = 5;
/// The maximum number of automatic promotions that are neither paused nor ended. Every cart is compared with all of them.
pub const MAX_AUTOMATIC: usize = 200;

table!(
    /// Promotions by name.
    Promotions: Slug => Promotion,
    audit: Whole(|key| format!("promotions/{key}")), secrets: None, files: None, personal: None;

    /// Promotions by code, including single-use codes.
    PromotionsByCode: String => PromotionName,
    audit: None, secrets: None, files: None, personal: None;

    /// The promotions that need no code and are not paused. Those that ended long ago may be missing.
    AutomaticPromotions: Slug => Present,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionName(pub Slug);

storage::versioned!(PromotionName, 1);

/// A discount and its conditions, all of which must be met. Amounts include tax if the shop's prices do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Promotion {
    /// Identifies the promotion and its uses.
    pub name: Slug,
    /// The title displayed to shoppers.
    pub title: Option<String>,
    /// The code that shoppers enter, case-insensitive. A promotion without a code or `single_use_codes`
    /// applies automatically.
    pub code: Option<String>,
    #[serde(default)]
    pub paused: bool,
    pub kind: PromotionKind,
    pub percent: Option<Percent>,
    /// One amount for each currency in which the promotion applies.
    #[serde(default)]
    pub amounts: Vec<Money>,
    #[serde(default)]
    pub tiers: Vec<QuantityTier>,
    /// The number of units in a set that are charged at full price.
    pub buy: Option<u32>,
    /// The number of units in a set that are discounted.
    pub get: Option<u32>,
    /// The products that are discounted in a set. If empty, the same as `products`.
    #[serde(default)]
    pub get_products: Selection,
    /// The maximum number of sets per order.
    pub max_sets: Option<u32>,
    /// The eligible products. If empty, all products are eligible.
    #[serde(default)]
    pub products: Selection,
    /// Whether to exclude products that are already priced below their base price or compare-at price.
    #[serde(default)]
    pub not_on_reduced: bool,
    /// The minimum subtotal of the eligible products before discounts, per currency.
    #[serde(default)]
    pub min_subtotals: Vec<Money>,
    /// The minimum quantity of the eligible products.
    pub min_quantity: Option<u32>,
    /// The customer must be in one of these groups. If empty, any customer qualifies.
    #[serde(default)]
    pub groups: Vec<Slug>,
    /// The order's destination must be in one of these areas. If empty, any destination qualifies.
    #[serde(default)]
    pub areas: Vec<Area>,
    #[serde(default)]
    pub first_order: bool,
    pub from: Option<Timestamp>,
    /// The time at which the promotion stops applying (exclusive).
    pub until: Option<Timestamp>,
    /// The promotion classes that this promotion can be combined with. Both promotions must allow the
    /// combination.
    #[serde(default)]
    pub combines_with: Vec<PromotionClass>,
    pub max_uses: Option<u32>,
    /// The maximum number of uses per customer. Uses are counted per customer and per verified email address,
    /// starting when this limit is set.
    pub max_uses_per_customer: Option<u32>,
    /// Whether shoppers can get the promotion without signing in. If unset, they can unless it has `first_order`
    /// or `max_uses_per_customer`. With `allowed`, these limits count each email address that a guest enters.
    #[serde(default, with = "Since::<9>", skip_serializing_if = "storage::since::is_omitted")]
    pub guests: Option<Guests>,
    /// The products that are neither discounted nor counted towards a minimum.
    #[serde(default, with = "Since::<9>", skip_serializing_if = "storage::since::is_omitted")]
    pub excluded: Selection,
    /// The names of the shipping methods that `free_shipping` applies to. If empty, it applies to all.
    #[serde(default, with = "Since::<9>", skip_serializing_if = "storage::since::is_omitted")]
    pub shipping_methods: Vec<Slug>,
    /// Whether shoppers need one of the promotion's generated codes, each of which is valid for one order. Such
    /// a promotion has no `code`.
    #[serde(default, with = "Since::<9>", skip_serializing_if = "storage::since::is_omitted")]
    pub single_use_codes: bool,
}

storage::versioned!(Promotion, 1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = PromotionGuests)]
pub enum Guests {
    Allowed,
    Refused,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PromotionKind {
    /// Each unit costs at most `amounts`.
    ProductPrice,
    /// For every `buy` units, the cheapest `get` additional units are free, or discounted by `percent`.
    BuyXGetY,
    /// The percentage of the highest tier in `tiers` that the eligible quantity reaches.
    QuantityTiers,
    /// `percent` off each line.
    ProductPercentage,
    /// `amounts` off each unit.
    ProductAmount,
    /// `percent` off the subtotal of the eligible products.
    OrderPercentage,
    /// `amounts` off the subtotal of the eligible products.
    OrderAmount,
    /// Shipping is free, or discounted by `percent`. If `amounts` is set, it caps the discount.
    FreeShipping,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PromotionClass {
    Product,
    Order,
    Shipping,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuantityTier {
    /// The minimum quantity.
    pub from: u32,
    pub percent: Percent,
}

/// Products that match any of these SKUs, categories or tags.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Selection {
    pub skus: BTreeSet<Sku>,
    pub categories: BTreeSet<Slug>,
    pub tags: BTreeSet<String>,
}

/// The effect of a promotion on a cart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PromotionResult {
    pub name: Slug,
    pub title: Option<String>,
    pub code: Option<String>,
    pub status: PromotionStatus,
    /// The discount in minor units.
    pub amount: i64,
}

/// Whether a promotion applies, or why it does not. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PromotionStatus {
    Applied,
    /// The promotion cannot be combined with another offer that is at least as good.
    BetterOffer,
    /// There is nothing left to discount.
    NoSaving,
    NotStarted,
    Ended,
    OtherCurrency,
    OtherGroup,
    OtherArea,
    NoEligibleGoods,
    SubtotalTooLow,
    TooFewUnits,
    NotFirstOrder,
    UsedUp,
    UsedByCustomer,
    /// The remaining uses are reserved by unpaid orders, and may be released.
    Held,
    /// The promotion is not available to guests.
    SignInRequired,
    OtherShippingMethod,
}

/// Returns the promotion with this code. Its `code` is set even if that is a single-use code.
pub fn by_code(read: &dyn ReadBytes, code: &str) -> Result<Option<Promotion>, Fault> {
    let code = code.to_owned();
    let Some(PromotionName(name)) = read.get::<PromotionsByCode>(&code)? else { return Ok(None) };
    let code = Some(code);
    let found = read.get::<Promotions>(&name)?.filter(|found| found.single_use_codes || found.code == code);
    Ok(found.map(|found| Promotion { code, ..found }))
}

impl Promotion {
    /// Returns a number that changes with the content, and is never 0. It fits into a JSON number.
    pub fn revision(&self) -> Result<u64, Fault> {
        Ok(crate::precondition::content_revision(&storage::encode(self)?))
    }

    /// Returns whether a discount on shipping applies to this method.
    pub(super) fn covers(&self, method: Option<&ShippingMethod>) -> bool {
        self.shipping_methods.is_empty()
            || method.is_some_and(|method| self.shipping_methods.contains(&method.name))
    }

    pub(crate) fn not_running(&self, now: Timestamp) -> Option<PromotionStatus> {
        let early = self.from.filter(|from| now < *from).map(|_| PromotionStatus::NotStarted);
        early.or(self.until.filter(|until| *until <= now).map(|_| PromotionStatus::Ended))
    }

    /// Returns whether it has a limit for each customer, and the merchant has not said whether guests get it. They escape
    /// that limit below [`crate::version::GUEST_LIMITS_SINCE`].
    pub fn is_unlimited_for_guests(&self, now: Timestamp) -> bool {
        (self.first_order || self.max_uses_per_customer.is_some())
            && self.guests.is_none()
            && self.groups.is_empty()
            && !self.paused
            && self.not_running(now) != Some(PromotionStatus::Ended)
    }

    /// Returns the promotion without the conditions that an order has met already, if it reduces each unit alike.
    pub(crate) fn for_further_units(self) -> Option<Self> {
        let is_per_unit = match self.kind {
            PromotionKind::ProductPrice | PromotionKind::ProductPercentage | PromotionKind::ProductAmount => {
                true
            }
            PromotionKind::OrderPercentage => self.amounts.is_empty(),
            _ => false,
        };
        is_per_unit.then_some(Self {
            min_subtotals: Vec::new(),
            min_quantity: None,
            from: None,
            until: None,
            ..self
        })
    }

    pub fn selections(&self) -> [&Selection; 3] {
        [&self.products, &self.get_products, &self.excluded]
    }

    pub(crate) fn needs_labels(&self) -> bool {
        self.selections().iter().any(|goods| !goods.categories.is_empty() || !goods.tags.is_empty())
    }

    pub(super) fn result(&self, status: PromotionStatus) -> PromotionResult {
        PromotionResult {
            name: self.name.clone(),
            title: self.title.clone(),
            code: self.code.clone(),
            status,
            amount: 0,
        }
    }
}

impl PromotionKind {
    pub fn class(self) -> PromotionClass {
        match self {
            Self::ProductPrice
            | Self::BuyXGetY
            | Self::QuantityTiers
            | Self::ProductPercentage
            | Self::ProductAmount => PromotionClass::Product,
            Self::OrderPercentage | Self::OrderAmount => PromotionClass::Order,
            Self::FreeShipping => PromotionClass::Shipping,
        }
    }

    /// Orders promotions that apply together. Percentages come before amounts, which saves the shopper most.
    pub(super) fn turn(self) -> (u8, u8) {
        (self.class() as u8, self as u8)
    }
}

impl Selection {
    pub fn is_empty(&self) -> bool {
        self.skus.is_empty() && self.categories.is_empty() && self.tags.is_empty()
    }

    pub(super) fn has(&self, item: &Item<'_>) -> bool {
        self.is_empty() || self.names(item)
    }

    pub(super) fn names(&self, item: &Item<'_>) -> bool {
        self.skus.contains(item.sku)
            || item.categories.iter().any(|category| self.categories.contains(category))
            || item.tags.iter().any(|tag| self.tags.contains(tag))
    }
}

impl PromotionStatus {
    /// Returns how an order with such a code is refused; `None` if it is taken.
    pub(crate) fn refusal(self) -> Option<(Code, &'static str)> {
        let unfit = |detail| Some((Code::CouponNotApplicable, detail));
        match self {
            Self::Applied | Self::BetterOffer | Self::NoSaving => None,
            Self::NotStarted => unfit("the code is not valid yet"),
            Self::Ended => unfit("the code is no longer valid"),
            Self::OtherCurrency => unfit("the code is not valid for this currency"),
            Self::OtherGroup => unfit("the code is not valid for this customer"),
            Self::OtherArea => unfit("the code is not valid for this destination"),
            Self::OtherShippingMethod => unfit("the code is not valid for this shipping method"),
            Self::NoEligibleGoods => unfit("the code does not apply to these products"),
            Self::SubtotalTooLow => unfit("the code requires a higher subtotal"),
            Self::TooFewUnits => unfit("the code requires a higher quantity"),
            Self::NotFirstOrder => unfit("the code is valid only for a first order"),
            Self::SignInRequired => unfit("the code is for customers who are signed in: sign in to use it"),
            Self::UsedUp => Some((Code::CouponExhausted, "the code has reached its usage limit")),
            Self::UsedByCustomer => Some((Code::CouponExhausted, "this customer has already used the code")),
            Self::Held => {
                Some((Code::CouponHeld, "the remaining uses of the code are reserved by unpaid orders"))
            }
        }
    }
}
