//! Decides whether a quantity of the file is set. An export of this shop also has the quantity at the time of the export,
//! so that an old file cannot bring back units that were sold since.

use shop::Detail;
use shop::catalog::Sku;
use shop::ids::LocationId;
use shop::input::code;
use shop::inventory::{SetStock, queries};
use storage::{Fault, ReadBytes};

use super::amount::{Decimal, units};

/// The counted units of a variant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Counted {
    /// The variant's position in its product.
    pub variant: usize,
    pub sku: Sku,
    /// `None`: the default location.
    pub location: Option<LocationId>,
    pub on_hand: i64,
    /// The units on hand when the file was exported.
    pub exported: Option<i64>,
}

/// What follows from a count.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StockChange {
    None,
    /// The stock has changed since the export, and the file has not.
    Outdated,
    /// Both have changed. The text is the error.
    Conflict(String),
    Set(SetStock),
}

impl Counted {
    /// Compares the count with the shop's stock. With `keep`, stock that was ever counted stays.
    pub fn change(&self, read: &dyn ReadBytes, keep: bool) -> Result<StockChange, Fault> {
        let place = self.location.or(queries::locations(read)?.default_location());
        let here =
            queries::stock_of(read, &self.sku)?.into_iter().find(|level| Some(level.location) == place);
        let now = here.filter(|level| level.row.last_movement != 0).map(|level| level.row.levels.on_hand);
        Ok(match (now, self.exported) {
            (Some(now), _) if keep || now == self.on_hand => StockChange::None,
            (Some(_), Some(exported)) if exported == self.on_hand => StockChange::Outdated,
            (Some(now), Some(exported)) if exported != now => StockChange::Conflict(format!(
                "{}: the stock has changed from {exported} to {now} since the export: export again, or clear this row's \
                 Shopnode Exported Qty to set it anyway",
                self.sku
            )),
            _ => StockChange::Set(SetStock {
                sku: self.sku.clone(),
                location: self.location,
                on_hand: self.on_hand,
                if_on_hand: now.and(self.exported),
            }),
        })
    }
}

/// Reads units that cannot be negative.
pub(super) fn count(text: &str, decimal: Option<Decimal>) -> Result<i64, Detail> {
    match units(&code(text), decimal)? {
        ..0 => Err("expected the units on hand, 0 or more".into()),
        units => Ok(units),
    }
}
