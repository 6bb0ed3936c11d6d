//! The amounts that a card processor can charge.
//!
//! Sources: <https://docs.stripe.com/currencies#minimum-and-maximum-charge-amounts> and
//! <https://docs.stripe.com/api/payment_intents/create>. Apply computes with these figures, so a change of them needs a
//! new active version.

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::detail;
use crate::money::{Currency, Money};
use crate::payment::{Attempt, Provider};
use crate::rejection::Rejection;
use crate::version::CARD_LIMITS_SINCE;

/// Limits in minor units.
pub(super) struct CardLimits {
    pub minimum: i64,
    maximum: i64,
    /// Every charge and refund is a multiple of it.
    step: i64,
}

impl CardLimits {
    /// Returns the limits of a provider in this currency; `None` if it has none.
    pub(super) fn of(ctx: &Ctx<'_, '_>, provider: Provider, currency: Currency) -> Option<Self> {
        Self::at(ctx.active_version, provider, currency)
    }

    /// Returns the limits of an attempt's refunds.
    pub(super) fn of_attempt(active_version: u32, attempt: &Attempt, currency: Currency) -> Option<Self> {
        let Some(rules) = attempt.rules() else {
            return Self::at(active_version, attempt.provider, currency);
        };
        rules.of(currency).map(|rule| Self {
            minimum: rule.minimum,
            maximum: attempt.amount,
            step: rule.step,
        })
    }

    pub(super) fn at(active_version: u32, provider: Provider, currency: Currency) -> Option<Self> {
        if active_version < CARD_LIMITS_SINCE || !matches!(provider, Provider::Stripe | Provider::Sandbox) {
            return None;
        }
        let step = match currency.as_str() {
            "MGA" => 100,
            _ if currency.exponent() == 3 => 10,
            _ => 1,
        };
        let minimum = match currency.as_str() {
            "GBP" => 30,
            "ARS" | "AUD" | "BRL" | "CAD" | "CHF" | "COP" | "EUR" | "IDR" | "ILS" | "INR" | "JPY" | "KRW"
            | "NZD" | "PHP" | "RUB" | "SGD" | "USD" | "ZAR" => 50,
            "AED" | "MYR" | "PLN" | "RON" => 200,
            "DKK" => 250,
            "NOK" | "SEK" => 300,
            "HKD" => 400,
            "MXN" | "THB" => 1_000,
            "CZK" => 1_500,
            "HUF" => 17_500,
            // The minimum depends on an exchange rate, so only Stripe knows it.
            _ => step,
        };
        // The API reference allows eight digits, and the page on currencies twelve for most cards. The lower bound
        // is applied only where no card pays that much.
        let maximum = match currency.as_str() {
            "AUD" | "CAD" | "CHF" | "EUR" | "GBP" | "NZD" | "SGD" | "USD" => 99_999_999,
            _ => 999_999_999_999,
        };
        Some(Self { minimum, maximum, step })
    }

    pub(super) fn round_down(&self, amount: i64) -> i64 {
        amount - amount % self.step
    }

    pub(super) fn round_up(&self, amount: i64) -> i64 {
        self.round_down(amount + self.step - 1)
    }

    /// Rejects an amount that no card can be charged. `pointer` is the place of the provider in the request.
    pub(super) fn check(&self, amount: Money, pointer: &str) -> Result<(), Rejection> {
        if (self.minimum..=self.maximum).contains(&amount.amount) {
            return Ok(());
        }
        let [minimum, maximum] = [self.minimum, self.maximum].map(|limit| Money::new(limit, amount.currency));
        let detail = detail!(
            "{amount} is due, and a card can be charged from {minimum} to {maximum}",
            amount,
            minimum,
            maximum
        );
        Err(Rejection::at(Code::AmountNotChargeable, pointer, detail))
    }
}
