//! Orders: placing, canceling, shipping, expiring, and their history.
//!
//! The slice owns an order's status and its totals. It never talks to a payment provider, and changes stock
//! only through the inventory.

pub(crate) mod adjustments;
mod agreement;
pub(crate) mod backfill;
mod by_number;
#[cfg(test)]
mod change_tests;
mod commands;
pub mod customer_units;
mod delivery;
pub mod downloads;
pub mod drafts;
mod edits;
mod event;
mod fields;
#[cfg(test)]
mod gift_card_tests;
pub mod gift_cards;
pub mod guest_holds;
mod guest_orders;
pub mod history;
mod indexes;
pub(crate) mod lifecycle;
mod model;
pub mod notes;
mod pickup_point;
pub(crate) mod position;
#[cfg(test)]
pub(crate) mod properties;
pub mod quantities;
pub mod queries;
pub(crate) mod record;
pub mod retention;
mod safeguards;
#[cfg(any(test, feature = "testing"))]
pub mod scenario;
mod size;
mod status;
mod tax_point;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
pub mod totals;

use serde::{Deserialize, Serialize};

use crate::ids::{DraftId, OrderId};
use crate::time::Timestamp;

pub use adjustments::{Adjustment, MAX_ADJUSTMENTS};
pub use agreement::{Agreement, DraftDiscount, DraftLine};
pub(crate) use by_number::index_number;
pub use by_number::{NumberedOrder, OrdersByNumber, by_number};
pub use commands::*;
pub use delivery::{Deliveries, Delivery};
pub(crate) use edits::check_revision;
pub use edits::{Edit, MAX_EDITS};
pub use event::{
    Adjusted, CancelOptions, Corrected, Delivered, Edited, EmailResent, Event, GiftCardsChanged,
    OrderChanged, Placed, Shipped, TrackingChanged, UnitsCanceled,
};
pub use fields::OrderFields;
pub use gift_cards::{MAX_GIFT_CARDS, Recipient, too_many_gift_cards};
pub(crate) use guest_orders::unclaimed_under;
pub use guest_orders::{GuestOrders, GuestOrdersIndexed, guest_orders_are_indexed, unclaimed};
pub use model::{
    CancelReason, Fulfilment, FulfilmentStatus, Hold, Line, LocationEvidence, MAX_FULFILMENTS, MAX_HISTORY,
    MAX_LINES, MAX_QUANTITY, Order, Orders, OrdersByCustomer, OrdersByStatus, PaymentOrdinal, PaymentStatus,
    Personal, ReturnStatus, Status, Tracking, max_lines, payment_id,
};
pub use pickup_point::PickupPoint;
pub use safeguards::Safeguards;
pub use totals::Totals;

/// The outcomes of the orders' commands. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The order after the command, without personal data. Outcomes are stored for a week, and the erasure of a customer
    /// should not have to search them.
    Order(OrderId, Order),
    /// Orders that a customer has claimed: id, number, and when they were placed.
    Claimed(Vec<(OrderId, u64, Timestamp)>),
    /// A draft order was saved.
    Draft { id: DraftId, revision: u64 },
}

impl Outcome {
    pub(crate) fn of((id, order): (OrderId, Order)) -> crate::Outcome {
        crate::Outcome::Order(Self::Order(id, order))
    }
}
