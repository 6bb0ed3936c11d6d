//! The directory in which a developer edits a theme.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::{fs, io};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shopnode_api_types::theme::{FileContent, MAX_PUSH_BYTES, ThemeFilesView};

use crate::failure::Failure;

/// Lists what was pulled. It tells a file that the developer changed from one that a later release changed.
const RECORD: &str = ".shopnode-theme.json";
const EXAMPLES: &str = "examples";
const FOLDERS: [&str; 7] = ["assets", "emails", "locales", "pages", "parts", "presets", "sections"];
const SETTINGS: &str = "settings.toml";
const MAX_ENTRIES: usize = 2_000;

pub type Files = BTreeMap<String, FileContent>;

#[derive(Debug, Serialize, Deserialize)]
struct Pulled {
    sha256: String,
    built_in: bool,
}

#[derive(Debug)]
pub struct Directory(pub PathBuf);

impl Directory {
    /// Returns the files to push: all but the built-in ones that are still as they were pulled.
    pub fn read(&self) -> Result<Files, Failure> {
        let record = self.record()?;
        let mut files = Files::new();
        let mut folders = vec![String::new()];
        let mut entries = 0;
        let mut bytes = 0;
        while let Some(folder) = folders.pop() {
            let place = self.0.join(&folder);
            for entry in fs::read_dir(&place).map_err(|error| unusable(&place, error))? {
                let entry = entry.map_err(|error| unusable(&place, error))?;
                let place = entry.path();
                let name = entry.file_name().to_string_lossy().into_owned();
                let path = format!("{folder}{name}");
                if is_ignored(&name) || path == EXAMPLES {
                    continue;
                }
                // Checked here, so that a wrong directory is never uploaded.
                if folder.is_empty() && name != SETTINGS && !FOLDERS.contains(&name.as_str()) {
                    return Err(unusable(
                        &place,
                        format!("a theme has only the folders {}, and {SETTINGS}", FOLDERS.join(", ")),
                    ));
                }
                let about = entry.metadata().map_err(|error| unusable(&place, error))?;
                entries += 1;
                bytes += about.len();
                if entries > MAX_ENTRIES || bytes > MAX_PUSH_BYTES as u64 {
                    return Err(unusable(&self.0, "the directory is too large for a theme"));
                } else if about.is_dir() {
                    folders.push(path + "/");
                } else if !about.is_file() {
                    return Err(unusable(
                        &place,
                        "a theme cannot have links or special files: copy the file instead",
                    ));
                } else {
                    let content = fs::read(&place).map_err(|error| unusable(&place, error))?;
                    if !record
                        .get(&path)
                        .is_some_and(|pulled| pulled.built_in && pulled.sha256 == hash(&content))
                    {
                        files.insert(path, FileContent(content));
                    }
                }
            }
        }
        if entries == 0 {
            return Err(unusable(&self.0, "the directory has no theme: run `shopctl theme pull` first"));
        }
        Ok(files)
    }

    /// Writes a theme, and removes the pulled files that it no longer has. Returns the changed files that were kept.
    pub fn write(&self, built_in: ThemeFilesView, own: Files, force: bool) -> Result<Vec<String>, Failure> {
        let examples = built_in.examples.into_iter().map(|(path, file)| (format!("{EXAMPLES}/{path}"), file));
        let mut wanted: BTreeMap<_, _> =
            examples.chain(built_in.files).map(|(path, file)| (path, (file.0, true))).collect();
        wanted.extend(own.into_iter().map(|(path, file)| (path, (file.0, false))));
        let mut record = self.record()?;
        let mut kept = Vec::new();
        let paths: BTreeSet<_> = wanted.keys().chain(record.keys()).cloned().collect();
        let places: Vec<_> = paths.iter().map(|path| self.place(path)).collect::<Result<_, _>>()?;
        for (path, place) in paths.into_iter().zip(places) {
            let local = content(&place)?.map(|bytes| hash(&bytes));
            let new = wanted.remove(&path);
            let known = [
                record.get(&path).map(|pulled| pulled.sha256.clone()),
                new.as_ref().map(|(bytes, _)| hash(bytes)),
            ];
            if local.is_some() && !known.contains(&local) && !force {
                kept.push(path);
            } else if let Some((bytes, built_in)) = new {
                save(&place, &bytes)?;
                record.insert(path, Pulled { sha256: hash(&bytes), built_in });
            } else {
                if local.is_some() {
                    fs::remove_file(&place).map_err(|error| unusable(&place, error))?;
                }
                record.remove(&path);
            }
        }
        save(&self.place(RECORD)?, format!("{:#}\n", serde_json::json!(record)).as_bytes())?;
        Ok(kept)
    }

    fn record(&self) -> Result<BTreeMap<String, Pulled>, Failure> {
        let place = self.place(RECORD)?;
        let Some(bytes) = content(&place)? else { return Ok(BTreeMap::new()) };
        serde_json::from_slice(&bytes)
            .map_err(|error| unusable(&place, format!("{error}: delete it and pull again")))
    }

    /// Returns where a file belongs. Its path comes from a server or a record, so it must not lead out of the directory.
    fn place(&self, path: &str) -> Result<PathBuf, Failure> {
        let mut place = self.0.clone();
        for name in path.split('/') {
            let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
            if path != RECORD && (name.is_empty() || name.starts_with('.') || !is_plain) {
                return Err(Failure::Failed(format!("{path}: a theme cannot have this path")));
            }
            place.push(name);
            if place.is_symlink() {
                return Err(unusable(&place, "a theme cannot have links: remove it"));
            }
        }
        Ok(place)
    }
}

/// Returns whether a name is that of a dot file, a README or an editor's backup.
fn is_ignored(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.starts_with(['.', '#'])
        || name.split('.').next() == Some("readme")
        || ["~", ".bak", ".orig", ".swp", ".tmp"].iter().any(|end| name.ends_with(end))
}

fn content(place: &Path) -> Result<Option<Vec<u8>>, Failure> {
    match fs::read(place) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(|error| unusable(place, error)),
    }
}

fn save(place: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let saved = place.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(place, bytes));
    saved.map_err(|error| unusable(place, error))
}

fn hash(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unusable(place: &Path, cause: impl Display) -> Failure {
    Failure::Usage(format!("{}: {cause}", place.display()))
}
