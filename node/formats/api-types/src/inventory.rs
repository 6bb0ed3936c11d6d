//! Stock and locations in the HTTP API.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::catalog::Sku;
use shop::detail;
use shop::ids::{LocationId, OrderId};
use shop::inventory::history::MovementRecord;
use shop::inventory::queries::Availability;
use shop::inventory::{
    AdjustStock, CreateLocation, Levels, Location, LocationBook, LocationDetails, MAX_UNITS, Reason,
    SetStock, SetThresholds, StockLevel, TransferStock, UpdateLocation,
};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::user::Address;
use utoipa::{IntoParams, ToSchema};

use crate::user::read_address;
use crate::{Checks, Cursor, Limit, Reference, from_value, merge_patch};

/// The body of `POST /admin/v1/stock/set`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetStockInput {
    pub sku: Sku,
    /// The id or name of the location. If omitted, the default location is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub location_id: Option<Reference<LocationId>>,
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = 0, maximum = 1000000000)]
    pub on_hand: i64,
    /// The expected number of units on hand. If the actual number differs, the request is rejected with
    /// `stock_changed`.
    #[serde(
        default,
        deserialize_with = "shop::input::optional_whole",
        skip_serializing_if = "Option::is_none"
    )]
    pub if_on_hand: Option<i64>,
}

impl SetStockInput {
    pub fn command(self, location: Option<LocationId>) -> Result<SetStock, Rejection> {
        let mut checks = Checks::new();
        check_units(&mut checks, "/on_hand", self.on_hand, 0);
        checks.finish()?;
        let Self { sku, location_id: _, on_hand, if_on_hand } = self;
        Ok(SetStock { sku, location, on_hand, if_on_hand })
    }
}

/// The body of `POST /admin/v1/stock/adjust`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdjustStockInput {
    pub sku: Sku,
    /// The id or name of the location. If omitted, the default location is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub location_id: Option<Reference<LocationId>>,
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = -1000000000, maximum = 1000000000, example = -3)]
    pub by: i64,
    /// A short reason for the adjustment. It appears in events, so it must not contain personal data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 64, example = "damaged")]
    pub reason: Option<String>,
}

impl AdjustStockInput {
    pub fn command(self, location: Option<LocationId>) -> Result<AdjustStock, Rejection> {
        let mut checks = Checks::new();
        check_units(&mut checks, "/by", self.by, -MAX_UNITS);
        checks.optional_line("/reason", self.reason.as_deref(), 1..=64);
        checks.finish()?;
        let Self { sku, location_id: _, by, reason } = self;
        Ok(AdjustStock { sku, location, by, reason })
    }
}

/// The body of `POST /admin/v1/stock/transfer`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferStockInput {
    pub sku: Sku,
    /// The id or name of the source location.
    #[schema(value_type = String)]
    pub from_location_id: Reference<LocationId>,
    /// The id or name of the destination location.
    #[schema(value_type = String)]
    pub to_location_id: Reference<LocationId>,
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = 1, maximum = 1000000000)]
    pub quantity: i64,
}

impl TransferStockInput {
    pub fn command(self, from: LocationId, to: LocationId) -> Result<TransferStock, Rejection> {
        let mut checks = Checks::new();
        check_units(&mut checks, "/quantity", self.quantity, 1);
        if from == to {
            checks.fail("/to_location_id", detail!("the source and destination locations are the same"));
        }
        checks.finish()?;
        Ok(TransferStock { sku: self.sku, from, to, quantity: self.quantity })
    }
}

/// The body of `POST /admin/v1/stock/thresholds`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ThresholdsInput {
    pub sku: Sku,
    /// The id or name of the location. If omitted, the default location is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub location_id: Option<Reference<LocationId>>,
    /// The safety stock: units withheld from sale.
    #[serde(
        default,
        deserialize_with = "shop::input::optional_whole",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(minimum = 0, maximum = 1000000000)]
    pub safety: Option<i64>,
    /// The shop emits `stock.low` when the available units fall to this number or below.
    #[serde(
        default,
        deserialize_with = "shop::input::optional_whole",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(minimum = 0, maximum = 1000000000)]
    pub low_at: Option<i64>,
}

impl ThresholdsInput {
    pub fn command(self, location: Option<LocationId>) -> Result<SetThresholds, Rejection> {
        let mut checks = Checks::new();
        for (pointer, units) in [("/safety", self.safety), ("/low_at", self.low_at)] {
            if let Some(units) = units {
                check_units(&mut checks, pointer, units, 0);
            }
        }
        checks.finish()?;
        let Self { sku, location_id: _, safety, low_at } = self;
        Ok(SetThresholds { sku, location, safety, low_at })
    }
}

/// The body of `POST /admin/v1/stock/changes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockChanges {
    #[schema(min_items = 1, max_items = 1000)]
    pub changes: Vec<StockChangeInput>,
}

/// The name of a route below `/admin/v1/stock` with its body, such as `{"adjust": {"sku": "TEA-1", "by": 12}}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StockChangeInput {
    Set(SetStockInput),
    Adjust(AdjustStockInput),
    Transfer(TransferStockInput),
    Thresholds(ThresholdsInput),
}

impl StockChangeInput {
    /// Returns the name as in JSON.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Set(_) => "set",
            Self::Adjust(_) => "adjust",
            Self::Transfer(_) => "transfer",
            Self::Thresholds(_) => "thresholds",
        }
    }
}

/// The body of `POST /admin/v1/locations`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationInput {
    #[schema(min_length = 1, max_length = 100, example = "Berlin")]
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Address>,
}

impl LocationInput {
    /// Returns the command, and the checked address.
    pub fn command(self) -> Result<(CreateLocation, Option<Address>), Rejection> {
        let mut checks = Checks::new();
        checks.line("/name", &self.name, 1..=100);
        let address = self.address.map(|typed| read_address(&mut checks, "/address", &typed));
        checks.finish()?;
        Ok((CreateLocation { name: self.name }, address))
    }
}

/// The body of `PATCH /admin/v1/locations/{id}` is a merge patch of this.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationPatch {
    #[schema(required = false, min_length = 1, max_length = 100)]
    pub name: String,
    pub address: Option<Address>,
    /// A closed location takes no stock. Only an empty location can be closed, and not the default one.
    #[serde(default)]
    pub is_closed: bool,
}

/// Returns the command for a merge patch (RFC 7396) of the location, as it was read at this revision.
pub fn patch_location(current: &Location, patch: Value) -> Result<UpdateLocation, Rejection> {
    let details = &current.details;
    let target = json!({"name": current.name, "address": details.address, "is_closed": details.is_closed});
    let LocationPatch { name, address, is_closed } = from_value(merge_patch(target, patch))?;
    let (CreateLocation { name }, address) = LocationInput { name, address }.command()?;
    Ok(UpdateLocation { id: current.id, if_revision: details.revision, name, address, is_closed })
}

fn check_units(checks: &mut Checks, pointer: &str, units: i64, least: i64) {
    if !(least..=MAX_UNITS).contains(&units) {
        checks.fail(pointer, detail!("{least} to {most} units are allowed", least, most = MAX_UNITS));
    }
}

/// A location that holds stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LocationView {
    pub id: LocationId,
    pub name: String,
    /// Whether this location is used when a request specifies none.
    pub is_default: bool,
    pub created_at: Timestamp,
    #[serde(default)]
    pub address: Option<Address>,
    #[serde(default)]
    pub is_closed: bool,
    /// The entity tag for `If-Match`.
    #[serde(default)]
    pub revision: u64,
}

impl LocationView {
    pub fn of(location: &Location, default: Option<LocationId>) -> Self {
        let Location { id, name, created_at, details } = location.clone();
        let LocationDetails { address, is_closed, revision } = details;
        Self { id, name, is_default: default == Some(id), created_at, address, is_closed, revision }
    }

    /// Returns all locations, the default one first. They are few, so the list is one page.
    pub fn all(book: &LocationBook) -> Vec<Self> {
        let default = book.default_location();
        book.locations.iter().map(|location| Self::of(location, default)).collect()
    }
}

/// The stock of a SKU at a location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockView {
    pub sku: Sku,
    pub location_id: LocationId,
    pub on_hand: i64,
    pub held: i64,
    pub committed: i64,
    pub safety: i64,
    pub low_at: i64,
    /// `on_hand − held − committed − safety`. The safety stock alone does not make it negative.
    pub available: i64,
}

impl From<&StockLevel> for StockView {
    fn from(level: &StockLevel) -> Self {
        let Levels { on_hand, held, committed } = level.row.levels;
        Self {
            sku: level.sku.clone(),
            location_id: level.location,
            on_hand,
            held,
            committed,
            safety: level.row.safety,
            low_at: level.row.low_at,
            available: level.row.available(),
        }
    }
}

/// The response to `GET /store/v1/availability`: how much of a SKU customers can order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AvailabilityView {
    pub sku: Sku,
    /// The available units across all locations. Never negative.
    pub available: i64,
    /// Whether a customer can order the minimum quantity now, from stock or as a backorder.
    pub orderable: bool,
}

impl AvailabilityView {
    pub fn of(sku: Sku, availability: Availability) -> Self {
        Self { sku, available: availability.units.max(0), orderable: availability.orderable }
    }
}

/// A change to the stock of a SKU at a location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MovementView {
    /// The sequence number of the movement's event.
    pub seq: u64,
    /// The index of the log entry that caused the movement.
    pub index: u64,
    pub at: Timestamp,
    /// The principal: `system`, `guest`, `worker`, `provider`, or the id of a client, an API key or a customer.
    pub actor: String,
    pub sku: Sku,
    pub location_id: LocationId,
    pub reason: Reason,
    pub order_id: Option<OrderId>,
    pub note: Option<String>,
    pub change: Levels,
    pub after: Levels,
}

impl MovementView {
    pub fn of((sku, location_id): (Sku, LocationId), seq: u64, record: MovementRecord) -> Self {
        let MovementRecord { index, at, actor, change, after, reason, order_id, note } = record;
        Self {
            seq,
            index,
            at,
            actor: actor.to_string(),
            sku,
            location_id,
            reason,
            order_id,
            note,
            change,
            after,
        }
    }
}

/// The query of `GET /admin/v1/stock`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct StockQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only the stock of this SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sku: Option<Sku>,
    /// Only SKUs that contain all of these words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    /// Only the variants of the products that this search finds. Requires the scope `catalog:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// Only the stock at this location.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location_id: Option<LocationId>,
    /// Whether the location is open, and the SKU is a tracked variant of a product that is not archived.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_use: Option<bool>,
    /// Whether `available` is at or below `low_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub low: Option<bool>,
    /// Whether to return the number of matches as `count`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<bool>,
}

impl StockQuery {
    /// Returns whether the query asks for more than the indexes of the state can answer.
    pub fn needs_read_model(&self) -> bool {
        let Self { limit, cursor, sku, .. } = self.clone();
        *self != Self { limit, cursor, sku, ..Self::default() }
    }
}

/// The query of `GET /admin/v1/stock/movements`, which lists the movements of one SKU at one location, newest
/// first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MovementsQuery {
    pub sku: Sku,
    /// The id or name of the location. If omitted, the default location is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    #[param(value_type = Option<String>)]
    pub location_id: Option<Reference<LocationId>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

/// The query of `GET /store/v1/availability`.
#[derive(Debug, Clone, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AvailabilityQuery {
    /// 1 to 100 SKUs, separated by commas. A SKU that contains a comma must be requested on its own.
    #[param(example = "TEA-1,TEA-2", min_length = 1, max_length = 6500)]
    pub sku: String,
}
