//! Keeps `catalog_listings` in memory, because a broad search would read and verify all its pages every time.
//!
//! The rows are kept in blocks. Triggers give a block a new random version whenever one of its rows changes, and a search
//! uses a block only if its own snapshot has that version. So nothing has to be invalidated, not even by a rebuild.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rusqlite::{Connection, OptionalExtension};

use super::ByNumber;
use super::memo::Memos;
use crate::Error;

/// The `rowid`s of one block. The triggers have the same number.
const BLOCK: u64 = 128;
/// Further blocks are read for each search.
const MAX_BYTES: usize = 64 << 20;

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
    END;";

/// What the searches of one read model have read.
#[derive(Default)]
pub struct Listings {
    kept: Mutex<Kept>,
    pub(super) memos: Memos,
}

#[derive(Default)]
struct Kept {
    blocks: ByNumber<Arc<Block>>,
    bytes: usize,
}

struct Block {
    version: i64,
    /// For each `rowid`: where `bytes` has its card, its stock and its end. All are 0 if it has no row.
    places: [[usize; 3]; BLOCK as usize],
    bytes: Vec<u8>,
}

impl Listings {
    /// Calls `visit` with the card, the stock and the score of each hit, or else of every published product.
    pub(super) fn each(
        &self,
        db: &Connection,
        hits: Option<&[(u64, i64)]>,
        mut visit: impl FnMut(&[u8], &[u8], i64) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut visit = |block: &Block, product: u64, score: i64| {
            let [card, stock, end] = block.places[(product % BLOCK) as usize];
            if end == 0 { Ok(()) } else { visit(&block.bytes[card..stock], &block.bytes[stock..end], score) }
        };
        if let Some(hits) = hits {
            let mut select = db.prepare_cached("SELECT version FROM catalog_blocks WHERE block = ?")?;
            for hits in hits.chunk_by(|one, other| one.0 / BLOCK == other.0 / BLOCK) {
                let number = hits[0].0 / BLOCK;
                if let Some(version) = select.query_one([number], |row| row.get(0)).optional()? {
                    let block = self.block(db, number, version)?;
                    hits.iter().try_for_each(|&(product, score)| visit(&block, product, score))?;
                }
            }
            return Ok(());
        }
        // In the usual order, newest first, the page is then complete after the first rows.
        let mut select =
            db.prepare_cached("SELECT block, version FROM catalog_blocks ORDER BY block DESC")?;
        let mut rows = select.query([])?;
        while let Some(row) = rows.next()? {
            let block = self.block(db, row.get(0)?, row.get(1)?)?;
            (0..BLOCK).rev().try_for_each(|product| visit(&block, product, 0))?;
        }
        Ok(())
    }

    fn block(&self, db: &Connection, number: u64, version: i64) -> rusqlite::Result<Arc<Block>> {
        if let Some(block) = self.kept().blocks.get(&number).filter(|block| block.version == version) {
            return Ok(block.clone());
        }
        let block = Arc::new(Block::read(db, number, version)?);
        let mut kept = self.kept();
        if let Some(replaced) = kept.blocks.remove(&number) {
            kept.bytes -= replaced.size();
        }
        if kept.bytes + block.size() <= MAX_BYTES {
            kept.bytes += block.size();
            kept.blocks.insert(number, block.clone());
        }
        Ok(block)
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Block {
    fn read(db: &Connection, number: u64, version: i64) -> rusqlite::Result<Block> {
        let select =
            "SELECT product, card, in_stock FROM catalog_listings WHERE product >= ? AND product < ?";
        let mut select = db.prepare_cached(select)?;
        let mut rows = select.query([number * BLOCK, (number + 1) * BLOCK])?;
        let mut places = [[0; 3]; BLOCK as usize];
        let mut bytes = Vec::<u8>::new();
        while let Some(row) = rows.next()? {
            let product = row.get::<_, u64>(0)?;
            let card = bytes.len();
            bytes.extend_from_slice(row.get_ref(1)?.as_bytes()?);
            let stock = bytes.len();
            bytes.extend_from_slice(row.get_ref(2)?.as_bytes()?);
            places[(product % BLOCK) as usize] = [card, stock, bytes.len()];
        }
        bytes.shrink_to_fit();
        Ok(Block { version, places, bytes })
    }

    fn size(&self) -> usize {
        size_of::<Block>() + self.bytes.len()
    }
}

#[cfg(test)]
mod tests {
    use super::{CREATE, Connection, Listings};

    #[test]
    fn every_change_of_a_row_is_seen_in_every_block() {
        let db = Connection::open_in_memory().unwrap();
        let listings = Listings::default();
        db.execute_batch("CREATE TABLE catalog_listings (product INTEGER PRIMARY KEY, card, in_stock)")
            .unwrap();
        db.execute_batch(CREATE).unwrap();
        let seen = |hits: Option<&[(u64, i64)]>| {
            let mut bytes = Vec::<u8>::new();
            let read = listings.each(&db, hits, |card, stock, _| {
                bytes.extend([card, stock].concat());
                Ok(())
            });
            read.unwrap();
            String::from_utf8(bytes).unwrap()
        };
        for (change, all, found) in [
            ("INSERT INTO catalog_listings VALUES (127, 'a', '1'), (128, 'b', '1')", "b1a1", "a1b1"),
            ("INSERT INTO catalog_listings VALUES (255, 'c', '1')", "c1b1a1", "a1b1"),
            ("UPDATE catalog_listings SET in_stock = '0' WHERE product = 127", "c1b1a0", "a0b1"),
            ("DELETE FROM catalog_listings WHERE product = 128", "c1a0", "a0"),
        ] {
            db.execute_batch(change).unwrap();
            assert_eq!(seen(None), all);
            assert_eq!(seen(Some(&[(127, 1), (128, 1), (900, 1)])), found);
        }
    }
}
