//! Shipping and packing many orders at once.

use serde::{Deserialize, Serialize};
use shop::Detail;
use shop::catalog::{FilledField, Sku};
use shop::ids::OrderId;
use shop::order::Tracking;
use shop::private::Private;
use shop::time::Timestamp;
use shop::user::Address;
use utoipa::{IntoParams, ToSchema};

use crate::Reference;

/// The most orders that are shipped or packed at once.
pub const MAX_BATCH: usize = 250;

/// The body of `POST /admin/v1/fulfilments`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentsInput {
    #[schema(min_items = 1, max_items = 250)]
    pub orders: Vec<ShipmentInput>,
}

/// The shipment of everything that is left of one order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentInput {
    /// The order's id or number.
    #[schema(value_type = String, example = "1001")]
    pub order: Reference<OrderId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracking: Option<Tracking>,
    /// The order's `revision` as it was shown. If the order has changed since, it fails with `precondition_failed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
}

/// What became of one order of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShipmentResult {
    /// The order as the request named it.
    pub order: String,
    /// Null if the order was shipped.
    pub error: Option<ShipmentError>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShipmentError {
    /// The error code that a request for this order alone would have had.
    pub code: String,
    #[schema(value_type = String)]
    pub detail: Detail,
}

/// The query of `GET /admin/v1/packing-list`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PackingQuery {
    /// Up to 250 order ids or numbers, separated by commas.
    pub orders: String,
}

/// What to fetch and pack for some orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackingList {
    /// The unshipped goods of all open orders, by location and SKU.
    pub picks: Vec<Pick>,
    /// One slip for each order that has goods to ship, or that has shipped some.
    pub slips: Vec<PackingSlip>,
    /// The numbers of the other orders.
    pub skipped: Vec<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pick {
    /// The name of the location. Null without the scope `stock:read`.
    pub location: Option<String>,
    pub item: PackedItem,
    /// The number of each order, and its quantity.
    #[schema(value_type = Vec<Vec<u64>>)]
    pub orders: Vec<(u64, u32)>,
    /// The day on which a pre-order is expected. Omitted once it has come, and for other items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_on: Option<shop::calendar::Date>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackingSlip {
    pub order_id: OrderId,
    pub number: u64,
    pub created_at: Timestamp,
    #[schema(value_type = Option<Address>)]
    pub shipping_address: Option<Private<Address>>,
    /// Where the parcel goes instead of `shipping_address`. Omitted for other deliveries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<shop::order::PickupPoint>)]
    pub pickup_point: Option<Private<Box<shop::order::PickupPoint>>>,
    #[schema(value_type = Option<Address>)]
    pub billing_address: Option<Private<Address>>,
    /// The title of the shipping method.
    pub method: Option<String>,
    pub is_pickup: bool,
    /// The customer's own note.
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
    /// What the buyer has entered into the checkout fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checkout_fields: Vec<FilledField>,
    /// The unshipped goods, or else those of the latest shipment.
    pub items: Vec<PackedItem>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackedItem {
    pub sku: Sku,
    pub title: String,
    pub options: Option<String>,
    /// What the buyer has entered. Only on packing slips.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FilledField>,
    /// The URL of an image. Null without the scope `catalog:read`.
    pub image: Option<String>,
    pub quantity: u32,
}
