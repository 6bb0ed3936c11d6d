//! `shopctl order correct` and `track`: corrects addresses and tracking.

use std::path::PathBuf;

use shop::ids::{FulfilmentId, OrderId};
use shop::order::Tracking;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{OrderView, TrackingInput};
use shopnode_operations::{self as op, Operation};

use super::view;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::input::{Patch, pair};

/// Correct an order's email address, phone number or addresses. Its amounts never change
#[derive(Debug, clap::Args)]
pub struct Correct {
    /// Order number or id
    id: Reference<OrderId>,
    /// The customer's email address
    #[arg(long)]
    email: Option<String>,
    /// The customer's phone number
    #[arg(long)]
    phone: Option<String>,
    /// A field of the shipping address, e.g. 'line1=2 Main St'
    #[arg(long, value_name = "FIELD=VALUE", value_parser = pair)]
    shipping: Vec<(String, String)>,
    /// A field of the billing address
    #[arg(long, value_name = "FIELD=VALUE", value_parser = pair)]
    billing: Vec<(String, String)>,
    /// Accept an address for which the shipping would differ
    #[arg(long)]
    keep_amounts: bool,
    /// A JSON merge patch with these fields, or - for stdin
    #[arg(long, short = 'f')]
    file: Option<PathBuf>,
}

impl Correct {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut patch = Patch::of(self.file.as_deref())?;
        patch.set(&["email"], self.email);
        patch.set(&["phone"], self.phone);
        for (address, fields) in [("shipping_address", self.shipping), ("billing_address", self.billing)] {
            for (name, value) in fields {
                patch.set(&[address, &name], Some(value));
            }
        }
        patch.set(&["keep_amounts"], self.keep_amounts.then_some(true));
        let body = Payload::json(&patch.finish()?)?;
        let answer = context.client.change_if(&op::CorrectOrderContact.at([&self.id]), body, None).await?;
        context.ended(&answer, &format!("order {} is corrected", self.id))
    }
}

/// Add, correct or remove the tracking of a shipment
#[derive(Debug, clap::Args)]
pub struct Track {
    /// The shipment's id, or the number of an order with one shipment
    id: Reference<FulfilmentId>,
    /// Carrier name, e.g. DHL
    #[arg(long, requires = "tracking_number", required_unless_present = "remove")]
    carrier: Option<String>,
    /// The carrier's tracking number
    #[arg(long, value_name = "NUMBER", requires = "carrier")]
    tracking_number: Option<String>,
    /// Tracking URL for the customer
    #[arg(long, value_name = "URL", requires = "tracking_number")]
    tracking_url: Option<String>,
    /// Remove the tracking
    #[arg(long, conflicts_with = "carrier")]
    remove: bool,
    /// Send the customer the shipment's email again
    #[arg(long)]
    notify: bool,
}

impl Track {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let given = self.carrier.zip(self.tracking_number).filter(|_| !self.remove);
        let tracking = given.map(|(carrier, number)| Tracking { carrier, number, url: self.tracking_url });
        let body = Payload::json(&TrackingInput { tracking, notify: self.notify })?;
        let answer = context.client.change(&op::SetTracking.at([&self.id]), body).await?;
        context.changed(&answer, |order: &OrderView| {
            (format!("the tracking of order {} is updated", order.number), view::changed(order))
        })
    }
}
