//! Stock by SKU and location. The import reads the file as a list of SKUs.

use shop::catalog::{self, Sku, SkuRecord};
use shop::ids::LocationId;
use shop::inventory::{Location, Stock, StockRow, queries};
use storage::Read;

use super::sheet::{columns, plain, text};
use super::{Cell, Sheet};
use crate::product_columns::Column;

pub const STOCK: Sheet<(Sku, LocationId)> = Sheet {
    name: "stock",
    header: LEVEL,
    rows: |view, key, _| {
        let stock = view.get::<Stock>(key)?.unwrap_or_default();
        let book = queries::locations(view)?;
        Ok(vec![row(&key.0, catalog::sku(view, &key.0)?.as_ref(), book.get(key.1), &stock)])
    },
};

columns! {
    LEVEL, fn row(sku: &Sku, variant: Option<&SkuRecord>, location: Option<&Location>, stock: &StockRow) {}
    "SKU" => Cell::text(sku.as_str()),
    "Title" [CatalogRead] => text(variant.map(|variant| &variant.title)),
    "Options" [CatalogRead] => text(variant.map(|variant| &variant.options)),
    "Location" => text(location.map(|location| &location.name)),
    "On hand" => on_hand(stock),
    "Held" => Cell::plain(stock.levels.held),
    "Committed" => Cell::plain(stock.levels.committed),
    "Safety" => Cell::plain(stock.safety),
    "Available" => Cell::plain(stock.available()),
    "Low at" => Cell::plain(stock.low_at),
    (Column::ExportedQty.names()[0]) => Cell::plain(stock.levels.on_hand),
}

/// Stock that was never counted has an empty cell, which an import leaves alone.
pub(crate) fn on_hand(stock: &StockRow) -> Cell {
    plain((stock.last_movement != 0).then_some(stock.levels.on_hand))
}
