//! Writes and reads the images and the pieces of private files in a backup. They precede the records that reference them.

use std::io::Write;
use std::sync::Arc;
use std::time::Instant;

use shopnode_base::throttle::rest_after;
use storage::{BlobHash, BlobStore, HeldBlobs, MAX_BLOB_BYTES};

use super::cipher::{SealedWrite, Sealer};
use super::error::BackupError;

/// The byte before each image.
pub(super) const ONE: u8 = 1;
/// The byte before each piece of a private file.
pub(super) const PIECE: u8 = 2;
/// The byte after the last image.
pub(super) const END: u8 = 0;
/// The length of the hash and the size, between [`ONE`] and the image's bytes.
pub(super) const HEAD_BYTES: usize = 36;
/// The number of images listed at once.
const PAGE: usize = 1_000;

/// Writes all images of this node. `go_on` stops the backup by returning false.
pub(super) fn write(
    images: &BlobStore,
    out: &mut Sealer<impl Write>,
    failed: impl Fn(SealedWrite) -> BackupError,
    mut go_on: impl FnMut() -> bool,
) -> Result<(), BackupError> {
    let mut after = None;
    loop {
        let page = images.list(after, PAGE);
        after = page.last().copied();
        for hash in page {
            let began = Instant::now();
            match images.get(hash) {
                Ok(Some(bytes)) => {
                    out.write(&head(ONE, hash, bytes.len())).map_err(&failed)?;
                    out.write(&bytes).map_err(&failed)?;
                }
                Ok(None) => {}
                // The other nodes have the image. This node fetches it again, in time for the next backup.
                Err(fault) => {
                    tracing::error!(code = fault.code(), %fault, "an image is missing from this backup")
                }
            }
            if !go_on() {
                return Err(BackupError::Stopped);
            }
            std::thread::sleep(rest_after(began.elapsed()));
        }
        if after.is_none() {
            return out.write(&[END]).map_err(&failed);
        }
    }
}

/// Writes the pieces of private files. One that this node lacks has no bytes, so that a verification reports it.
pub(super) fn write_pieces(
    (files, pieces): &(Arc<BlobStore>, HeldBlobs),
    out: &mut Sealer<impl Write>,
    failed: impl Fn(SealedWrite) -> BackupError,
    mut go_on: impl FnMut() -> bool,
) -> Result<(), BackupError> {
    for hash in pieces.iter().copied() {
        let began = Instant::now();
        let bytes = files.get(hash)?.unwrap_or_default();
        out.write(&head(PIECE, hash, bytes.len())).map_err(&failed)?;
        out.write(&bytes).map_err(&failed)?;
        if !go_on() {
            return Err(BackupError::Stopped);
        }
        std::thread::sleep(rest_after(began.elapsed()));
    }
    Ok(())
}

/// Returns the list of the images that an archive has.
pub(super) fn encode_hashes(hashes: &[BlobHash]) -> Vec<u8> {
    let count = u32::try_from(hashes.len()).unwrap_or(u32::MAX);
    count.to_be_bytes().into_iter().chain(hashes.iter().flat_map(|hash| hash.0)).collect()
}

/// Reads such a list. `take` returns the next bytes.
pub(super) fn decode_hashes<E>(
    mut take: impl FnMut(usize) -> Result<Vec<u8>, E>,
) -> Result<Vec<BlobHash>, E> {
    let count = take(4)?.iter().fold(0, |count, byte| count << 8 | usize::from(*byte));
    Ok(take(count * 32)?.as_chunks().0.iter().copied().map(BlobHash).collect())
}

fn head(kind: u8, hash: BlobHash, length: usize) -> Vec<u8> {
    let length = u32::try_from(length).unwrap_or(u32::MAX);
    [&[kind][..], &hash.0, &length.to_be_bytes()].concat()
}

/// Reads the hash and the length that follow [`ONE`]; `None` when the length is too large for an image.
pub(super) fn parse(head: &[u8]) -> Option<(BlobHash, usize)> {
    let (hash, length) = head.split_first_chunk::<32>()?;
    let length = u32::from_be_bytes(length.try_into().ok()?) as usize;
    (length <= MAX_BLOB_BYTES).then_some((BlobHash(*hash), length))
}

#[cfg(test)]
mod tests {
    use storage::{BlobHash, MAX_BLOB_BYTES};

    use super::{HEAD_BYTES, ONE, head, parse};

    /// Backups are kept for years: a change here needs a new version.
    #[test]
    fn golden_bytes() {
        let hash = BlobHash([7; 32]);
        let bytes = head(ONE, BlobHash([7; 32]), 0x0001_0203);
        assert_eq!(bytes, [&[1][..], &[7; 32], &[0, 1, 2, 3]].concat());
        assert_eq!((bytes.len(), parse(&bytes[1..])), (1 + HEAD_BYTES, Some((hash, 0x0001_0203))));
        assert_eq!(parse(&head(ONE, hash, MAX_BLOB_BYTES + 1)[1..]), None);
        assert_eq!(parse(&bytes[2..]), None);
    }
}
