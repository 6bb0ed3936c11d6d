//! What a connected payment provider declares about itself. Each attempt has a copy, so a later change of the connection
//! does not affect a call that is in flight.

use serde::{Deserialize, Serialize};

use crate::money::{Currency, Money};

/// The default promises nothing, and takes no currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = PaymentProviderRules)]
pub struct Rules {
    /// How long the provider remembers the idempotency key of a new payment or a capture. It may be 0.
    pub payment_key_seconds: u32,
    /// The same for a refund.
    pub refund_key_seconds: u32,
    /// Whether the shop can ask to close a page, so that it can no longer be paid. The provider may still refuse.
    pub can_close: bool,
    /// Whether the buyer only approves the payment, and no money moves until the shop captures it.
    pub shop_captures: bool,
    pub currencies: Vec<CurrencyRule>,
}

/// A currency that a provider takes. Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CurrencyRule {
    pub currency: Currency,
    pub minimum: i64,
    /// Every payment and refund is a multiple of it: usually 1, or 100 if the provider takes only whole units.
    pub step: i64,
}

impl Rules {
    /// Returns whether the provider can charge this amount.
    pub fn accepts(&self, amount: Money) -> bool {
        self.of(amount.currency).is_some_and(|rule| amount.amount >= rule.minimum)
    }

    /// Returns the rule of a currency, with a minimum that is a multiple of its step.
    pub(super) fn of(&self, currency: Currency) -> Option<CurrencyRule> {
        let rule = self.currencies.iter().find(|rule| rule.currency == currency)?;
        // The shop waives what is less than a step, so a provider must not choose more than a whole unit.
        let step = rule.step.clamp(1, 10_i64.pow(currency.exponent()));
        let minimum = rule.minimum.max(1).saturating_add(step - 1) / step * step;
        Some(CurrencyRule { currency, minimum, step })
    }
}
