//! The live size of a store: the bytes of all keys and values. Compaction compares it with the size of the
//! files.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use crate::engine::{Direction, KeyRange};
use crate::fault::Fault;
use crate::store::Store;

/// The scan pauses after this many records or bytes.
const PIECE_RECORDS: usize = 2_048;
const PIECE_BYTES: u64 = 256 << 10;

impl Store {
    /// Returns the bytes of all keys and values. It scans all records beside commits, and counts each record
    /// as the scan finds it. It blocks on the disk; `throttle` is as in [`Store::rebuild`].
    ///
    /// # Errors
    /// [`Fault::BrokenOff`], and any fault of reading the records.
    pub fn live_bytes(&self, mut throttle: impl FnMut(Duration) -> ControlFlow<()>) -> Result<u64, Fault> {
        // If a copy is installed meanwhile, the result is the size of the previous state.
        let engine = self.engine();
        let mut total = 0;
        let mut start = Vec::new();
        loop {
            let began = Instant::now();
            let mut piece = 0;
            let mut last = None;
            let range = KeyRange { start, end: None };
            for record in engine.scan(range, Direction::Forward).take(PIECE_RECORDS) {
                let (key, value) = record?;
                piece += (key.len() + value.len()) as u64;
                last = Some(key);
                if piece >= PIECE_BYTES {
                    break;
                }
            }
            let Some(last) = last else { return Ok(total) };
            total += piece;
            // The smallest key after the last one.
            start = [&*last, &[0]].concat();
            if throttle(began.elapsed()).is_break() {
                return Err(Fault::BrokenOff);
            }
        }
    }
}
