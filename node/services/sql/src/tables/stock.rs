//! Locations, stock, and its movements.

use rusqlite::types::Value;
use shop::broker::Events;
use shop::catalog::Sku;
use shop::event::{Batch, Event};
use shop::ids::LocationId;
use shop::inventory::history::{MovementRecord, PastMovements};
use shop::inventory::{self, Location, LocationBook, Locations, Movement, Stock, StockRow};
use shop::user::Scope;

use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

const INVENTORY: Kind = Kind::Public(Scope::StockRead);

impl Projected for Locations {
    const TABLES: &'static [&'static Table] = &[&LOCATIONS];

    fn owner((): &()) -> Vec<Value> {
        Vec::new()
    }

    fn rows((): &(), book: &LocationBook, rows: &mut Rows) {
        book.locations.iter().for_each(|location| add_location(rows, location));
    }
}

table! {
    /// The places that hold stock.
    LOCATIONS { name: "locations", kind: INVENTORY, key: &["id"] }
    fn add_location(location: &Location) {
        id TEXT = location.id,
        name TEXT = &location.name,
        created_at TEXT = location.created_at,
        is_closed INTEGER = location.details.is_closed,
    }
}

impl Projected for Stock {
    const TABLES: &'static [&'static Table] = &[&STOCK];

    fn owner((sku, location): &(Sku, LocationId)) -> Vec<Value> {
        vec![sku.cell(), location.cell()]
    }

    fn rows((sku, location): &(Sku, LocationId), row: &StockRow, rows: &mut Rows) {
        add_stock(rows, sku, *location, row);
    }
}

table! {
    /// The stock of each SKU at each location.
    STOCK {
        name: "stock",
        kind: INVENTORY,
        owner: &["sku", "location_id"],
        key: &["sku", "location_id"],
        indexes: &["(sku) WHERE available <= low_at"],
    }
    fn add_stock(sku: &Sku, location: LocationId, row: &StockRow) {
        sku TEXT = sku,
        location_id TEXT = location,
        on_hand INTEGER = row.levels.on_hand,
        /// The units that are reserved for unpaid orders
        held INTEGER = row.levels.held,
        /// The units of confirmed orders that have not shipped
        committed INTEGER = row.levels.committed,
        /// The units that are kept back from sale
        safety INTEGER = row.safety,
        /// The units that customers can order
        available INTEGER = row.available(),
        /// The stock is low when `available` is at or below this number
        low_at INTEGER = row.low_at,
    }
}

impl Projected for Events {
    const TABLES: &'static [&'static Table] = &[&STOCK_MOVEMENTS];

    fn owner(first: &u64) -> Vec<Value> {
        vec![first.cell()]
    }

    fn rows(&first: &u64, batch: &Batch, rows: &mut Rows) {
        for (seq, event) in (first..).zip(&batch.events) {
            if let Event::Inventory(inventory::Event::Moved(movement)) = event {
                add_movement(rows, first, seq, batch, movement);
            }
        }
    }
}

table! {
    /// Every change of stock, for as long as events are retained (the setting `event_days`). Older ones are in `past_stock_movements`.
    STOCK_MOVEMENTS { name: "stock_movements", kind: INVENTORY, owner: &["batch"], key: &["batch", "seq"] }
    fn add_movement(first: u64, seq: u64, batch: &Batch, movement: &Movement) {
        /// The sequence number of the movement's event
        seq INTEGER = seq,
        /// Movements that were made together have the same number
        batch INTEGER = first,
        sku TEXT = &movement.sku,
        location_id TEXT = movement.location_id,
        /// `set`, `adjusted`, `transferred`, `held`, `committed`, `released`, `expired` or `fulfilled`
        reason TEXT = json(&movement.reason),
        on_hand_change INTEGER = movement.change.on_hand,
        held_change INTEGER = movement.change.held,
        committed_change INTEGER = movement.change.committed,
        on_hand_after INTEGER = movement.after.on_hand,
        order_id TEXT = movement.order_id,
        note TEXT = movement.note.as_ref(),
        created_at TEXT = batch.at,
    }
}

impl Projected for PastMovements {
    const TABLES: &'static [&'static Table] = &[&PAST_STOCK_MOVEMENTS];

    fn owner((sku, location, seq): &(Sku, LocationId, u64)) -> Vec<Value> {
        vec![sku.cell(), location.cell(), seq.cell()]
    }

    fn rows((sku, location, seq): &(Sku, LocationId, u64), record: &MovementRecord, rows: &mut Rows) {
        add_past_movement(rows, sku, *location, *seq, record);
    }
}

table! {
    /// The changes of the units on hand that have left `stock_movements`. They do not expire.
    PAST_STOCK_MOVEMENTS {
        name: "past_stock_movements",
        kind: INVENTORY,
        owner: &["sku", "location_id", "seq"],
        key: &["sku", "location_id", "seq"],
    }
    fn add_past_movement(sku: &Sku, location: LocationId, seq: u64, record: &MovementRecord) {
        sku TEXT = sku,
        location_id TEXT = location,
        /// The sequence number of the movement's event
        seq INTEGER = seq,
        /// As in `stock_movements`
        reason TEXT = json(&record.reason),
        on_hand_change INTEGER = record.change.on_hand,
        on_hand_after INTEGER = record.after.on_hand,
        order_id TEXT = record.order_id,
        note TEXT = record.note.as_ref(),
        created_at TEXT = record.at,
    }
}
