//! Encrypts the small files of an archive.
//!
//! ```text
//! piece = "shoppart", version u8 (1), salt 16, AES-256-GCM of the content
//! ```
//!
//! The key comes from the seal key, which every backup contains, and from the salt. Each key is used once, so the
//! nonce is zero. The head and the file's path are associated data: a piece under another name does not open.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use shopnode_base::clock::random;
use shopnode_base::secrets::{DerivedKey, Purpose, SealKey};
use zeroize::Zeroizing;

use crate::error::BackupError;

const MAGIC: &[u8; 8] = b"shoppart";
const VERSION: u8 = 1;
const HEAD_BYTES: usize = MAGIC.len() + 1 + 16;
/// More than any image or segment has.
pub(super) const MAX_PIECE_BYTES: u64 = 2 * storage::MAX_BLOB_BYTES as u64;

#[derive(Debug, Clone)]
pub(super) struct PieceKey(DerivedKey);

impl PieceKey {
    pub(super) fn of(seal: &SealKey) -> Result<PieceKey, BackupError> {
        seal.derive(Purpose::Archive).map(PieceKey).map_err(|_| BackupError::Crypto)
    }

    pub(super) fn seal(&self, path: &str, content: Vec<u8>) -> Result<Vec<u8>, BackupError> {
        self.seal_with(random()?, path, content)
    }

    fn seal_with(&self, salt: [u8; 16], path: &str, mut content: Vec<u8>) -> Result<Vec<u8>, BackupError> {
        let head = [&MAGIC[..], &[VERSION], &salt].concat();
        let (key, nonce, bound_to) = self.cipher(&head, path)?;
        key.seal_in_place_append_tag(nonce, bound_to, &mut content).map_err(|_| BackupError::Crypto)?;
        Ok([head, content].concat())
    }

    /// Returns the content of the piece at `path`; `what` names it in errors.
    pub(super) fn open(&self, path: &str, piece: &[u8], what: &str) -> Result<Vec<u8>, BackupError> {
        let damaged = || BackupError::Piece(what.to_owned());
        let (head, sealed) = piece.split_at_checked(HEAD_BYTES).ok_or_else(damaged)?;
        if let Some(&[found, ..]) = head.strip_prefix(MAGIC)
            && found > VERSION
        {
            return Err(BackupError::Version {
                what: what.to_owned(),
                found: found.into(),
                known: VERSION.into(),
            });
        }
        let (key, nonce, bound_to) = self.cipher(head, path)?;
        let mut content = sealed.to_vec();
        let length = key.open_in_place(nonce, bound_to, &mut content).map_err(|_| damaged())?.len();
        content.truncate(length);
        Ok(content)
    }

    fn cipher(&self, head: &[u8], path: &str) -> Result<(LessSafeKey, Nonce, Aad<Vec<u8>>), BackupError> {
        let key = Zeroizing::new(self.0.sign(head));
        let key = UnboundKey::new(&AES_256_GCM, key.as_slice()).map_err(|_| BackupError::Crypto)?;
        let bound_to = Aad::from([head, path.as_bytes()].concat());
        Ok((LessSafeKey::new(key), Nonce::assume_unique_for_key([0; NONCE_LEN]), bound_to))
    }
}

#[cfg(test)]
mod tests {
    use super::{PieceKey, SealKey, Zeroizing};

    /// Archives are kept for months: a change here needs a new version.
    #[test]
    fn golden_bytes() {
        let key = PieceKey::of(&SealKey::from_bytes(Zeroizing::new([1; 32]))).unwrap();
        let piece = key.seal_with([2; 16], "a/b", b"tea".to_vec()).unwrap();
        assert_eq!(piece[..25], [&b"shoppart\x01"[..], &[2; 16]].concat());
        let sealed: String = piece[25..].iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(sealed, "e52620e5969e03ad9e7327dbc7ab0a429e76bd");
        assert_eq!(key.open("a/b", &piece, "it").unwrap(), b"tea");
        assert_eq!(key.open("a/c", &piece, "it").unwrap_err().code(), "backup_damaged");
        for at in 0..piece.len() {
            let mut flipped = piece.clone();
            flipped[at] ^= 1;
            assert!(key.open("a/b", &flipped, "it").is_err() && key.open("a/b", &piece[..at], "it").is_err());
        }
    }
}
