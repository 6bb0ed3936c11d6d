use serde::{Deserialize, Serialize};
use shop::money::Money;
use utoipa::ToSchema;

/// Why an order costs what it does. The amounts of `lines` and `shipping` add up to that of `total`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PriceExplanation {
    /// One part for each line of the order.
    pub lines: Vec<ExplainedPart>,
    pub shipping: ExplainedPart,
    pub total: ExplainedPart,
    /// One sentence for each promotion that was considered.
    pub promotions: Vec<String>,
}

/// An amount including tax, with sentences for people. New releases may change their wording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExplainedPart {
    pub title: String,
    pub amount: Money,
    pub sentences: Vec<String>,
}
