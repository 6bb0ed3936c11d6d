//! Looks at the backups that a restore of the newest moment does not need. It changes nothing in the destination.

use std::sync::PoisonError;

use shop::Timestamp;

use super::receipts::LostBackup;
use super::retention;
use super::timeline::Timeline;
use crate::error::BackupError;
use crate::name::Name;
use crate::service::BackupService;
use crate::store::BackupStore;

/// The most manual backups whose manifests are read.
const MAX_MANUAL_BACKUPS: usize = 50;

/// What is wrong with the earlier backups.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Review {
    pub lost: Vec<LostBackup>,
    /// The location of the newest manual backup that is older than any scheduled one can become, and may be this shop's.
    pub outlived: Option<String>,
}

impl BackupService {
    /// Returns the result of this node's last review. It reads no file.
    pub fn last_review(&self) -> Review {
        self.review.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Reviews the destination with a few listings. The call blocks. A failure keeps the last result, and is only logged,
    /// because the node that archives reports a destination that is down.
    pub fn review_backups(&self, now: Timestamp) {
        match self.read_review(now) {
            Ok(review) => *self.review.lock().unwrap_or_else(PoisonError::into_inner) = review,
            Err(error) => tracing::warn!(code = error.code(), %error, "the earlier backups were not checked"),
        }
    }

    fn read_review(&self, now: Timestamp) -> Result<Review, BackupError> {
        let timeline = Timeline { store: self.open_store()?, name: self.timeline_names()?.0 };
        let mut lost = timeline.lost_backups(&self.settings, now)?;
        for other in Timeline::all(&timeline.store)?.iter().filter(|other| other.name != timeline.name) {
            lost.extend(self.lost_of_earlier(other, now)?);
        }
        lost.sort_by_key(|backup| backup.at);
        Ok(Review { lost, outlived: self.outlived_backup(&timeline.store, now)? })
    }

    /// Returns the lost backups of a timeline that this shop has left, and none of another shop.
    fn lost_of_earlier(&self, timeline: &Timeline, now: Timestamp) -> Result<Vec<LostBackup>, BackupError> {
        let mut lost = timeline.lost_backups(&self.settings, now)?;
        // Here, the newest backup expires too.
        lost.retain(|backup| !retention::has_expired(backup.at, &self.settings, now));
        if !lost.is_empty() && !timeline.is_of_shop(&self.seal)? {
            lost.clear();
        }
        Ok(lost)
    }

    fn outlived_backup(&self, store: &BackupStore, now: Timestamp) -> Result<Option<String>, BackupError> {
        let Some(longest) = retention::longest_millis(&self.settings) else { return Ok(None) };
        let before = Name::fresh(&now.minus_millis(longest).to_string(), 0);
        for stored in store.list(Some(&before), MAX_MANUAL_BACKUPS)? {
            let source = store.source(&stored.name.file());
            let Some(manifest) = stored.manifest else { continue };
            // A name that an operator has chosen may sort anywhere.
            let is_old = manifest.created_at.parse::<Timestamp>().is_ok_and(|at| now.since(at) > longest);
            // One that does not open may be from before a restore and a change of the passphrase.
            if is_old && (manifest.cluster_id == self.cluster_id || self.has_own_seal(&source) != Some(false))
            {
                return Ok(Some(source.to_string()));
            }
        }
        Ok(None)
    }
}
