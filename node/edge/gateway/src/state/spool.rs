//! Stores the files of running imports in a folder of the node's data directory. They need no memory, and a node that
//! was stopped continues them after its next start.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use shop::Actor;
use shop::ids::{JobId, RequestId};
use shop::money::Currency;
use shopnode_base::data_dir::{make_directory, write_private};
use shopnode_files::import::Hints;

/// The folder with the files.
#[derive(Debug, Clone)]
pub struct Spool(PathBuf);

/// The parameters of an import besides the bytes of its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    pub actor: Actor,
    pub currency: Currency,
    pub hints: Hints,
    /// Whether the import leaves stock that the shop has already counted unchanged.
    #[serde(default)]
    pub keep_stock: bool,
    /// Whether the sender may not change stock.
    #[serde(default)]
    pub refuses_stock: bool,
    /// Whether images are copied afterwards. `None` leaves it to the storefront's settings.
    #[serde(default)]
    pub copy_images: Option<bool>,
    /// Whether the shop keeps a record of the import. It has none of one that began before active version 9.
    #[serde(default)]
    pub is_recorded: bool,
    /// Whether the shop keeps the file after a dry run.
    #[serde(default)]
    pub keep_file: bool,
    /// When the file was last saved. `None` lets it overwrite the shop's values.
    #[serde(default)]
    pub made_at: Option<shop::Timestamp>,
}

/// A file that belongs to no job yet. It is removed when this value is dropped.
#[derive(Debug)]
pub struct Arriving(PathBuf);

impl Spool {
    /// Returns the folder in the data directory `root`.
    pub fn within(root: &Path) -> Self {
        Self(root.join("imports"))
    }

    /// Creates a file for the body of a request.
    ///
    /// # Errors
    /// The disk rejects the file.
    pub fn begin(&self, request: RequestId) -> io::Result<(Arriving, File)> {
        make_directory(&self.0).map_err(io::Error::other)?;
        let path = self.0.join(format!("{request}.part"));
        let file = File::options().read(true).write(true).create_new(true).open(&path)?;
        Ok((Arriving(path), file))
    }

    /// Assigns a file to its job. After this the next start finds it.
    ///
    /// # Errors
    /// The disk rejects the file.
    pub fn keep(&self, arriving: &Arriving, job: JobId, about: &About) -> io::Result<()> {
        write_private(&self.about(job), &serde_json::to_vec(about)?).map_err(io::Error::other)?;
        std::fs::rename(&arriving.0, self.file(job))?;
        File::open(&self.0)?.sync_all()
    }

    /// Returns the parameters of a job if this node has its file.
    pub fn find(&self, job: JobId) -> Option<About> {
        let about = serde_json::from_slice(&std::fs::read(self.about(job)).ok()?).ok()?;
        self.file(job).is_file().then_some(about)
    }

    /// # Errors
    /// The file is missing or cannot be read.
    pub fn open(&self, job: JobId) -> io::Result<File> {
        File::open(self.file(job))
    }

    /// Removes the files of all other jobs.
    pub fn keep_only(&self, jobs: &BTreeSet<JobId>) {
        let Ok(entries) = self.0.read_dir() else { return };
        let kept: Vec<PathBuf> = jobs.iter().flat_map(|job| [self.file(*job), self.about(*job)]).collect();
        for path in entries.flatten().map(|entry| entry.path()).filter(|path| !kept.contains(path)) {
            remove(&path);
        }
    }

    /// Removes the file of a job if there is one.
    pub fn remove(&self, job: JobId) {
        remove(&self.file(job));
        remove(&self.about(job));
    }

    fn file(&self, job: JobId) -> PathBuf {
        self.0.join(format!("{job}.csv"))
    }

    fn about(&self, job: JobId) -> PathBuf {
        self.0.join(format!("{job}.json"))
    }
}

impl Drop for Arriving {
    fn drop(&mut self) {
        remove(&self.0);
    }
}

fn remove(path: &Path) {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(%error, path = %path.display(), "an imported file could not be removed");
        }
        _ => {}
    }
}
