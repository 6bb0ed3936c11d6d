//! Builds the database from the whole state, beside commits. The scan sees records of different moments; the keys that
//! change meanwhile wait in the watch, and are written afterwards.

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::time::Instant;

use storage::Raw;

use super::writer::Writer;
use super::{Exit, Follower};
use crate::tables::SOURCES;
use crate::{Phase, record};

/// The records between two flushes, and between two checks of the free disk space.
const FLUSH_RECORDS: u64 = 20_000;

impl Follower {
    pub(super) fn rebuild(&mut self, reason: &str) -> Result<Writer, Exit> {
        if self.shared.wishes().stop_by.is_some() {
            return Err(Exit::Stopped);
        }
        let (began, store) = (Instant::now(), self.shared.replica.store.clone());
        self.marks.clear();
        let total = {
            let view = store.view();
            self.watch.reset();
            self.mark(&view)?;
            record::digests(&view).count()
        };
        tracing::info!(reason, records = total, "building the read model");
        self.discard(Phase::Rebuilding { done: 0, total })?;
        self.shared.wishes().rebuild = None;
        self.check_room()?;
        DirBuilder::new().mode(0o700).create(&self.shared.directory)?;
        let mut writer = Writer::create(&self.shared.file())?;
        let (mut done, mut flushed) = (0, 0);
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
                    self.mark(&store.view())?;
                    self.shared.status.send_modify(|status| status.phase = Phase::Rebuilding { done, total });
                    flushed = done;
                }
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
        let writer = Writer::open(&self.shared.file())?;
        self.publish(position.index);
        tracing::info!(records = done, took = ?began.elapsed(), "built the read model");
        Ok(writer)
    }

    /// Deletes the database. Open snapshots keep reading the deleted file.
    pub(super) fn discard(&self, phase: Phase) -> io::Result<()> {
        let mut idle = self.shared.readers.idle();
        idle.clear();
        self.shared.status.send_modify(|status| {
            (status.phase, status.rebuilds) = (phase, status.rebuilds + 1);
            status.is_catching_up = false;
            status.behind_since.get_or_insert_with(Instant::now);
        });
        drop(idle);
        self.shared.remove_files()
    }

    /// The reserve of the disk is for the log and the state.
    fn check_room(&self) -> io::Result<()> {
        let full =
            || io::Error::new(io::ErrorKind::StorageFull, "the disk has less free space than its reserve");
        (self.shared.replica.has_room)().then_some(()).ok_or_else(full)
    }
}
