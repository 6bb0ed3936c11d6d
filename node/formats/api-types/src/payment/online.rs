//! The ways to pay on a provider's page.

use serde::{Deserialize, Serialize};
use shop::Currency;
use shop::payment::Provider;
use utoipa::{IntoParams, ToSchema};

/// The query of `GET /store/v1/payment-methods`.
#[derive(Debug, Clone, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct OnlineMethodsQuery {
    /// The amount to pay, in minor units.
    #[param(example = 2499)]
    pub amount: u64,
    pub currency: Currency,
}

/// Send `provider` and `method` as an order's `payment`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct OnlineMethodView {
    pub provider: Provider,
    pub method: String,
    /// What shoppers see, such as `PayPal`. Null for the card processor's page, which has several methods.
    pub title: Option<String>,
    /// Whether the provider is in test mode, and moves no money.
    pub is_test: bool,
}
