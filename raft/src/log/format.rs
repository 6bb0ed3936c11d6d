//! The `FORMAT` file, which names the format of the log beside it. `shopnode-wal 2` is the format of
//! `wal/format.rs`. The number 1 is retired and never used again.

use std::{
    ffi::OsStr,
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
};

use super::wal::MAGIC;
use crate::error::Fault;

const FILE: &str = "FORMAT";
const CONTENT: &str = "shopnode-wal 2\n";
/// The file extension of segments.
pub(super) const SEGMENT_EXTENSION: &str = "wal";

/// Returns the directory of the log's segments.
pub(super) fn log_dir(dir: &Path) -> PathBuf {
    dir.join("log")
}

/// Returns whether `dir` holds a log.
pub(super) fn log_exists(dir: &Path) -> bool {
    dir.join(FILE).exists() && has_segments(dir)
}

/// Returns whether `dir` holds segments of a log. A log that was opened once always has some.
pub(super) fn has_segments(dir: &Path) -> bool {
    let is_segment =
        |name: &OsStr| Path::new(name).extension().is_some_and(|extension| extension == SEGMENT_EXTENSION);
    let Ok(mut files) = log_dir(dir).read_dir() else { return false };
    files.any(|file| file.is_ok_and(|file| is_segment(&file.file_name())))
}

/// Returns whether a file is empty or has only zeros, as a failed disk can leave it.
pub(super) fn is_blank(content: &str) -> bool {
    content.trim_matches(['\0', '\n']).is_empty()
}

/// Returns whether a segment begins with the first bytes of this format.
fn has_known_magic(dir: &Path) -> bool {
    let Ok(mut files) = log_dir(dir).read_dir() else { return false };
    let begins_with_magic = |path: PathBuf| {
        let mut bytes = [0; MAGIC.len()];
        File::open(path).and_then(|mut file| file.read_exact(&mut bytes)).is_ok() && bytes == MAGIC
    };
    files.any(|file| file.is_ok_and(|file| begins_with_magic(file.path())))
}

/// Creates the directories of a new log, or checks the format of an existing one.
pub(super) fn prepare(dir: &Path) -> Result<(), Fault> {
    fs::create_dir_all(dir).map_err(failed)?;
    let file = dir.join(FILE);
    match fs::read_to_string(&file) {
        Ok(content) if content == CONTENT => {}
        Ok(content) if !is_blank(&content) => {
            return Err(Fault::LogFormat {
                path: dir.display().to_string(),
                why: format!("{FILE} contains {:?}, expected {:?}", content.trim_end(), CONTENT.trim_end()),
                advice: "run the version of shopnode that wrote it",
            });
        }
        // `FORMAT` is blank or missing, and the segments show the format.
        Ok(_) | Err(_) if has_known_magic(dir) => write_durably(&file, CONTENT).map_err(failed)?,
        Ok(_) => {
            return Err(Fault::LogFormat {
                path: dir.display().to_string(),
                why: format!("{FILE} is empty"),
                advice: "restore the file from a copy of the directory; do not delete the log",
            });
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            if log_dir(dir).exists() {
                return Err(Fault::LogFormat {
                    path: dir.display().to_string(),
                    why: format!("{FILE} is missing"),
                    advice: "restore the file from a copy of the directory; do not delete the log",
                });
            }
            write_durably(&file, CONTENT).map_err(failed)?;
        }
        Err(error) => return Err(failed(error)),
    }
    fs::create_dir_all(log_dir(dir)).map_err(failed)?;
    sync_dir(dir).map_err(failed)
}

fn failed(source: io::Error) -> Fault {
    Fault::Log { doing: "preparing its directory", source }
}

/// Writes a file durably. It gets its name only when it is complete, so a crash leaves no partial file.
pub(super) fn write_durably(file: &Path, content: &str) -> io::Result<()> {
    let draft = file.with_extension("new");
    let mut out = File::create(&draft)?;
    out.write_all(content.as_bytes())?;
    out.sync_all()?;
    fs::rename(&draft, file)?;
    match file.parent() {
        Some(dir) if !dir.as_os_str().is_empty() => sync_dir(dir),
        _ => sync_dir(Path::new(".")),
    }
}

pub(super) fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_directory_gets_a_format_file() {
        let dir = tempfile::tempdir().unwrap();
        for _ in 0..2 {
            prepare(dir.path()).unwrap();
            assert_eq!(fs::read_to_string(dir.path().join("FORMAT")).unwrap(), "shopnode-wal 2\n");
        }
    }

    #[test]
    fn another_format_and_a_missing_format_file_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        prepare(dir.path()).unwrap();
        for other in ["shopnode-wal 1\n", "shopnode-wal 3\n"] {
            fs::write(dir.path().join("FORMAT"), other).unwrap();
            assert_eq!(prepare(dir.path()).unwrap_err().code(), "wal_format");
        }
        fs::remove_file(dir.path().join("FORMAT")).unwrap();
        assert_eq!(prepare(dir.path()).unwrap_err().code(), "wal_format");
    }
}
