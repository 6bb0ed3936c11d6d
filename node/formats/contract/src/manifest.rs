//! What an extension says about itself.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use shop::Currency;
use shop::money::MAX_AMOUNT_MINOR;
use utoipa::ToSchema;

use crate::response::{require_id, require_list};
use crate::{Call, VERSION, Violation, require, require_text};

/// Returns what the extension does. Every extension implements this call.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct GetManifest {}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Manifest {
    /// The version of the contract: 1.
    pub version: u32,
    /// The name that shoppers and staff see, unless the merchant chooses another.
    #[schema(min_length = 1, max_length = 60)]
    pub title: String,
    /// Identifies the account at the service, and is not secret. The shop accepts no other while payments or labels need this one.
    #[schema(pattern = "^[!-~]{1,100}$")]
    pub account: String,
    /// True only if no call can move real money or buy a real label.
    pub test_mode: bool,
    pub payments: Option<PaymentRules>,
    pub shipping: Option<ShippingRules>,
    /// Whether it implements `checkout.advise`.
    #[serde(default)]
    pub advice: bool,
    /// Whether its advice has shipping rates.
    #[serde(default)]
    pub shipping_rates: bool,
    /// True only if its advice never refuses an order or enforces a rule. Orders are then placed while it fails.
    #[serde(default)]
    pub only_rates: bool,
}

/// Declares the calls `payment.*` and `refund.create`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PaymentRules {
    /// For how long a repeated key creates no second payment or refund, even while the first call is running. 0 if it may.
    pub key_lifetime_seconds: u32,
    /// Whether it implements `payment.cancel`.
    #[serde(default)]
    pub can_cancel: bool,
    /// Whether the buyer only approves a payment, and no money moves until `payment.capture`.
    #[serde(default)]
    pub shop_captures: bool,
    #[schema(min_items = 1, max_items = 200)]
    pub currencies: Vec<CurrencyRule>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CurrencyRule {
    pub currency: Currency,
    /// The smallest payment, in minor units.
    #[schema(minimum = 1)]
    pub minimum: i64,
    /// Every amount is a multiple of it: 1 by default, or 100 for a service that takes no cents.
    pub step: Option<i64>,
}

/// Declares the calls `service.list` and `label.*`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ShippingRules {
    /// For how long a repeated key buys no second label, even while the first call is running. 0 if it may.
    pub key_lifetime_seconds: u32,
    /// How many purchases and cancellations it accepts in a minute. The default is 60.
    #[schema(minimum = 1, maximum = 65535)]
    pub calls_per_minute: Option<u16>,
    /// Whether it needs the house number apart from the street.
    #[serde(default)]
    pub needs_house_number: bool,
    /// Whether it implements `point.list` and `point.get`.
    #[serde(default)]
    pub has_pickup_points: bool,
}

impl Call for GetManifest {
    const TYPE: &'static str = "manifest.get";
    const DEADLINE: Duration = Duration::from_secs(5);
    type Output = Manifest;

    fn check(&self, manifest: &Manifest) -> Result<(), Violation> {
        let Manifest { payments, shipping, advice, .. } = manifest;
        require(manifest.version == VERSION, "version", &VERSION.to_string())?;
        require_text(&manifest.title, "title", 60)?;
        require_id(&manifest.account, "account", 100)?;
        require(*advice || !manifest.shipping_rates, "advice", "true, because rates are advice")?;
        require(payments.is_some() || shipping.is_some() || *advice, "", "payments, shipping or advice")?;
        let calls = shipping.as_ref().and_then(|rules| rules.calls_per_minute);
        require(calls != Some(0), "shipping.calls_per_minute", "at least 1")?;
        let Some(PaymentRules { currencies, .. }) = payments else { return Ok(()) };
        require(!currencies.is_empty(), "payments.currencies", "at least one currency")?;
        require_list(currencies, "payments.currencies", 200, |rule| rule.currency.as_str(), &|rule| {
            require((1..=MAX_AMOUNT_MINOR).contains(&rule.minimum), "minimum", "a positive amount")?;
            let unit = 10_i64.pow(rule.currency.exponent());
            require((1..=unit).contains(&rule.step.unwrap_or(1)), "step", &format!("1 to {unit}"))
        })
    }
}

impl From<&PaymentRules> for shop::payment::Rules {
    fn from(rules: &PaymentRules) -> Self {
        let currency = |rule: &CurrencyRule| shop::payment::CurrencyRule {
            currency: rule.currency,
            minimum: rule.minimum,
            step: rule.step.unwrap_or(1),
        };
        Self {
            payment_key_seconds: rules.key_lifetime_seconds,
            refund_key_seconds: rules.key_lifetime_seconds,
            can_close: rules.can_cancel,
            shop_captures: rules.shop_captures,
            currencies: rules.currencies.iter().map(currency).collect(),
        }
    }
}

impl From<&ShippingRules> for shop::label::Rules {
    fn from(rules: &ShippingRules) -> Self {
        Self {
            key_lifetime_seconds: rules.key_lifetime_seconds,
            calls_per_minute: rules.calls_per_minute.unwrap_or(60),
            needs_house_number: rules.needs_house_number,
            has_pickup_points: rules.has_pickup_points,
        }
    }
}
