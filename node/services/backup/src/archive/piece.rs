//! Encrypts the small files of an archive.
//!
//! ```text
//! piece = "shoppart", version u8 (1), salt 16, AES-256-GCM of the content
//!       | "shoppart", version u8 (2), salt 16, key check 16, shop's tag 16, AES-256-GCM of the content
//! ```
//!
//! A piece's key comes from its head, and in version 1 from the seal key, which every backup contains. In version 2 it comes
//! from the key of a passphrase, which the check names. The tag signs the rest of the head with the seal key, and so tells a
//! piece under another passphrase from one that is damaged or another shop's.
//!
//! Each key is used once, so the nonce is zero. The head and the file's path are associated data: a piece under another name
//! does not open.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use shopnode_base::clock::random;
use shopnode_base::secrets::{DerivedKey, Purpose, SealKey};

use crate::error::BackupError;
use crate::keys::Keys;
use crate::passphrase::{CHECK_BYTES, FileKey};

const MAGIC: &[u8; 8] = b"shoppart";
const UNDER_SEAL_KEY: u8 = 1;
const UNDER_PASSPHRASE: u8 = 2;
/// The bytes up to the end of the salt.
const START_BYTES: usize = MAGIC.len() + 1 + 16;
const TAG_BYTES: usize = 16;
/// More than any image or segment has.
pub(super) const MAX_PIECE_BYTES: u64 = 2 * storage::MAX_BLOB_BYTES as u64;

/// What the pieces of one shop are opened with.
#[derive(Debug, Clone)]
pub struct Keyring {
    of_shop: DerivedKey,
    pub of_passphrases: Keys,
}

impl Keyring {
    pub(crate) fn new(seal: &SealKey, of_passphrases: Keys) -> Result<Keyring, BackupError> {
        let of_shop = seal.derive(Purpose::Archive).map_err(|_| BackupError::Crypto)?;
        Ok(Keyring { of_shop, of_passphrases })
    }

    /// Without the `key` of a passphrase, this writes the version that earlier releases read.
    pub(crate) fn seal(
        &self,
        key: Option<&FileKey>,
        path: &str,
        content: Vec<u8>,
    ) -> Result<Vec<u8>, BackupError> {
        self.seal_with(random()?, key, path, content)
    }

    fn seal_with(
        &self,
        salt: [u8; 16],
        key: Option<&FileKey>,
        path: &str,
        mut content: Vec<u8>,
    ) -> Result<Vec<u8>, BackupError> {
        let version = if key.is_some() { UNDER_PASSPHRASE } else { UNDER_SEAL_KEY };
        let mut head = [&MAGIC[..], &[version], &salt].concat();
        if let Some(key) = key {
            head.extend_from_slice(&key.check());
            let tag = self.of_shop.sign(&head);
            head.extend_from_slice(&tag[..TAG_BYTES]);
        }
        let (key, nonce, bound_to) = self.cipher(key, &head, path)?;
        key.seal_in_place_append_tag(nonce, bound_to, &mut content).map_err(|_| BackupError::Crypto)?;
        Ok([head, content].concat())
    }

    /// Returns the content of the piece at `path`; `what` names it in errors.
    ///
    /// # Errors
    /// [`BackupError::Passphrase`] only for a piece of this shop.
    pub(super) fn open(&self, path: &str, piece: &[u8], what: &str) -> Result<Vec<u8>, BackupError> {
        let damaged = || BackupError::Piece(what.to_owned());
        let version = piece.strip_prefix(MAGIC).and_then(|rest| rest.first().copied()).ok_or_else(damaged)?;
        if version > UNDER_PASSPHRASE {
            let known = UNDER_PASSPHRASE.into();
            return Err(BackupError::Version { what: what.to_owned(), found: version.into(), known });
        }
        let more_bytes = if version == UNDER_PASSPHRASE { CHECK_BYTES + TAG_BYTES } else { 0 };
        let (head, sealed) = piece.split_at_checked(START_BYTES + more_bytes).ok_or_else(damaged)?;
        let key = (version == UNDER_PASSPHRASE).then(|| self.key_named_in(head, what)).transpose()?;
        let (key, nonce, bound_to) = self.cipher(key, head, path)?;
        let mut content = sealed.to_vec();
        let length = key.open_in_place(nonce, bound_to, &mut content).map_err(|_| damaged())?.len();
        content.truncate(length);
        Ok(content)
    }

    fn key_named_in(&self, head: &[u8], what: &str) -> Result<&FileKey, BackupError> {
        let (signed, tag) = head.split_at(START_BYTES + CHECK_BYTES);
        if !self.of_shop.sign(signed).starts_with(tag) {
            return Err(BackupError::Piece(what.to_owned()));
        }
        let key = self.of_passphrases.find(&signed[START_BYTES..]);
        key.ok_or_else(|| BackupError::Passphrase(what.to_owned()))
    }

    fn cipher(
        &self,
        key: Option<&FileKey>,
        head: &[u8],
        path: &str,
    ) -> Result<(LessSafeKey, Nonce, Aad<Vec<u8>>), BackupError> {
        let key = key.map_or_else(|| FileKey::new(self.of_shop.sign(head)), |key| key.derive(head));
        let key = UnboundKey::new(&AES_256_GCM, key.bytes()).map_err(|_| BackupError::Crypto)?;
        let bound_to = Aad::from([head, path.as_bytes()].concat());
        Ok((LessSafeKey::new(key), Nonce::assume_unique_for_key([0; NONCE_LEN]), bound_to))
    }
}

#[cfg(test)]
mod tests {
    use zeroize::Zeroizing;

    use super::{FileKey, Keyring, Keys, SealKey};

    fn keyring(seal: u8, passphrase_keys: &[u8]) -> Keyring {
        let seal = SealKey::from_bytes(Zeroizing::new([seal; 32]));
        Keyring::new(&seal, Keys::decode(passphrase_keys)).unwrap()
    }

    #[test]
    fn only_the_key_of_its_passphrase_opens_a_piece_of_the_second_version() {
        let own = keyring(1, &[3; 32]);
        let piece = own.seal_with([2; 16], Some(&FileKey::new([3; 32])), "a/b", b"tea".to_vec()).unwrap();
        assert_eq!(piece[..25], [&b"shoppart\x02"[..], &[2; 16]].concat());
        let rest: String = piece[25..].iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(
            rest,
            "e9f4b2ab0cceaa76a799be6c853bf81bc676f92cde465269584c1807bc3795393663da166554268b7c3cd8c041edf971be0cec"
        );
        assert_eq!(own.open("a/b", &piece, "it").unwrap(), b"tea");
        let code = |keyring: &Keyring, piece: &[u8]| keyring.open("a/b", piece, "it").unwrap_err().code();
        assert_eq!(code(&keyring(1, &[4; 32]), &piece), "backup_passphrase");
        assert_eq!(code(&keyring(5, &[3; 32]), &piece), "backup_damaged");
        for at in 9..piece.len() {
            let mut flipped = piece.clone();
            flipped[at] ^= 1;
            assert_eq!([code(&own, &flipped), code(&own, &piece[..at])], ["backup_damaged"; 2]);
        }
    }

    /// Archives are kept for months: a change here needs a new version.
    #[test]
    fn golden_bytes() {
        let key = keyring(1, &[]);
        let piece = key.seal_with([2; 16], None, "a/b", b"tea".to_vec()).unwrap();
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
