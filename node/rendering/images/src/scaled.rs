//! The scaled images of this node. Each is a file that the node can make again, so other nodes and backups do not have
//! it. The name of a file has the hash of its bytes: a damaged file is noticed and made again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use shop::catalog::ImageType;
use shopnode_base::data_dir::make_directory;
use shopnode_telemetry::Metrics;
use shopnode_telemetry::metrics::ScaledOutcome;
use storage::BlobHash;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::memory::Memory;
use super::scale::{Encoding, Unscaled, scale};
use super::uploaded::without_metadata;

/// The most images that are scaled at once.
const LANES: usize = 2;
/// The most requests that wait for a scaled image, and how long each waits.
const MAX_WAITING: usize = 64;
const WAIT_LIMIT: Duration = Duration::from_secs(10);
/// An image that nobody has requested for this long is removed.
const UNUSED_LIMIT: Duration = Duration::from_secs(30 * 24 * 60 * 60);
/// The space that each image needs besides its bytes, on disk and in memory.
const ENTRY_BYTES: u64 = 4_096;
/// The memory for images that are requested often.
const MEMORY_BYTES: usize = 32 << 20;
/// With more requests in flight, a node is busy. A few may only wait, such as those for events.
const FEW_REQUESTS: i64 = 2;

/// The width under which an image is kept that has only lost its metadata, with [`Encoding::Basic`].
pub const FULL_SIZE: u32 = 0;

/// The hash of an uploaded image, a width in pixels, and what the client can read.
type Key = (BlobHash, u32, Encoding);

/// Returns the name of the way in which images are scaled. Files with another one are removed.
const fn recipe(encoding: Encoding) -> &'static str {
    match encoding {
        Encoding::Basic => "2",
        Encoding::Webp => "webp2",
    }
}

/// What shoppers get for an image in a width.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rendition {
    Scaled {
        bytes: Bytes,
        hash: BlobHash,
        format: ImageType,
    },
    /// No copy is needed or possible. For [`FULL_SIZE`], the stored file has no metadata.
    Uploaded,
}

#[derive(Debug)]
struct Entry {
    /// The hash of the scaled file; `None` for [`Rendition::Uploaded`].
    scaled: Option<BlobHash>,
    bytes: u64,
    used: Instant,
    /// False for a prepared image until its first request. Those are removed first, so an import cannot displace the
    /// images that shoppers see.
    is_requested: bool,
    /// Whether the file was read before. Only then is it kept in memory, so a crawler's pass displaces little.
    was_read: bool,
}

/// The scaled images. Cheap to clone.
#[derive(Debug, Clone)]
pub struct ScaledImages(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    directory: PathBuf,
    most_bytes: u64,
    entries: Mutex<BTreeMap<Key, Entry>>,
    memory: Memory,
    /// All sizes of an image use the same lane. So each is made once, whoever requests it meanwhile.
    lanes: [Arc<tokio::sync::Mutex<()>>; LANES],
    /// Held while metadata is removed. That is quick, so it does not wait for the lanes.
    stripping: Arc<tokio::sync::Mutex<()>>,
    waiting: Semaphore,
    metrics: Metrics,
}

impl ScaledImages {
    /// Finds the images that this node has scaled before, in the data directory `root`. They may use `most_bytes`.
    pub fn within(root: &Path, most_bytes: u64, metrics: Metrics) -> ScaledImages {
        let shared = Shared {
            directory: root.join("scaled-images"),
            most_bytes,
            entries: Mutex::default(),
            memory: Memory::new(MEMORY_BYTES),
            lanes: Default::default(),
            stripping: Arc::default(),
            waiting: Semaphore::new(MAX_WAITING),
            metrics,
        };
        let mut found = BTreeMap::new();
        for file in shared.directory.read_dir().into_iter().flatten().flatten() {
            let name = file.file_name();
            match (name.to_str().and_then(parse), file.metadata()) {
                (Some((key, hash)), Ok(metadata)) if !found.contains_key(&key) => {
                    let bytes = metadata.len() + ENTRY_BYTES;
                    found.insert(
                        key,
                        Entry {
                            scaled: Some(hash),
                            bytes,
                            used: Instant::now(),
                            is_requested: true,
                            was_read: false,
                        },
                    );
                }
                _ => remove(&file.path()),
            }
        }
        for (key, hash) in shared.trim(&mut found) {
            remove(&shared.path(key, hash));
        }
        *shared.entries() = found;
        ScaledImages(Arc::new(shared))
    }

    /// Returns what this node has found out before for an image in a width.
    pub async fn find(&self, key: Key) -> Option<Rendition> {
        let Some(hash) = self.0.touch(key)? else { return Some(Rendition::Uploaded) };
        if let Some(bytes) = self.in_memory(hash) {
            let format = ImageType::of(&bytes)?;
            return Some(Rendition::Scaled { bytes, hash, format });
        }
        let shared = self.0.clone();
        spawn_blocking(move || shared.find(key)).await.ok().flatten()
    }

    /// Returns a scaled image that is requested often. Its memory is limited, however long the caller holds it.
    pub fn in_memory(&self, scaled: BlobHash) -> Option<Bytes> {
        self.0.memory.get(scaled)
    }

    /// Opens the file of a scaled image. `None` if this node does not keep it.
    pub async fn open(&self, key: Key, scaled: BlobHash) -> Option<File> {
        let shared = self.0.clone();
        spawn_blocking(move || File::open(shared.path(key, scaled)).ok()).await.ok().flatten()
    }

    /// Scales the uploaded image in `file`. `keeps` says whether the disk has room for the result. `None` if too many
    /// images have to be scaled.
    pub async fn make(&self, key: Key, file: File, keeps: bool) -> Option<Rendition> {
        let made = self.make_in_turn(key, file, keeps).await;
        let outcome = match made {
            Some(Rendition::Scaled { .. }) => ScaledOutcome::Scaled,
            Some(Rendition::Uploaded) => ScaledOutcome::AsUploaded,
            None => ScaledOutcome::Busy,
        };
        self.0.metrics.images.scaled(outcome);
        made
    }

    async fn make_in_turn(&self, key: Key, file: File, keeps: bool) -> Option<Rendition> {
        let _waiting = self.0.waiting.try_acquire().ok()?;
        let turn = timeout(WAIT_LIMIT, self.lane(key.0).lock_owned()).await.ok()?;
        let shared = self.0.clone();
        let made = spawn_blocking(move || {
            // The turn ends with the work, also when the client has gone away.
            let _turn = turn;
            shared.find(key).unwrap_or_else(|| shared.read_and_make(key, file, keeps))
        });
        Some(made.await.unwrap_or_else(|error| {
            // The decoder does not survive this file. It is not tried again before the next start.
            tracing::warn!(%error, image = %key.0, "an image could not be scaled");
            self.0.insert(key, None, 0, true);
            Rendition::Uploaded
        }))
    }

    /// Returns the stored image in `file` without its metadata, which originals and the uploads of earlier releases have.
    /// `None` if the file is too damaged for that.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn strip(&self, hash: BlobHash, file: File, keeps: bool) -> io::Result<Option<Rendition>> {
        let turn = self.0.stripping.clone().lock_owned().await;
        let shared = self.0.clone();
        let stripped = spawn_blocking(move || {
            let _turn = turn;
            shared.strip((hash, FULL_SIZE, Encoding::Basic), file, keeps)
        });
        stripped.await.map_err(io::Error::other)?
    }

    /// Removes all copies of these uploaded images.
    pub async fn forget(&self, images: BTreeSet<BlobHash>) {
        let shared = self.0.clone();
        if let Err(error) = spawn_blocking(move || shared.forget(&images)).await {
            tracing::warn!(%error, "the copies of deleted images could not be removed");
        }
    }

    /// Scales an image for browsers before one requests it.
    pub(super) async fn prepare(&self, hash: BlobHash, width: u32, uploaded: Bytes) {
        let key = (hash, width, Encoding::Webp);
        let shared = self.0.clone();
        let turn = self.lane(hash).lock_owned().await;
        let made = spawn_blocking(move || {
            let _turn = turn;
            let is_known = shared.entries().contains_key(&key);
            if !is_known {
                shared.make(key, &uploaded, true, false);
            }
        });
        if let Err(error) = made.await {
            tracing::warn!(%error, image = %hash, "an image could not be scaled");
        }
    }

    /// Returns whether background work would delay requests.
    pub(super) fn is_busy(&self) -> bool {
        self.0.waiting.available_permits() < MAX_WAITING || self.0.metrics.http.in_flight.get() > FEW_REQUESTS
    }

    fn lane(&self, image: BlobHash) -> Arc<tokio::sync::Mutex<()>> {
        self.0.lanes[usize::from(image.0[0]) % LANES].clone()
    }
}

impl Shared {
    /// Notes a request, and returns [`Entry::scaled`].
    fn touch(&self, key: Key) -> Option<Option<BlobHash>> {
        let mut entries = self.entries();
        let entry = entries.get_mut(&key)?;
        entry.used = Instant::now();
        entry.is_requested = true;
        Some(entry.scaled)
    }

    fn find(&self, key: Key) -> Option<Rendition> {
        let Some(hash) = self.touch(key)? else { return Some(Rendition::Uploaded) };
        let path = self.path(key, hash);
        let bytes = fs::read(&path).unwrap_or_default();
        match ImageType::of(&bytes) {
            Some(format) if BlobHash::of(&bytes) == hash => {
                let was_read = self
                    .entries()
                    .get_mut(&key)
                    .is_some_and(|entry| std::mem::replace(&mut entry.was_read, true));
                if was_read {
                    self.memory.offer(hash, &bytes);
                }
                Some(Rendition::Scaled { bytes: bytes.into(), hash, format })
            }
            _ => {
                self.entries().remove(&key);
                remove(&path);
                None
            }
        }
    }

    fn strip(&self, key: Key, mut file: File, keeps: bool) -> io::Result<Option<Rendition>> {
        if let Some(known) = self.find(key) {
            return Ok(Some(known));
        }
        let mut stored = Vec::new();
        file.read_to_end(&mut stored)?;
        let Some(stripped) = without_metadata(&stored) else { return Ok(None) };
        if stripped == stored {
            self.insert(key, None, 0, true);
            return Ok(Some(Rendition::Uploaded));
        }
        Ok(Some(self.keep(key, stripped, keeps, true)))
    }

    fn read_and_make(&self, key: Key, mut file: File, keeps: bool) -> Rendition {
        let mut uploaded = Vec::new();
        if let Err(error) = file.read_to_end(&mut uploaded) {
            tracing::warn!(%error, image = %key.0, "an image could not be read");
            return Rendition::Uploaded;
        }
        self.make(key, &uploaded, keeps, true)
    }

    fn make(&self, key: Key, uploaded: &[u8], keeps: bool, is_requested: bool) -> Rendition {
        let must_convert = key.2 == Encoding::Basic && ImageType::of(uploaded) == Some(ImageType::Webp);
        let smaller = |bytes: Vec<u8>| {
            if must_convert || bytes.len() < uploaded.len() { Ok(bytes) } else { Err(Unscaled::Small) }
        };
        match scale(uploaded, key.1, key.2).and_then(smaller) {
            Ok(bytes) => self.keep(key, bytes, keeps, is_requested),
            Err(why) => {
                tracing::debug!(%why, image = %key.0, width = key.1, "serving the original image instead of a scaled one");
                self.insert(key, None, 0, is_requested);
                Rendition::Uploaded
            }
        }
    }

    fn keep(&self, key: Key, bytes: Vec<u8>, keeps: bool, is_requested: bool) -> Rendition {
        let hash = BlobHash::of(&bytes);
        if keeps {
            let written = make_directory(&self.directory).map_err(io::Error::other);
            match written.and_then(|()| fs::write(self.path(key, hash), &bytes)) {
                Ok(()) => self.insert(key, Some(hash), bytes.len() as u64, is_requested),
                Err(error) => {
                    tracing::warn!(%error, "a scaled image could not be stored");
                    remove(&self.path(key, hash));
                }
            }
        }
        let format = ImageType::of(&bytes).unwrap_or(ImageType::Jpeg);
        Rendition::Scaled { bytes: bytes.into(), hash, format }
    }

    fn forget(&self, images: &BTreeSet<BlobHash>) {
        let gone = Vec::from_iter(self.entries().extract_if(.., |key, _| images.contains(&key.0)));
        for (key, entry) in gone {
            if let Some(scaled) = entry.scaled {
                remove(&self.path(key, scaled));
            }
        }
    }

    /// Adds an image, and removes others if they need too much space.
    fn insert(&self, key: Key, scaled: Option<BlobHash>, bytes: u64, is_requested: bool) {
        let mut entries = self.entries();
        let before = entries.insert(
            key,
            Entry { scaled, bytes: bytes + ENTRY_BYTES, used: Instant::now(), is_requested, was_read: false },
        );
        let replaced = before.and_then(|before| before.scaled).filter(|before| Some(*before) != scaled);
        let mut gone = self.trim(&mut entries);
        drop(entries);
        gone.extend(replaced.map(|hash| (key, hash)));
        for (key, hash) in gone {
            remove(&self.path(key, hash));
        }
    }

    /// Removes the images that were not used for the longest time. Returns their files.
    fn trim(&self, entries: &mut BTreeMap<Key, Entry>) -> Vec<(Key, BlobHash)> {
        let now = Instant::now();
        let is_old = |used: Instant| now.duration_since(used) >= UNUSED_LIMIT;
        let mut total: u64 = entries.values().map(|entry| entry.bytes).sum();
        let mut gone = Vec::new();
        if total > self.most_bytes || entries.values().any(|entry| is_old(entry.used)) {
            // A tenth becomes free, so that the next images need no search.
            let room = if total > self.most_bytes { self.most_bytes / 10 * 9 } else { self.most_bytes };
            let mut by_use: Vec<(bool, Instant, Key)> = entries
                .iter()
                .map(|(key, entry)| (entry.is_requested && !is_old(entry.used), entry.used, *key))
                .collect();
            by_use.sort_unstable();
            for (_, used, key) in by_use {
                if total <= room && !is_old(used) {
                    break;
                }
                if let Some(entry) = entries.remove(&key) {
                    total -= entry.bytes;
                    gone.extend(entry.scaled.map(|hash| (key, hash)));
                }
            }
        }
        self.metrics.images.kept(total);
        gone
    }

    fn path(&self, (image, width, encoding): Key, scaled: BlobHash) -> PathBuf {
        self.directory.join(format!("{image}.{width}.{scaled}.{}", recipe(encoding)))
    }

    fn entries(&self) -> MutexGuard<'_, BTreeMap<Key, Entry>> {
        // No code panics between the changes of the map, so it is still consistent.
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reads the name of a file.
fn parse(name: &str) -> Option<(Key, BlobHash)> {
    let (name, suffix) = name.rsplit_once('.')?;
    let encoding = [Encoding::Basic, Encoding::Webp].into_iter().find(|found| recipe(*found) == suffix)?;
    let mut parts = name.split('.');
    let key = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?, encoding);
    let hash = parts.next()?.parse().ok()?;
    parts.next().is_none().then_some((key, hash))
}

fn remove(path: &Path) {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(%error, path = %path.display(), "a scaled image could not be removed");
        }
        _ => {}
    }
}
