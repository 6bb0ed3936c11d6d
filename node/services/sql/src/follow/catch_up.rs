//! Finds and writes the changes that the watch does not have: after a crash, a snapshot or an overflow. Requests read the
//! rows meanwhile. As in a rebuild, the keys that change during the scan wait in the watch.

use std::time::Instant;

use super::position::Position;
use super::writer::Writer;
use super::{BATCH_BYTES, BATCH_KEYS, Batch, Exit, Follower, hashes};
use crate::tables::SOURCES;
use crate::{Phase, record};

impl Follower {
    /// Goes on after the watch has lost keys.
    pub(super) fn close_gap(&mut self) -> Result<Writer, Exit> {
        let too_far = || Exit::Rebuild("the state was replaced, or changed too quickly".into());
        let status = self.shared.status.borrow().clone();
        let store = self.shared.replica.store.clone();
        if status.phase != Phase::Ready || !self.shared.file().exists() {
            return Err(too_far());
        }
        let mut writer = Writer::open(&self.shared.file())?;
        let stored = writer.position()?.ok_or_else(too_far)?;
        let total = record::digests(&store.view()).count();
        // A node that has just joined would serve an empty shop, and a rebuild writes faster.
        if hashes::count(&writer.db)? * 2 < total {
            return Err(too_far());
        }
        self.marks.clear();
        self.watch.reset();
        self.catch_up(&mut writer, status.index, stored.newest)?;
        Ok(writer)
    }

    /// Updates rows that reflect every change up to `index`, and none after `newest`.
    pub(super) fn catch_up(&mut self, writer: &mut Writer, index: u64, newest: u64) -> Result<(), Exit> {
        let began = Instant::now();
        let store = self.shared.replica.store.clone();
        tracing::info!(index, "the read model is catching up");
        self.mark(&store)?;
        self.shared.status.send_modify(|status| status.is_catching_up = true);
        self.publish(index);
        self.await_replay(newest)?;

        // Small tables come first, so that the catalogue does not wait for the orders.
        let mut sources = Vec::from_iter(SOURCES);
        let digests = store.digest();
        sources.sort_by_key(|source| digests.table(source.id.prefix).count);
        let mut batch = Batch::new();
        let mut bytes = 0;
        let mut written = 0;
        for source in sources {
            let mut after: Option<Vec<u8>> = None;
            loop {
                let records = source.scan(&store.view(), after.as_deref())?;
                let (changed, last) = hashes::compare(&writer.db, source, after.as_deref(), records)?;
                bytes += changed.values().flatten().map(|value| value.len()).sum::<usize>();
                batch.extend(changed);
                if last.is_none() || batch.len() as u64 >= BATCH_KEYS || bytes > BATCH_BYTES {
                    let newest = self.mark(&store)?.1.index;
                    self.write(writer, &batch, &Position { index, newest, digest: None })?;
                    writer.purge()?;
                    written += batch.len();
                    batch = Batch::new();
                    bytes = 0;
                }
                self.check_wishes(true)?;
                let Some(last) = last else { break };
                after = Some(last);
            }
        }
        let position = self.current_position()?;
        self.write(writer, &batch, &position)?;
        self.shared.status.send_modify(|status| status.is_catching_up = false);
        self.publish(position.index);
        tracing::info!(records = written, took = ?began.elapsed(), "the read model has caught up");
        Ok(())
    }
}
