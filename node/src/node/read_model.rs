//! Reports the condition of the read model, to the metrics and to other nodes.

use shopnode_base::data_dir::{READ_MODEL, size_bytes};
use shopnode_cluster::peers::{ReadModelCondition, ReadModelState};
use shopnode_sql::Phase;
use shopnode_telemetry::metrics::ReadModelSample;

use super::Node;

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

    pub(super) fn read_model_condition(&self) -> ReadModelCondition {
        let status = self.read_model.status();
        ReadModelCondition {
            state: match status.phase {
                Phase::Ready => ReadModelState::Ready,
                Phase::Rebuilding { .. } => ReadModelState::Rebuilding,
                Phase::Failed(_) => ReadModelState::Failed,
            },
            lag_ms: status.lag().as_millis() as u64,
            percent_built: percent_built(&status.phase),
        }
    }
}

fn percent_built(phase: &Phase) -> u8 {
    match phase {
        Phase::Ready => 100,
        // Records that are added during a rebuild count as done, but not in the total.
        Phase::Rebuilding { done, total } => (done * 100).checked_div(*total).unwrap_or(0).min(99) as u8,
        Phase::Failed(_) => 0,
    }
}
