//! The read model, from which lists, search, reports and SQL are served.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use prometheus::{Error, Gauge, IntCounter, IntGauge, Opts};

use super::Register;

#[derive(Debug)]
pub struct ReadModelMetrics {
    ready: IntGauge,
    lag: Gauge,
    progress: Gauge,
    rebuilds: IntCounter,
    /// The value of `rebuilds`. Two samples at once must not both add the same rebuild.
    counted: AtomicU64,
    size: IntGauge,
}

/// The condition of the read model at one moment.
#[derive(Debug, Clone, Copy)]
pub struct ReadModelSample {
    pub is_ready: bool,
    pub lag: Duration,
    /// From 0 to 1.
    pub progress: f64,
    pub rebuilds: u64,
    pub size_bytes: u64,
}

impl ReadModelMetrics {
    pub(super) fn new(register: &Register) -> Result<ReadModelMetrics, Error> {
        let progress = Opts::new(
            "read_model_rebuild_progress_ratio",
            "The part of the records that the current rebuild has written; 1 when the read model is ready.",
        );
        Ok(ReadModelMetrics {
            ready: register.gauge(
                "read_model_ready",
                "1 while the read model serves requests; 0 during a rebuild, and while it cannot be written.",
            )?,
            lag: register.seconds(
                "read_model_lag_seconds",
                "The age of the oldest change that the read model lacks.",
            )?,
            progress: register.keep(Gauge::with_opts(progress.namespace(Register::PREFIX))?)?,
            rebuilds: register.counter(
                "read_model_rebuilds_total",
                "Times that this process has discarded the read model to build it again.",
            )?,
            counted: AtomicU64::new(0),
            size: register.gauge("read_model_size_bytes", "Bytes of the read model's files.")?,
        })
    }

    pub fn sample(&self, sample: ReadModelSample) {
        self.ready.set(sample.is_ready.into());
        self.lag.set(sample.lag.as_secs_f64());
        self.progress.set(sample.progress);
        let counted = self.counted.fetch_max(sample.rebuilds, Ordering::Relaxed);
        self.rebuilds.inc_by(sample.rebuilds.saturating_sub(counted));
        self.size.set(sample.size_bytes as i64);
    }
}
