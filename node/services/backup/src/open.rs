//! Opens a backup and reads it piece by piece.

use std::io::{BufReader, Read};

use shopnode_base::secrets::SealKey;
use storage::{BlobHash, BlobStore, Received, Store};
use zeroize::Zeroizing;

use super::archive::{Contents, Keyring};
use super::cipher::Opener;
use super::create::{IN_ARCHIVE, WITH_FILES, WITH_IMAGES, WITHOUT_IMAGES};
use super::error::BackupError;
use super::head::{FIRST_VERSION, Head};
use super::images;
use super::keys::{Keys, shop_salt};
use super::manifest::{Manifest, tables};
use super::passphrase::{FileKey, KEY_BYTES, Passphrase, Strength};
use super::store::Source;

/// Where a restore puts what is not in the state.
#[derive(Debug)]
pub struct BlobStores {
    pub images: BlobStore,
    pub files: BlobStore,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Blob {
    Image(Vec<u8>),
    /// A piece of a private file.
    Piece(Vec<u8>),
    /// A piece that the node could not get when it made the backup.
    MissingPiece,
}

/// A backup whose passphrase was right.
pub struct OpenBackup {
    pub manifest: Manifest,
    /// The seal key of the cluster.
    pub seal_key: Zeroizing<[u8; KEY_BYTES]>,
    /// The keys of its passphrase and of the earlier ones.
    pub keys: Keys,
    strength: Strength,
    opener: Opener<BufReader<Box<dyn Read + Send>>>,
    /// Decrypted bytes that are not read yet.
    rest: Zeroizing<Vec<u8>>,
    /// Whether images or pieces of private files come next, before the export.
    pub has_images: bool,
    /// For a backup of an archive, the images that the archive had then.
    pub archived_images: Option<Vec<BlobHash>>,
    what: String,
}

/// Reads the manifest of a backup.
pub(crate) fn manifest_of(source: &Source) -> Result<Manifest, BackupError> {
    manifest_in(source.open()?, &source.to_string())
}

/// Reads the manifest from the beginning of a file; `what` names the file in errors.
pub(crate) fn manifest_in(input: impl Read, what: &str) -> Result<Manifest, BackupError> {
    Ok(Head::read(&mut BufReader::new(input), what)?.0.manifest)
}

/// Lets the passphrase learn the keys in a backup, if its format has any.
pub(crate) fn learn_keys(source: &Source, passphrase: &Passphrase) -> Result<(), BackupError> {
    let (head, _) = Head::read(&mut BufReader::new(source.open()?), &source.to_string())?;
    if head.version == FIRST_VERSION {
        return Ok(());
    }
    OpenBackup::open(source, passphrase).map(drop)
}

/// Returns `None` for a wrong passphrase.
fn key_of(head: &Head, passphrase: &Passphrase) -> Result<Option<FileKey>, BackupError> {
    if let Some(earlier) = passphrase.learned(&head.salt).find(&head.key_check) {
        return Ok(Some(earlier.clone()));
    }
    for candidate in passphrase.candidates() {
        let mut key = candidate.key(&head.salt, head.strength)?;
        if key.check() != head.key_check && head.version == FIRST_VERSION {
            key = candidate.as_before().key(&head.salt, head.strength)?;
        }
        if key.check() == head.key_check {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

impl OpenBackup {
    /// Reads the head and derives the key, which takes about a second.
    pub fn open(source: &Source, passphrase: &Passphrase) -> Result<OpenBackup, BackupError> {
        let what = source.to_string();
        let mut input = BufReader::with_capacity(256 * 1024, source.open()?);
        let (head, hash) = Head::read(&mut input, &what)?;
        let key = key_of(&head, passphrase)?.ok_or_else(|| BackupError::Passphrase(what.clone()))?;
        let mut opener = Opener::new(input, &key, &head, hash, &what)?;
        let piece = opener.next_piece()?.ok_or_else(|| BackupError::Truncated(what.clone()))?;
        let (&version, rest) = piece.split_first().ok_or_else(|| BackupError::Truncated(what.clone()))?;
        if ![WITHOUT_IMAGES, WITH_IMAGES, IN_ARCHIVE, WITH_FILES].contains(&version) {
            let found = u32::from(version);
            let known = u32::from(WITH_FILES);
            return Err(BackupError::Version { what, found, known });
        }
        let split = rest.split_first_chunk::<KEY_BYTES>();
        let (seal_key, rest) = split.ok_or_else(|| BackupError::Truncated(what.clone()))?;
        let seal_key = Zeroizing::new(*seal_key);
        let rest = Zeroizing::new(rest.to_vec());
        let has_images = [WITH_IMAGES, WITH_FILES].contains(&version);
        let mut backup = OpenBackup {
            manifest: head.manifest,
            seal_key,
            keys: Keys::default(),
            strength: head.strength,
            opener,
            rest,
            has_images,
            archived_images: None,
            what,
        };
        if head.version != FIRST_VERSION {
            let count = backup.take(1)?.first().copied().unwrap_or(0);
            let bytes = Zeroizing::new(backup.take(usize::from(count) * KEY_BYTES)?);
            backup.keys = Keys::decode(&bytes);
            passphrase.learn(head.salt, &backup.keys);
        }
        if version == IN_ARCHIVE {
            backup.archived_images = Some(images::decode_hashes(|length| backup.take(length))?);
        }
        Ok(backup)
    }

    /// As [`OpenBackup::open`], also with the keys of earlier passphrases that the backups beside the file hold.
    pub fn open_among_others(source: &Source, passphrase: &Passphrase) -> Result<OpenBackup, BackupError> {
        match OpenBackup::open(source, passphrase) {
            Err(BackupError::Passphrase(_)) => {
                // This only teaches the passphrase keys. If it fails, the file's own error says more.
                let _ = Contents::read(&source.parent(), passphrase);
                OpenBackup::open(source, passphrase)
            }
            opened => opened,
        }
    }

    /// Returns all that the passphrase can open the shop's pieces with.
    pub(crate) fn keyring(&self, passphrase: &Passphrase) -> Result<Keyring, BackupError> {
        let seal = SealKey::from_bytes(self.seal_key.clone());
        let salt = shop_salt(&seal)?;
        let mut keys = passphrase.learned(&salt);
        // A backup from before the upgrade has no keys, but the log after it may need these.
        for candidate in passphrase.candidates() {
            keys.add(&candidate.key(&salt, self.strength)?);
        }
        Keyring::new(&seal, keys)
    }

    /// Stores the blobs, receives the tables that `keep` selects, and checks the whole backup. `progress` gets
    /// the number of records read, and stops by returning false.
    pub fn receive(
        &mut self,
        store: &Store,
        blobs: Option<&BlobStores>,
        keep: fn(u8) -> bool,
        mut progress: impl FnMut(u64) -> bool,
    ) -> Result<Received, BackupError> {
        while let Some(blob) = self.next_blob()? {
            match (blob, blobs) {
                (Blob::Image(bytes), Some(blobs)) => blobs.images.put(&bytes)?,
                (Blob::Piece(bytes), Some(blobs)) => blobs.files.put(&bytes)?,
                _ => continue,
            };
        }
        let mut incoming = store.receive_only(keep)?;
        while let Some(piece) = self.next_piece()? {
            incoming.push(&piece).map_err(frame_error(&self.what))?;
            if !progress(incoming.records()) {
                return Err(BackupError::Stopped);
            }
        }
        let records = incoming.records();
        let received = incoming.finish().map_err(frame_error(&self.what))?;
        let mut promised = self.manifest.tables.clone();
        promised.retain(|name, _| u8::from_str_radix(name, 16).is_ok_and(keep));
        if records != self.manifest.records || tables(received.digests()) != promised {
            return Err(BackupError::damaged(&self.what, "its records do not match its manifest"));
        }
        Ok(received)
    }

    /// Returns the next blob, after checking its hash; `None` after the last. Blobs come before the export.
    pub fn next_blob(&mut self) -> Result<Option<Blob>, BackupError> {
        if !self.has_images {
            return Ok(None);
        }
        let what = self.what.clone();
        let damaged = |detail: &str| BackupError::damaged(&what, detail);
        let is_piece = match self.take(1)?[..] {
            [images::ONE] => false,
            [images::PIECE] => true,
            [images::END] => {
                self.has_images = false;
                return Ok(None);
            }
            _ => return Err(damaged("an expected image is missing")),
        };
        let head = images::parse(&self.take(images::HEAD_BYTES)?);
        let (hash, length) = head.ok_or_else(|| damaged("an image is too large"))?;
        if is_piece && length == 0 {
            return Ok(Some(Blob::MissingPiece));
        }
        let bytes = self.take(length)?;
        if BlobHash::of(&bytes) != hash {
            return Err(damaged(if is_piece {
                "a private file does not match its hash"
            } else {
                "an image does not match its hash"
            }));
        }
        Ok(Some(if is_piece { Blob::Piece(bytes) } else { Blob::Image(bytes) }))
    }

    /// Returns the next `length` bytes.
    fn take(&mut self, length: usize) -> Result<Vec<u8>, BackupError> {
        while self.rest.len() < length {
            let piece = self.opener.next_piece()?.ok_or_else(|| BackupError::Truncated(self.what.clone()))?;
            self.rest.extend_from_slice(&piece);
        }
        Ok(self.rest.drain(..length).collect())
    }

    /// Returns the next piece of the export's frames; `None` at the end.
    pub fn next_piece(&mut self) -> Result<Option<Zeroizing<Vec<u8>>>, BackupError> {
        match self.rest.is_empty() {
            true => self.opener.next_piece(),
            false => Ok(Some(std::mem::take(&mut self.rest))),
        }
    }
}

/// Turns a fault in the frames into an error about the file, because this node's storage is not at fault.
pub(crate) fn frame_error(what: &str) -> impl Fn(storage::Fault) -> BackupError {
    move |fault| match fault {
        storage::Fault::BadCopy { detail } => BackupError::damaged(what, detail),
        storage::Fault::Incomplete { .. } => BackupError::Truncated(what.to_owned()),
        other => BackupError::Storage(other),
    }
}
