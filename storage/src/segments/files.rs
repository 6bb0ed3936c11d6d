//! The files of a generation in blocks.
//!
//! ```text
//! db, conf, snap.*, blobs/   the first sled, number 0, until its records are in segments
//! segments/MANIFEST          lists the sleds and segments in use; the next open removes any others
//! segments/N.sled/           a later sled
//! segments/N.seg             a segment
//! ```

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::directory::{replace, sync};
use crate::fault::Fault;
use crate::removal;

use super::cache::Caches;
use super::format::Manifest;

const SEGMENTS: &str = "segments";
const MANIFEST: &str = "MANIFEST";

/// Marks the store as one that older programs must refuse, and then runs the step that makes it so.
pub(crate) type Announce = Box<dyn Fn(&dyn Fn() -> Result<(), Fault>) -> Result<(), Fault> + Send + Sync>;

/// Returns whether the generation in this directory has a manifest.
pub(crate) fn has_segments(generation: &Path) -> bool {
    generation.join(SEGMENTS).exists()
}

pub(super) struct Files {
    generation: PathBuf,
    segments: PathBuf,
    pub(super) caches: Arc<Caches>,
    announce: Announce,
    next: AtomicU64,
    retired: AtomicBool,
}

impl Files {
    pub(super) fn new(generation: &Path, caches: Caches, announce: Announce) -> Files {
        Files {
            generation: generation.to_owned(),
            segments: generation.join(SEGMENTS),
            caches: Arc::new(caches),
            announce,
            next: AtomicU64::new(1),
            retired: AtomicBool::new(false),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.generation
    }

    pub(super) fn segment(&self, number: u64) -> PathBuf {
        self.segments.join(format!("{number}.seg"))
    }

    pub(super) fn sled(&self, number: u64) -> PathBuf {
        if number == 0 { self.generation.clone() } else { self.segments.join(format!("{number}.sled")) }
    }

    pub(super) fn next_number(&self) -> u64 {
        self.next.fetch_add(1, Ordering::Relaxed)
    }

    pub(super) fn read_manifest(&self) -> Result<Option<Manifest>, Fault> {
        let path = self.segments.join(MANIFEST);
        let damaged = |how| Fault::corrupt("the state", format!("{} {how}", path.display()));
        match fs::read(&path) {
            Ok(bytes) => Manifest::from_bytes(&bytes).map(Some).ok_or_else(|| damaged("fails its checksum")),
            Err(error) if error.kind() != ErrorKind::NotFound => Err(Fault::io("read", &path, error)),
            Err(_) if has_segments(&self.generation) => Err(damaged("is missing")),
            Err(_) => Ok(None),
        }
    }

    /// Replaces the manifest, after the names of the files that it lists are durable.
    pub(super) fn write_manifest(&self, manifest: &Manifest) -> Result<(), Fault> {
        sync(&self.segments)?;
        replace(&self.segments, MANIFEST, manifest.to_bytes()?)
    }

    /// Creates `segments/` if it does not exist. It appears together with its manifest, so a directory without
    /// one is damaged.
    pub(super) fn create_directory(&self) -> Result<(), Fault> {
        if has_segments(&self.generation) {
            return Ok(());
        }
        let beside = self.generation.join("segments.new");
        fs::create_dir_all(&beside).map_err(|error| Fault::io("create", &beside, error))?;
        replace(&beside, MANIFEST, Manifest::default().to_bytes()?)?;
        (self.announce)(&|| {
            fs::rename(&beside, &self.segments).map_err(|error| Fault::io("rename", &beside, error))
        })?;
        sync(&self.generation)
    }

    /// Removes what a crash left: files that the manifest does not list yet, or no longer lists.
    pub(super) fn remove_unlisted(&self, manifest: &Manifest) -> Result<(), Fault> {
        let sleds = || manifest.frozen.into_iter().chain([manifest.active]);
        let segments = || manifest.runs.iter().flat_map(|run| &run.segments).map(|(number, _)| *number);
        self.next.store(sleds().chain(segments()).max().unwrap_or(0) + 1, Ordering::Relaxed);
        let mut listed = BTreeSet::from([self.segments.join(MANIFEST)]);
        listed.extend(sleds().map(|number| self.sled(number)));
        listed.extend(segments().map(|number| self.segment(number)));
        for path in list(&self.segments)?.into_iter().filter(|path| !listed.contains(path)) {
            if path.is_dir() {
                removal::remove(&path);
            } else {
                fs::remove_file(&path).map_err(|error| Fault::io("remove", &path, error))?;
            }
        }
        if sleds().all(|number| number != 0) { self.remove_sled(0) } else { Ok(()) }
    }

    /// Removes the files of a closed sled.
    pub(super) fn remove_sled(&self, number: u64) -> Result<(), Fault> {
        let directory = self.segments.join(format!("{number}.sled"));
        if number == 0 {
            // The first sled shares its directory with other files, so it moves into one of its own first.
            for path in list(&self.generation)? {
                let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
                if ["db", "conf", "blobs", crate::sled::FLUSHES].contains(&name) || name.starts_with("snap.")
                {
                    let moved =
                        fs::create_dir_all(&directory).and_then(|()| fs::rename(&path, directory.join(name)));
                    moved.map_err(|error| Fault::io("move", &path, error))?;
                }
            }
        }
        removal::remove(&directory);
        Ok(())
    }

    pub(super) fn remove_segment(&self, number: u64) {
        let path = self.segment(number);
        if let Err(error) = fs::remove_file(&path) {
            tracing::warn!(file = %path.display(), %error, "could not remove an obsolete segment, will retry at the next start");
        }
    }

    /// Marks the generation as obsolete: it is removed when this is dropped.
    pub(super) fn retire(&self) {
        self.retired.store(true, Ordering::Relaxed);
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        if self.retired.load(Ordering::Relaxed) {
            removal::remove(&self.generation);
        }
    }
}

fn list(directory: &Path) -> Result<Vec<PathBuf>, Fault> {
    let paths = fs::read_dir(directory).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    paths.map_err(|error| Fault::io("list", directory, error))
}
