//! Advice at the checkout. Its data enters the log, so `shop::advice` has the types and their validation.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use shop::advice::{Advice, AdviceCart};
use utoipa::ToSchema;

use crate::{Call, Violation};

/// Asks for shipping rates, methods to hide, or a refusal. It must change nothing: most carts never become an order, and each
/// node reuses a response for five minutes. The shopper waits for it, and it is not retried.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Advise {
    pub cart: AdviceCart,
    /// The shop's payment methods: `stripe`, `sandbox`, `connected:NAME` or `manual:ID`.
    pub payment_methods: Vec<String>,
}

impl Call for Advise {
    const TYPE: &'static str = "checkout.advise";
    const DEADLINE: Duration = Duration::from_secs(2);
    /// The responses of all extensions must fit into one command, beside the order.
    const MAX_RESPONSE_BYTES: usize = 8 << 10;
    type Output = Advice;

    fn check(&self, advice: &Advice) -> Result<(), Violation> {
        advice.check(&self.cart).map_err(|invalid| Violation::new(invalid.field, invalid.expected))
    }
}

impl Advise {
    /// Returns a call about one parcel to Berlin, without personal data.
    pub fn example() -> serde_json::Result<Self> {
        let price = json!({"amount": 2400, "currency": "EUR"});
        serde_json::from_value(json!({
            "cart": {
                "language": "en", "subtotal": price, "prices_include_tax": true, "rates_include_tax": true,
                "lines": [{"sku": "MUG-1", "quantity": 1, "unit_price": price, "needs_shipping": true, "weight_grams": 400}],
                "shipping_address": {"country": "DE", "postal_code": "10115"}, "shipping_methods": [],
            },
            "payment_methods": ["stripe"],
        }))
    }
}
