//! Compaction: copies the state into new, smaller files beside commits.
//!
//! 1. An export of the state is copied into a new generation.
//! 2. The pre-images of that export name the keys that changed meanwhile. Their current values are copied
//!    again, in rounds. Each round opens the next export before it reads the keys of the last one, so rounds
//!    get shorter.
//! 3. The last round blocks commits. It copies a few keys and the local records, flushes, and switches
//!    `CURRENT`.
//!
//! Compaction needs no log, and raft does not notice it.

use std::ops::ControlFlow;
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use crate::digest::{DigestBuilder, Digests};
use crate::engine::{Batch, Direction, Engine, KeyRange, Raw};
use crate::fault::Fault;
use crate::generations::Generation;
use crate::key::FIRST_REPLICATED_PREFIX;
use crate::snapshot::{Export, FLUSH_EVERY_BYTES};
use crate::store::Store;

/// The most rounds beside commits. After them comes the last round, however many keys are left.
const MAX_ROUNDS: usize = 16;
/// When a round copied fewer keys than this, the next round is the last.
const FEW_KEYS: u64 = 200;
/// Keys in one batch.
const BATCH_KEYS: usize = 256;

/// The result of a rebuild.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RebuildReport {
    /// Replicated records in the first export.
    pub records: u64,
    /// Their keys and values, in bytes.
    pub bytes: u64,
    /// The size of the engine before and after, in bytes.
    pub size_before: u64,
    pub size_after: u64,
    /// How long the last round blocked commits and views.
    pub paused: Duration,
}

impl Store {
    /// Copies the state into a new generation and switches to it. It blocks on the disk meanwhile. Run only
    /// one rebuild at a time.
    ///
    /// After each piece of at most 256 KiB it calls `throttle` with the time that the piece took. The caller
    /// can then pause, to leave the disk to others, or cancel. The time is zero when so much changes
    /// meanwhile that the rebuild should not pause.
    ///
    /// # Errors
    /// [`Fault::BrokenOff`], [`Fault::ExportLost`], [`Fault::NotRebuilt`], [`Fault::Superseded`] and
    /// [`Fault::TooManyExports`] change nothing: try again later. [`Fault::DigestMismatch`] means that this
    /// node's records are damaged. Any other fault is local and fatal.
    pub fn rebuild(
        &self,
        mut throttle: impl FnMut(Duration) -> ControlFlow<()>,
    ) -> Result<RebuildReport, Fault> {
        let (mut export, old) = {
            let view = self.view();
            (view.export()?, view.engine.clone())
        };
        let size_before = old.size_bytes()?;
        let generation = self.generations.create().map_err(not_written)?;
        let (records, bytes) = copy_all(&export, &*generation.engine, &mut throttle)?;
        for _ in 0..MAX_ROUNDS {
            let next = self.export()?;
            let copied = copy_changed(&export, &*old, &*generation.engine)?;
            export = next;
            if copied < FEW_KEYS {
                break;
            }
        }
        generation.engine.flush().map_err(not_written)?;
        let (size_after, paused) = self.replace(&old, &export, generation)?;
        Ok(RebuildReport { records, bytes, size_before, size_after, paused })
    }

    /// Runs the last round and switches generations. The number of commits stays the same, because open
    /// transactions have read the same state.
    fn replace(
        &self,
        old: &Arc<dyn Engine>,
        export: &Export,
        mut generation: Generation,
    ) -> Result<(u64, Duration), Fault> {
        let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
        let started = Instant::now();
        if !Arc::ptr_eq(&current.engine, old) {
            return Err(Fault::Superseded);
        }
        copy_changed(export, &**old, &*generation.engine)?;
        copy_local(&**old, &*generation.engine)?;
        generation.engine.flush().map_err(not_written)?;
        self.generations.adopt(&generation)?;
        generation.adopted = true;
        current.engine = generation.engine.clone();
        let size_after = current.engine.size_bytes()?;
        drop(current);
        let paused = started.elapsed();
        old.retire();
        Ok((size_after, paused))
    }
}

/// Copies the export, and verifies its digests: a rebuild must not copy damage.
fn copy_all(
    export: &Export,
    to: &dyn Engine,
    throttle: &mut impl FnMut(Duration) -> ControlFlow<()>,
) -> Result<(u64, u64), Fault> {
    let mut scan = export.scan(None);
    let mut builder = DigestBuilder::new(Digests::default());
    let mut records = 0;
    let mut bytes = 0;
    let mut flushed = 0;
    loop {
        let started = Instant::now();
        let Some(chunk) = scan.next_chunk()? else { break };
        let mut batch = Batch::default();
        for (key, value) in chunk {
            builder.add(&key, &value);
            records += 1;
            bytes += (key.len() + value.len()) as u64;
            batch.put(key, value);
        }
        to.load(batch).map_err(not_written)?;
        if bytes - flushed >= FLUSH_EVERY_BYTES {
            to.flush().map_err(not_written)?;
            flushed = bytes;
        }
        let took = if export.is_near_limit() { Duration::ZERO } else { started.elapsed() };
        if throttle(took).is_break() {
            return Err(Fault::BrokenOff);
        }
    }
    let found = builder.finish();
    if found != *export.digests() {
        return Err(Fault::DigestMismatch {
            what: "a rebuild",
            found: found.to_string(),
            expected: export.digests().to_string(),
        });
    }
    Ok((records, bytes))
}

/// Copies the current value of every key that changed since the export. Returns the number of keys.
fn copy_changed(export: &Export, from: &dyn Engine, to: &dyn Engine) -> Result<u64, Fault> {
    let mut copied = 0;
    let mut batch = Vec::with_capacity(BATCH_KEYS);
    export.each_changed(|key| {
        copied += 1;
        let value = from.get(&key)?;
        batch.push((key, value));
        if batch.len() < BATCH_KEYS { Ok(()) } else { write(std::mem::take(&mut batch), to) }
    })?;
    write(batch, to)?;
    Ok(copied)
}

/// Copies the records that no export contains: those of this crate and of the node.
fn copy_local(from: &dyn Engine, to: &dyn Engine) -> Result<(), Fault> {
    let local = KeyRange { start: Vec::new(), end: Some(vec![FIRST_REPLICATED_PREFIX]) };
    let mut records = Vec::new();
    for record in from.scan(local, Direction::Forward) {
        let (key, value) = record?;
        records.push((key, Some(value)));
    }
    write(records, to)
}

fn write(records: Vec<(Raw, Option<Raw>)>, to: &dyn Engine) -> Result<(), Fault> {
    let mut batch = Batch::default();
    for (key, value) in records {
        match value {
            Some(value) => batch.put(key, value),
            None => batch.delete(key),
        }
    }
    to.commit(batch).map_err(not_written)
}

/// The new files are abandoned; the old ones are unchanged.
fn not_written(fault: Fault) -> Fault {
    Fault::NotRebuilt { detail: fault.to_string() }
}
