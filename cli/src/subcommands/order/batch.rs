//! `shopctl order ship-many` and `pack`: many orders at once.

use std::path::PathBuf;

use shop::Detail;
use shop::ids::OrderId;
use shopnode_api_types::order::{
    MAX_BATCH, PackingList, PackingQuery, ShipmentInput, ShipmentResult, ShipmentsInput,
};
use shopnode_api_types::{Page, Reference};
use shopnode_files::tracking_list;
use shopnode_operations::{self as op, Operation};

use super::shipping_doubts;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Ship everything that is left of several orders. Exits with an error if any of them failed
#[derive(Debug, clap::Args)]
pub struct ShipMany {
    /// Order numbers or ids, for shipments without tracking
    #[arg(required_unless_present = "file", conflicts_with = "file")]
    ids: Vec<Reference<OrderId>>,
    /// A CSV or Excel file with the columns Order, Tracking number and, optionally, Carrier
    #[arg(long, short = 'f')]
    file: Option<PathBuf>,
    /// The carrier of rows that name none, e.g. DHL
    #[arg(long, requires = "file")]
    carrier: Option<String>,
    /// Ship without confirmation, even if a payment is disputed or not captured
    #[arg(long)]
    yes: bool,
}

impl ShipMany {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut orders =
            Vec::from_iter(self.ids.into_iter().map(|order| ShipmentInput { order, tracking: None }));
        if let Some(path) = &self.file {
            let file = std::fs::read(path).map_err(|error| Detail::from(error.to_string()));
            let rows =
                file.and_then(|file| tracking_list(&file, self.carrier.as_deref().unwrap_or_default()));
            for (number, tracking) in
                rows.map_err(|why| Failure::Usage(format!("{}: {why}", path.display())))?
            {
                orders.push(ShipmentInput {
                    order: Reference::Name(number.to_string()),
                    tracking: Some(tracking),
                });
            }
        }
        let mut doubts = Vec::new();
        for shipment in orders.iter().take(MAX_BATCH).filter(|_| !self.yes) {
            doubts.extend(shipping_doubts(context, &shipment.order.to_string(), false).await);
        }
        if !doubts.is_empty() {
            context.doubt(&doubts.join("; "), "Ship anyway?").await?;
        }
        let body = Payload::json(&ShipmentsInput { orders })?;
        let answer = context.client.change(&op::FulfilOrders.at([]), body).await?;
        context.output.answer(&answer.body, |page: &Page<ShipmentResult>| {
            let mut table = Table::new(&["ORDER", "RESULT"]);
            for ShipmentResult { order, error } in &page.data {
                let result = error.as_ref().map_or("shipped", |error| error.detail.as_str());
                table.row(vec![Cell::text(order), Cell::text(result)]);
            }
            vec![table]
        })?;
        let results = output::read::<Page<ShipmentResult>>(&answer.body)?.data;
        match results.iter().filter(|result| result.error.is_some()).count() {
            0 => Ok(()),
            failed => Err(Failure::Failed(format!("{} shipped, {failed} not", results.len() - failed))),
        }
    }
}

/// Show the pick list and the packing slips of orders
#[derive(Debug, clap::Args)]
pub struct Pack {
    /// Order numbers or ids
    #[arg(required = true)]
    ids: Vec<Reference<OrderId>>,
}

impl Pack {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let orders = Vec::from_iter(self.ids.iter().map(ToString::to_string)).join(",");
        let answer = context.client.get(&op::GetPackingList.at([]), &PackingQuery { orders }).await?;
        context.output.answer(&answer.body, |list: &PackingList| {
            let mut picks = Table::new(&["LOCATION", "SKU", "TITLE", "UNITS"]);
            for pick in &list.picks {
                let location = Cell::maybe(pick.location.as_ref());
                let item = &pick.item;
                picks.row(vec![
                    location,
                    Cell::of(&item.sku),
                    Cell::text(&item.title),
                    Cell::number(item.quantity),
                ]);
            }
            let mut slips = Table::new(&["ORDER", "ITEMS", "SHIP TO"]);
            for slip in &list.slips {
                let items =
                    Vec::from_iter(slip.items.iter().map(|item| format!("{} × {}", item.quantity, item.sku)));
                let address =
                    super::view::destination(slip.shipping_address.as_ref(), slip.pickup_point.as_ref());
                slips.row(vec![
                    Cell::number(slip.number),
                    Cell::text(items.join(", ")),
                    Cell::maybe(address),
                ]);
            }
            for number in &list.skipped {
                slips.row(vec![Cell::number(number), Cell::text("nothing to pack"), Cell::text("")]);
            }
            let fields = list.slips.iter().flat_map(|slip| {
                let items = slip
                    .items
                    .iter()
                    .map(|item| (format!("{}: {} × {}", slip.number, item.quantity, item.sku), &item.fields));
                items.chain([(slip.number.to_string(), &slip.checkout_fields)])
            });
            [picks, slips].into_iter().chain(super::fields::table("ORDER", fields)).collect()
        })
    }
}
