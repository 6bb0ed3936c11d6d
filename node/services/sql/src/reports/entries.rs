//! Reads the ledger's entries of a period.

use rusqlite::{Connection, Row, ffi, params};
use shop::ids::OrderId;
use shop::invoice::Invoicing;
use shop::{Currency, Timestamp};
use shopnode_api_types::report::{Period, SalesFigures};

use crate::{Error, packed};

/// An entry of the ledger.
pub(crate) struct Entry<'a> {
    pub at: Timestamp,
    pub order_id: &'a str,
    /// A packed [`Head`].
    pub figures: &'a [u8],
    /// The packed items of the column that was asked for.
    pub items: &'a [u8],
    row: &'a Row<'a>,
}

impl Entry<'_> {
    /// Returns the packed items of a second column that was asked for.
    pub fn further_items(&self) -> Result<&[u8], Error> {
        blob(self.row, 4)
    }
}

/// The column `figures`.
pub(crate) struct Head<'a> {
    pub currency: [u8; 3],
    /// Empty if the order has none.
    pub country: &'a [u8],
    pub figures: SalesFigures,
}

impl<'a> Head<'a> {
    pub fn unpack(mut bytes: &'a [u8]) -> Result<Self, Error> {
        let (market, figures) = packed::take(&mut bytes).ok_or_else(damaged)?;
        let (&currency, country) = market.split_first_chunk().ok_or_else(damaged)?;
        Ok(Self { currency, country, figures: SalesFigures::of(figures) })
    }

    pub fn is_sale(&self) -> bool {
        self.figures.orders > 0 || self.figures.units > 0
    }
}

/// The orders whose entries are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sold {
    /// Also those that were imported from another system.
    Anywhere,
    /// Only those from another system.
    Imported,
    /// Only the shop's own that are paid or shipped. No entry counts before that.
    Taxed,
    /// Only the test orders that count.
    InTests,
}

/// Calls `visit` with each entry of a period. `column` names the items that it needs.
pub(crate) fn each(
    db: &Connection,
    period: &Period,
    sold: Sold,
    invoicing: &Invoicing,
    column: &'static str,
    mut visit: impl FnMut(&Entry<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let [first, end] = [period.starts_at, period.ends_at].map(|at| OrderId::least_at(at).to_string());
    for query in queries(sold, column, invoicing.settings.separate_test_orders) {
        let mut select = db.prepare(&query)?;
        let mut rows =
            select.query(params![first, end, period.starts_at.millis(), period.ends_at.millis()])?;
        while let Some(row) = rows.next()? {
            let at = Timestamp::from_millis(row.get(0)?);
            let order_id = str::from_utf8(blob(row, 1)?).map_err(|_| damaged())?;
            visit(&Entry { at, order_id, figures: blob(row, 2)?, items: blob(row, 3)?, row })?;
        }
    }
    Ok(())
}

/// As in the books, a test order is left out if its documents are tests. Without any, `separate_test_orders` decides.
pub(super) fn queries(sold: Sold, column: &str, separate_test_orders: bool) -> Vec<String> {
    let select = format!("SELECT at, order_id, figures, {column}");
    let counted = format!(
        "{select} FROM ledger WHERE (NOT is_test OR NOT coalesce(
            (SELECT min(is_test) FROM invoices WHERE order_id = ledger.order_id), {separate_test_orders}))"
    );
    let own_orders = format!("{counted} AND order_id >= ?1 AND order_id < ?2 AND +at < ?4");
    let earlier_orders = format!("{counted} AND entry > 0 AND at >= ?3 AND at < ?4 AND +order_id < ?1");
    let imported = format!("{select} FROM past_ledger WHERE at >= ?3 AND at < ?4");
    match sold {
        Sold::Anywhere => vec![own_orders, earlier_orders, imported],
        Sold::Imported => vec![imported],
        Sold::Taxed => vec![format!("{counted} AND taxed_at >= ?3 AND taxed_at < ?4")],
        Sold::InTests => vec![format!("{counted} AND is_test AND at >= ?3 AND at < ?4")],
    }
}

/// Returns the bytes of a blob or of a text.
pub(super) fn blob<'a>(row: &'a Row<'_>, at: usize) -> Result<&'a [u8], Error> {
    row.get_ref(at).ok().and_then(|value| value.as_bytes().ok()).ok_or_else(damaged)
}

pub(crate) fn currency(code: [u8; 3]) -> Result<Currency, Error> {
    str::from_utf8(&code).ok().and_then(|code| code.parse().ok()).ok_or_else(damaged)
}

/// Returns the error that makes the node rebuild its read model.
pub(crate) fn damaged() -> Error {
    let detail = Some("an entry of the ledger cannot be read".to_owned());
    rusqlite::Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT), detail).into()
}
