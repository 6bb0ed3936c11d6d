//! Connects the copy in PostgreSQL with its worker.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use shopnode_api_types::cluster::MirrorCondition;
use shopnode_sql::Replica;
use shopnode_sql::mirror::Mirror;
use shopnode_workers::mirror::{Mirroring, QUEUE};

use super::Node;

impl Node {
    /// # Errors
    /// When a file of the configuration cannot be used.
    pub(crate) fn mirroring(&self) -> Result<Option<Mirroring>> {
        // Unlike the cluster's id, the seal key stays the same in a restore.
        let shop = self.seal.id().to_string();
        let Some(mirror) = Mirror::of(&self.config.mirror, shop)?.map(Arc::new) else { return Ok(None) };
        let store = self.replica.store.clone();
        let status = self.mirror.clone();
        let replica = Replica {
            store,
            index_of: Arc::new(|view| raft::applied_index(view)),
            has_room: Arc::new(|| true),
        };
        Ok(Some(Mirroring {
            status: status.clone(),
            copy: Arc::new(move || {
                let mirror = mirror.clone();
                let replica = replica.clone();
                let status = status.clone();
                let report = move |log_index, has_caught_up: bool| {
                    if has_caught_up {
                        *status.caught_up_at() = Some(Instant::now());
                    }
                    *status.lock() = MirrorCondition { log_index, ..MirrorCondition::default() }
                };
                Box::pin(async move { mirror.run(replica, report).await })
            }),
        }))
    }

    pub(super) fn mirror_condition(&self) -> Option<MirrorCondition> {
        self.config.mirror.postgres_file.as_ref()?;
        Some(if self.writes_mirror() { self.mirror.lock().clone() } else { MirrorCondition::default() })
    }

    pub(super) fn sample_mirror(&self) {
        let caught_up_at = *self.mirror.caught_up_at();
        let lag = caught_up_at.filter(|_| self.writes_mirror()).map_or(0, |at| at.elapsed().as_secs());
        self.metrics.shop.mirror_lag.set(lag as i64);
    }

    fn writes_mirror(&self) -> bool {
        let lease = shop::lease::lease(&self.replica.store.view().in_scope(super::STORE), QUEUE);
        lease.ok().flatten().is_some_and(|lease| lease.holder == self.identity.node)
    }
}
