//! A file that gets its name only once it is complete.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Only its owner can read it. It is removed if it is dropped unfinished.
pub struct PartialFile {
    pub file: File,
    temporary: PathBuf,
    target: PathBuf,
}

impl PartialFile {
    pub fn create(target: &Path) -> io::Result<Self> {
        // Through a symbolic link, the file that it leads to is replaced.
        let target = fs::canonicalize(target).unwrap_or_else(|_| target.to_owned());
        if fs::metadata(&target).is_ok_and(|found| !found.is_file()) {
            return Err(io::Error::other("it is not a regular file: name a file, or `-` for stdout"));
        }
        let mut temporary = target.clone().into_os_string();
        temporary.push(format!(".{:08x}.part", rand::random::<u32>()));
        let file = File::options().write(true).create_new(true).mode(0o600).open(&temporary)?;
        Ok(Self { file, temporary: temporary.into(), target })
    }

    pub fn finish(self) -> io::Result<()> {
        self.file.sync_all()?;
        fs::rename(&self.temporary, &self.target)
    }
}

impl Drop for PartialFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.temporary);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_a_finished_file_replaces_the_old_one() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("orders.csv");
        fs::write(&path, "old").unwrap();
        for (is_finished, content) in [(false, "old"), (true, "new")] {
            let mut partial = PartialFile::create(&path).unwrap();
            partial.file.write_all(b"new").unwrap();
            if is_finished {
                partial.finish().unwrap()
            } else {
                drop(partial)
            }
            assert_eq!(fs::read_to_string(&path).unwrap(), content);
            assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
        }
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert!(PartialFile::create(directory.path()).is_err());
    }
}
