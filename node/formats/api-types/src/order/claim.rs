use serde::{Deserialize, Serialize};
use shop::ids::{CustomerId, OrderId};
use shop::order::{ClaimByPostalCode, MAX_CLAIMED, Order};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Checks, Cursor, Limit};

/// The longest postal code, in characters.
const MAX_POSTAL_CODE_CHARS: usize = 32;

/// The query of `GET /store/v1/me/orders/unclaimed`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct UnclaimedOrdersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

/// The fields of a guest order that a customer can see before claiming it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnclaimedOrderView {
    pub id: OrderId,
    pub number: u64,
    pub created_at: Timestamp,
}

impl UnclaimedOrderView {
    pub fn of(id: OrderId, order: &Order) -> Self {
        Self { id, number: order.number, created_at: order.created_at }
    }
}

/// The body of `POST /store/v1/me/orders/unclaimed`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ClaimInput {
    /// The postal code of the shipping or billing address. Not required for orders without a postal code.
    #[schema(max_length = 32, example = "10115", value_type = Option<String>)]
    pub postal_code: Option<Private<String>>,
    /// The number of one order, as shown in emails. If omitted, all orders with this postal code are claimed.
    #[schema(example = 1001)]
    pub number: Option<u64>,
}

impl ClaimInput {
    /// Returns the command that claims those of these orders that the body means.
    pub fn command(
        self,
        customer: CustomerId,
        unclaimed: &[UnclaimedOrderView],
    ) -> Result<ClaimByPostalCode, Rejection> {
        let postal_code = self.postal_code.unwrap_or_default();
        let mut checks = Checks::new();
        checks.line("/postal_code", postal_code.reveal(), 0..=MAX_POSTAL_CODE_CHARS);
        checks.finish()?;
        let is_meant = |order: &&UnclaimedOrderView| self.number.is_none_or(|number| number == order.number);
        let orders = unclaimed.iter().filter(is_meant).take(MAX_CLAIMED).map(|order| order.id).collect();
        Ok(ClaimByPostalCode { customer, orders, postal_code })
    }
}
