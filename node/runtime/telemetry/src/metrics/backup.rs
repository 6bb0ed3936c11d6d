//! The archive of the cluster. Every node with a destination shows it, whichever node writes it.

use prometheus::{Error, Gauge, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct BackupMetrics {
    unsaved: Gauge,
    last: IntGauge,
    proven: IntGauge,
}

impl BackupMetrics {
    pub(super) fn new(register: &Register) -> Result<BackupMetrics, Error> {
        Ok(BackupMetrics {
            unsaved: register.seconds(
                "backup_unsaved_seconds",
                "Age of the oldest change that a restore would lose now; 0 on a node without a destination.",
            )?,
            last: register.gauge(
                "backup_last_timestamp_seconds",
                "The moment that the last scheduled backup contains; 0 if there is none.",
            )?,
            proven: register.gauge(
                "backup_proven_timestamp_seconds",
                "When a test restore last had the cluster's digest; 0 if none has.",
            )?,
        })
    }

    pub fn unsaved(&self, age_ms: u64) {
        self.unsaved.set(age_ms as f64 / 1_000.0);
    }

    pub fn succeeded(&self, backup_ms: u64, proven_ms: u64) {
        self.last.set((backup_ms / 1_000) as i64);
        self.proven.set((proven_ms / 1_000) as i64);
    }
}
