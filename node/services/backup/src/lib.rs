//! Backups. A backup is one encrypted file with a consistent state of the shop. A new cluster can start from
//! it.
//!
//! ```text
//! file     = head, chunks
//! head     = "shopbkup", version u16 (1 or 2), manifest length u32, manifest (JSON),
//!            kdf u8 (1: argon2id, version 0x13), memory KiB u32, passes u32, lanes u32, salt 16,
//!            nonce prefix 7, key check 16, SHA-256 of all before 32
//! chunk    = AES-256-GCM of 65,536 bytes, or of the fewer that are left for the last one
//! plain    = version u8 (1), seal key 32, the frames of an export (`storage/src/snapshot/frame.rs`)
//!          | version u8 (2), seal key 32, images, 0 u8, the frames of an export
//!          | version u8 (3), seal key 32, hashes, the frames of an export      (part of an [`archive`])
//!          | version u8 (4), seal key 32, pieces, images, 0 u8, the frames of an export
//! keys     = count u8, each key 32      (follows the seal key if the head has version 2)
//! hashes   = count u32, the SHA-256 of each image
//! image    = 1 u8, SHA-256 32, length u32, its bytes
//! piece    = 2 u8, SHA-256 32, length u32, its bytes      (of a private file; no bytes if no node had them)
//! ```
//!
//! Numbers are big-endian. The nonce of a chunk is `prefix, counter u32, last u8`. This is the STREAM
//! construction (Hoang, Reyhanitabar, Rogaway, Vizár 2015, "Online Authenticated-Encryption and its Nonce-Reuse
//! Misuse-Resistance"). It detects chunks that are missing, moved, or cut off at the end.
//!
//! The SHA-256 of the head is every chunk's associated data, which binds the manifest to its records. Every
//! file has its own key. With a head of version 1, it is derived from the passphrase and a random salt. With version 2,
//! the salt is the shop's (`keys.rs`), and the file's key is the HMAC of the head's hash under the derived key.
//!
//! A running backup holds at most one frame or image, one chunk, and the parts that a bucket upload has in
//! flight in memory. It never delays a commit: it reads from an open export.

pub mod archive;
pub mod bucket;
mod cipher;
mod create;
mod directory;
pub mod error;
mod head;
mod images;
mod keys;
pub mod manifest;
mod name;
mod node_keys;
pub mod open;
pub mod passphrase;
mod service;
pub mod store;
mod verify;

pub use bucket::{Bucket, RetryPolicy};
pub use create::{BackupOrigin, CapturedState, create};
pub use error::BackupError;
pub use keys::{Keys, PASSPHRASE_KEYS_SINCE};
pub use manifest::{Manifest, VERSION};
pub use name::Name;
pub use node_keys::PASSPHRASE_SETTING;
pub use passphrase::{Passphrase, Strength};
pub use service::BackupService;
pub use store::{BackupStore, Source, StoredBackup};
pub use verify::verify;
