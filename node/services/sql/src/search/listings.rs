//! Reads `catalog_listings` in blocks, and keeps an index of each block in memory.
//!
//! Triggers give a block a new version whenever one of its rows changes. So a change costs the next search one block, however
//! large the catalogue is. An index has three parts, each of which is made when a search first needs it.
//! The summaries of all blocks are also kept together, so that a search can skip a block without looking it up.

use std::any::Any;
use std::io;
use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension};
use shop::Timestamp;

use super::card::{Card, PriceList};
use super::derived::Written;
use super::journal::Journal;
use super::mask::{BLOCK, locate};
use super::memo::Memos;
use super::memory::Memory;
use super::prices::Prices;
use super::products::{Products, Summary};
use super::values::Values;
use crate::Error;

/// Further parts are made again for each search.
const MAX_BYTES: usize = 128 << 20;

pub(crate) const CREATE: &str = "
    CREATE TABLE catalog_blocks (block INTEGER PRIMARY KEY, version INTEGER) STRICT;
    CREATE TRIGGER listing_added AFTER INSERT ON catalog_listings BEGIN
        REPLACE INTO catalog_blocks VALUES (new.product / 128, random());
    END;
    CREATE TRIGGER listing_removed AFTER DELETE ON catalog_listings BEGIN
        REPLACE INTO catalog_blocks VALUES (old.product / 128, random());
    END;
    CREATE TRIGGER listing_changed AFTER UPDATE ON catalog_listings BEGIN
        REPLACE INTO catalog_blocks VALUES (old.product / 128, random()), (new.product / 128, random());
    END;
    CREATE TABLE catalog_blocks_version (version INTEGER) STRICT;
    INSERT INTO catalog_blocks_version VALUES (random());
    CREATE TRIGGER block_changed AFTER INSERT ON catalog_blocks BEGIN
        UPDATE catalog_blocks_version SET version = random();
    END;";

/// What the searches of one read model have read.
pub struct Listings {
    pub(super) parts: Memory<(usize, PartKey)>,
    pub(super) memos: Memos,
    pub(crate) journal: Journal,
}

impl Default for Listings {
    fn default() -> Listings {
        Listings { parts: Memory::new(MAX_BYTES), memos: Memos::default(), journal: Journal::default() }
    }
}

impl Listings {
    /// Takes note of a batch that was committed.
    pub(crate) fn follow(&self, written: Written) {
        if let Some(sales) = written.sales {
            self.memos.add_sales(&sales);
        }
        for change in written.changes {
            self.journal.add(change);
        }
    }
}

/// A part of a block's index.
pub(super) trait Part: Any + Send + Sync {
    /// Returns about how much memory it needs.
    fn bytes(&self) -> usize;

    fn is_valid_at(&self, _now: Timestamp) -> bool {
        true
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum PartKey {
    Products,
    /// With the facets of these custom fields.
    Values(Vec<u32>),
    Prices(PriceList),
    /// Those of all blocks, kept under the number 0.
    Summaries,
}

/// A row of `catalog_blocks`, with the summary of its products.
struct Summarized {
    number: usize,
    version: i64,
    summary: Summary,
}

/// A row of `catalog_listings`.
#[derive(PartialEq, Eq)]
pub(crate) struct Listing {
    product: u64,
    card: Vec<u8>,
    in_stock: Vec<u8>,
}

impl Listing {
    const SELECT: &str = "SELECT product, card, in_stock FROM catalog_listings";

    /// Returns `None` unless the product is published.
    pub(super) fn of_product(db: &Connection, id: &str) -> rusqlite::Result<Option<Listing>> {
        let mut select = db.prepare_cached(&format!("{} WHERE product_id = ?", Listing::SELECT))?;
        select.query_one([id], Listing::of_row).optional()
    }

    pub(super) fn bytes(&self) -> usize {
        self.card.len() + self.in_stock.len()
    }

    fn of_row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Listing> {
        let card = row.get_ref(1)?.as_bytes()?.to_vec();
        let in_stock = row.get_ref(2)?.as_bytes()?.to_vec();
        Ok(Listing { product: row.get(0)?, card, in_stock })
    }
}

/// The published products of one block, with their prices at `now`.
pub(super) struct Block<'a> {
    pub number: usize,
    now: Timestamp,
    rows: Rows<'a>,
}

#[derive(Clone, Copy)]
enum Rows<'a> {
    Stored {
        db: &'a Connection,
        listings: &'a Listings,
        version: i64,
    },
    /// One row of the journal. Its parts are not kept.
    Single(&'a Listing),
}

impl<'a> Block<'a> {
    /// Returns the blocks in the order of their `rowid`s, which is mostly that of the products' ages.
    pub fn all(
        db: &'a Connection,
        listings: &'a Listings,
        now: Timestamp,
    ) -> rusqlite::Result<Vec<Block<'a>>> {
        let mut blocks = Vec::new();
        for (number, version) in versions(db)? {
            blocks.push(Block { number, now, rows: Rows::Stored { db, listings, version } });
        }
        Ok(blocks)
    }

    /// As [`Block::all`], but only the blocks whose summary is wanted.
    pub fn wanted(
        db: &'a Connection,
        listings: &'a Listings,
        now: Timestamp,
        is_wanted: &dyn Fn(&Summary) -> bool,
    ) -> Result<Vec<Block<'a>>, Error> {
        let all = summaries(db, listings, now)?;
        let mut blocks = Vec::new();
        for block in all.iter().filter(|block| is_wanted(&block.summary)) {
            let rows = Rows::Stored { db, listings, version: block.version };
            blocks.push(Block { number: block.number, now, rows });
        }
        Ok(blocks)
    }

    /// Returns a product's block without the other products.
    pub fn single(listing: &'a Listing, now: Timestamp) -> Block<'a> {
        Block { number: locate(listing.product).0, now, rows: Rows::Single(listing) }
    }

    pub fn products(&self) -> Result<Arc<Products>, Error> {
        self.part(PartKey::Products, &|| Products::read(self))
    }

    /// `fields` has the facets of the custom fields to include.
    pub fn values(&self, fields: &[u32]) -> Result<Arc<Values>, Error> {
        self.part(PartKey::Values(fields.to_vec()), &|| Values::read(self, fields))
    }

    pub fn prices(&self, list: PriceList) -> Result<Arc<Prices>, Error> {
        self.part(PartKey::Prices(list), &|| Prices::read(self, list))
    }

    /// Calls `visit` with the place, the card and the card's bytes of each product, in the order of their places.
    pub fn each(&self, list: PriceList, visit: &mut dyn FnMut(usize, &Card, &[u8])) -> Result<(), Error> {
        let mut card = Card::new(list, self.now);
        let mut visit_row = |row: &Listing| -> Result<(), Error> {
            let damaged = || io::Error::other("a card of the search is damaged");
            card.read(&row.card, &row.in_stock).ok_or_else(damaged)?;
            visit(locate(row.product).1, &card, &row.card);
            Ok(())
        };
        match self.rows {
            Rows::Stored { db, .. } => stored_rows(db, self.number)?.iter().try_for_each(visit_row),
            Rows::Single(row) => visit_row(row),
        }
    }

    fn part<T: Part>(&self, key: PartKey, read: &dyn Fn() -> Result<T, Error>) -> Result<Arc<T>, Error> {
        let Rows::Stored { listings, version, .. } = self.rows else { return read().map(Arc::new) };
        let key = (self.number, key);
        if let Some(part) = listings.parts.find::<T>(&key, version).filter(|part| part.is_valid_at(self.now))
        {
            return Ok(part);
        }
        let part = read()?;
        Ok(listings.parts.keep(key, version, size_of::<T>() + part.bytes(), part))
    }
}

/// Returns the number and the version of each block.
fn versions(db: &Connection) -> rusqlite::Result<Vec<(usize, i64)>> {
    let mut select = db.prepare_cached("SELECT block, version FROM catalog_blocks ORDER BY block")?;
    select.query_map([], |row| Ok((row.get::<_, u32>(0)? as usize, row.get::<_, i64>(1)?)))?.collect()
}

fn summaries(db: &Connection, listings: &Listings, now: Timestamp) -> Result<Arc<Vec<Summarized>>, Error> {
    let mut select = db.prepare_cached("SELECT version FROM catalog_blocks_version")?;
    let version_of_all: i64 = select.query_one([], |row| row.get(0))?;
    let key = (0, PartKey::Summaries);
    if let Some(all) = listings.parts.find::<Vec<Summarized>>(&key, version_of_all) {
        return Ok(all);
    }
    let mut all = Vec::new();
    let mut bytes = 0;
    for (number, version) in versions(db)? {
        let block = Block { number, now, rows: Rows::Stored { db, listings, version } };
        let summary = block.products()?.summary.clone();
        bytes += size_of::<Summarized>() + summary.labels.bytes();
        all.push(Summarized { number, version, summary });
    }
    Ok(listings.parts.keep(key, version_of_all, bytes, all))
}

fn stored_rows(db: &Connection, block: usize) -> rusqlite::Result<Vec<Listing>> {
    let select = format!("{} WHERE product >= ? AND product < ? ORDER BY product", Listing::SELECT);
    let mut select = db.prepare_cached(&select)?;
    let range = [block, block + 1].map(|block| (block * BLOCK) as u64);
    select.query_map(range, Listing::of_row)?.collect()
}

#[cfg(test)]
mod tests {
    use super::{Block, CREATE, Connection, Listings, Part, PartKey, Timestamp, stored_rows};

    impl Part for Vec<u8> {
        fn bytes(&self) -> usize {
            self.len()
        }
    }

    #[test]
    fn every_change_of_a_row_is_seen_and_costs_only_its_block() {
        let db = Connection::open_in_memory().unwrap();
        let listings = Listings::default();
        db.execute_batch("CREATE TABLE catalog_listings (product INTEGER PRIMARY KEY, card, in_stock)")
            .unwrap();
        db.execute_batch(CREATE).unwrap();
        for (change, expected, blocks_read) in [
            ("INSERT INTO catalog_listings VALUES (127, 'a', '1'), (128, 'b', '1')", "a1b1", 2),
            ("INSERT INTO catalog_listings VALUES (255, 'c', '1')", "a1b1c1", 1),
            ("UPDATE catalog_listings SET in_stock = '0' WHERE product = 127", "a0b1c1", 1),
            ("DELETE FROM catalog_listings WHERE product = 128", "a0c1", 1),
        ] {
            db.execute_batch(change).unwrap();
            let mut seen = Vec::<u8>::new();
            for block in Block::all(&db, &listings, Timestamp::default()).unwrap() {
                let part = block.part::<Vec<u8>>(PartKey::Products, &|| {
                    let rows = stored_rows(&db, block.number)?;
                    Ok(rows.into_iter().flat_map(|row| [row.card, row.in_stock].concat()).collect())
                });
                seen.extend_from_slice(&part.unwrap());
            }
            assert_eq!(String::from_utf8(seen).unwrap(), expected);
            assert_eq!(listings.parts.take_derived(), blocks_read, "{change}");
        }
    }
}
