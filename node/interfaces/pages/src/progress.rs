//! Describes an order's progress, in words that fit its delivery method.

use shop::label::ParcelStatus;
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

/// As [`progress`], for the order's own page, which must not promise goods that will not come.
pub fn headline(order: &Order, delivery: Delivery) -> &'static str {
    let is_returning =
        order.labels.iter().any(|label| label.is_in_use() && label.parcel == Some(ParcelStatus::Returned));
    match progress(order, delivery) {
        "open" if order.has_refunded_goods_left() => "refunding",
        "open" if order.disputes().any(|dispute| dispute.status.is_lost()) => "disputed",
        "partly_shipped" | "shipped" if is_returning => "returning",
        other => other,
    }
}
