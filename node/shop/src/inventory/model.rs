//! The records of locations and stock.

use serde::{Deserialize, Serialize};
use storage::Since;
use storage::since::is_omitted;

use crate::catalog::Sku;
use crate::ids::LocationId;
use crate::time::Timestamp;
use crate::user::Address;
use crate::{Code, Rejection, detail, table};

/// The maximum number of locations of a shop, including closed ones. An order may read the stock of each.
pub const MAX_LOCATIONS: usize = 500;
const MAX_OPEN_LOCATIONS: usize = 200;
/// The maximum number of units in one row: sums over all locations stay far inside an `i64`.
pub const MAX_UNITS: i64 = 1_000_000_000;
/// The available units at or below which a row counts as low, unless staff set another number.
pub const DEFAULT_LOW_AT: i64 = 5;

table!(
    /// All locations, in one record, because each order reads it.
    Locations: () => LocationBook,
    audit: Whole(|()| "locations".into()), secrets: None, files: None, personal: None;

    /// Stock rows.
    Stock: (Sku, LocationId) => StockRow,
    audit: Whole(|(sku, _)| format!("stock/{sku}")), secrets: None, files: None, personal: None;
);

/// The locations of a shop, in the order in which orders are allocated to them; the first is the default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocationBook {
    pub locations: Vec<Location>,
}

storage::versioned!(LocationBook, 1);

impl LocationBook {
    /// Returns the location that is used where none is named.
    pub fn default_location(&self) -> Option<LocationId> {
        self.locations.first().map(|location| location.id)
    }

    pub fn get(&self, id: LocationId) -> Option<&Location> {
        self.locations.iter().find(|location| location.id == id)
    }

    /// Rejects a book with too many open locations.
    pub(super) fn check_open(&self) -> Result<(), Rejection> {
        let open = self.locations.iter().filter(|location| !location.details.is_closed);
        if open.count() > MAX_OPEN_LOCATIONS {
            let detail = detail!(
                "a shop can have at most {most} open locations: close one first",
                most = MAX_OPEN_LOCATIONS
            );
            return Err(Rejection::new(Code::LimitReached, detail));
        }
        Ok(())
    }
}

/// A place with stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    pub id: LocationId,
    pub name: String,
    pub created_at: Timestamp,
    #[serde(default, with = "Since::<9>", skip_serializing_if = "is_omitted")]
    pub details: LocationDetails,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocationDetails {
    pub address: Option<Address>,
    /// Staff cannot add stock to a closed location.
    pub is_closed: bool,
    /// Counts the changes from 0.
    pub revision: u64,
}

/// The stock levels of a SKU at a location, or a change to them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Levels {
    /// Units that are physically in stock.
    pub on_hand: i64,
    /// The part of `on_hand` that is reserved for unpaid orders.
    pub held: i64,
    /// The part of `on_hand` that is committed to confirmed orders.
    pub committed: i64,
}

impl Levels {
    pub const fn new(on_hand: i64, held: i64, committed: i64) -> Self {
        Self { on_hand, held, committed }
    }

    /// Returns the sum, or `None` if a level would leave `0..=MAX_UNITS`.
    pub fn plus(self, change: Self) -> Option<Self> {
        let add = |a: i64, b: i64| a.checked_add(b).filter(|sum| (0..=MAX_UNITS).contains(sum));
        Some(Self {
            on_hand: add(self.on_hand, change.on_hand)?,
            held: add(self.held, change.held)?,
            committed: add(self.committed, change.committed)?,
        })
    }

    /// Returns the units that no order has claimed. Only backorders make it negative.
    pub fn free(self) -> i64 {
        self.on_hand - self.held - self.committed
    }
}

/// The stock of one SKU at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockRow {
    pub levels: Levels,
    /// Units that are kept back from sale.
    pub safety: i64,
    /// The shop emits `stock.low` when the available units fall to this number or below.
    pub low_at: i64,
    /// The levels before the oldest movement that the feed still has. `opening` + movements = `levels`.
    pub opening: Levels,
    /// The sequence number of the last movement; 0 before the first.
    pub last_movement: u64,
}

storage::versioned!(StockRow, 1);

impl Default for StockRow {
    fn default() -> Self {
        Self {
            levels: Levels::default(),
            safety: 0,
            low_at: DEFAULT_LOW_AT,
            opening: Levels::default(),
            last_movement: 0,
        }
    }
}

impl StockRow {
    /// Returns what customers can order: on hand − held − committed − safety. A safety stock that is larger
    /// than the free units leaves 0. Only backorders make it negative.
    pub fn available(&self) -> i64 {
        let free = self.levels.free();
        if free <= 0 { free } else { (free - self.safety).max(0) }
    }
}

/// Units of an order line that one location serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allocation {
    pub location: LocationId,
    /// The units that are claimed there.
    pub quantity: u32,
    /// The part of `quantity` that was shipped.
    pub shipped: u32,
}

impl Allocation {
    /// Returns the claimed units that were not shipped.
    pub fn outstanding(&self) -> u32 {
        self.quantity.saturating_sub(self.shipped)
    }
}

#[cfg(test)]
mod tests {
    use super::{Levels, MAX_UNITS, StockRow};

    #[test]
    fn available_is_what_is_left_for_sale() {
        let check = |levels, safety, expect| {
            assert_eq!(StockRow { levels, safety, ..StockRow::default() }.available(), expect);
        };
        check(Levels::new(10, 2, 3), 1, 4);
        check(Levels::new(10, 2, 3), 9, 0);
        check(Levels::new(0, 2, 3), 9, -5);
        check(Levels::new(0, 0, 0), 9, 0);
    }

    #[test]
    fn levels_stay_in_bounds() {
        assert_eq!(Levels::new(1, 0, 0).plus(Levels::new(-2, 0, 0)), None);
        assert_eq!(Levels::new(1, 0, 0).plus(Levels::new(MAX_UNITS, 0, 0)), None);
        assert_eq!(Levels::new(1, 0, 0).plus(Levels::new(i64::MIN, 0, 0)), None);
        assert_eq!(Levels::new(5, 2, 0).plus(Levels::new(-1, -2, 2)), Some(Levels::new(4, 0, 2)));
    }
}
