//! What a connected payment provider declares about itself. Each attempt has a copy, so a later change of the connection
//! does not affect a call that is in flight.

use serde::{Deserialize, Serialize};

use crate::money::{Currency, Money};
use crate::payment::{Attempt, card_limits};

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

impl CurrencyRule {
    pub(super) fn round_down(self, amount: i64) -> i64 {
        amount - amount % self.step
    }

    pub(crate) fn round_up(self, amount: i64) -> i64 {
        self.round_down(amount + self.step - 1)
    }
}

impl Attempt {
    /// Returns the minimum and the step of its provider; `None` if any amount will do.
    pub(crate) fn limits(&self, active_version: u32, currency: Currency) -> Option<CurrencyRule> {
        match self.rules() {
            Some(rules) => rules.of(currency),
            None => card_limits::rule(active_version, currency).filter(|_| self.provider.charges_cards()),
        }
    }
}

impl Rules {
    /// Returns the rule by which the provider charges this amount; `None` if it cannot.
    pub fn charging(&self, amount: Money) -> Option<CurrencyRule> {
        self.of(amount.currency).filter(|rule| amount.amount >= rule.minimum)
    }

    /// Returns the rule of a currency, with a minimum that is a multiple of its step.
    fn of(&self, currency: Currency) -> Option<CurrencyRule> {
        let rule = self.currencies.iter().find(|rule| rule.currency == currency)?;
        // The shop waives what is less than a step, so a provider must not choose more than a whole unit.
        let step = rule.step.clamp(1, 10_i64.pow(currency.exponent()));
        let minimum = rule.minimum.max(1).saturating_add(step - 1) / step * step;
        Some(CurrencyRule { currency, minimum, step })
    }
}
