//! A store's directory: `{FORMAT, CURRENT, LOCK, gen-N/ or gen-N-blocks/, gone-gen-N/}`.
//!
//! - `FORMAT` names the layout, and says whether the store was closed. A store with an unknown layout is
//!   refused.
//! - `CURRENT` names the generation in use. It is replaced by a rename, so after a crash it names the old or
//!   the new one.
//! - `gen-N` holds each record by itself, as a new store does. `gen-N-blocks` holds the records in blocks, as
//!   every later generation does. When it grows large, its older records move into `segments/` in it.
//! - Any other generation is half received or obsolete. The next open removes it. A large one is called
//!   `gone-gen-N` while it is removed.
//! - `LOCK` is locked by the process that has the store open.

use std::fmt;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::digest::Digests;
use crate::engine::{Batch, Engine};
use crate::fault::Fault;
use crate::generations::{Generation, Generations};
use crate::removal;
use crate::segments::{Announce, SegmentPolicy, Segmented, has_segments};
use crate::sled::SledEngine;
use crate::store::{Store, has_records, put_digests, stored_digests};
use crate::write_behind::{WriteBehind, has_redo};

/// How a generation stores its records in the engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Layout {
    /// Each record by itself.
    Records,
    /// Many records in one value: see [`Blocks`](crate::Blocks).
    Blocks,
}

impl Layout {
    /// The content of `FORMAT` while all records are in the engine's own files. The number rises when the
    /// layout, the keys or the digests change so much that older programs cannot read them.
    fn closed_format(self) -> &'static str {
        match self {
            Layout::Records => "state 1\n",
            Layout::Blocks => "state 3\n",
        }
    }

    /// The content of `FORMAT` while the store is open, and after a crash. The redo file may then hold
    /// changes that are missing in the engine. A program that does not know the redo file must refuse such a
    /// store.
    fn open_format(self) -> &'static str {
        match self {
            Layout::Records => "state 2\n",
            Layout::Blocks => "state 4\n",
        }
    }
}

/// The contents of `FORMAT` for a generation with segments, closed and open.
const SEGMENTS_CLOSED_FORMAT: &str = "state 5\n";
const SEGMENTS_OPEN_FORMAT: &str = "state 6\n";
/// The highest value of `FORMAT` that this program knows.
const NEWEST_FORMAT: &str = SEGMENTS_OPEN_FORMAT;

/// The name of a generation's directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct GenerationName {
    number: u64,
    layout: Layout,
}

impl fmt::Display for GenerationName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = match self.layout {
            Layout::Records => "",
            Layout::Blocks => "-blocks",
        };
        write!(f, "gen-{}{end}", self.number)
    }
}

impl GenerationName {
    fn parse(name: &str) -> Option<GenerationName> {
        let rest = name.strip_prefix("gen-")?;
        let (number, layout) = match rest.strip_suffix("-blocks") {
            Some(number) => (number, Layout::Blocks),
            None => (rest, Layout::Records),
        };
        Some(GenerationName { number: number.parse().ok()?, layout })
    }
}

impl Store {
    /// Opens the store in a directory of its own, or creates it. `cache_bytes` bounds the engine's page
    /// cache, not all of its memory. Returns [`Fault::InUse`] while another process has the store open.
    ///
    /// The store reads segments that exist, and writes none.
    pub fn open_dir(path: &Path, cache_bytes: u64) -> Result<Store, Fault> {
        let (directory, engine) = Directory::open(path, cache_bytes, None)?;
        Store::with_generations(engine, Box::new(directory))
    }

    /// Opens the store as [`open_dir`](Store::open_dir) does. Its generations in blocks move their older records
    /// into segments, also while they are received or rebuilt.
    pub fn open_segmented(path: &Path, cache_bytes: u64, policy: SegmentPolicy) -> Result<Store, Fault> {
        let (directory, engine) = Directory::open(path, cache_bytes, Some(policy))?;
        Store::with_generations(engine, Box::new(directory))
    }
}

struct Directory {
    path: PathBuf,
    cache_bytes: u64,
    policy: Option<SegmentPolicy>,
    /// Held to write `FORMAT`, and while a generation gets its first segments.
    format: Arc<Mutex<()>>,
    /// Whether `FORMAT` said that the store was closed, when this process opened it.
    was_closed: bool,
    /// The number of the next generation.
    next: AtomicU64,
    /// The generation in use and its engine, once there is one.
    current: Mutex<Option<(GenerationName, Weak<dyn Engine>)>>,
    /// The lock ends when the file is closed.
    _lock: File,
}

impl Directory {
    fn open(
        path: &Path,
        cache_bytes: u64,
        policy: Option<SegmentPolicy>,
    ) -> Result<(Directory, Arc<dyn Engine>), Fault> {
        fs::create_dir_all(path).map_err(|error| Fault::io("create", path, error))?;
        let lock = lock(path)?;
        removal::resume(path)?;
        let (current, was_closed) = match check_format(path)? {
            Contents::Empty => (None, true),
            Contents::State { was_closed } => (read_current(path)?, was_closed),
        };
        let generations = generations(path)?;
        let numbers = generations.iter().chain(&current).map(|name| name.number);
        let next = AtomicU64::new(numbers.max().unwrap_or(0) + 1);
        let directory = Directory {
            path: path.to_owned(),
            cache_bytes,
            policy,
            format: Arc::default(),
            was_closed,
            next,
            current: Mutex::default(),
            _lock: lock,
        };
        let format = current.map_or(Layout::Records.open_format(), |name| directory.open_format(name));
        replace(path, "FORMAT", format)?;
        let engine = match current {
            Some(name) => directory.open_current(name)?,
            None => directory.create_first(&generations)?,
        };
        Ok((directory, engine))
    }

    fn open_current(&self, name: GenerationName) -> Result<Arc<dyn Engine>, Fault> {
        let path = self.generation_path(name);
        if !path.is_dir() {
            return Err(Fault::corrupt(
                "the state",
                format!("CURRENT refers to {}, which is missing", path.display()),
            ));
        }
        for other in generations(&self.path)?.into_iter().filter(|other| *other != name) {
            let obsolete = self.generation_path(other);
            tracing::info!(directory = %obsolete.display(), "removed partially received or obsolete state");
            removal::remove(&obsolete);
        }
        let inner = self.open_engine(name)?;
        // sled takes missing files for an empty database, but every generation has digests from its first
        // flush on. Check this before the redo file is applied: that file has digests too, and would hide the
        // loss.
        if stored_digests(&*inner)?.is_none() {
            return Err(Fault::corrupt("the state", format!("the files in {} are missing", path.display())));
        }
        let engine = self.write_behind(name, inner)?;
        self.set_current(name, &engine);
        Ok(engine)
    }

    /// Creates an empty generation, and then CURRENT. Leftovers of an interrupted first start are removed. If
    /// one of them has records, CURRENT was lost instead, which is a fault.
    fn create_first(&self, leftovers: &[GenerationName]) -> Result<Arc<dyn Engine>, Fault> {
        for name in leftovers {
            let path = self.generation_path(*name);
            let inner = self.open_engine(*name)?;
            if has_records(&*self.write_behind(*name, inner)?)? {
                let detail = format!("CURRENT is missing, and {} has records", path.display());
                return Err(Fault::corrupt("the state", detail));
            }
            fs::remove_dir_all(&path).map_err(|error| Fault::io("remove", &path, error))?;
        }
        let mut first = self.create_generation(Layout::Records)?;
        self.adopt(&first)?;
        first.adopted = true;
        Ok(first.engine.clone())
    }

    fn open_engine(&self, name: GenerationName) -> Result<Arc<dyn Engine>, Fault> {
        let path = self.generation_path(name);
        Ok(match name.layout {
            Layout::Records => Arc::new(SledEngine::open(&path, self.cache_bytes)?),
            Layout::Blocks => {
                Arc::new(Segmented::open(&path, self.cache_bytes, self.policy, self.announce())?)
            }
        })
    }

    /// A program that does not know segments must never find them under an older `FORMAT`.
    fn announce(&self) -> Announce {
        let path = self.path.clone();
        let format = self.format.clone();
        Box::new(move |create| {
            let _format = format.lock().unwrap_or_else(PoisonError::into_inner);
            replace(&path, "FORMAT", SEGMENTS_OPEN_FORMAT)?;
            create()
        })
    }

    fn open_format(&self, name: GenerationName) -> &'static str {
        if has_segments(&self.generation_path(name)) {
            SEGMENTS_OPEN_FORMAT
        } else {
            name.layout.open_format()
        }
    }

    fn write_behind(&self, name: GenerationName, inner: Arc<dyn Engine>) -> Result<Arc<dyn Engine>, Fault> {
        Ok(Arc::new(WriteBehind::open(inner, &self.generation_path(name))?))
    }

    fn set_current(&self, name: GenerationName, engine: &Arc<dyn Engine>) {
        *self.current.lock().unwrap_or_else(PoisonError::into_inner) = Some((name, Arc::downgrade(engine)));
    }

    fn current(&self) -> Option<GenerationName> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner).as_ref().map(|(name, _)| *name)
    }

    fn generation_path(&self, name: GenerationName) -> PathBuf {
        self.path.join(name.to_string())
    }

    fn create_generation(&self, layout: Layout) -> Result<Generation, Fault> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let name = GenerationName { number, layout };
        let inner = self.open_engine(name)?;
        let mut batch = Batch::default();
        put_digests(&mut batch, &Digests::default());
        inner.commit(batch)?;
        inner.flush()?;
        let in_blocks = layout == Layout::Blocks;
        Ok(Generation { number, in_blocks, engine: self.write_behind(name, inner)?, adopted: false })
    }
}

impl Generations for Directory {
    fn create(&self) -> Result<Generation, Fault> {
        self.create_generation(Layout::Blocks)
    }

    fn adopt(&self, generation: &Generation) -> Result<(), Fault> {
        let layout = if generation.in_blocks { Layout::Blocks } else { Layout::Records };
        let name = GenerationName { number: generation.number, layout };
        // The engine's own flush covers its records, not the other files beside them.
        sync_all_in(&self.generation_path(name))?;
        sync(&self.path)?;
        // A program that knows only the older layout must never find the newer one under the older `FORMAT`.
        let _format = self.format.lock().unwrap_or_else(PoisonError::into_inner);
        let write_format = || match self.current() {
            Some(current) if self.open_format(current) == self.open_format(name) => Ok(()),
            // `FORMAT` stays as it is until the store is closed or opened again.
            Some(current) if self.open_format(current) == SEGMENTS_OPEN_FORMAT => Ok(()),
            _ => replace(&self.path, "FORMAT", self.open_format(name)),
        };
        if layout == Layout::Blocks {
            write_format()?;
        }
        replace(&self.path, "CURRENT", format!("{name}\n"))?;
        if layout == Layout::Records {
            write_format()?;
        }
        self.set_current(name, &generation.engine);
        Ok(())
    }

    fn close(&self) -> Result<(), Fault> {
        let _format = self.format.lock().unwrap_or_else(PoisonError::into_inner);
        match self.current() {
            // A redo file that is left must be applied at the next open, so the store does not count as
            // closed.
            Some(name) if !has_redo(&self.generation_path(name)) => {
                let has_segments = has_segments(&self.generation_path(name));
                replace(
                    &self.path,
                    "FORMAT",
                    if has_segments { SEGMENTS_CLOSED_FORMAT } else { name.layout.closed_format() },
                )
            }
            _ => Ok(()),
        }
    }

    fn wants_blocks(&self) -> bool {
        self.current().is_some_and(|name| name.layout == Layout::Records)
    }

    fn was_closed(&self) -> bool {
        self.was_closed
    }

    fn spill_dir(&self) -> PathBuf {
        self.path.clone()
    }
}

impl Drop for Directory {
    /// Marks the store as closed in `FORMAT`, if its engine has been closed.
    fn drop(&mut self) {
        let current = self.current.get_mut().unwrap_or_else(PoisonError::into_inner);
        let is_gone = current.as_ref().is_some_and(|(_, engine)| engine.strong_count() == 0);
        if is_gone && let Err(fault) = self.close() {
            tracing::warn!(%fault, "the store is closed but not marked as closed: an older version will refuse to open it");
        }
    }
}

/// What `FORMAT` says about a directory.
enum Contents {
    Empty,
    State { was_closed: bool },
}

fn check_format(directory: &Path) -> Result<Contents, Fault> {
    let path = directory.join("FORMAT");
    match fs::read_to_string(&path) {
        Ok(found) => {
            for layout in [Layout::Records, Layout::Blocks] {
                if found == layout.closed_format() || found == layout.open_format() {
                    return Ok(Contents::State { was_closed: found == layout.closed_format() });
                }
            }
            if found == SEGMENTS_CLOSED_FORMAT || found == SEGMENTS_OPEN_FORMAT {
                return Ok(Contents::State { was_closed: found == SEGMENTS_CLOSED_FORMAT });
            }
            // A failing disk can leave the file empty or full of zeros. The names of the generations still
            // tell the layout.
            if found.trim_matches(['\0', '\n']).is_empty() && directory.join("CURRENT").exists() {
                return Ok(Contents::State { was_closed: false });
            }
            Err(Fault::UnknownFormat { path, found, known: NEWEST_FORMAT })
        }
        Err(error) if error.kind() == ErrorKind::InvalidData => Err(Fault::UnknownFormat {
            path,
            found: "bytes that are not text".to_owned(),
            known: NEWEST_FORMAT,
        }),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            if directory.join("CURRENT").exists() || !generations(directory)?.is_empty() {
                return Err(Fault::corrupt("the state", format!("{} is missing", path.display())));
            }
            Ok(Contents::Empty)
        }
        Err(error) => Err(Fault::io("read", &path, error)),
    }
}

fn read_current(directory: &Path) -> Result<Option<GenerationName>, Fault> {
    let path = directory.join("CURRENT");
    match fs::read_to_string(&path) {
        Ok(text) => match text.strip_suffix('\n').and_then(GenerationName::parse) {
            Some(name) => Ok(Some(name)),
            None => {
                Err(Fault::corrupt("the state", format!("{} does not specify a generation", path.display())))
            }
        },
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Fault::io("read", &path, error)),
    }
}

/// Lists all generations in a directory.
fn generations(directory: &Path) -> Result<Vec<GenerationName>, Fault> {
    let entries = fs::read_dir(directory).map_err(|error| Fault::io("list", directory, error))?;
    let mut names = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|error| Fault::io("list", directory, error))?;
        names.extend(entry.file_name().to_str().and_then(GenerationName::parse));
    }
    Ok(names)
}

fn lock(directory: &Path) -> Result<File, Fault> {
    let path = directory.join("LOCK");
    let file = OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path)
        .map_err(|error| Fault::io("open", &path, error))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(Fault::InUse { path: directory.to_owned() }),
        Err(TryLockError::Error(error)) => Err(Fault::io("lock", &path, error)),
    }
}

/// Replaces a small file. After a crash it has its old contents or its new ones.
pub(crate) fn replace(directory: &Path, name: &str, contents: impl AsRef<[u8]>) -> Result<(), Fault> {
    let path = directory.join(name);
    let temporary = directory.join(format!("{name}.new"));
    let written = File::create(&temporary).and_then(|mut file| {
        file.write_all(contents.as_ref())?;
        file.sync_all()
    });
    written.map_err(|error| Fault::io("write", &temporary, error))?;
    fs::rename(&temporary, &path).map_err(|error| Fault::io("replace", &path, error))?;
    sync(directory)
}

/// Makes a directory durable, with the files and directories in it. A file that disappears meanwhile is
/// skipped: the engine's thread may remove its redo file at any time.
pub(crate) fn sync_all_in(directory: &Path) -> Result<(), Fault> {
    for entry in fs::read_dir(directory).map_err(|error| Fault::io("list", directory, error))? {
        let path = entry.map_err(|error| Fault::io("list", directory, error))?.path();
        match File::open(&path).and_then(|file| file.sync_all()) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(Fault::io("sync", &path, error)),
            _ => {}
        }
    }
    sync(directory)
}

pub(crate) fn sync(path: &Path) -> Result<(), Fault> {
    File::open(path).and_then(|file| file.sync_all()).map_err(|error| Fault::io("sync", path, error))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::sync_all_in;

    #[test]
    fn a_file_that_disappears_during_a_sync_is_no_fault() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let is_over = AtomicBool::new(false);
        fs::write(path.join("db"), b"records").unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let redo = path.join("redo");
                while !is_over.load(Ordering::Relaxed) {
                    fs::write(&redo, b"changes").unwrap();
                    fs::remove_file(&redo).unwrap();
                }
            });
            let synced: Vec<_> = (0..300).map(|_| sync_all_in(path)).collect();
            is_over.store(true, Ordering::Relaxed);
            for result in synced {
                result.unwrap();
            }
        });
        assert!(sync_all_in(&path.join("nowhere")).is_err());
    }
}
