//! The record of a past order.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::ids::{CustomerId, PastOrderId, ProductId};
use crate::tables::Present;
use crate::{Money, Timestamp, table, unicode};

table!(
    /// Their ids sort by the time of the order.
    PastOrders: PastOrderId => PastOrder,
    audit: None, secrets: None, files: None, personal: OfCustomer;

    /// By the old number, without its `#`.
    PastOrdersByNumber: (String, PastOrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Those that have a customer.
    PastOrdersByCustomer: (CustomerId, PastOrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// An order that was imported from another system. Its amounts are as that system has exported them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PastOrder {
    pub id: PastOrderId,
    /// The number in the other system. These numbers are a series of their own.
    #[schema(example = "#1001")]
    pub number: String,
    /// When the order was placed.
    pub created_at: Timestamp,
    pub canceled_at: Option<Timestamp>,
    pub customer_id: Option<CustomerId>,
    pub payment_status: PastPayment,
    pub fulfilment_status: PastFulfilment,
    /// The country of the shipping address, or else of the billing address.
    pub country: Option<String>,
    pub lines: Vec<PastLine>,
    pub discount_code: Option<String>,
    pub discount: Money,
    /// The lines after discounts.
    pub subtotal: Money,
    pub shipping: Money,
    pub tax: Money,
    /// Whether the prices, `discount`, `subtotal` and `shipping` include the tax.
    pub prices_include_tax: bool,
    pub total: Money,
    pub refunded: Money,
}

storage::versioned!(PastOrder, 1);

impl PastOrder {
    /// Returns whether the order counts in reports.
    pub fn is_sale(&self) -> bool {
        match self.payment_status {
            PastPayment::Voided | PastPayment::Expired => false,
            PastPayment::Pending | PastPayment::Authorized => self.canceled_at.is_none(),
            PastPayment::PartiallyPaid
            | PastPayment::Paid
            | PastPayment::PartiallyRefunded
            | PastPayment::Refunded => true,
        }
    }
}

/// A line of a past order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PastLine {
    pub title: String,
    pub sku: Option<String>,
    /// The product that had the SKU at the time of the import.
    pub product_id: Option<ProductId>,
    pub quantity: u32,
    pub unit_price: Money,
}

/// The state of a past order's payment at the time of the export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PastPayment {
    Pending,
    Authorized,
    PartiallyPaid,
    Paid,
    PartiallyRefunded,
    Refunded,
    Voided,
    Expired,
}

/// How much of a past order had shipped at the time of the export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PastFulfilment {
    Unfulfilled,
    Partial,
    Fulfilled,
}

/// Returns a number as people may type it.
pub(super) fn number_key(number: &str) -> String {
    unicode::to_lowercase(number.trim().trim_start_matches('#'))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_capital_that_is_newer_than_stored_keys_stays() {
        assert_eq!(super::number_key(" #Ä\u{a7dd}-1"), "ä\u{a7dd}-1");
    }
}
