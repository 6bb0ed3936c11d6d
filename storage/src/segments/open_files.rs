//! Keeps the files of the most recently read segments open. The number of segments grows with the state, but a
//! process has a limited number of descriptors.

use std::collections::VecDeque;
use std::fs::File;
use std::sync::{Arc, Mutex};

use super::lock;

/// Two generations and the log must fit in the 512 descriptors that a node reserves at least.
pub(super) const MAX_OPEN_FILES: usize = 128;

/// Files by the number of their segment, the most recently used first.
#[derive(Default)]
pub(super) struct OpenFiles(Mutex<VecDeque<(u64, Arc<File>)>>);

impl OpenFiles {
    pub(super) fn get(&self, number: u64) -> Option<Arc<File>> {
        let mut files = lock(&self.0);
        let position = files.iter().position(|(own, _)| *own == number)?;
        let (_, file) = files.remove(position)?;
        files.push_front((number, file.clone()));
        Some(file)
    }

    pub(super) fn insert(&self, number: u64, file: Arc<File>) {
        let mut files = lock(&self.0);
        files.push_front((number, file));
        files.truncate(MAX_OPEN_FILES);
    }

    pub(super) fn remove(&self, number: u64) {
        lock(&self.0).retain(|(own, _)| *own != number);
    }
}
