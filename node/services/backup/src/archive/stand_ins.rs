//! Reads the backups that take the place of others, so that nothing is removed in favour of a damaged one.

use std::collections::BTreeSet;

use shop::Timestamp;

use super::retention::{self, Expired};
use super::{ArchiveWriter, Point};
use crate::error::BackupError;
use crate::verify;

impl ArchiveWriter {
    /// Returns what has expired if damaged backups do not count. Those stay for as long as they would if they were intact.
    pub(super) fn safely_expired(
        &self,
        backups: &[Point],
        now: Timestamp,
        go_on: &dyn Fn() -> bool,
    ) -> Result<Expired, BackupError> {
        let mut usable = backups.to_vec();
        let mut intact = BTreeSet::new();
        // Each round reads another backup.
        loop {
            let expired = retention::expired(&usable, &self.service.settings, now);
            let segments = self.timeline.segments(0, expired.log)?;
            let loses_log = segments.iter().any(|segment| segment.end.index < expired.log);
            let needed = stand_ins(&usable, &expired, loses_log);
            let Some(&unread) = needed.difference(&intact).next() else { return Ok(expired) };
            if self.is_damaged(unread, go_on)? {
                usable.retain(|backup| *backup != unread);
            } else {
                intact.insert(unread);
            }
        }
    }

    fn is_damaged(&self, backup: Point, go_on: &dyn Fn() -> bool) -> Result<bool, BackupError> {
        let source = self.timeline.store.source(&self.timeline.backup_path(backup));
        match verify(&source, &self.service.passphrase_for_backup()?, |_, _| go_on()) {
            // A backup that this node cannot open must not keep erased data from expiring.
            Ok(_) | Err(BackupError::Passphrase(_) | BackupError::Version { .. }) => Ok(false),
            Err(error) if error.is_damage() => {
                tracing::warn!(code = error.code(), %error, "another backup is kept in place of a damaged one");
                Ok(true)
            }
            Err(error) => Err(error),
        }
    }
}

/// Returns the kept backup before each expired one, and the one at which the kept log begins.
fn stand_ins(backups: &[Point], expired: &Expired, loses_log: bool) -> BTreeSet<Point> {
    let kept = || backups.iter().copied().filter(|backup| !expired.backups.contains(backup));
    let earlier = expired.backups.iter().filter_map(|old| kept().rfind(|backup| backup < old));
    let loses_any = loses_log || !expired.backups.is_empty();
    let start = kept().rfind(|backup| loses_any && backup.index == expired.log);
    earlier.chain(start).collect()
}
