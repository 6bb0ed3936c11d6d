//! Starts the read model, and reports its condition to the metrics and to other nodes.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use shop::cluster::Room;
use shopnode_api_types::cluster::{ReadModelCondition, ReadModelState};
use shopnode_base::config::Config;
use shopnode_base::data_dir::{READ_MODEL, size_bytes};
use shopnode_base::disk_space::FileSystem;
use shopnode_sql::{Phase, ReadModel};
use shopnode_telemetry::metrics::ReadModelSample;
use storage::Store;

use super::Node;

pub(super) fn start(config: &Config, root: &Path, store: &Arc<Store>) -> Result<Arc<ReadModel>> {
    let disk = root.to_path_buf();
    let settings = config.storage.clone();
    let is_short = move |disk: FileSystem| disk.room(&settings, Room::Short) == Room::Short;
    let replica = shopnode_sql::Replica {
        store: store.clone(),
        index_of: Arc::new(|view| raft::applied_index(view)),
        has_room: Arc::new(move || !FileSystem::of(&disk).is_ok_and(&is_short)),
    };
    let start = if config.storage.read_model { ReadModel::start } else { ReadModel::off };
    Ok(Arc::new(start(root.join(READ_MODEL), replica).context("cannot start the read model")?))
}

impl Node {
    pub(super) fn sample_read_model(&self) {
        let status = self.read_model.status();
        self.metrics.read_model.sample(ReadModelSample {
            is_ready: status.phase == Phase::Ready,
            lag: status.lag(),
            progress: f64::from(percent_built(&status.phase)) / 100.0,
            rebuilds: status.rebuilds,
            size_bytes: size_bytes(&self.directory.root().join(READ_MODEL)).unwrap_or(0),
        });
    }

    pub(super) fn read_model_condition(&self) -> Option<ReadModelCondition> {
        let status = self.read_model.status();
        Some(ReadModelCondition {
            state: match status.phase {
                Phase::Ready => ReadModelState::Ready,
                Phase::Rebuilding { .. } => ReadModelState::Rebuilding,
                Phase::Failed(_) => ReadModelState::Failed,
                Phase::Off => return None,
            },
            lag_ms: status.lag().as_millis() as u64,
            percent_built: percent_built(&status.phase),
        })
    }
}

fn percent_built(phase: &Phase) -> u8 {
    match phase {
        Phase::Ready => 100,
        // Indexes and sums follow the last record.
        Phase::Rebuilding { done, total } => (done * 100).checked_div(*total).unwrap_or(0).min(99) as u8,
        Phase::Failed(_) | Phase::Off => 0,
    }
}
