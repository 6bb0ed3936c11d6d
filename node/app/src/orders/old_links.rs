//! Hides the buyer from whoever has the link or the token of a finished order, since emails are forwarded and kept for years.
//!
//! The link still opens the order, its downloads, its returns and the withdrawal function.

use std::collections::BTreeMap;

use shop::ids::OrderId;
use shop::order::{Order, Personal, Status};
use shop::private::Private;
use shopnode_api_types::order::OrderView;
use shopnode_gateway::Call;

/// How long a link shows the buyer after the order was placed or last shipped: 180 days.
const SHOWN_FOR_MILLIS: u64 = 180 * 24 * 60 * 60 * 1_000;

/// Returns whether a caller who may open the order must not see its buyer's data and its invoices.
pub fn hides_buyer(call: &Call, order: &Order) -> bool {
    let principal = &call.principal;
    let is_buyer = order.customer.is_some() && principal.customer() == order.customer;
    if is_buyer || principal.is_staff() || principal.client().is_some() {
        return false;
    }
    let is_finished = match order.status {
        Status::PendingPayment | Status::Open => false,
        Status::Completed => order.due() <= 0,
        Status::Canceled | Status::Expired => true,
    };
    let shipped_at = order.fulfilments.iter().map(|fulfilment| fulfilment.shipped_at).max();
    let shown_until = shipped_at.unwrap_or(order.created_at).plus_millis(SHOWN_FOR_MILLIS);
    is_finished && shown_until <= call.app.health.shop_time()
}

/// Empties the buyer's data. Unlike an erased order, this one keeps its downloads.
pub fn blank_buyer(order: &mut Order) {
    // With the number alone, a carrier may show where the parcel went.
    for fulfilment in &mut order.fulfilments {
        fulfilment.tracking = None;
    }
    if let Some(personal) = &mut order.personal {
        *personal = Private(Personal {
            email: String::new(),
            shipping_address: None,
            billing_address: None,
            phone: None,
            details: Default::default(),
            internal: Default::default(),
            recipients: BTreeMap::new(),
            fields: None,
            pickup_point: None,
        });
    }
}

/// Returns the view of an order for a caller who may open it. A hidden buyer looks like an erased one, which programs expect.
pub fn view_for(call: &Call, id: OrderId, order: &Order) -> OrderView {
    if hides_buyer(call, order) {
        let mut hidden = Order { personal: None, ..order.clone() };
        blank_buyer(&mut hidden);
        return OrderView::of(id, &hidden);
    }
    OrderView::of(id, order)
}
