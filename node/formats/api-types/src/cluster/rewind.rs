//! Setting the shop's time back, and the records that a wrong clock has dated.

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shop::ids::{InvoiceId, OrderId};
use utoipa::ToSchema;

/// The body that sets the shop's time back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RewindTimeInput {
    /// Trusts the nodes' clocks although no time service agrees with them.
    pub unsynchronized: bool,
}

/// The orders and invoices that are dated in the future, earliest first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FutureRecordsView {
    /// The time on the node that responds.
    pub now: Timestamp,
    /// At most 1,000.
    pub orders: Vec<FutureOrderView>,
    /// Invoices and credit notes: at most 1,000.
    pub invoices: Vec<FutureInvoiceView>,
    /// Whether a list is cut off. The lists of orders and of invoices have the rest.
    pub has_more: bool,
}

/// An order that is dated in the future.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FutureOrderView {
    pub id: OrderId,
    pub number: u64,
    pub created_at: Timestamp,
}

/// An invoice or a credit note that is dated in the future.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FutureInvoiceView {
    pub id: InvoiceId,
    pub number: String,
    pub order_id: OrderId,
    pub issued_at: Timestamp,
}
