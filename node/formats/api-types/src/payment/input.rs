use serde::{Deserialize, Serialize};
use shop::codes::Code;
use shop::ids::{OrderId, PaymentId};
use shop::money::Money;
use shop::payment::{
    CaptureMode, Choice, IssueRefund, Provider, RefundItems, RefundOrder, RefundReason, RequestCapture,
    RequestRefund,
};
use shop::rejection::Rejection;
use utoipa::ToSchema;

use crate::Checks;
use crate::order::FulfilmentLineInput;
use crate::order::fulfil::{check_lines, check_units, positions};

/// The card processors in this node's configuration. Whether the shop accepts manual payments is a shop
/// setting.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Providers {
    pub sandbox: bool,
    pub stripe: bool,
    /// Whether Stripe's key is one of its test mode.
    pub has_test_key: bool,
    /// Whether a connected payment provider is offered in live mode, and whether one is in test mode.
    pub has_live_connection: bool,
    pub has_test_connection: bool,
}

impl Providers {
    /// Returns whether the shop takes test payments instead of real ones.
    pub const fn is_test_mode(self) -> bool {
        !self.has_live_connection
            && if self.stripe { self.has_test_key } else { self.sandbox || self.has_test_connection }
    }
}

/// How a customer pays. A field in the body of `POST /store/v1/orders`, and the whole body of
/// `POST /store/v1/orders/{id}/payment-attempts`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentInput {
    pub provider: Provider,
    /// The provider's id of a payment method. Sandbox: `card_ok`, `card_declined`, `card_3ds`, `card_slow` or
    /// `card_drop_response`. For `gift_card`, the gift card code: the card pays up to its balance. For
    /// `manual`, optionally the `id` of one of the shop's `offline_methods`: a shopper who names none gets the first that fits.
    /// With `stripe` or `sandbox`, `checkout` lets the customer pay on the provider's hosted page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 255, example = "card_ok")]
    pub method: Option<String>,
    /// When the payment is captured. Defaults to the shop's setting. Only clients and staff can set this
    /// field: it is ignored for guests and customers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capture: Option<CaptureMode>,
}

impl PaymentInput {
    /// Returns the checked choice. `pointer` is its place in the body; empty if it is the whole body.
    pub fn choice(self, pointer: &str, enabled: Providers) -> Result<Choice, Rejection> {
        let on = match self.provider {
            Provider::Sandbox => enabled.sandbox,
            Provider::Stripe => enabled.stripe,
            Provider::Manual | Provider::GiftCard | Provider::Connected => true,
        };
        if !on {
            let detail = "this payment provider is not configured on this node";
            return Err(Rejection::at(Code::ProviderNotEnabled, format!("{pointer}/provider"), detail));
        }
        let mut checks = Checks::new();
        let at = format!("{pointer}/method");
        match (&self.method, self.provider) {
            (Some(method), _) => checks.line(&at, method, 1..=255),
            (None, Provider::Manual) => {}
            (None, _) => checks.fail(at, "a payment method is required"),
        }
        checks.finish()?;
        let mut method = self.method.unwrap_or_default();
        if self.provider == Provider::GiftCard {
            let at = format!("{pointer}/method");
            if let Some(why) = super::gift_card::test_obstacle(&method, enabled) {
                return Err(Rejection::at(Code::GiftCardNotUsable, at, why));
            }
            method = super::gift_card::hash_of(&method, &at)?;
        }
        Ok(Choice { provider: self.provider, method, capture: self.capture })
    }
}

/// The body of `POST /admin/v1/payments/{id}/capture`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CaptureInput {
    /// The amount to capture. Defaults to the full authorized amount. Any remainder is released.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
}

impl CaptureInput {
    /// Returns the command for the capture. `order_currency` is that of the payment's order.
    pub fn command(
        self,
        payment: PaymentId,
        order_currency: shop::Currency,
    ) -> Result<RequestCapture, Rejection> {
        Ok(RequestCapture { payment, amount: minor("/amount", self.amount, order_currency)? })
    }
}

/// The body of `POST /admin/v1/payments/{id}/refunds`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundInput {
    /// The amount to refund. Defaults to the full refundable amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
}

impl RefundInput {
    /// Returns the command for the refund. `order_currency` is that of the payment's order.
    pub fn command(
        self,
        payment: PaymentId,
        order_currency: shop::Currency,
    ) -> Result<RequestRefund, Rejection> {
        Ok(RequestRefund { payment, amount: minor("/amount", self.amount, order_currency)? })
    }
}

/// The body of `POST /admin/v1/orders/{id}/refunds`. An empty body refunds the full refundable amount.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderRefundInput {
    /// The total amount to refund. Defaults to the amount paid for `lines` and `unshipped`, plus `shipping`.
    /// Any excess counts as goodwill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// The shipped units to refund.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Option<Vec<FulfilmentLineInput>>,
    /// The amount of the shipping cost to refund, including tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping: Option<Money>,
    /// The unshipped units to cancel and refund. If the order has no others, it is canceled. Requires the scope
    /// `orders:edit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 500)]
    pub unshipped: Option<Vec<FulfilmentLineInput>>,
    /// Whether the units can be sold again. By default, only unshipped units can. Requires the scope `orders:edit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restock: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<RefundReason>,
    /// The `amount` of the preview. The request is rejected with `total_changed` if the refund would be different.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_amount: Option<Money>,
    /// The request is rejected with `precondition_failed` unless the order has this revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
}

impl OrderRefundInput {
    /// Returns the command for a refund from all payments of an order in this currency.
    pub fn command(self, order: OrderId, currency: shop::Currency) -> Result<IssueRefund, Rejection> {
        let mut checks = Checks::new();
        if let Some(lines) = &self.lines {
            check_lines(&mut checks, lines);
        }
        if let Some(lines) = &self.unshipped {
            check_units(&mut checks, "/unshipped", lines);
        }
        if matches!(self.reason, Some(RefundReason::PriceReduction | RefundReason::TaxCorrection)) {
            checks.fail("/reason", "only an adjustment has this reason: adjust the order instead");
        }
        let has_units = self.lines.is_some() || self.unshipped.is_some();
        if self.restock == Some(true) && !has_units {
            checks.fail("/restock", "name the units to restock in `lines`");
        }
        let shipping = minor("/shipping", self.shipping, currency)?;
        // Without this check, the command would name nothing and refund everything.
        if shipping == Some(0) && !has_units && self.amount.is_none() {
            checks.fail("/shipping/amount", shop::detail!("expected more than 0"));
        }
        checks.finish()?;
        let items = RefundItems { lines: positions(self.lines), shipping: shipping.unwrap_or(0) };
        Ok(IssueRefund {
            refund: RefundOrder { order, amount: minor("/amount", self.amount, currency)?, items },
            unshipped: positions(self.unshipped),
            restock: self.restock,
            reason: self.reason,
            expected: minor("/expected_amount", self.expected_amount, currency)?,
            if_revision: self.if_revision,
        })
    }
}

pub(crate) fn minor(
    pointer: &str,
    amount: Option<Money>,
    currency: shop::Currency,
) -> Result<Option<i64>, Rejection> {
    let Some(amount) = amount else {
        return Ok(None);
    };
    let mut checks = Checks::new();
    checks.money(pointer, amount);
    if amount.currency != currency {
        checks.fail(format!("{pointer}/currency"), format!("the order is in {currency}"));
    }
    checks.finish()?;
    Ok(Some(amount.amount))
}

#[cfg(test)]
mod tests {
    use shop::ids::PaymentId;
    use shop::money::{Currency, Money};

    use super::{PaymentInput, Providers, RefundInput};

    #[test]
    fn how_to_pay_is_checked() {
        let check = |json: &str, expect: Result<(), &str>| {
            let input: PaymentInput = serde_json::from_str(json).unwrap();
            let found = input.choice("/payment", Providers { sandbox: true, ..Providers::default() });
            let found = found
                .map(|_| ())
                .map_err(|rejection| format!("{} {}", rejection.code, rejection.errors[0].pointer));
            assert_eq!(found, expect.map_err(str::to_owned), "{json}");
        };
        check(r#"{"provider": "sandbox", "method": "card_ok"}"#, Ok(()));
        check(r#"{"provider": "manual"}"#, Ok(()));
        check(r#"{"provider": "sandbox"}"#, Err("invalid_value /payment/method"));
        check(r#"{"provider": "sandbox", "method": "a\nb"}"#, Err("invalid_value /payment/method"));
        check(r#"{"provider": "manual", "method": "transfer"}"#, Ok(()));
        check(r#"{"provider": "stripe", "method": "x"}"#, Err("provider_not_enabled /payment/provider"));
    }

    #[test]
    fn a_refund_is_in_the_order_s_currency() {
        let refund = |amount, currency: &str| {
            let amount = Some(Money::new(amount, currency.parse().unwrap()));
            RefundInput { amount }.command(PaymentId([0; 16]), Currency::EUR)
        };
        assert_eq!(refund(5, "EUR").unwrap().amount, Some(5));
        assert!(refund(5, "USD").is_err() && refund(-5, "EUR").is_err());
    }
}
