//! `shopctl order ship`: records the shipment of an order, or of a part of it.

use serde_json::Value;
use shop::ids::OrderId;
use shop::order::Tracking;
use shop::payment::Warning;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{FulfilmentInput, FulfilmentLineInput, OrderView};
use shopnode_operations::{self as op, Operation};

use super::{is_fully_refunded, view, warnings};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::word_of;

/// Mark an order, or part of it, as shipped
#[derive(Debug, clap::Args)]
pub struct Ship {
    /// Order number or id
    id: Reference<OrderId>,

    /// Units to ship, e.g. 0=2: the line number from `order get`, and the quantity (default: all unshipped
    /// units)
    #[arg(long = "line", value_name = "LINE=UNITS", value_parser = parse_line)]
    lines: Vec<FulfilmentLineInput>,

    /// Carrier name, e.g. DHL
    #[arg(long, requires = "tracking_number")]
    carrier: Option<String>,

    /// The carrier's tracking number
    #[arg(long, value_name = "NUMBER", requires = "carrier")]
    tracking_number: Option<String>,

    /// Tracking URL for the customer
    #[arg(long, value_name = "URL", requires = "tracking_number")]
    tracking_url: Option<String>,

    /// Ship without confirmation, even if the payment is disputed or not captured
    #[arg(long)]
    yes: bool,
}

impl Ship {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let id = self.id.to_string();
        if !self.yes {
            let doubts = shipping_doubts(context, &id, false).await;
            if !doubts.is_empty() {
                context.doubt(&doubts.join("; "), "Ship it anyway?").await?;
            }
        }
        let lines = self.lines;
        let tracking = match (self.carrier, self.tracking_number) {
            (Some(carrier), Some(number)) => Some(Tracking { carrier, number, url: self.tracking_url }),
            _ => None,
        };
        let body = FulfilmentInput { lines: (!lines.is_empty()).then_some(lines), tracking };
        let answer = context.client.change(&op::FulfilOrder.at([&id]), Payload::json(&body)?).await?;
        context.changed(&answer, |order: &OrderView| {
            let sentence = format!("order {} is {}", order.number, word_of(&order.fulfilment_status));
            (sentence, view::changed(order))
        })
    }
}

/// Returns why the shop might not get or keep the money for an order.
pub async fn shipping_doubts(context: &Context, id: &str, buys_label: bool) -> Vec<String> {
    let Ok(order) = context.client.get(&op::GetOrder.at([&id]), &()).await else { return Vec::new() };
    let mut doubts = warnings::sentences(&order.body, |warning| warning.code != Warning::REFUNDED);
    let refunded = output::read(&order.body).ok().filter(is_fully_refunded);
    doubts.extend(refunded.map(|order| format!("order {} has been fully refunded", order.number)));
    if buys_label && output::read::<Value>(&order.body).is_ok_and(|order| order["is_test"] == true) {
        doubts.push(format!("order {id} is a test order, but a live carrier bills its label"));
    }
    if buys_label && output::read::<Value>(&order.body).is_ok_and(|order| awaits_cash(&order)) {
        doubts.push(format!(
            "order {id} is cash on delivery, but the label does not tell the carrier to collect the money"
        ));
    }
    doubts
}

fn awaits_cash(order: &Value) -> bool {
    let mut attempts = order["payment_attempts"].as_array().into_iter().flatten();
    attempts.any(|it| it["status"] == "created" && it["offline"]["kind"] == "cash_on_delivery")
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
