//! Release times and pre-orders.

use storage::{Fault, Read, ReadBytes};

use crate::calendar::{Date, UtcOffsets};
use crate::catalog::{ProductDetails, Sku, SkuRecord, Skus};
use crate::order::Line;
use crate::time::Timestamp;
use crate::{Detail, detail};

impl ProductDetails {
    /// Returns the release time while it is ahead.
    pub fn upcoming_release(&self, now: Timestamp) -> Option<Timestamp> {
        self.available_from.filter(|at| now < *at)
    }
}

impl SkuRecord {
    /// Returns whether the product is published and released.
    pub fn is_on_sale(&self, now: Timestamp) -> bool {
        self.sellable && self.terms.available_from.is_none_or(|at| at <= now)
    }
}

pub(crate) fn not_released(sku: &Sku) -> Detail {
    detail!("{sku} cannot be ordered before its release time", sku)
}

/// Returns the date until that day begins in the shop's time zone.
pub fn pre_order(
    read: &dyn ReadBytes,
    ships_from: Option<Date>,
    now: Timestamp,
) -> Result<Option<Date>, Fault> {
    let Some(date) = ships_from else { return Ok(None) };
    Ok((UtcOffsets::read(read)?.date(now) < date).then_some(date))
}

/// Removes the dates that have come from an order's new lines.
pub(crate) fn drop_past_dates(read: &dyn ReadBytes, lines: &mut [Line], now: Timestamp) -> Result<(), Fault> {
    for line in lines {
        line.ships_from = pre_order(read, line.ships_from, now)?;
    }
    Ok(())
}

/// Returns the day for which a pre-ordered line still waits. It moves with the product's date. For a line that has
/// shipped, as a paid download has, it never moves beyond the promise: the date of a reprint must not take files away.
pub fn expected_on(read: &dyn ReadBytes, line: &Line, now: Timestamp) -> Result<Option<Date>, Fault> {
    if line.ships_from.is_none() {
        return Ok(None);
    }
    let record = read.get::<Skus>(&line.current_sku(read)?)?.filter(|record| record.product == line.product);
    let current = record.map_or(line.ships_from, |record| record.terms.ships_from);
    pre_order(read, if line.outstanding() == 0 { current.min(line.ships_from) } else { current }, now)
}
