//! The schema of the amounts in responses that can be negative. That of `Money` forbids them, as requests do.

use shop::Currency;
use utoipa::ToSchema;

/// An amount in minor units of one currency. It can be negative.
#[derive(Debug, ToSchema)]
pub struct SignedMoney {
    /// The amount in minor units: -2499 means -24.99 EUR, or -2499 JPY.
    pub amount: i64,
    pub currency: Currency,
}
