//! The files of one kind of records: `NUMBER-FIRST-LAST.segment`, with the times of their records, and `NUMBER.open` for
//! the one that grows. An operator may delete any of them.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::block::{Times, blocks};

/// A search holds one file in memory.
const SEGMENT_BYTES: u64 = 4 << 20;
/// A file is removed whole, so it has at most this part of the size and of the time that are kept.
const PARTS: u64 = 8;

#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub bytes: u64,
    pub age_us: u64,
}

#[derive(Debug, Clone, Copy)]
pub struct Segment {
    pub number: u64,
    pub times: Times,
    bytes: u64,
}

pub struct Segments {
    directory: PathBuf,
    limits: Limits,
    is_loaded: bool,
    /// The oldest first, each with its file.
    all: Vec<(Segment, PathBuf)>,
    /// The last of them, while it grows.
    growing: Option<File>,
}

impl Segments {
    pub fn new(directory: PathBuf, limits: Limits) -> Segments {
        Segments { directory, limits, is_loaded: false, all: Vec::new(), growing: None }
    }

    pub fn bytes(&self) -> u64 {
        self.all.iter().map(|(segment, _)| segment.bytes).sum()
    }

    pub fn list(&mut self) -> io::Result<Vec<Segment>> {
        self.load()?;
        Ok(self.all.iter().map(|(segment, _)| *segment).collect())
    }

    /// Opens a file for reading; `None` if it was removed.
    pub fn open(&self, number: u64) -> io::Result<Option<File>> {
        let found = self.all.iter().find(|(segment, _)| segment.number == number);
        found.map_or(Ok(None), |(_, path)| unless_gone(File::open(path)))
    }

    pub fn append(&mut self, block: &[u8]) -> io::Result<()> {
        self.load()?;
        let is_deleted = |file: &File| file.metadata().is_ok_and(|file| file.nlink() == 0);
        // After an error the file may end with half a block, so it is not put back.
        let mut file = match self.growing.take().filter(|file| !is_deleted(file)) {
            Some(file) => file,
            None => self.create()?,
        };
        let Some((segment, path)) = self.all.last_mut() else { return Ok(()) };
        file.write_all(block)?;
        segment.bytes += block.len() as u64;
        segment.times = segment.times.with(times_of(block));
        let is_full = segment.bytes >= SEGMENT_BYTES.min(self.limits.bytes / PARTS)
            || segment.times.last_us.saturating_sub(segment.times.first_us) >= self.limits.age_us / PARTS;
        if is_full {
            *path = seal(path, segment)?;
        } else {
            self.growing = Some(file);
        }
        Ok(())
    }

    fn create(&mut self) -> io::Result<File> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.directory)?;
        let number = self.all.last().map_or(1, |(last, _)| last.number.saturating_add(1));
        let path = self.directory.join(format!("{number:010}.open"));
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&path)?;
        self.all.push((Segment { number, times: Times::NONE, bytes: 0 }, path));
        Ok(file)
    }

    /// Removes the files whose records are all too old, and the oldest ones while all together are too large.
    pub fn trim(&mut self, now_us: u64) -> io::Result<()> {
        self.load()?;
        let since_us = now_us.saturating_sub(self.limits.age_us);
        loop {
            let old = self.all.iter().position(|(segment, _)| segment.times.last_us < since_us);
            let Some(place) = old.or((self.bytes() > self.limits.bytes).then_some(0)) else { return Ok(()) };
            unless_gone(fs::remove_file(&self.all[place].1))?;
            self.all.remove(place);
            if place == self.all.len() {
                self.growing = None;
            }
        }
    }

    /// Finds the files of earlier runs.
    fn load(&mut self) -> io::Result<()> {
        if self.is_loaded {
            return Ok(());
        }
        let entries = unless_gone(fs::read_dir(&self.directory))?.into_iter().flatten();
        let mut all = Vec::new();
        for entry in entries.collect::<io::Result<Vec<_>>>()? {
            let path = entry.path();
            let bytes = entry.metadata()?.len();
            let name = entry.file_name();
            let Some((stem, extension)) = name.to_str().and_then(|name| name.split_once('.')) else {
                continue;
            };
            let numbers: Option<Vec<u64>> = stem.split('-').map(|number| number.parse().ok()).collect();
            match (numbers.as_deref(), extension) {
                (Some(&[number, first_us, last_us]), "segment") => {
                    all.push((Segment { number, times: Times { first_us, last_us }, bytes }, path));
                }
                (Some(&[number]), "open") => {
                    let segment = Segment { number, times: times_of(&fs::read(&path)?), bytes };
                    all.push((segment, seal(&path, &segment)?));
                }
                _ => {}
            }
        }
        all.sort_by_key(|(segment, _)| segment.number);
        self.all = all;
        self.is_loaded = true;
        Ok(())
    }
}

fn times_of(bytes: &[u8]) -> Times {
    blocks(bytes).map(|block| block.times).fold(Times::NONE, Times::with)
}

fn seal(path: &Path, Segment { number, times, .. }: &Segment) -> io::Result<PathBuf> {
    let sealed = path.with_file_name(format!("{number:010}-{}-{}.segment", times.first_us, times.last_us));
    fs::rename(path, &sealed).map(|()| sealed)
}

fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
