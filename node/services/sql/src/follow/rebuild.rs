//! Builds the database from the whole state, beside commits. The scan sees records of different moments; the keys that
//! change meanwhile wait in the watch, and are written afterwards.

use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::time::Instant;

use storage::Raw;

use super::position::Position;
use super::writer::Writer;
use super::{Exit, Follower};
use crate::search::journal::Change;
use crate::tables::{CATALOG, SOURCES};
use crate::{Phase, record};

/// The records between two flushes, and between two checks of the free disk space.
const FLUSH_RECORDS: u64 = 20_000;

impl Follower {
    pub(super) fn rebuild(&mut self, reason: &str) -> Result<Writer, Exit> {
        if self.shared.wishes().stop_by.is_some() {
            return Err(Exit::Stopped);
        }
        let began = Instant::now();
        let store = self.shared.replica.store.clone();
        self.marks.clear();
        self.watch.reset();
        let (index, digests) = self.mark(&store).map(|(view, mark)| (mark.index, record::digests(&view)))?;
        let total = digests.count();
        tracing::info!(reason, records = total, "building the read model");
        // Freeing gigabytes takes seconds. While the deleted file is open, that waits until shoppers can search again.
        let old = File::open(self.shared.file()).ok().filter(|_| self.check_room().is_ok());
        self.discard(Phase::Rebuilding { done: 0, total })?;
        self.shared.wishes().rebuild = None;
        self.check_room()?;
        DirBuilder::new().mode(0o700).create(&self.shared.directory)?;
        let mut writer = Writer::create(&self.shared.file())?;
        // It is built twice, which pays only if the other records take longer.
        if CATALOG.iter().map(|source| digests.table(source.id.prefix).count).sum::<u64>() * 2 < total {
            self.build_catalog(index)?;
        }
        drop(old);
        self.check_room()?;
        let mut done = 0;
        let mut flushed = 0;
        for source in SOURCES {
            let mut after: Option<Raw> = None;
            loop {
                let began = Instant::now();
                let records = source.scan(&store.view(), after.as_deref())?;
                let Some((last, _)) = records.last() else { break };
                after = Some(last.clone());
                writer.load(&records)?;
                done += records.len() as u64;
                if done - flushed >= FLUSH_RECORDS {
                    writer.flush()?;
                    self.check_room()?;
                    self.mark(&store)?;
                    flushed = done;
                }
                // The scan also finds records that are added meanwhile.
                let total = record::digests(&store.view()).count();
                self.shared.status.send_modify(|status| status.phase = Phase::Rebuilding { done, total });
                self.check_wishes(true)?;
                self.rest(began.elapsed(), records.len() as u64)?;
            }
            // Sorting all entries at once is several times faster than inserting them one by one.
            for table in source.tables {
                writer.create_indexes(table)?;
                self.check_wishes(true)?;
            }
        }
        let position = self.current_position()?;
        writer.finish(&position)?;
        let mut writer = Writer::open(&self.shared.file())?;
        self.follow_time_zone(&mut writer)?;
        self.publish(position.index);
        tracing::info!(records = done, took = ?began.elapsed(), "built the read model");
        Ok(writer)
    }

    /// Builds a small database in which shoppers search until the rebuild ends. It gets no later changes.
    fn build_catalog(&self, index: u64) -> Result<(), Exit> {
        let mut writer = Writer::create(&self.shared.catalog_file())?;
        for source in CATALOG {
            let mut after: Option<Raw> = None;
            loop {
                let records = source.scan(&self.shared.replica.store.view(), after.as_deref())?;
                let Some((last, _)) = records.last() else { break };
                after = Some(last.clone());
                writer.load_for_search(&records)?;
                self.check_wishes(true)?;
            }
            source.tables.iter().try_for_each(|table| writer.create_indexes(table))?;
        }
        writer.finish_for_search(&Position { index, newest: index, digest: None })?;
        self.shared.status.send_modify(|status| status.catalog_index = Some(index));
        tracing::info!("the catalogue can be searched again");
        Ok(())
    }

    /// Deletes the database. Open snapshots keep reading the deleted file.
    pub(super) fn discard(&self, phase: Phase) -> io::Result<()> {
        let mut idle = self.shared.readers.idle();
        idle.clear();
        self.shared.status.send_modify(|status| {
            status.phase = phase;
            status.rebuilds += 1;
            status.is_catching_up = false;
            status.catalog_index = None;
            status.behind_since.get_or_insert_with(Instant::now);
        });
        self.shared.listings.journal.add(Change::Anything);
        drop(idle);
        self.shared.remove_files()
    }

    /// The reserve of the disk is for the log and the state.
    fn check_room(&self) -> io::Result<()> {
        let full =
            || io::Error::new(io::ErrorKind::StorageFull, "the disk has less free space than its reserve");
        (self.shared.replica.has_room)().ok_or_else(full)
    }
}
