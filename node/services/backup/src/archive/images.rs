//! Archives images, videos and fonts, and removes those that no kept point has.
//!
//! Each backup has a list of the archived images that its state has deleted. An image goes when the lists of all kept backups
//! name it, and the shop still lacks it. So a list that is missing or damaged only keeps images for longer.

use std::collections::BTreeSet;
use std::sync::PoisonError;

use shop::catalog::removed_images;
use shopnode_base::terms::STORE;
use storage::{BlobHash, Store};

use super::{ArchiveWriter, Point};
use crate::error::BackupError;

pub(super) const LISTS: &str = "deleted-images";
/// The images that are removed in one turn, for which new ones wait.
const IMAGES_PER_TURN: usize = 32;

impl ArchiveWriter {
    /// Returns the archived images, without those that are known to be damaged.
    pub fn images(&self) -> Result<BTreeSet<BlobHash>, BackupError> {
        Ok(self.still_archived(self.timeline.images()?))
    }

    /// Returns the images of an earlier listing, without those that were removed or found damaged since.
    pub fn still_archived(&self, mut images: BTreeSet<BlobHash>) -> BTreeSet<BlobHash> {
        images.retain(|hash| !self.inventory.is_damaged(&self.timeline.image_path(*hash)));
        images
    }

    pub fn add_image(&self, hash: BlobHash, bytes: Vec<u8>) -> Result<(), BackupError> {
        let _turn = self.inventory.images_turn.lock().unwrap_or_else(PoisonError::into_inner);
        self.add_piece(self.timeline.image_path(hash), bytes, u64::MAX)
    }

    /// Records the images that the state of a backup has deleted.
    pub(super) fn add_deleted_images(
        &self,
        backup: Point,
        deleted: &BTreeSet<BlobHash>,
    ) -> Result<(), BackupError> {
        if deleted.is_empty() {
            return Ok(());
        }
        let archived = self.timeline.images()?;
        let list: Vec<u8> = deleted.intersection(&archived).flat_map(|hash| hash.0).collect();
        if !list.is_empty() {
            let path = self.deleted_images_path(backup);
            self.timeline.store.put(&path, self.service.seal_piece(&path, list)?)?;
        }
        Ok(())
    }

    /// Removes the images that were deleted before the oldest kept backup, unless the shop's `state` has them again.
    pub fn prune_images(&self, state: &Store, go_on: &dyn Fn() -> bool) -> Result<(), BackupError> {
        let backups = self.timeline.backups()?;
        let mut expired = self.timeline.points(LISTS, "")?;
        expired.retain(|list| backups.binary_search(list).is_err());
        let expired = Vec::from_iter(expired.into_iter().map(|list| self.deleted_images_path(list)));
        self.timeline.store.remove(&expired)?;
        if backups.is_empty() {
            return Ok(());
        }
        let mut unused = deleted_in(state)?;
        for backup in backups {
            if unused.is_empty() {
                return Ok(());
            }
            unused = &unused & &self.deleted_at(backup)?;
        }
        let unused = Vec::from_iter(&unused & &self.timeline.images()?);
        let mut turns = unused.chunks(IMAGES_PER_TURN).take_while(|_| go_on());
        turns.try_for_each(|images| self.remove_images(images, state))
    }

    /// The images count as missing before the state is read. So an upload is either in that state, or is archived after this turn.
    fn remove_images(&self, images: &[BlobHash], state: &Store) -> Result<(), BackupError> {
        let _turn = self.inventory.images_turn.lock().unwrap_or_else(PoisonError::into_inner);
        for hash in images {
            self.inventory.give_up(self.timeline.image_path(*hash));
        }
        let deleted = deleted_in(state)?;
        let mut paths = Vec::new();
        for hash in images {
            let path = self.timeline.image_path(*hash);
            if deleted.contains(hash) {
                paths.push(path);
            } else {
                self.inventory.add(path, u64::MAX, None);
            }
        }
        self.timeline.store.remove(&paths)
    }

    fn deleted_at(&self, backup: Point) -> Result<BTreeSet<BlobHash>, BackupError> {
        let list = self.read_file_list(&self.deleted_images_path(backup))?;
        Ok(BTreeSet::from_iter(list.unwrap_or_default()))
    }

    fn deleted_images_path(&self, backup: Point) -> String {
        self.timeline.path(&format!("{LISTS}/{}", backup.name()))
    }
}

fn deleted_in(state: &Store) -> Result<BTreeSet<BlobHash>, BackupError> {
    Ok(removed_images(&state.view().in_scope(STORE))?)
}
