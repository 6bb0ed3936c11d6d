//! Reads the ledger's entries of a period, and sums them by key. `GROUP BY` would sort every row first.

use std::collections::{BTreeMap, HashMap};

use foldhash::fast::RandomState;
use rusqlite::{Connection, Row, ffi, params};
use shop::ids::OrderId;
use shop::invoice::Invoicing;
use shop::{Currency, Timestamp};
use shopnode_api_types::report::{Period, SalesFigures};
use smallvec::SmallVec;

use super::too_large;
use crate::{Error, packed};

/// An entry of the ledger.
pub(crate) struct Entry<'a> {
    pub at: Timestamp,
    pub is_sale: bool,
    /// Empty if the order has none.
    pub country: &'a [u8],
    pub figures: SalesFigures,
    /// The packed items of the column that was asked for.
    pub items: &'a [u8],
    currency: &'a [u8; 3],
    row: &'a Row<'a>,
}

impl Entry<'_> {
    pub fn order_id(&self) -> rusqlite::Result<String> {
        self.row.get("order_id")
    }

    /// Returns the packed items of a second column that was asked for.
    pub fn further_items(&self) -> Result<&[u8], Error> {
        self.row.get_ref(3).ok().and_then(|value| value.as_blob().ok()).ok_or_else(damaged)
    }

    pub fn currency(&self) -> Result<Currency, Error> {
        currency(*self.currency)
    }
}

/// The sums of one currency.
pub(crate) struct Sums<const N: usize> {
    pub total: [i64; N],
    /// A product's id is stored inline, which saves a cache miss for each line of an order.
    pub by_key: HashMap<SmallVec<[u8; 16]>, [i64; N], RandomState>,
}

impl<const N: usize> Sums<N> {
    /// Returns whether the key is new.
    pub fn add(&mut self, key: &[u8], values: [i64; N]) -> Result<bool, Error> {
        match self.by_key.get_mut(key) {
            Some(sums) => add(sums, values).map(|()| false),
            None => Ok(self.by_key.insert(key.into(), values).is_none()),
        }
    }

    /// Adds packed items, and calls `on_new` with each new key.
    pub fn add_items(
        &mut self,
        mut items: &[u8],
        mut on_new: impl FnMut(&[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        while !items.is_empty() {
            let (key, values) = packed::take(&mut items).ok_or_else(damaged)?;
            if self.add(key, values)? {
                on_new(key)?;
            }
        }
        Ok(())
    }
}

pub(super) fn add<const N: usize>(sums: &mut [i64; N], values: [i64; N]) -> Result<(), Error> {
    for (sum, value) in sums.iter_mut().zip(values) {
        *sum = sum.checked_add(value).ok_or_else(too_large)?;
    }
    Ok(())
}

/// The orders that a sum covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sold {
    Here,
    /// Also those that were imported from another system.
    Anywhere,
}

/// Calls `count` with each entry of a period and the sums of its currency. `column` names the items that it needs.
pub(crate) fn sum<const N: usize>(
    db: &Connection,
    period: &Period,
    sold: Sold,
    invoicing: &Invoicing,
    column: Option<&'static str>,
    mut count: impl FnMut(&Entry<'_>, &mut Sums<N>) -> Result<(), Error>,
) -> Result<BTreeMap<Currency, Sums<N>>, Error> {
    let mut currencies: BTreeMap<[u8; 3], Sums<N>> = BTreeMap::new();
    let [first, end] = [period.starts_at, period.ends_at].map(|at| OrderId::least_at(at).to_string());
    let column = column.unwrap_or("x''");
    let past = format!("SELECT at, figures, {column}, order_id FROM past_ledger WHERE at >= ?3 AND at < ?4");
    for query in queries(column, invoicing.settings.separate_test_orders)
        .into_iter()
        .chain((sold == Sold::Anywhere).then_some(past))
    {
        let mut select = db.prepare(&query)?;
        let mut rows =
            select.query(params![first, end, period.starts_at.millis(), period.ends_at.millis()])?;
        while let Some(row) = rows.next()? {
            let blob =
                |at: usize| row.get_ref(at).ok().and_then(|value| value.as_blob().ok()).ok_or_else(damaged);
            let (market, figures) = packed::take(&mut blob(1)?).ok_or_else(damaged)?;
            let (currency, country) = market.split_first_chunk().ok_or_else(damaged)?;
            let (at, figures) = (Timestamp::from_millis(row.get(0)?), SalesFigures::of(figures));
            let entry = Entry {
                at,
                is_sale: figures.orders > 0 || figures.units > 0,
                country,
                figures,
                items: blob(2)?,
                currency,
                row,
            };
            let new = || Sums { total: [0; N], by_key: HashMap::default() };
            count(&entry, currencies.entry(*currency).or_insert_with(new))?;
        }
    }
    currencies.into_iter().map(|(code, sums)| Ok((currency(code)?, sums))).collect()
}

fn currency(code: [u8; 3]) -> Result<Currency, Error> {
    str::from_utf8(&code).ok().and_then(|code| code.parse().ok()).ok_or_else(damaged)
}

/// Returns the queries for the entries of the period's own orders, and for the later entries of earlier ones.
/// As in the books, a test order is left out if its documents are tests. Without any, `separate_test_orders` decides.
pub(super) fn queries(column: &str, separate_test_orders: bool) -> [String; 2] {
    let select = format!(
        "SELECT at, figures, {column}, order_id FROM ledger WHERE (NOT is_test OR NOT coalesce(
            (SELECT min(is_test) FROM invoices WHERE order_id = ledger.order_id), {separate_test_orders}))"
    );
    [
        format!("{select} AND order_id >= ?1 AND order_id < ?2 AND +at < ?4"),
        format!("{select} AND entry > 0 AND at >= ?3 AND at < ?4 AND +order_id < ?1"),
    ]
}

/// Returns the error that makes the node rebuild its read model.
pub(crate) fn damaged() -> Error {
    let detail = Some("an entry of the ledger cannot be read".to_owned());
    rusqlite::Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT), detail).into()
}
