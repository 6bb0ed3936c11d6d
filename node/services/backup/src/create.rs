//! Writes a backup while the shop keeps running.

use std::io::Write;
use std::sync::Arc;
use std::time::Instant;

use shopnode_base::clock::random;
use shopnode_base::secrets::SealKey;
use shopnode_base::throttle::rest_after;
use storage::{BlobHash, BlobStore, Export, HeldBlobs, Store, View};

use super::cipher::{SealedWrite, Sealer};
use super::error::BackupError;
use super::head::{FIRST_VERSION, Head};
use super::images;
use super::keys::{PASSPHRASE_KEYS_SINCE, shop_salt};
use super::manifest::{Manifest, VERSION, tables};
use super::passphrase::{Passphrase, Strength};

/// The versions of the plain text.
pub(super) const WITHOUT_IMAGES: u8 = 1;
pub(super) const WITH_IMAGES: u8 = 2;
pub(super) const IN_ARCHIVE: u8 = 3;
pub(super) const WITH_FILES: u8 = 4;

/// The fields of the manifest that do not come from the state.
#[derive(Debug, Clone)]
pub struct BackupOrigin {
    pub cluster: String,
    pub cluster_id: String,
    pub node: u64,
    pub active_version: u32,
    pub created_at: String,
}

/// A consistent copy of the state to back up, with its index and images.
pub struct CapturedState {
    export: Export,
    index: u64,
    images: Images,
    /// The pieces of private files, and their store.
    files: Option<(Arc<BlobStore>, HeldBlobs)>,
}

enum Images {
    None,
    Included(Arc<BlobStore>),
    /// The archive has these in files of their own.
    Archived(Vec<BlobHash>),
}

impl CapturedState {
    /// Captures the current state. `index` reads the log index of a view.
    ///
    /// # Errors
    /// When too many exports are open, or the state cannot be read.
    pub fn of(
        store: &Store,
        index: impl FnOnce(&View<'_>) -> Result<u64, storage::Fault>,
    ) -> Result<CapturedState, BackupError> {
        let view = store.view();
        CapturedState::of_view(&view, index(&view)?)
    }

    pub(crate) fn of_view(view: &View<'_>, index: u64) -> Result<CapturedState, BackupError> {
        Ok(CapturedState { index, export: view.export()?, images: Images::None, files: None })
    }

    /// Adds the images, if there are any. Images never change, and each is stored before the state names it.
    #[must_use]
    pub fn with(mut self, images: &Arc<BlobStore>) -> CapturedState {
        if !images.list(None, 1).is_empty() {
            self.images = Images::Included(images.clone());
        }
        self
    }

    pub(crate) fn with_files(self, store: &Arc<BlobStore>, pieces: HeldBlobs) -> CapturedState {
        CapturedState { files: (!pieces.is_empty()).then(|| (store.clone(), pieces)), ..self }
    }

    /// Makes this a backup of an archive, which has these images.
    pub(crate) fn in_archive(self, images: Vec<BlobHash>) -> CapturedState {
        CapturedState { images: Images::Archived(images), ..self }
    }

    /// Returns the log index of the state.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns the number of records.
    pub fn records(&self) -> u64 {
        self.export.digests().count()
    }

    pub(super) fn manifest(&self, origin: &BackupOrigin) -> Manifest {
        let digests = self.export.digests();
        Manifest {
            cluster: origin.cluster.clone(),
            cluster_id: origin.cluster_id.clone(),
            node: origin.node,
            index: self.index,
            active_version: origin.active_version,
            records: digests.count(),
            digest: digests.to_string(),
            tables: tables(digests),
            created_at: origin.created_at.clone(),
            shopnode: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }
}

/// Writes the whole backup to `out`, which `what` names in errors. `progress` gets the number of records
/// written, and stops the backup by returning false. The call blocks on the disk, and on the processor while it
/// derives the key.
///
/// # Errors
/// Any [`BackupError`]. The bytes written until then are not a usable backup.
pub fn create(
    captured: &CapturedState,
    origin: &BackupOrigin,
    seal: &SealKey,
    passphrase: &Passphrase,
    strength: Strength,
    out: &mut dyn Write,
    what: &str,
    mut progress: impl FnMut(u64) -> bool,
) -> Result<Manifest, BackupError> {
    let failed = |error: SealedWrite| match error {
        SealedWrite::Io(source) => BackupError::io("write", what)(source),
        SealedWrite::Backup(error) => error,
    };
    let has_keys = origin.active_version >= PASSPHRASE_KEYS_SINCE;
    let salt = if has_keys { shop_salt(seal)? } else { random()? };
    let key = passphrase.key(&salt, strength)?;
    let manifest = captured.manifest(origin);
    let head = Head {
        version: if has_keys { VERSION } else { FIRST_VERSION },
        manifest,
        strength,
        salt,
        nonce_prefix: random()?,
        key_check: key.check(),
    };
    let (bytes, hash) = head.encode()?;
    out.write_all(&bytes).map_err(BackupError::io("write", what))?;
    let mut sealer = Sealer::new(out, &key, &head, hash)?;
    let version = match captured.images {
        _ if captured.files.is_some() => WITH_FILES,
        Images::None => WITHOUT_IMAGES,
        Images::Included(_) => WITH_IMAGES,
        Images::Archived(_) => IN_ARCHIVE,
    };
    sealer.write(&[version]).map_err(failed)?;
    sealer.write(seal.bytes()).map_err(failed)?;
    if has_keys {
        let mut keys = passphrase.learned(&salt);
        keys.add(&key);
        sealer.write(&[keys.count()]).map_err(failed)?;
        sealer.write(&keys.encode()).map_err(failed)?;
    }
    if let Some(files) = &captured.files {
        images::write_pieces(files, &mut sealer, failed, || progress(0))?;
    }
    match &captured.images {
        Images::None if version == WITH_FILES => sealer.write(&[images::END]).map_err(failed)?,
        Images::None => {}
        Images::Included(images) => images::write(images, &mut sealer, failed, || progress(0))?,
        Images::Archived(hashes) => sealer.write(&images::encode_hashes(hashes)).map_err(failed)?,
    }
    let mut reader = captured.export.reader(&[])?;
    loop {
        let began = Instant::now();
        let Some(frame) = reader.next_frame()? else { break };
        sealer.write(&frame).map_err(failed)?;
        if !progress(reader.records()) {
            return Err(BackupError::Stopped);
        }
        if !captured.export.is_near_limit() {
            std::thread::sleep(rest_after(began.elapsed()));
        }
    }
    sealer.finish().map_err(failed)?;
    Ok(head.manifest)
}
