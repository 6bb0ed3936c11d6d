//! The state of one node: an ordered map of bytes, typed tables over it, atomic transactions, running
//! digests, and consistent copies beside commits.
//!
//! This crate never knows what a record means, never replicates, and never guesses: a [`Fault`] is local and
//! fatal.

mod blobs;
mod blocks;
mod cache;
pub mod codec;
mod decoded;
mod digest;
mod directory;
mod engine;
mod fault;
mod generations;
mod history;
pub mod key;
mod live_size;
mod memory;
mod overlay;
mod patched;
pub mod planted;
mod read;
mod rebuild;
mod removal;
mod scrub;
mod segments;
mod shared_records;
pub mod since;
mod sled;
mod snapshot;
mod store;
mod table;
mod txn;
mod view;
mod watch;
mod write_behind;
mod writer_cache;

pub use blobs::{BlobHash, BlobStore, HeldBlobs, MAX_BLOB_BYTES, ParseBlobHashError};
pub use blocks::Blocks;
pub use codec::{Value, decode, encode};
pub use decoded::Decoded;
pub use digest::{Digests, TableDigest};
pub use engine::{Batch, Direction, Engine, KeyRange, Raw, Scan, Throttle};
pub use fault::{DISK_FULL, Fault, io_advice, is_disk_full};
pub use generations::MemoryDisk;
pub use history::MAX_HISTORY_BYTES;
pub use key::{Key, Scope};
pub use memory::MemoryEngine;
pub use patched::Patched;
pub use read::{Read, ReadBytes, Stored};
pub use rebuild::RebuildReport;
pub use removal::finish_removal;
pub use scrub::ScrubReport;
pub use segments::{Records, SegmentPolicy};
pub use shared_records::SharedRecords;
pub use since::Since;
pub use sled::SledEngine;
pub use snapshot::{
    CheckedCopy, CopyCheck, EXPORT_VERSION, Export, ExportLimits, ExportReader, Incoming, MAX_FRAME_BYTES,
    MAX_NOTE_BYTES, Received,
};
pub use store::{MAX_OPEN_EXPORTS, Store};
pub use table::{Span, Table, TableId, key_of};
pub use txn::{Change, Txn};
pub use view::View;
pub use watch::{Watch, WatchPosition};
