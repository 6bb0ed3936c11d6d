//! What the return of the Union scheme asks for. Source: Annex III of Implementing Regulation (EU) 2020/194.

use serde::{Deserialize, Serialize};
use shop::Currency;
use shop::pricing::Percent;
use utoipa::ToSchema;

use crate::report::{Period, TaxBasis};

/// The VAT that was charged for other member states in a quarter. Amounts are in minor units, and never converted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OneStopShopReport {
    #[schema(example = "2026-Q4")]
    pub quarter: String,
    pub period: Period,
    /// Whether the quarter has ended. Until then, its figures grow.
    pub is_over: bool,
    /// Whether the one-stop shop is on in the tax settings now.
    pub is_enabled: bool,
    /// The shop's own member state, whose sales are left out. Null if the shop has not set up tax, or is outside the EU.
    pub home: Option<String>,
    #[serde(default)]
    pub basis: TaxBasis,
    /// The orders that count by their own date and refunds, because invoices were off for them.
    pub orders_without_invoice: u64,
    /// The quarter's sales, less what was taken back of them within the quarter.
    pub supplies: Vec<OneStopShopRow>,
    /// What was taken back of earlier quarters' sales.
    pub corrections: Vec<OneStopShopRow>,
    pub totals: Vec<OneStopShopTotal>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OneStopShopRow {
    /// The quarter of the sales.
    pub quarter: String,
    /// The member state of consumption (ISO 3166-1), or `XI` for Northern Ireland.
    pub member_state: String,
    pub percent: Percent,
    /// Null if the tax table does not have this rate.
    pub rate_type: Option<RateType>,
    pub currency: Currency,
    /// Of goods and services together, as is `tax`.
    pub taxable: i64,
    pub tax: i64,
    /// The part for goods and their shipping. It includes all of an order from before the upgrade to 0.4.
    pub goods: OneStopShopAmounts,
    /// The part for downloads and other items that need no shipping.
    pub services: OneStopShopAmounts,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OneStopShopAmounts {
    pub taxable: i64,
    pub tax: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RateType {
    Standard,
    Reduced,
}

impl RateType {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Standard => "standard",
            Self::Reduced => "reduced",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OneStopShopTotal {
    pub currency: Currency,
    /// The VAT of the supplies.
    pub supplies: i64,
    /// The VAT of the corrections.
    pub corrections: i64,
    /// The sum of the member states' positive balances. A negative balance is refunded by its state, and offsets no other.
    pub due: i64,
}
