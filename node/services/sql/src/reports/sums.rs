//! Sums a period by key, from the daily sums and the entries that those lack. `GROUP BY` would sort every row first.

use std::collections::{BTreeMap, HashMap};

use foldhash::fast::RandomState;
use rusqlite::Connection;
use shop::invoice::Invoicing;
use shop::{Currency, Timestamp};
use shopnode_api_types::report::Period;
use smallvec::SmallVec;

use super::entries::{self, Head, Sold, currency, damaged};
use super::{daily, too_large};
use crate::{Error, packed};

/// The values of `SalesFigures`.
pub(super) type Figures = [i64; 10];

/// A way to divide an entry into items.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Country,
    Product,
    Promotion,
}

impl Part {
    fn column(self) -> &'static str {
        match self {
            Self::Country => "x''",
            Self::Product => "products",
            Self::Promotion => "promotions",
        }
    }

    /// Calls `visit` with the currency, the key and the figures of each item of an entry. `items` is this part's column.
    pub fn split(
        self,
        figures: &[u8],
        mut items: &[u8],
        mut visit: impl FnMut([u8; 3], &[u8], Figures) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let head = Head::unpack(figures)?;
        match self {
            Self::Country => visit(head.currency, head.country, head.figures.values())?,
            Self::Promotion if items.is_empty() => visit(head.currency, &[], head.figures.values())?,
            Self::Product | Self::Promotion => {}
        }
        while !items.is_empty() {
            let (key, figures) = packed::take(&mut items).ok_or_else(damaged)?;
            visit(head.currency, key, figures)?;
        }
        Ok(())
    }
}

/// An item of an entry, or the sum of a day's items with one key.
pub(super) struct Item<'a> {
    pub at: Timestamp,
    pub currency: [u8; 3],
    pub key: &'a [u8],
    pub figures: Figures,
    pub order_id: &'a [u8],
}

/// A product's id is stored inline, which saves a cache miss for each item.
pub(super) type Key = SmallVec<u8, 16>;

pub(super) struct Sum {
    pub figures: Figures,
    /// One of the orders that were summed.
    pub order_id: SmallVec<u8, 32>,
}

pub(super) type Sums = HashMap<Key, Sum, RandomState>;

/// Sums a part of a period for each currency, under the key that `group` gives to an item.
pub(super) fn sum(
    db: &Connection,
    period: &Period,
    invoicing: &Invoicing,
    part: Part,
    group: &dyn Fn(&Item<'_>) -> Key,
) -> Result<BTreeMap<Currency, Sums>, Error> {
    let mut currencies = BTreeMap::<[u8; 3], Sums>::new();
    let mut count = |item: Item<'_>| {
        let new = || Sum { figures: Figures::default(), order_id: item.order_id.into() };
        let sum = currencies.entry(item.currency).or_default().entry(group(&item)).or_insert_with(new);
        for (sum, figure) in sum.figures.iter_mut().zip(item.figures) {
            *sum = sum.checked_add(figure).ok_or_else(too_large)?;
        }
        Ok(())
    };
    // The daily sums follow a new time zone a little later.
    let has_days = daily::zone(db)?.is_some_and(|zone| zone == period.time_zone);
    if has_days {
        daily::each(db, period, part, &mut count)?;
    }
    let rest = if has_days { Sold::InTests } else { Sold::Anywhere };
    entries::each(db, period, rest, invoicing, part.column(), |entry| {
        part.split(entry.figures, entry.items, |currency, key, figures| {
            count(Item { at: entry.at, currency, key, figures, order_id: entry.order_id.as_bytes() })
        })
    })?;
    currencies.into_iter().map(|(code, sums)| Ok((currency(code)?, sums))).collect()
}

/// Returns the sum of all items of each currency.
pub(super) fn totals(
    db: &Connection,
    period: &Period,
    invoicing: &Invoicing,
    part: Part,
) -> Result<impl Iterator<Item = (Currency, Figures)> + use<>, Error> {
    let currencies = sum(db, period, invoicing, part, &|_| Key::new())?.into_iter();
    Ok(currencies.flat_map(|(currency, sums)| sums.into_values().map(move |sum| (currency, sum.figures))))
}
