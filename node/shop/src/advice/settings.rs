use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How an extension takes part in the checkout.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceSettings {
    /// Whether the extension has declared that it offers shipping rates.
    pub shipping_rates: bool,
    pub on_failure: OnFailure,
}

/// What happens to an order if the extension does not respond in time, or its response is invalid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    /// The order is placed without the extension's advice.
    #[default]
    Continue,
    /// The order is rejected with `advice_unavailable`.
    Reject,
}
