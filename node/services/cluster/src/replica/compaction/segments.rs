//! Decides when a state may have segments, and when they are purged of erased data. Storage does the work.
//!
//! Both are local to a node. They take no lease, and a leader keeps leading.

use std::path::Path;
use std::time::{Duration, Instant};

use shop::version::SEGMENTS_SINCE;
use shopnode_base::config::Storage as Settings;
use storage::{Fault, SegmentPolicy, Store};
use tokio_util::sync::CancellationToken;
use tracing::info;

use super::{Resources, blocking, is_harmless, rest, space};

/// The shortest time between two purges, so that many erasures share one.
const MIN_PAUSE: Duration = Duration::from_secs(3_600);
/// The longest time between two purges. Other commands delete personal data too, such as that of old carts.
const MAX_PAUSE: Duration = Duration::from_secs(24 * 3_600);

/// Opens the state in a directory, with the configured cache and segments.
///
/// # Errors
/// Any fault of storage.
pub fn open_state(directory: &Path, settings: &Settings) -> Result<Store, Fault> {
    let cache_bytes = settings.cache_mb << 20;
    if settings.recent_mb == 0 {
        return Store::open_dir(directory, cache_bytes);
    }
    let policy = SegmentPolicy {
        recent_bytes: settings.recent_mb << 20,
        // The records decide, so that a copy or a backup gets segments while it arrives.
        is_allowed: |records| Ok(raft::active_version(records)? >= SEGMENTS_SINCE),
        has_room: space::has_room,
    };
    Store::open_segmented(directory, cache_bytes, policy)
}

/// Returns whether the state reclaims its space by merging segments.
pub(super) fn are_in_use(resources: &Resources) -> bool {
    resources.settings.recent_mb > 0 && resources.replica.store.has_segments()
}

/// Purges the segments after erasures, and once a day.
#[derive(Debug)]
pub(super) struct Purges {
    /// The index of the last erasure that was purged.
    purged: u64,
    earliest: Instant,
    latest: Instant,
}

impl Purges {
    /// A restart forgets erasures, so the first purge comes early.
    pub(super) fn starting(now: Instant) -> Purges {
        Purges { purged: 0, earliest: now, latest: now + MIN_PAUSE }
    }

    /// Purges the segments if that is due.
    pub(super) async fn run_if_due(
        &mut self,
        resources: &Resources,
        stop: &CancellationToken,
    ) -> Result<(), Fault> {
        let began = Instant::now();
        let erased = resources.replica.changes.last_erasure();
        if !self.is_due(began, erased) || !are_in_use(resources) {
            return Ok(());
        }
        let store = resources.replica.store.clone();
        let stop = stop.clone();
        let purged = blocking(move || {
            // An erasure is noted just before it is committed.
            let applied = raft::applied_index(&store.view())?;
            store.purge(|took| rest(took, &stop)).map(|()| erased.min(applied))
        });
        match purged.await {
            Ok(purged) => {
                self.done(began, purged);
                info!(
                    took_ms = began.elapsed().as_millis() as u64,
                    "removed deleted data from the state's files"
                );
            }
            Err(fault) if is_harmless(&fault) => {
                info!(%fault, code = fault.code(), "deleted data is still in the state's files, will retry");
            }
            Err(fault) => return Err(fault),
        }
        Ok(())
    }

    fn is_due(&self, now: Instant, erased: u64) -> bool {
        now >= if erased > self.purged { self.earliest } else { self.latest }
    }

    fn done(&mut self, began: Instant, purged: u64) {
        *self = Purges { purged, earliest: began + MIN_PAUSE, latest: began + MAX_PAUSE };
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::{MAX_PAUSE, MIN_PAUSE, Purges};

    #[test]
    fn a_purge_follows_an_erasure_at_most_hourly_and_otherwise_daily() {
        let start = Instant::now();
        let mut purges = Purges::starting(start);
        assert!(!purges.is_due(start, 0) && purges.is_due(start, 7) && purges.is_due(start + MIN_PAUSE, 0));
        purges.done(start, 7);
        assert!(!purges.is_due(start, 8) && purges.is_due(start + MIN_PAUSE, 8));
        assert!(!purges.is_due(start + MIN_PAUSE, 7) && purges.is_due(start + MAX_PAUSE, 7));
    }
}
