//! The inventory slice: locations, stock per SKU and location, and what orders claim of it.
//!
//! The slice ensures that no unit is promised twice. It does not know prices, payments or customers.

mod commands;
mod event;
pub mod history;
mod hold;
mod model;
mod movement;
pub mod queries;
mod refunded;
mod restored;

use serde::{Deserialize, Serialize};

use crate::ids::LocationId;

pub use commands::*;
pub use event::{Alert, Event, LocationCreated};
pub use hold::{Claim, Demand, Held, Shortage};
pub(crate) use hold::{Outstanding, add_to, cancel_fulfilment, claim, commit, current_rows, fulfil, release};
pub use model::{
    Allocation, DEFAULT_LOW_AT, Levels, Location, LocationBook, LocationDetails, Locations, MAX_LOCATIONS,
    MAX_UNITS, Stock, StockRow,
};
pub(crate) use movement::follow_sku;
pub use movement::{Movement, Reason, fold};
pub(crate) use refunded::adjust_for_refund;
pub(crate) use restored::put_back_taken;
pub use restored::{TakenByRestore, TakenUnits, taken_by_restore};

/// The outcomes of the inventory's commands. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    LocationCreated(Location),
    /// The changed rows, as they are now.
    Stock(Vec<StockLevel>),
    LocationUpdated(Location),
}

/// A stock row with its SKU and location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockLevel {
    pub sku: crate::catalog::Sku,
    pub location: LocationId,
    pub row: StockRow,
}
