//! What an order keeps of its advice.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::catalog::Slug;
use crate::codes::Code;
use crate::payment::{Choice, Provider};
use crate::pricing::Breakdown;
use crate::rejection::Rejection;

/// What an extension contributed to a quote or an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceResult {
    pub extension: Slug,
    pub title: String,
    /// Whether the extension gave no valid response in time.
    pub has_failed: bool,
    /// Whether the shipping charge is one of its rates.
    pub gave_rate: bool,
    pub hidden_shipping_methods: Vec<Slug>,
    /// The payment methods that the buyer cannot use, also in later attempts: `PROVIDER`, or `PROVIDER:METHOD`.
    pub hidden_payment_methods: Vec<String>,
}

impl Breakdown {
    /// Returns the extension that the shipping charge comes from.
    pub fn live_rate(&self) -> Option<&AdviceResult> {
        self.advice.iter().find(|result| result.gave_rate)
    }
}

/// Returns whether an extension has hidden a payment method. Paying later without naming a method could stand in for any
/// offline method, so it is hidden with each of them.
pub fn hides_payment(pricing: &Breakdown, provider: Provider, method: &str) -> bool {
    pricing.advice.iter().flat_map(|result| &result.hidden_payment_methods).any(|name| {
        let (of, hidden) = name.split_once(':').unwrap_or((name.as_str(), method));
        of == provider.as_str() && (hidden == method || method.is_empty())
    })
}

pub(crate) fn check_payment(
    pricing: Option<&Breakdown>,
    choice: &Choice,
    pointer: &str,
) -> Result<(), Rejection> {
    if pricing.is_some_and(|pricing| hides_payment(pricing, choice.provider, &choice.method)) {
        let detail = "an extension has hidden this payment method for this order: use another one";
        return Err(Rejection::at(Code::ProviderNotEnabled, pointer, detail));
    }
    Ok(())
}
