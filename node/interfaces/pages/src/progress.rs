//! Describes an order's progress, in words that fit its delivery method.

use shop::order::{Delivery, FulfilmentStatus, Order, Status};

/// Returns the name of a text in `[order]`.
pub fn progress(order: &Order, delivery: Delivery) -> &'static str {
    let [partly, wholly, received] = match delivery {
        Delivery::Shipping => ["partly_shipped", "shipped", "delivered"],
        Delivery::Pickup => ["partly_ready", "ready", "picked_up"],
        Delivery::Nothing => ["partly_fulfilled", "fulfilled", "fulfilled"],
    };
    match (order.status, order.fulfilment_status()) {
        (Status::PendingPayment, _) => "unpaid",
        (Status::Canceled, _) => "canceled",
        (Status::Expired, _) => "expired",
        (Status::Open | Status::Completed, FulfilmentStatus::Unfulfilled) => "open",
        (Status::Open | Status::Completed, FulfilmentStatus::Partial) => partly,
        (Status::Open | Status::Completed, FulfilmentStatus::Fulfilled) => wholly,
        (Status::Open | Status::Completed, FulfilmentStatus::Delivered) => received,
    }
}
