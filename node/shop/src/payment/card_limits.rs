//! The amounts that a card processor can charge.
//!
//! Sources: <https://docs.stripe.com/currencies#minimum-and-maximum-charge-amounts> and
//! <https://docs.stripe.com/api/payment_intents/create>. Apply computes with these figures, so a change of them needs a
//! new active version.

use crate::codes::Code;
use crate::detail;
use crate::money::{Currency, Money};
use crate::payment::CurrencyRule;
use crate::rejection::Rejection;
use crate::version::CARD_LIMITS_SINCE;

pub(super) fn rule(active_version: u32, currency: Currency) -> Option<CurrencyRule> {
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
    (active_version >= CARD_LIMITS_SINCE).then_some(CurrencyRule { currency, minimum, step })
}

/// Rejects an amount that no card can be charged. `pointer` is the place of the provider in the request.
pub(super) fn check(rule: CurrencyRule, amount: Money, pointer: &str) -> Result<(), Rejection> {
    // The API reference allows eight digits, and the page on currencies twelve for most cards. The lower bound
    // is applied only where no card pays that much.
    let maximum = match amount.currency.as_str() {
        "AUD" | "CAD" | "CHF" | "EUR" | "GBP" | "NZD" | "SGD" | "USD" => 99_999_999,
        _ => 999_999_999_999,
    };
    if (rule.minimum..=maximum).contains(&amount.amount) {
        return Ok(());
    }
    let [minimum, maximum] = [rule.minimum, maximum].map(|limit| Money::new(limit, amount.currency));
    let detail = detail!(
        "{amount} is due, and a card can be charged from {minimum} to {maximum}",
        amount,
        minimum,
        maximum
    );
    Err(Rejection::at(Code::AmountNotChargeable, pointer, detail))
}
