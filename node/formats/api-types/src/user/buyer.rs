//! Buyers with or without an account: what they have bought, and privacy requests by email address.

use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::money::Money;
use shop::private::Private;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

/// What a buyer has bought.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Purchases {
    /// The number of orders that are open or completed.
    pub orders: u64,
    /// What the buyer has paid, less refunds, in each currency.
    pub spent: Vec<Money>,
    pub last_order_at: Option<Timestamp>,
    /// Whether the buyer has so many orders that only the latest were counted.
    pub is_capped: bool,
}

/// The query of `GET /admin/v1/guests`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct GuestsQuery {
    /// Words to search for in orders: a name, a company, an email address, a phone number or a postal code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub q: Option<Private<String>>,
    /// Only the guest with this email address. Not allowed with `q`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
}

/// An email address with orders that belong to no customer. Nobody has proven that the address is theirs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GuestView {
    #[schema(value_type = String)]
    pub email: Private<String>,
    /// The name in the address of the latest order.
    #[schema(value_type = Option<String>)]
    pub name: Option<Private<String>>,
    pub purchases: Purchases,
    /// The latest orders of any status, at most 20.
    pub order_ids: Vec<OrderId>,
}

/// The person whom a privacy request is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PrivacyRequest {
    #[param(value_type = String)]
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
}

/// The records that a privacy request has erased. All are 0 if the shop had nothing, or nothing more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Erasure {
    /// Customers, each with all their orders.
    pub customers: u64,
    pub guest_orders: u64,
    pub drafts: u64,
    /// Other records that named the person, such as an order with a gift card for them. Absent if there were none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_records: Option<u64>,
    /// The last day on which invoices keep the person's name and address, as the law requires. Absent if there are none.
    #[schema(format = Date)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoices_kept_until: Option<String>,
}
