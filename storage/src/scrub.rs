//! Reads all replicated records and compares them with the stored digests.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use crate::digest::{DigestBuilder, Digests};
use crate::fault::Fault;
use crate::store::Store;

/// The result of a scrub.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScrubReport {
    /// How many replicated records there are.
    pub records: u64,
    /// Their keys and values, in bytes.
    pub bytes: u64,
    /// The digests that the commits stored.
    pub kept: Digests,
    /// The digests of the records that were read.
    pub found: Digests,
}

impl ScrubReport {
    /// Returns whether every table matches its digest.
    pub fn is_clean(&self) -> bool {
        self.kept == self.found
    }

    /// Returns the prefixes of the tables that do not match.
    pub fn damaged_tables(&self) -> Vec<u8> {
        self.kept.differing(&self.found)
    }
}

impl Store {
    /// Reads every replicated record as of now, beside commits, and recomputes the digests. Damage is
    /// reported and is not a fault: the node decides together with other nodes what to do. It blocks on the
    /// disk meanwhile.
    pub fn scrub(&self) -> Result<ScrubReport, Fault> {
        self.scrub_throttled(|_| ControlFlow::Continue(()))
    }

    /// Runs [`scrub`](Store::scrub) with pauses: `throttle` is as in [`Store::rebuild`].
    ///
    /// # Errors
    /// [`Fault::BrokenOff`], [`Fault::ExportLost`] and [`Fault::TooManyExports`] say nothing about the
    /// records: try again later. Any other fault is local and fatal.
    pub fn scrub_throttled(
        &self,
        mut throttle: impl FnMut(Duration) -> ControlFlow<()>,
    ) -> Result<ScrubReport, Fault> {
        let export = self.export()?;
        let mut scan = export.scan(None);
        let mut builder = DigestBuilder::new(Digests::default());
        let mut records = 0;
        let mut bytes = 0;
        loop {
            let started = Instant::now();
            let Some(chunk) = scan.next_chunk()? else { break };
            for (key, value) in chunk {
                builder.add(&key, &value);
                records += 1;
                bytes += (key.len() + value.len()) as u64;
            }
            if throttle(started.elapsed()).is_break() {
                return Err(Fault::BrokenOff);
            }
        }
        Ok(ScrubReport { records, bytes, kept: export.digests().clone(), found: builder.finish() })
    }
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow::{Break, Continue};
    use std::sync::Arc;

    use crate::engine::{Batch, Engine};
    use crate::memory::MemoryEngine;
    use crate::{Read, Span, Store, Table, key};

    struct Names;

    impl Table for Names {
        const PREFIX: u8 = 0x20;
        const NAME: &'static str = "names";
        type Key = u32;
        type Value = Name;
    }

    #[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
    struct Name(String);
    crate::versioned!(Name, 1);

    /// Enough records for more than one chunk.
    const RECORDS: u32 = 4_000;

    fn filled() -> (Arc<MemoryEngine>, Store) {
        let engine = Arc::new(MemoryEngine::new());
        let store = Store::open(engine.clone()).unwrap();
        let mut txn = store.begin();
        for number in 0..RECORDS {
            txn.insert::<Names>(&number, &Name("x".repeat(100))).unwrap();
        }
        store.commit(txn).unwrap();
        (engine, store)
    }

    /// The whole key of a record in the engine.
    fn raw(number: u32) -> Vec<u8> {
        [[Names::PREFIX].as_slice(), &[0; 4], &number.to_be_bytes()].concat()
    }

    #[test]
    fn a_scrub_finds_damaged_records() {
        type Damage = fn(&mut Batch, Vec<u8>, Vec<u8>);
        let damages: [(&str, Damage); 3] = [
            ("another value", |batch, key, mut value| {
                if let Some(last) = value.last_mut() {
                    *last ^= 1;
                }
                batch.put(key.as_slice().into(), value.as_slice().into());
            }),
            ("a lost record", |batch, key, _| batch.delete(key.as_slice().into())),
            ("one too many", |batch, mut key, value| {
                key[5] = 0xff;
                batch.put(key.as_slice().into(), value.as_slice().into());
            }),
        ];
        for (what, damage) in damages {
            let (engine, store) = filled();
            assert!(store.scrub().unwrap().is_clean());
            let key = raw(RECORDS / 2);
            assert!(key::is_replicated(key[0]));
            let value = engine.get(&key).unwrap().unwrap();
            let mut batch = Batch::default();
            damage(&mut batch, key, value.to_vec());
            engine.commit(batch).unwrap();
            let report = store.scrub().unwrap();
            assert_eq!(report.damaged_tables(), [Names::PREFIX], "{what}");
            // Later commits do not hide the damage.
            let mut txn = store.begin();
            txn.put::<Names>(&1, &Name("y".to_owned())).unwrap();
            store.commit(txn).unwrap();
            assert!(!store.scrub().unwrap().is_clean(), "{what}");
        }
    }

    #[test]
    fn a_scrub_allows_commits_and_can_be_cancelled() {
        let (_engine, store) = filled();
        let mut pieces = 0;
        let report = store.scrub_throttled(|_| {
            pieces += 1;
            let mut txn = store.begin();
            txn.put::<Names>(&(RECORDS - pieces), &Name("changed meanwhile".to_owned())).unwrap();
            store.commit(txn).unwrap();
            Continue(())
        });
        assert!(report.unwrap().is_clean() && pieces > 1);
        assert_eq!(store.view().scan::<Names>(Span::all()).count(), RECORDS as usize);
        assert_eq!(store.scrub_throttled(|_| Break(())).unwrap_err().code(), "storage_broken_off");
        assert_eq!(store.open_exports(), 0);
    }
}
