//! The records of promotions. They are stored by position: append only.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Since};

use crate::catalog::{Sku, Slug};
use crate::codes::Code;
use crate::money::Money;
use crate::pricing::{Area, Item, Percent};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

/// The most codes of a cart.
pub const MAX_CODES: usize = 5;
/// The most automatic promotions that are not paused. Every cart is compared with all of them.
pub const MAX_AUTOMATIC: usize = 200;

table!(
    /// Promotions by name.
    Promotions, PROMOTIONS, Slug => Promotion
);

table!(
    /// Promotions by code.
    PromotionsByCode, PROMOTIONS_BY_CODE, String => PromotionName
);

table!(
    /// The promotions that need no code and are not paused.
    AutomaticPromotions, AUTOMATIC_PROMOTIONS, Slug => Present
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionName(pub Slug);

storage::versioned!(PromotionName, 1);

/// A discount with its conditions, all of which must hold. Amounts are gross if the shop's prices are.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub struct Promotion {
    /// Identifies the promotion and its uses.
    pub name: Slug,
    /// What shoppers read.
    pub title: Option<String>,
    /// What shoppers enter, in any letter case. Without a code the promotion is automatic.
    pub code: Option<String>,
    #[serde(default)]
    pub paused: bool,
    pub kind: PromotionKind,
    pub percent: Option<Percent>,
    /// One for each currency in which the promotion applies.
    #[serde(default)]
    pub amounts: Vec<Money>,
    #[serde(default)]
    pub tiers: Vec<QuantityTier>,
    /// The units of a set that are paid in full.
    pub buy: Option<u32>,
    /// The units of a set that are reduced.
    pub get: Option<u32>,
    /// What is reduced in a set. Empty: the same as `products`.
    #[serde(default)]
    pub get_products: Selection,
    /// The most sets of an order.
    pub max_sets: Option<u32>,
    /// The eligible goods. Empty: all.
    #[serde(default)]
    pub products: Selection,
    /// Whether goods below their base price or compare-at price are left out.
    #[serde(default)]
    pub not_on_reduced: bool,
    /// The least subtotal of the eligible goods before discounts, for each currency.
    #[serde(default)]
    pub min_subtotals: Vec<Money>,
    /// The least units of the eligible goods.
    pub min_quantity: Option<u32>,
    /// The customer's group is one of these. Empty: anybody.
    #[serde(default)]
    pub groups: Vec<Slug>,
    /// The order goes to one of these. Empty: anywhere.
    #[serde(default)]
    pub areas: Vec<Area>,
    #[serde(default)]
    pub first_order: bool,
    pub from: Option<Timestamp>,
    /// The first moment at which it no longer applies.
    pub until: Option<Timestamp>,
    /// The classes beside which it may apply. Both sides must agree.
    #[serde(default)]
    pub combines_with: Vec<PromotionClass>,
    pub max_uses: Option<u32>,
    /// Counted by customer and by proven email address, from the time at which it is set.
    pub max_uses_per_customer: Option<u32>,
    /// Whether shoppers get it without signing in. `first_order` and `max_uses_per_customer` do not hold for guests,
    /// who can type any email address. Without a value they get it, and such a limit is a finding. Needs active version 9.
    // Older releases of shopctl refuse unknown fields, hence the skip.
    #[serde(default, with = "Since::<9>", skip_serializing_if = "storage::since::is_omitted")]
    pub guests: Option<Guests>,
}

storage::versioned!(Promotion, 1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema), schema(as = PromotionGuests))]
pub enum Guests {
    Allowed,
    Refused,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub enum PromotionKind {
    /// Each unit costs at most `amounts`.
    ProductPrice,
    /// For `buy` units, the cheapest `get` further ones are free, or reduced by `percent`.
    BuyXGetY,
    /// The percentage of the highest of `tiers` that the eligible units reach.
    QuantityTiers,
    /// `percent` off each line.
    ProductPercentage,
    /// `amounts` off each unit.
    ProductAmount,
    /// `percent` off the eligible goods together.
    OrderPercentage,
    /// `amounts` off the eligible goods together.
    OrderAmount,
    /// Shipping is free, or reduced by `percent`; by at most `amounts`, if there are any.
    FreeShipping,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub enum PromotionClass {
    Product,
    Order,
    Shipping,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub struct QuantityTier {
    /// The least units.
    pub from: u32,
    pub percent: Percent,
}

/// Goods with any of these SKUs, categories or tags.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub struct Selection {
    pub skus: BTreeSet<Sku>,
    pub categories: BTreeSet<Slug>,
    pub tags: BTreeSet<String>,
}

/// What a promotion does for a cart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub struct PromotionResult {
    pub name: Slug,
    pub title: Option<String>,
    pub code: Option<String>,
    pub status: PromotionStatus,
    /// The saving in minor units.
    pub amount: i64,
}

/// Whether a promotion applies, or why not. New releases may add more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
pub enum PromotionStatus {
    Applied,
    /// The cart costs no more without it: it does not combine with a better one.
    BetterOffer,
    /// There is nothing left to take off.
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
    /// Unpaid orders hold the last uses. They may come back.
    Held,
    /// The promotion is not for guests.
    SignInRequired,
}

/// Returns the promotion with this code.
pub fn by_code(read: &impl Read, code: &str) -> Result<Option<Promotion>, Fault> {
    read.get::<PromotionsByCode>(&code.to_owned())?.map_or(Ok(None), |name| read.get::<Promotions>(&name.0))
}

impl Promotion {
    pub(crate) fn not_running(&self, now: Timestamp) -> Option<PromotionStatus> {
        let early = self.from.filter(|from| now < *from).map(|_| PromotionStatus::NotStarted);
        early.or(self.until.filter(|until| *until <= now).map(|_| PromotionStatus::Ended))
    }

    /// Returns whether guests escape a limit for each customer, and the merchant has not said that they may.
    pub fn is_unlimited_for_guests(&self, now: Timestamp) -> bool {
        (self.first_order || self.max_uses_per_customer.is_some())
            && self.guests.is_none()
            && self.groups.is_empty()
            && !self.paused
            && self.not_running(now) != Some(PromotionStatus::Ended)
    }

    pub(crate) fn needs_labels(&self) -> bool {
        [&self.products, &self.get_products]
            .iter()
            .any(|goods| !goods.categories.is_empty() || !goods.tags.is_empty())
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
        self.is_empty()
            || self.skus.contains(item.sku)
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
