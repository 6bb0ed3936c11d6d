use serde::{Deserialize, Serialize};
use shop::money::Money;
use shop::order::Order;
use shop::payment::{Provider, RefundPlan};
use utoipa::ToSchema;

/// What a refund would do. `amount = items + shipping + adjustment`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefundPreview {
    pub amount: Money,
    /// The price of the units after discounts, including tax.
    pub items: Money,
    /// The units' share of the order's discounts.
    pub discount: Money,
    /// Including tax.
    pub shipping: Money,
    /// The tax in `items` and `shipping`.
    pub tax: Money,
    /// Goodwill. Negative if less is refunded than the price of the units and shipping.
    #[schema(value_type = crate::SignedMoney)]
    pub adjustment: Money,
    pub refunds: Vec<PlannedRefund>,
    /// The sum of `refunds`. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Money>,
    /// What goes back only if a refund at the provider was goodwill, or if a dispute is won. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Money>,
    /// What does not go back, because an earlier refund or a lost dispute has returned it. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered: Option<Money>,
    /// Whether the order has no other units, and would be canceled.
    pub cancels_order: bool,
    /// The order's current revision.
    pub revision: u64,
}

/// The part of a refund that goes to one payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PlannedRefund {
    pub provider: Provider,
    pub amount: Money,
}

/// Where the money of a change goes. For an exchange's order, the payments are those of the first order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayoutView {
    pub refunds: Vec<PlannedRefund>,
    /// The sum of `refunds`. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Money>,
    /// What goes back only if a refund at the provider was goodwill, or if a dispute is won. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Money>,
    /// What does not go back, because an earlier refund or a lost dispute has returned it. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered: Option<Money>,
}

impl RefundPreview {
    pub fn of(order: &Order, plan: &RefundPlan, payout: PayoutView) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        Self {
            amount: money(plan.total),
            items: money(plan.items.total),
            discount: money(plan.items.discount.max(0)),
            shipping: money(plan.shipping),
            tax: money(plan.items.tax + plan.shipping_tax),
            adjustment: money(plan.total - plan.items.total - plan.shipping),
            refunds: payout.refunds,
            sent: payout.sent,
            waiting: payout.waiting,
            covered: payout.covered,
            cancels_order: plan.cancels_order,
            revision: order.revision,
        }
    }
}
