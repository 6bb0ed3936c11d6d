//! `shopctl order ship-many` and `pack`: many orders at once.

use std::path::PathBuf;

use serde_json::json;
use shop::Detail;
use shop::ids::OrderId;
use shopnode_api_types::order::{MAX_BATCH, PackingList, ShipmentInput, ShipmentResult, ShipmentsInput};
use shopnode_api_types::{Page, Reference};
use shopnode_files::tracking_list;
use shopnode_operations as op;

use super::confirm_shipping;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};
use crate::verb::{Layout, Request, Verb};

pub const SHIP_MANY: Verb = verb! {
    /// Ship everything that is left of several orders. Exits with an error if any of them failed
    "ship-many"(
        /// Order numbers or ids, for shipments without tracking
        ids: Vec<Reference<OrderId>> [RequiredUnless("file"), Excludes(&["file"])],
        /// A CSV or Excel file with the columns Order, Tracking number and, optionally, Carrier
        --file: Option<PathBuf> [Short('f')],
        /// The carrier of rows that name none, e.g. DHL
        --carrier: Option<String> [Requires("file")],
        /// Ship without confirmation, even if a payment is disputed or not captured
        --yes: bool,
    ) => change(op::FulfilOrders).shows(&[RESULTS.of("data")]) via ship_many(ids, file, carrier)
};

pub const PACK: Verb = verb! {
    /// Show the pick list and the packing slips of orders
    "pack"(
        /// Order numbers or ids
        ids: Vec<Reference<OrderId>> [Required] => "orders",
    ) => read(op::GetPackingList).shows(&[PICKS.of("picks"), Layout::several(typed!(slips))])
};

const RESULTS: Layout = table! {
    "ORDER": text("order"),
    "RESULT": text("error.detail") | fixed("shipped"),
};

const PICKS: Layout = table! {
    "LOCATION": text("location") | dash(),
    "SKU": text("item.sku"),
    "TITLE": text("item.title"),
    "UNITS": number("item.quantity"),
};

async fn ship_many(
    mut request: Request<'_>,
    ids: Vec<Reference<OrderId>>,
    file: Option<PathBuf>,
    carrier: Option<String>,
) -> Result<(), Failure> {
    let mut orders = Vec::from_iter(ids.into_iter().map(|order| ShipmentInput {
        order,
        tracking: None,
        if_revision: None,
    }));
    if let Some(path) = &file {
        let file = std::fs::read(path).map_err(|error| Detail::from(error.to_string()));
        let rows = file.and_then(|file| tracking_list(&file, carrier.as_deref().unwrap_or_default()));
        for (number, tracking) in rows.map_err(|why| Failure::Usage(format!("{}: {why}", path.display())))? {
            let order = Reference::Name(number.to_string());
            orders.push(ShipmentInput { order, tracking: Some(tracking), if_revision: None });
        }
    }
    let names = Vec::from_iter(orders.iter().take(MAX_BATCH).map(|shipment| shipment.order.to_string()));
    confirm_shipping(&request, &names, false, "Ship anyway?").await?;
    request.fields = json!(ShipmentsInput { orders });
    let answer = request.send().await?;
    request.report(&answer)?;
    let results = output::read::<Page<ShipmentResult>>(&answer.body)?.data;
    match results.iter().filter(|result| result.error.is_some()).count() {
        0 => Ok(()),
        failed => Err(Failure::Failed(format!("{} shipped, {failed} not", results.len() - failed))),
    }
}

fn slips(list: &PackingList) -> Vec<Table> {
    let mut slips = Table::new(&["ORDER", "ITEMS", "SHIP TO"]);
    for slip in &list.slips {
        let items = Vec::from_iter(slip.items.iter().map(|item| format!("{} × {}", item.quantity, item.sku)));
        let address = super::view::destination(slip.shipping_address.as_ref(), slip.pickup_point.as_ref());
        slips.row(vec![Cell::number(slip.number), Cell::text(items.join(", ")), Cell::maybe(address)]);
    }
    for number in &list.skipped {
        slips.row(vec![Cell::number(number), Cell::text("nothing to pack"), Cell::text("")]);
    }
    let fields = list.slips.iter().flat_map(|slip| {
        let items = slip.items.iter();
        items
            .map(|item| (format!("{}: {} × {}", slip.number, item.quantity, item.sku), &item.fields))
            .chain([(slip.number.to_string(), &slip.checkout_fields)])
    });
    [slips].into_iter().chain(super::fields::table("ORDER", fields)).collect()
}
