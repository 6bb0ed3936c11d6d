//! The node's storage: sizes, compaction, integrity, and free disk space.

use std::time::Duration;

use prometheus::{Error, Gauge, Histogram, IntCounterVec, IntGauge};

use super::{DISK_SECONDS, Register};

#[derive(Debug)]
pub struct StorageMetrics {
    state: IntGauge,
    wal: IntGauge,
    flush: Histogram,
    differ: IntGauge,
    fenced: IntGauge,
    live: IntGauge,
    compacting: IntGauge,
    compaction_lacks_space: IntGauge,
    compactions: IntCounterVec,
    compaction_took: Gauge,
    scrub_end: IntGauge,
    scrub_damaged: IntGauge,
    disk_free: IntGauge,
    disk_low: IntGauge,
    disk_refuses: IntGauge,
}

/// How a compaction ended.
#[derive(Debug, Clone, Copy)]
pub enum CompactionEnd {
    Done,
    /// The compaction was interrupted, and the state is unchanged.
    GaveUp,
}

impl CompactionEnd {
    fn label(self) -> &'static str {
        match self {
            CompactionEnd::Done => "done",
            CompactionEnd::GaveUp => "gave_up",
        }
    }
}

impl StorageMetrics {
    pub(super) fn new(register: &Register) -> Result<StorageMetrics, Error> {
        let compactions = register.counters(
            "compactions_total",
            "Compactions, which rewrite the state into smaller files, by result.",
            &["result"],
        )?;
        for end in [CompactionEnd::Done, CompactionEnd::GaveUp] {
            compactions.with_label_values(&[end.label()]);
        }
        Ok(StorageMetrics {
            compactions,
            live: register.gauge(
                "storage_live_bytes",
                "Bytes of all keys and values at the last count; 0 while the files are too small to be counted.",
            )?,
            compacting: register.gauge("compacting", "1 while a compaction runs.")?,
            compaction_lacks_space: register.gauge(
                "compaction_lacks_space",
                "1 while the disk has too little free space for a compaction that is due.",
            )?,
            compaction_took: register
                .seconds("compaction_last_seconds", "Duration of the last compaction.")?,
            scrub_end: register.gauge(
                "scrub_last_end_timestamp_seconds",
                "When the last full scrub of the state finished; 0 if none has since the node started.",
            )?,
            scrub_damaged: register.gauge(
                "scrub_damaged_tables",
                "Tables whose records did not match their digests at the last scrub: above 0, the operator must act.",
            )?,
            disk_free: register.gauge(
                "disk_free_bytes",
                "Free space on the disk of the log or of the state, whichever has less.",
            )?,
            disk_low: register.gauge(
                "disk_low",
                "1 while free space is below storage.disk_warning_mb: the operator must free space.",
            )?,
            disk_refuses: register.gauge(
                "disk_refuses_data",
                "1 while the shop rejects orders and other new data, because the nodes' disks are nearly \
                 full.",
            )?,
            state: register.gauge("state_size_bytes", "Size of the state files.")?,
            wal: register.gauge("wal_size_bytes", "Size of the log files.")?,
            differ: register.gauge(
                "digests_differ",
                "1 while another node has a different digest for the same index: the operator must act.",
            )?,
            fenced: register
                .gauge("fenced", "1 while this node is out of service because its state is corrupt or has diverged.")?,
            flush: register.histogram(
                "state_flush_duration_seconds",
                "Time taken to make the state durable.",
                &DISK_SECONDS,
            )?,
        })
    }

    pub fn digests_differ(&self, differ: bool) {
        self.differ.set(i64::from(differ));
    }

    pub fn fenced(&self) {
        self.fenced.set(1);
    }

    pub fn live(&self, bytes: u64) {
        self.live.set(bytes as i64);
    }

    pub fn compacting(&self, is_running: bool) {
        self.compacting.set(i64::from(is_running));
    }

    pub fn compaction_lacks_space(&self, lacks: bool) {
        self.compaction_lacks_space.set(i64::from(lacks));
    }

    pub fn compacted(&self, end: CompactionEnd, took: Duration) {
        self.compactions.with_label_values(&[end.label()]).inc();
        self.compaction_took.set(took.as_secs_f64());
    }

    /// Records that a scrub ended at `now_ms`, and how many damaged tables it found.
    pub fn scrubbed(&self, now_ms: u64, damaged_tables: usize) {
        self.scrub_end.set((now_ms / 1_000) as i64);
        self.scrub_damaged.set(damaged_tables as i64);
    }

    pub fn disk(&self, free_bytes: u64, is_low: bool, refuses_data: bool) {
        self.disk_free.set(free_bytes as i64);
        self.disk_low.set(is_low.into());
        self.disk_refuses.set(refuses_data.into());
    }

    pub fn flushed(&self, took: Duration) {
        self.flush.observe(took.as_secs_f64());
    }

    pub fn sizes(&self, state_bytes: u64, wal_bytes: u64) {
        self.state.set(state_bytes as i64);
        self.wal.set(wal_bytes as i64);
    }
}
