//! Reads a whole backup and recomputes its digests.

use storage::CopyCheck;

use super::error::BackupError;
use super::manifest::{Manifest, tables};
use super::open::{Blob, OpenBackup, frame_error};
use super::passphrase::Passphrase;
use super::store::Source;

/// Checks everything that can be checked without restoring: the passphrase, every chunk, every blob's hash,
/// every frame's checksum, the order of records, and each table's digest against the manifest. `progress` gets
/// the number of records read and the total, and stops the check by returning false.
///
/// # Errors
/// What is wrong with the file, or why it cannot be read.
pub fn verify(
    source: &Source,
    passphrase: &Passphrase,
    mut progress: impl FnMut(u64, u64) -> bool,
) -> Result<Manifest, BackupError> {
    let mut backup = OpenBackup::open(source, passphrase)?;
    let mut lacks_files = false;
    while let Some(blob) = backup.next_blob()? {
        lacks_files |= blob == Blob::MissingPiece;
        if !progress(0, backup.manifest.records) {
            return Err(BackupError::Stopped);
        }
    }
    let mut check = CopyCheck::new();
    let what = source.to_string();
    while let Some(piece) = backup.next_piece()? {
        check.push(&piece).map_err(frame_error(&what))?;
        if !progress(check.records(), backup.manifest.records) {
            return Err(BackupError::Stopped);
        }
    }
    let found = check.finish().map_err(frame_error(&what))?;
    let manifest = backup.manifest;
    if found.records != manifest.records || tables(&found.digests) != manifest.tables {
        return Err(BackupError::damaged(&what, "its records do not match its manifest"));
    }
    if lacks_files {
        return Err(BackupError::damaged(
            &what,
            "a private file is incomplete; everything else can be restored",
        ));
    }
    Ok(manifest)
}
