//! The requests with which staff correct what the shop knows of an order's money.

use serde::{Deserialize, Serialize};
use shop::ids::PaymentId;
use shop::payment::{RefundClass, ReversePayment};
use shop::{Currency, Money, Rejection};
use utoipa::ToSchema;

/// The body of `POST /admin/v1/payments/{id}/reverse`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReversalInput {
    /// The amount that did arrive. Defaults to nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub received: Option<Money>,
}

impl ReversalInput {
    /// `currency` is that of the payment's order.
    pub fn command(self, payment: PaymentId, currency: Currency) -> Result<ReversePayment, Rejection> {
        let received = super::minor("/received", self.received.filter(|money| money.amount != 0), currency)?;
        Ok(ReversePayment { payment, received: received.unwrap_or(0) })
    }
}

/// The body of `POST /admin/v1/refunds/{id}/classify`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClassifyRefundInput {
    pub class: RefundClass,
}
