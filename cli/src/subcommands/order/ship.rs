//! `shopctl order ship`: records the shipment of an order, or of a part of it.

use serde_json::Value;
use shop::payment::Warning;
use shopnode_api_types::order::FulfilmentLineInput;
use shopnode_api_types::payment::WarningView;
use shopnode_operations::{self as op, Operation};

use super::{ORDER, is_fully_refunded, view, warnings};
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::verb::{Request, Verb};

pub const SHIP: Verb = verb! {
    /// Mark an order, or part of it, as shipped
    "ship"(
        ..ORDER,
        /// Units to ship, e.g. 0=2: the line number from `order get`, and the quantity (default: all unshipped
        /// units)
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line")] = parse_line => "lines",
        /// Carrier name, e.g. DHL
        --carrier: Option<String> [Requires("tracking_number")] => "tracking.carrier",
        /// The carrier's tracking number
        --tracking_number "NUMBER": Option<String> [Requires("carrier")] => "tracking.number",
        /// Tracking URL for the customer
        --tracking_url "URL": Option<String> [Requires("tracking_number")] => "tracking.url",
        /// Ship an order that was paid with test money
        --allow_test_order: bool => "allow_test_order",
        /// Ship although an edit is unpaid, the authorization has ended, or a dispute is lost
        --allow_unpaid: bool => "allow_unpaid",
        /// Ship without confirmation, even if the payment is disputed or not captured
        --yes: bool,
    ) => change(op::FulfilOrder).says("order {number} is {fulfilment_status}").shows(view::CHANGED) via ship()
};

async fn ship(request: Request<'_>) -> Result<(), Failure> {
    confirm_shipping(&request, &request.ids, false, "Ship it anyway?").await?;
    request.finish().await
}

/// Asks at a terminal, and warns a script, if the shop might not get or keep the money. `--yes` skips that.
pub async fn confirm_shipping(
    request: &Request<'_>,
    orders: &[String],
    buys_label: bool,
    question: &str,
) -> Result<(), Failure> {
    let mut doubts = Vec::new();
    for order in orders.iter().filter(|_| !request.is_given("yes")) {
        doubts.extend(shipping_doubts(request.context, order, buys_label).await);
    }
    if doubts.is_empty() { Ok(()) } else { request.context.doubt(&doubts.join("; "), question).await }
}

/// Returns why the shop might not get or keep the money for an order.
async fn shipping_doubts(context: &Context, id: &str, buys_label: bool) -> Vec<String> {
    let Ok(order) = context.client.get(&op::GetOrder.at([&id]), &()).await else { return Vec::new() };
    let others = [Warning::REFUNDED, WarningView::UNEXPLAINED, WarningView::WAITING];
    let mut doubts = warnings::sentences(&order.body, |warning| !others.contains(&warning.code.as_str()));
    let refunded = output::read(&order.body).ok().filter(is_fully_refunded);
    doubts.extend(refunded.map(|order| format!("order {} has been fully refunded", order.number)));
    if buys_label && output::read::<Value>(&order.body).is_ok_and(|order| order["is_test"] == true) {
        doubts.push(format!("order {id} is a test order, but a live carrier bills its label"));
    }
    doubts
}

pub fn parse_line(text: &str) -> Result<FulfilmentLineInput, String> {
    let wrong = || "expected a line number and a quantity, e.g. 0=2".to_owned();
    let (line, quantity) = text.split_once('=').ok_or_else(wrong)?;
    let line = line.parse().map_err(|_| wrong())?;
    let quantity = quantity.parse().map_err(|_| wrong())?;
    Ok(FulfilmentLineInput { line, quantity })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_its_number_and_units() {
        assert_eq!(parse_line("0=2"), Ok(FulfilmentLineInput { line: 0, quantity: 2 }));
        for wrong in ["", "0", "=", "a=1", "0=-1", "65536=1", "0=1=1"] {
            assert!(parse_line(wrong).is_err(), "{wrong}");
        }
    }
}
